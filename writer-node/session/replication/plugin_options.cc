// Reads the options of pgoutput.
#include <charconv>
#include <set>

#include "writer-node/session/client_text.h"
#include "writer-node/session/replication/replication_session.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

constexpr uint32_t kPgOutputVersionMax = 3;

struct PgOutputOptions {
  uint32_t version = 0;
  std::vector<std::string> publications;
  bool binary = false;
  // These two allow the server to send what it never has to: transactions that are in progress, and
  // the messages of pg_logical_emit_message().
  bool streaming = false;
  bool messages = false;
  bool two_phase = false;
};

sql::SqlStatus ReadPgOutputOption(const std::string& name, const std::optional<std::string>& value,
                                  PgOutputOptions* out) {
  const std::string text = value.value_or("");
  if (name == "proto_version") {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out->version);
    if (error == std::errc() && end == text.data() + text.size()) return {};
    return {"22023", "invalid proto_version"};
  }
  if (name == "publication_names") {
    const auto names = SplitNames(text);
    if (!names) return {"42602", "invalid publication_names syntax"};
    out->publications = *names;
    return {};
  }
  bool* const flag = name == "binary"      ? &out->binary
                     : name == "streaming" ? &out->streaming
                     : name == "messages"  ? &out->messages
                     : name == "two_phase" ? &out->two_phase
                                           : nullptr;
  if (flag == nullptr) return {"22023", "unrecognized pgoutput option: " + name};
  const std::optional<bool> on = ParseSettingBool(value.value_or("on"));
  if (!on) return {"42601", name + " requires a Boolean value"};
  *flag = *on;
  return {};
}

sql::SqlResult<PgOutputOptions> ReadPgOutputOptions(const sql::PluginOptions& options) {
  PgOutputOptions out;
  std::set<std::string> seen;
  for (const auto& [name, value] : options) {
    if (!seen.insert(name).second) {
      return sql::SqlStatus("42601", "conflicting or redundant options");
    }
    SQL_RETURN_IF_ERROR(ReadPgOutputOption(name, value, &out));
  }
  const std::string version = "proto_version=" + std::to_string(out.version);
  if (out.version < 1 || out.version > kPgOutputVersionMax) {
    return sql::SqlStatus("0A000", "client sent " + version + " but we only support protocol " +
                                       (out.version < 1 ? "1 or higher" : "3 or lower"));
  }
  if (out.publications.empty()) {
    return sql::SqlStatus("22023", "publication_names parameter missing");
  }
  if (out.streaming && out.version < 2) {
    return sql::SqlStatus("22023",
                          "requested " + version + " does not support streaming, need 2 or higher");
  }
  if (out.two_phase) return sql::FeatureNotSupported("decoding of two-phase commits");
  return out;
}

}  // namespace

sql::SqlResult<replication::Subscription> ReplicationSession::Subscribe(
    const sql::PluginOptions& options) {
  SQL_ASSIGN_OR_RETURN(const PgOutputOptions wanted, ReadPgOutputOptions(options));
  replication::Subscription out;
  SQL_ASSIGN_OR_RETURN(out.catalog, session_->StrongCatalog());
  for (const std::string& name : wanted.publications) {
    const catalog::PublicationPtr publication = out.catalog->FindPublication(name);
    if (publication == nullptr) {
      return sql::SqlStatus("42704", "publication \"" + name + "\" does not exist");
    }
    out.publication_names.insert(name);
    out.publication_oids.insert(publication->oid);
  }
  out.binary = wanted.binary;
  out.session = &session_->functions_;
  const sql::Encoding& encoding = session_->settings_.client_encoding();
  out.append_value = [&encoding, io = session_->Io()](const sql::Type& type, bool binary,
                                                      const sql::Datum& value, Bytes* bytes) {
    const pgwire::Format format = binary ? pgwire::Format::kBinary : pgwire::Format::kText;
    return AppendClientValue(encoding, type, format, value, io, bytes);
  };
  out.client_name = [&encoding](std::string_view name) { return ToClientLossy(encoding, name); };
  out.skipped_change = session_->settings_.Int(SettingId::kFaultSkipChange);
  return out;
}

}  // namespace borealis::session
