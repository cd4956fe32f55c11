// Signed requests to one S3 bucket, retried with back-off. Thread-safe.
#pragma once

#include <string>

#include "backup/object_store/http_client.h"
#include "backup/object_store/object_store.h"
#include "backup/object_store/s3_credentials.h"

namespace borealis::backup {

struct S3Request {
  std::string method;
  std::string key;  // empty for a request to the bucket
  StringMap query = {};
  ByteView body = {};
  std::string range = {};  // "bytes=0-9"
};

class S3Client {
 public:
  // Returns kInvalidArgument for options that cannot work.
  static Status Check(const S3Options& options);
  explicit S3Client(S3Options options);

  // Returns a successful reply, or one with status 416 to a range beyond the object's end. Errors
  // are those of object_store.h, and name the request.
  Result<HttpReply> Send(const S3Request& request);
  const S3Options& options() const { return options_; }

 private:
  Result<HttpReply> SendOnce(const S3Request& request);

  const S3Options options_;
  std::string scheme_;  // "https://"
  std::string host_;    // with the port, and with the bucket in host style
  HttpClient http_;
  S3CredentialSource credentials_;
};

}  // namespace borealis::backup
