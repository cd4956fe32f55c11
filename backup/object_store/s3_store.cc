// Objects in an S3 bucket. It uses PutObject, GetObject with a range, DeleteObject, ListObjectsV2
// and multipart uploads, and no conditional request.
#include <algorithm>
#include <pugixml.hpp>
#include <sstream>

#include "backup/object_store/s3_client.h"

namespace borealis::backup {
namespace {

// Sends the request and parses its reply, whose root element must be `root`.
Result<pugi::xml_node> SendForXml(S3Client* client, const S3Request& request, const char* root,
                                  pugi::xml_document* xml) {
  ASSIGN_OR_RETURN(const HttpReply reply, client->Send(request));
  if (!xml->load_buffer(reply.body.data(), reply.body.size()) || xml->child(root).empty()) {
    return IoError(std::string("the store did not answer with a ") + root);
  }
  return xml->child(root);
}

// Buffers one part. An object that fits into it is sent by a single request.
class S3Upload final : public Upload {
 public:
  S3Upload(S3Client* client, std::string key) : client_(client), key_(std::move(key)) {}
  ~S3Upload() override {
    // If the store is failing, AbortStaleUploads does this later.
    if (upload_id_.empty() || store_failed_) return;
    (void)client_->Send({"DELETE", key_, {{"uploadId", upload_id_}}});
  }

  Status Append(ByteView bytes) override {
    if (!part_.empty() && part_.size() >= client_->options().part_bytes) {
      RETURN_IF_ERROR(Noting(SendPart()));
    }
    part_.append(bytes);
    return Status::Ok();
  }

  Status Finish() override {
    if (upload_id_.empty()) return client_->Send({"PUT", key_, {}, part_}).status();
    RETURN_IF_ERROR(Noting(SendPart()));
    RETURN_IF_ERROR(Noting(Complete()));
    upload_id_.clear();
    return Status::Ok();
  }

 private:
  Status Noting(Status status) {
    store_failed_ = status.code() == Code::kUnavailable;
    return status;
  }

  Status SendPart() {
    if (upload_id_.empty()) {
      pugi::xml_document xml;
      ASSIGN_OR_RETURN(const pugi::xml_node result,
                       SendForXml(client_, {"POST", key_, {{"uploads", ""}}},
                                  "InitiateMultipartUploadResult", &xml));
      upload_id_ = result.child_value("UploadId");
      if (upload_id_.empty()) return IoError("the store returned no upload id for " + key_);
    }
    const StringMap query = {{"partNumber", std::to_string(etags_.size() + 1)},
                             {"uploadId", upload_id_}};
    ASSIGN_OR_RETURN(const HttpReply reply, client_->Send({"PUT", key_, query, part_}));
    etags_.push_back(reply.etag);
    part_.clear();
    return Status::Ok();
  }

  Status Complete() {
    pugi::xml_document parts;
    pugi::xml_node root = parts.append_child("CompleteMultipartUpload");
    for (size_t i = 0; i < etags_.size(); ++i) {
      pugi::xml_node part = root.append_child("Part");
      part.append_child("PartNumber").text() = std::to_string(i + 1).c_str();
      part.append_child("ETag").text() = etags_[i].c_str();
    }
    std::ostringstream out;
    parts.save(out, "", pugi::format_raw);
    const std::string body = out.str();
    Status status = client_->Send({"POST", key_, {{"uploadId", upload_id_}}, body}).status();
    if (status.code() != Code::kNotFound) return status;
    // An attempt whose reply was lost may have completed it.
    return client_->Send({"GET", key_, {}, {}, "bytes=0-0"}).status();
  }

  S3Client* const client_;
  const std::string key_;
  Bytes part_;
  std::string upload_id_;
  std::vector<std::string> etags_;
  bool store_failed_ = false;
};

class S3Store final : public ObjectStore {
 public:
  explicit S3Store(S3Options options) : client_(std::move(options)) {}

  Result<std::unique_ptr<Upload>> Create(const std::string& name) override {
    return std::unique_ptr<Upload>(std::make_unique<S3Upload>(&client_, KeyOf(name)));
  }

