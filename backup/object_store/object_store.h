// Where backups are kept: named, immutable objects in a directory or an S3 bucket.
//
// Names are paths with '/' between their parts. An object appears whole or not at all. All calls
// block and are thread-safe. Errors: kNotFound, kUnauthenticated (the credentials were refused),
// kUnavailable (after retries), kResourceExhausted (the store is full), kIoError.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/status.h"
#include "common/env/clock.h"

namespace borealis::env {
class FileSystem;
}

namespace borealis::backup {

// An object that is being written, by one thread. Destroying it before Finish() abandons it.
class Upload {
 public:
  virtual ~Upload() = default;
  virtual Status Append(ByteView bytes) = 0;
  // Makes the object durable and visible, replacing one of the same name.
  virtual Status Finish() = 0;
};

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  virtual Result<std::unique_ptr<Upload>> Create(const std::string& name) = 0;
  // Returns `length` bytes from `offset` on; fewer only at the end of the object.
  virtual Result<Bytes> Read(const std::string& name, uint64_t offset, size_t length) = 0;
  // Returns the sorted names of the objects and folders directly in `folder` ("" for the top).
  virtual Result<std::vector<std::string>> List(const std::string& folder) = 0;
  // Returns the total size of the objects directly in `folder`. It costs as much as List.
  virtual Result<uint64_t> FolderBytes(const std::string& /*folder*/) {
    return Unsupported("this store does not tell sizes");
  }
  // Succeeds also if there is no such object.
  virtual Status Remove(const std::string& name) = 0;
  // Frees what uploads into `folder` left behind that began before `before` and never finished.
  virtual Status AbortStaleUploads(const std::string& folder, env::WallTime before) = 0;
};

// Returns a store in the directory `root`, which is created by the first upload.
std::unique_ptr<ObjectStore> MakeDirectoryStore(env::FileSystem* files, std::string root);

struct S3Options {
  std::string endpoint;  // http(s)://host[:port]; there is no default
  std::string region = "us-east-1";
  std::string bucket;
  std::string prefix;       // of all names, without a '/' at either end; may be empty
  bool host_style = false;  // bucket.host/name instead of host/bucket/name
  std::string ca_file;      // replaces the system's certificate authorities
  // The first of these that is set supplies the credentials; else the AWS_* environment variables.
  std::string web_identity_token_file;  // exchanged at `sts_endpoint` for those of `role_arn`
  std::string credentials_dir;          // files named like those variables
  std::string role_arn;
  std::string sts_endpoint;
  env::Duration retry_for = std::chrono::seconds(30);  // one request, with back-off
  size_t part_bytes = 8u << 20;                        // S3 demands 5 MiB at least
  int page_keys = 1000;
};
// Returns kInvalidArgument for options that cannot work. Sends no request.
Result<std::unique_ptr<ObjectStore>> MakeS3Store(S3Options options);

// Parses an RFC 3339 time, or one as psql prints it. A UTC offset is required.
Result<env::WallTime> ParseWallTime(const std::string& text);

}  // namespace borealis::backup
