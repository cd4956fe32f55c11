#include "common/pki/bundle.h"

#include <openssl/sha.h>

#include <array>

#include "common/base/bytes.h"
#include "common/pki/openssl.h"

namespace borealis::pki {
namespace {

BioPtr Reading(const std::string& text) {
  return BioPtr(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

X509Ptr NextCertificate(BIO* in) {
  X509Ptr certificate(PEM_read_bio_X509(in, nullptr, nullptr, nullptr));
  ERR_clear_error();
  return certificate;
}

X509Ptr FirstCertificate(const std::string& pem) {
  return NextCertificate(Reading(pem).get());
}

}  // namespace

std::vector<std::string> SplitCertificates(const std::string& pem) {
  std::vector<std::string> all;
  const BioPtr in = Reading(pem);
  while (const X509Ptr certificate = NextCertificate(in.get())) {
    const BioPtr out(BIO_new(BIO_s_mem()));
    if (PEM_write_bio_X509(out.get(), certificate.get()) != 1) continue;
    char* data = nullptr;
    const auto size = static_cast<size_t>(BIO_get_mem_data(out.get(), &data));
    all.emplace_back(data, size);
  }
  return all;
}

bool IsSignedBy(const std::string& certificate_pem, const std::string& authority_pem) {
  const X509Ptr certificate = FirstCertificate(certificate_pem);
  const X509Ptr authority = FirstCertificate(authority_pem);
  const bool is_signed = certificate != nullptr && authority != nullptr &&
                         X509_check_issued(authority.get(), certificate.get()) == X509_V_OK &&
                         X509_verify(certificate.get(), X509_get0_pubkey(authority.get())) == 1;
  ERR_clear_error();
  return is_signed;
}

bool IsAuthority(const std::string& certificate_pem) {
  const X509Ptr certificate = FirstCertificate(certificate_pem);
  return certificate != nullptr && X509_check_ca(certificate.get()) == 1;
}

bool KeyMatches(const KeyPair& pair) {
  const X509Ptr certificate = FirstCertificate(pair.certificate_pem);
  std::string no_passphrase;  // without one OpenSSL would prompt for an encrypted key
  const KeyPtr key(
      PEM_read_bio_PrivateKey(Reading(pair.key_pem).get(), nullptr, nullptr, no_passphrase.data()));
  const bool matches = certificate != nullptr && key != nullptr &&
                       X509_check_private_key(certificate.get(), key.get()) == 1;
  ERR_clear_error();
  return matches;
}

std::vector<std::string> DnsNamesOf(const std::string& certificate_pem) {
  std::vector<std::string> all;
  const X509Ptr certificate = FirstCertificate(certificate_pem);
  if (certificate == nullptr) return all;
  const NamesPtr names(static_cast<GENERAL_NAMES*>(
      X509_get_ext_d2i(certificate.get(), NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; names != nullptr && i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type != GEN_DNS) continue;
    all.emplace_back(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.dNSName)),
                     static_cast<size_t>(ASN1_STRING_length(name->d.dNSName)));
  }
  return all;
}

std::string Sha256Hex(std::string_view data) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  SHA256(reinterpret_cast<const unsigned char*>(data.data()), data.size(), hash.data());
  return ToHex(std::string_view(reinterpret_cast<const char*>(hash.data()), hash.size()));
}

std::string FilesDigest(const std::string& ca_pem, const std::string& certificate_pem) {
  return Sha256Hex(ca_pem + certificate_pem);
}

}  // namespace borealis::pki