  Result<Bytes> Read(const std::string& name, uint64_t offset, size_t length) override {
    const std::string range =
        "bytes=" + std::to_string(offset) + "-" + std::to_string(offset + length - 1);
    ASSIGN_OR_RETURN(HttpReply reply, client_.Send({"GET", KeyOf(name), {}, {}, range}));
    if (reply.status == 206) return std::move(reply.body);
    // A server may ignore the range and send everything.
    const bool beyond_end = reply.status == 416 || offset >= reply.body.size();
    return beyond_end ? Bytes() : reply.body.substr(offset, length);
  }

  Result<std::vector<std::string>> List(const std::string& folder) override {
    ASSIGN_OR_RETURN(Listing listing, ListFolder(folder));
    std::sort(listing.names.begin(), listing.names.end());
    return std::move(listing.names);
  }

  Result<uint64_t> FolderBytes(const std::string& folder) override {
    ASSIGN_OR_RETURN(const Listing listing, ListFolder(folder));
    return listing.bytes;
  }

  Status Remove(const std::string& name) override {
    return IgnoreNotFound(client_.Send({"DELETE", KeyOf(name)}).status());
  }

  // Looks at one page of a thousand uploads; the next call finds the rest.
  Status AbortStaleUploads(const std::string& folder, env::WallTime before) override {
    pugi::xml_document xml;
    const S3Request list{"GET", "", {{"uploads", ""}, {"prefix", KeyOf(folder + "/")}}};
    ASSIGN_OR_RETURN(const pugi::xml_node page,
                     SendForXml(&client_, list, "ListMultipartUploadsResult", &xml));
    for (const auto& upload : page.children("Upload")) {
      const Result<env::WallTime> began = ParseWallTime(upload.child_value("Initiated"));
      if (!began.ok() || *began >= before) continue;
      const S3Request abort{
          "DELETE", upload.child_value("Key"), {{"uploadId", upload.child_value("UploadId")}}};
      RETURN_IF_ERROR(IgnoreNotFound(client_.Send(abort).status()));
    }
    return Status::Ok();
  }

 private:
  struct Listing {
    std::vector<std::string> names;
    uint64_t bytes = 0;
  };

  Result<Listing> ListFolder(const std::string& folder) {
    const std::string prefix = KeyOf(folder.empty() ? "" : folder + "/");
    StringMap query = {{"list-type", "2"},
                       {"delimiter", "/"},
                       {"max-keys", std::to_string(client_.options().page_keys)},
                       {"prefix", prefix}};
    Listing listing;
    const auto add = [&](std::string_view key) {
      if (key.ends_with('/')) key.remove_suffix(1);
      if (key.size() > prefix.size()) listing.names.emplace_back(key.substr(prefix.size()));
    };
    for (bool more = true; more;) {
      pugi::xml_document xml;
      ASSIGN_OR_RETURN(const pugi::xml_node page,
                       SendForXml(&client_, {"GET", "", query}, "ListBucketResult", &xml));
      for (const auto& object : page.children("Contents")) {
        add(object.child_value("Key"));
        listing.bytes += object.child("Size").text().as_ullong();
      }
      for (const auto& inner : page.children("CommonPrefixes")) add(inner.child_value("Prefix"));
      more = page.child("IsTruncated").text().as_bool();
      const std::string token = page.child_value("NextContinuationToken");
      if (more && std::exchange(query["continuation-token"], token) == token) {
        return IoError("the store's listing of " + prefix + " does not advance");
      }
    }
    return listing;
  }

  static Status IgnoreNotFound(const Status& status) {
    return status.code() == Code::kNotFound ? Status::Ok() : status;
  }
  std::string KeyOf(const std::string& name) const {
    const std::string& prefix = client_.options().prefix;
    return prefix.empty() ? name : prefix + "/" + name;
  }

  S3Client client_;
};

}  // namespace

Result<std::unique_ptr<ObjectStore>> MakeS3Store(S3Options options) {
  RETURN_IF_ERROR(S3Client::Check(options));
  return std::unique_ptr<ObjectStore>(std::make_unique<S3Store>(std::move(options)));
}

}  // namespace borealis::backup
