#include "backup/object_store/sigv4.h"

#include <openssl/hmac.h>
#include <openssl/sha.h>

namespace borealis::backup {
namespace {

std::string Sha256Hex(ByteView data) {
  Bytes digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const uint8_t*>(data.data()), data.size(),
         reinterpret_cast<uint8_t*>(digest.data()));
  return ToHex(digest);
}

}  // namespace

Bytes HmacSha256(ByteView key, ByteView data) {
  Bytes mac(SHA256_DIGEST_LENGTH, '\0');
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const uint8_t*>(data.data()), data.size(),
       reinterpret_cast<uint8_t*>(mac.data()), nullptr);
  return mac;
}

std::string UriEncode(std::string_view text, bool keep_slashes) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string out;
  for (const char c : text) {
    const bool alphanumeric =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (alphanumeric || c == '-' || c == '.' || c == '_' || c == '~' ||
        (keep_slashes && c == '/')) {
      out += c;
    } else {
      const auto byte = static_cast<uint8_t>(c);
      out += {'%', kDigits[byte >> 4], kDigits[byte & 15]};
    }
  }
  return out;
}

std::string EncodeQuery(const StringMap& query) {
  std::string out;
  for (const auto& [name, value] : query) {
    out.append(out.empty() ? "" : "&").append(UriEncode(name)).append("=").append(UriEncode(value));
  }
  return out;
}

void SignRequest(const RequestToSign& request, const S3Credentials& credentials,
                 StringMap* headers) {
  std::string time = env::FormatWallTime(request.time).substr(0, 19) + "Z";
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  const std::string date = time.substr(0, 8);
  const std::string body_hash = Sha256Hex(request.body);
  (*headers)["x-amz-content-sha256"] = body_hash;
  (*headers)["x-amz-date"] = time;
  if (!credentials.session_token.empty()) {
    (*headers)["x-amz-security-token"] = credentials.session_token;
  }
  std::string canonical = request.method + "\n" + request.path + "\n" + request.query + "\n";
  std::string names;
  for (const auto& [name, value] : *headers) {
    canonical.append(name).append(":").append(value).append("\n");
    names.append(names.empty() ? "" : ";").append(name);
  }
  canonical += "\n" + names + "\n" + body_hash;

  const std::string scope = date + "/" + request.region + "/s3/aws4_request";
  Bytes key = HmacSha256("AWS4" + credentials.secret_access_key, date);
  for (const ByteView part : {ByteView(request.region), ByteView("s3"), ByteView("aws4_request")}) {
    key = HmacSha256(key, part);
  }
  const Bytes signature =
      HmacSha256(key, "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + Sha256Hex(canonical));
  (*headers)["authorization"] = "AWS4-HMAC-SHA256 Credential=" + credentials.access_key_id + "/" +
                                scope + ",SignedHeaders=" + names +
                                ",Signature=" + ToHex(signature);
}

}  // namespace borealis::backup
