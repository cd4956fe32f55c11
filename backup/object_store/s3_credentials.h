// The credentials for S3 requests, from the source that S3Options names. Files are read again for
// each request, so a rotated Secret takes effect without a restart. No instance metadata service is
// ever asked, and no error contains a credential.
#pragma once

#include <mutex>

#include "backup/object_store/http_client.h"
#include "backup/object_store/object_store.h"
#include "backup/object_store/sigv4.h"

namespace borealis::backup {

// Thread-safe. Both arguments are borrowed.
class S3CredentialSource {
 public:
  S3CredentialSource(const S3Options* options, HttpClient* http) : options_(options), http_(http) {}

  // kUnauthenticated if there are none or they were refused; kUnavailable if STS did not answer.
  Result<S3Credentials> Get();

 private:
  Result<std::string> StaticValue(const char* name) const;
  Status AssumeRole();

  const S3Options* const options_;
  HttpClient* const http_;
  std::mutex mu_;
  S3Credentials temporary_;  // guarded by mu_
  env::WallTime renew_at_;   // guarded by mu_
};

}  // namespace borealis::backup
