#include "backup/object_store/s3_client.h"

#include <pugixml.hpp>

#include "common/env/random.h"
#include "common/env/thread.h"

namespace borealis::backup {
namespace {

constexpr env::Duration kFirstBackoff = std::chrono::milliseconds(100);
constexpr env::Duration kBackoffMax = std::chrono::seconds(4);

bool ConsistsOf(std::string_view text, const std::string& punctuation) {
  const std::string allowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789" + punctuation;
  return !text.empty() && text.find_first_not_of(allowed) == std::string_view::npos;
}

// Returns the scheme with "://" and the host with its port; both empty if it is no such URL.
std::pair<std::string, std::string> SplitEndpoint(std::string_view url) {
  if (url.ends_with('/')) url.remove_suffix(1);
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (url.starts_with(scheme) && ConsistsOf(url.substr(scheme.size()), "-._:[]")) {
      return {std::string(scheme), std::string(url.substr(scheme.size()))};
    }
  }
  return {};
}

Status StatusOfReply(const S3Request& request, const HttpReply& reply) {
  const bool success = reply.status / 100 == 2;
  // CompleteMultipartUpload sends its status before it knows the outcome, so its body decides.
  if ((success && request.method != "POST") || reply.status == 416) return Status::Ok();
  pugi::xml_document xml;
  const bool parsed = xml.load_buffer(reply.body.data(), reply.body.size());
  const pugi::xml_node error = xml.child("Error");
  if (success && parsed && error.empty()) return Status::Ok();
  const std::string code = error.child_value("Code");
  const std::string text = "HTTP " + std::to_string(reply.status) + " " + code;
  if (reply.status == 401 || reply.status == 403 || code == "ExpiredToken" ||
      code == "InvalidToken") {
    return {Code::kUnauthenticated, "the store refused the credentials: " + text};
  }
  const std::string explained =
      text + ": " + std::string(error.child_value("Message")).substr(0, 200);
  if (code == "NoSuchBucket") return InvalidArgument(explained);
  if (reply.status == 404) return NotFound(explained);
  if (reply.status == 507) return ResourceExhausted(explained);
  const bool transient = success || reply.status >= 500 || reply.status == 429 ||
                         reply.status == 408 || code == "RequestTimeout" ||
                         code == "OperationAborted";
  return transient ? Unavailable(explained) : IoError(explained);
}

}  // namespace

Status S3Client::Check(const S3Options& options) {
  // The text is not repeated: it may contain a password.
  if (SplitEndpoint(options.endpoint).second.empty()) {
    return InvalidArgument("the S3 endpoint must be given as http(s)://host[:port]");
  }
  if (!ConsistsOf(options.bucket, "-._")) return InvalidArgument("the bucket's name is invalid");
  if (!ConsistsOf(options.region, "-._")) return InvalidArgument("the region's name is invalid");
  if (!options.web_identity_token_file.empty() &&
      (options.role_arn.empty() || SplitEndpoint(options.sts_endpoint).second.empty())) {
    return InvalidArgument("a web identity needs a role and an STS endpoint http(s)://host[:port]");
  }
  return Status::Ok();
}

S3Client::S3Client(S3Options options)
    : options_(std::move(options)), http_(options_.ca_file), credentials_(&options_, &http_) {
  std::tie(scheme_, host_) = SplitEndpoint(options_.endpoint);
  if (options_.host_style) host_ = options_.bucket + "." + host_;
}

Result<HttpReply> S3Client::SendOnce(const S3Request& request) {
  ASSIGN_OR_RETURN(const S3Credentials credentials, credentials_.Get());
  std::string path = options_.host_style ? "" : "/" + options_.bucket;
  if (path.empty() || !request.key.empty()) {
    path += "/" + UriEncode(request.key, /*keep_slashes=*/true);
  }
  const std::string query = EncodeQuery(request.query);
  HttpRequest http{request.method,
                   scheme_ + host_ + path + (query.empty() ? "" : "?") + query,
                   {{"host", host_}},
                   request.body};
  if (!request.range.empty()) http.headers["range"] = request.range;
  SignRequest(
      {request.method, path, query, request.body, options_.region, env::SystemClock().Wall()},
      credentials, &http.headers);
  ASSIGN_OR_RETURN(HttpReply reply, http_.Send(http));
  RETURN_IF_ERROR(StatusOfReply(request, reply));
  return reply;
}

Result<HttpReply> S3Client::Send(const S3Request& request) {
  const env::MonotonicTime deadline = env::SystemClock().Monotonic() + options_.retry_for;
  for (env::Duration backoff = kFirstBackoff;; backoff = std::min(2 * backoff, kBackoffMax)) {
    Result<HttpReply> reply = SendOnce(request);
    if (reply.ok()) return reply;
    if (reply.code() != Code::kUnavailable || env::SystemClock().Monotonic() + backoff > deadline) {
      return reply.status().WithContext(request.method + " s3://" + options_.bucket + "/" +
                                        request.key);
    }
    const auto jitter = env::SystemRandom().Uniform(static_cast<uint64_t>(backoff.count()) / 2);
    env::BlockThreadFor(backoff - env::Duration(jitter));
  }
}

}  // namespace borealis::backup
