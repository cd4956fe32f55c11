// AWS Signature Version 4 for S3, as in the S3 API reference, "Signature Calculations for the
// Authorization Header: Transferring Payload in a Single Chunk". The signer of libcurl 7.88 gets
// queries without a value or with a '/' wrong.
#pragma once

#include <map>
#include <string>

#include "common/base/bytes.h"
#include "common/env/clock.h"

namespace borealis::backup {

struct S3Credentials {
  std::string access_key_id;
  std::string secret_access_key;
  std::string session_token = {};  // of temporary credentials
};

using StringMap = std::map<std::string, std::string>;

Bytes HmacSha256(ByteView key, ByteView data);

// Percent-encodes all but letters, digits, "-._~" and, if asked, '/'.
std::string UriEncode(std::string_view text, bool keep_slashes = false);
// Returns "a=1&b=", encoded and sorted.
std::string EncodeQuery(const StringMap& query);

struct RequestToSign {
  std::string method;
  std::string path;   // encoded
  std::string query;  // from EncodeQuery
  ByteView body;
  std::string region;
  env::WallTime time;
};
// Adds the x-amz-* headers and "authorization" to `headers`, which must contain "host".
void SignRequest(const RequestToSign& request, const S3Credentials& credentials,
                 StringMap* headers);

}  // namespace borealis::backup
