#include "backup/object_store/s3_credentials.h"

#include <algorithm>
#include <cstdlib>
#include <pugixml.hpp>

#include "common/env/file.h"

namespace borealis::backup {
namespace {

// Strips the newline that editors and `echo` add. Anything else could break out of a header.
Result<std::string> AsHeaderValue(std::string text, const std::string& what) {
  text.erase(text.find_last_not_of(" \r\n") + 1);
  if (std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; })) return text;
  return Status(Code::kUnauthenticated, what + " contains characters that are not printable ASCII");
}

}  // namespace

Result<std::string> S3CredentialSource::StaticValue(const char* name) const {
  if (options_->credentials_dir.empty()) {
    const char* value = std::getenv(name);
    return AsHeaderValue(value == nullptr ? "" : value, name);
  }
  auto text = env::PosixFileSystem().ReadFile(env::JoinPath(options_->credentials_dir, name));
  if (text.code() == Code::kNotFound) return std::string();
  RETURN_IF_ERROR(text.status());
  return AsHeaderValue(std::move(*text), name);
}

Result<S3Credentials> S3CredentialSource::Get() {
  if (!options_->web_identity_token_file.empty()) {
    const std::lock_guard lock(mu_);
    if (env::SystemClock().Wall() >= renew_at_) RETURN_IF_ERROR(AssumeRole());
    return temporary_;
  }
  S3Credentials credentials;
  ASSIGN_OR_RETURN(credentials.access_key_id, StaticValue("AWS_ACCESS_KEY_ID"));
  ASSIGN_OR_RETURN(credentials.secret_access_key, StaticValue("AWS_SECRET_ACCESS_KEY"));
  ASSIGN_OR_RETURN(credentials.session_token, StaticValue("AWS_SESSION_TOKEN"));
  if (credentials.access_key_id.empty() || credentials.secret_access_key.empty()) {
    return Status(Code::kUnauthenticated,
                  "no credentials: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be given");
  }
  return credentials;
}

// The STS action AssumeRoleWithWebIdentity, which is not signed: the token is the proof.
Status S3CredentialSource::AssumeRole() {
  ASSIGN_OR_RETURN(Bytes token, env::PosixFileSystem().ReadFile(options_->web_identity_token_file));
  ASSIGN_OR_RETURN(token, AsHeaderValue(std::move(token), "the web identity token"));
  const std::string form = EncodeQuery({{"Action", "AssumeRoleWithWebIdentity"},
                                        {"RoleArn", options_->role_arn},
                                        {"RoleSessionName", "borealis-backup"},
                                        {"Version", "2011-06-15"},
                                        {"WebIdentityToken", token}});
  const auto reply = http_->Send({"POST",
                                  options_->sts_endpoint,
                                  {{"content-type", "application/x-www-form-urlencoded"}},
                                  form});
  if (!reply.ok()) return reply.status().WithContext("STS");
  pugi::xml_document xml;
  xml.load_buffer(reply->body.data(), reply->body.size());
  if (reply->status != 200) {
    const std::string code = xml.first_element_by_path("ErrorResponse/Error").child_value("Code");
    const bool transient = reply->status >= 500 || reply->status == 429 || code == "Throttling" ||
                           code == "IDPCommunicationError";
    return {
        transient ? Code::kUnavailable : Code::kUnauthenticated,
        "STS refused the web identity token: HTTP " + std::to_string(reply->status) + " " + code};
  }
  const pugi::xml_node granted = xml.first_element_by_path(
      "AssumeRoleWithWebIdentityResponse/AssumeRoleWithWebIdentityResult/Credentials");
  const Result<env::WallTime> expires = ParseWallTime(granted.child_value("Expiration"));
  if (!expires.ok()) return Unavailable("STS answered without credentials");
  for (const auto& [field, name] : {std::pair(&temporary_.access_key_id, "AccessKeyId"),
                                    std::pair(&temporary_.secret_access_key, "SecretAccessKey"),
                                    std::pair(&temporary_.session_token, "SessionToken")}) {
    ASSIGN_OR_RETURN(*field, AsHeaderValue(granted.child_value(name), name));
  }
  const env::WallTime now = env::SystemClock().Wall();
  renew_at_ = now + (*expires - now) / 2;
  return Status::Ok();
}

}  // namespace borealis::backup
