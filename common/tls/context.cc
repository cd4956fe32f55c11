#include "common/tls/context.h"

#include "common/pki/openssl.h"
#include "common/tls/words.h"

namespace borealis::tls {
namespace {

constexpr char kSuites13[] =
    "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
constexpr char kSuites12[] =
    "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384:"
    "ECDHE-RSA-AES256-GCM-SHA384:ECDHE-ECDSA-CHACHA20-POLY1305:ECDHE-RSA-CHACHA20-POLY1305";
constexpr char kGroups[] = "X25519:P-256:P-384";
constexpr int kChainDepthMax = 4;

using ContextPtr = std::unique_ptr<SSL_CTX, pki::Freer<SSL_CTX_free>>;

// Adds to OpenSSL's verdict that the peer's own certificate names an identity, and writes down in
// words why a certificate is refused.
int OnVerify(int ok, X509_STORE_CTX* check) {
  auto* ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto* note = ssl == nullptr ? nullptr : static_cast<VerifyNote*>(SSL_get_app_data(ssl));
  X509* certificate = X509_STORE_CTX_get_current_cert(check);
  std::string problem;
  if (ok != 1) {
    problem =
        DescribeVerifyError(X509_STORE_CTX_get_error(check), certificate, "this cluster's CA");
  } else if (X509_STORE_CTX_get_error_depth(check) == 0) {
    const pki::CertificateInfo info = pki::DescribeCertificate(certificate);
    if (info.identity.ok()) return 1;
    problem =
        "the certificate of " + info.subject + " is refused: " + info.identity.status().message();
    // The peer is told "unsupported certificate".
    X509_STORE_CTX_set_error(check, X509_V_ERR_INVALID_PURPOSE);
  } else {
    return 1;
  }
  if (note != nullptr && note->problem.empty()) note->problem = problem;
  return 0;
}

int OnVerifyClient(int ok, X509_STORE_CTX* check) {
  if (ok == 1) return 1;
  const auto* ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  static_cast<VerifyNote*>(SSL_get_app_data(ssl))->problem =
      DescribeVerifyError(X509_STORE_CTX_get_error(check), X509_STORE_CTX_get_current_cert(check),
                          "the CA for clients");
  return 0;
}

Status UseCertificate(SSL_CTX* context, const std::string& pem, const std::string& path) {
  const pki::BioPtr in(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  const pki::X509Ptr own(PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr));
  if (own == nullptr || SSL_CTX_use_certificate(context, own.get()) != 1) {
    return InvalidArgument(path + ": cannot be used: " + pki::LastOpensslError());
  }
  for (;;) {
    pki::X509Ptr next(PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr));
    if (next == nullptr) break;
    if (SSL_CTX_add0_chain_cert(context, next.get()) == 1) (void)next.release();
  }
  ERR_clear_error();
  return Status::Ok();
}

Status UseKey(SSL_CTX* context, const std::string& pem, const Files& files) {
  const pki::BioPtr in(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  // An encrypted key would make OpenSSL ask the terminal: an empty pass phrase refuses it.
  char none[] = "";
  const pki::KeyPtr key(PEM_read_bio_PrivateKey(in.get(), nullptr, nullptr, none));
  ERR_clear_error();
  if (key == nullptr) {
    return InvalidArgument(files.key +
                           " holds no private key in PEM form that needs no pass phrase");
  }
  if (SSL_CTX_use_PrivateKey(context, key.get()) != 1 || SSL_CTX_check_private_key(context) != 1) {
    ERR_clear_error();
    return InvalidArgument("the key in " + files.key + " does not belong to the certificate in " +
                           files.certificate);
  }
  return Status::Ok();
}

Status UseCa(SSL_CTX* context, const std::string& pem, const std::string& path) {
  const pki::BioPtr in(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  int count = 0;
  for (;;) {
    const pki::X509Ptr ca(PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr));
    if (ca == nullptr) break;
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), ca.get()) == 1) ++count;
  }
  ERR_clear_error();
  if (count == 0) return InvalidArgument(path + " holds no certificate in PEM form");
  return Status::Ok();
}

}  // namespace

Result<SSL_CTX*> MakeContext(const ContextOptions& options) {
  ContextPtr made(SSL_CTX_new(options.server ? TLS_server_method() : TLS_client_method()));
  SSL_CTX* context = made.get();
  const int oldest = options.mutual ? TLS1_3_VERSION : TLS1_2_VERSION;
  if (context == nullptr || SSL_CTX_set_min_proto_version(context, oldest) != 1 ||
      SSL_CTX_set_ciphersuites(context, kSuites13) != 1 ||
      SSL_CTX_set_cipher_list(context, kSuites12) != 1 ||
      SSL_CTX_set1_groups_list(context, kGroups) != 1) {
    return Internal("cannot set up TLS: " + pki::LastOpensslError());
  }
  // A resumed session would skip the look at the peer's certificate, which may have expired or be
  // of a CA that was replaced since.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION |
                                   SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_mode(context, SSL_MODE_AUTO_RETRY);
  const Material& material = *options.material;
  RETURN_IF_ERROR(UseCertificate(context, material.certificate_pem, options.files->certificate));
  RETURN_IF_ERROR(UseKey(context, material.key_pem, *options.files));
  if (!options.mutual) {
    // SQL clients are many and mostly idle, and OpenSSL's two buffers take 34 KiB for each.
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
    if (options.files->ca.empty()) return made.release();
    // A client may show no certificate. One that it shows must be good, as in PostgreSQL.
    RETURN_IF_ERROR(UseCa(context, material.ca_pem, options.files->ca));
    SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, OnVerifyClient);
    SSL_CTX_set_verify_depth(context, kChainDepthMax);
    return made.release();
  }
  RETURN_IF_ERROR(UseCa(context, material.ca_pem, options.files->ca));
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, OnVerify);
  SSL_CTX_set_verify_depth(context, kChainDepthMax);
  return made.release();
}

}  // namespace borealis::tls
