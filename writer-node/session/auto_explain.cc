// Implements auto_explain.h, and LOAD.
#include "writer-node/session/auto_explain.h"

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "common/env/loop_lock.h"
#include "common/sql/sqlstate.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/planner/parallel.h"
#include "writer-node/session/audit/log_text.h"
#include "writer-node/session/session_manager.h"
#include "writer-node/session/utility.h"

namespace borealis::session {
namespace {

constexpr size_t kPlanLogPartsMax = 32;
constexpr size_t kPlanQueryBytesMax = 16u << 10;  // a longer text would crowd the plan out

parser::ExplainFormat ExplainFormatNamed(std::string_view name) {
  using enum parser::ExplainFormat;
  if (name == "json") return kJson;
  if (name == "xml") return kXml;
  return name == "yaml" ? kYaml : kText;
}

// Log analyzers expect one JSON object, where EXPLAIN returns a list of one.
std::string WithoutOuterList(std::string_view json) {
  const size_t first = json.find('{');
  json = json.substr(first, json.rfind('}') + 1 - first);
  std::string object;
  for (size_t i = 0; i < json.size(); ++i) {
    object += json[i];
    if (json[i] == '\n') i += 2;  // the list's indentation
  }
  return object;
}

// Code that runs as another role may have read values that the client must not see, and a custom
// plan shows them. Any role can lower client_min_messages, so that setting is no protection.
bool MaySeeNestedPlan(const SessionParts& session) {
  const catalog::SnapshotPtr snapshot = session.runner.StatementCatalog();
  return catalog::RoleAccess(*snapshot, session.role.of_session())
      .HasPrivilegesOf(session.role.current());
}

}  // namespace

WatchedExecution::WatchedExecution(const SessionParts* session, bool client_may_see)
    : session_(*session),
      client_may_see_(client_may_see),
      threshold_(std::chrono::milliseconds(session->settings.Int(SettingId::kExplainMinDuration))) {
  const Settings& settings = session_.settings;
  options_.analyze = settings.Bool(SettingId::kExplainAnalyze);
  options_.timing = options_.analyze && settings.Bool(SettingId::kExplainTiming);
  options_.verbose = settings.Bool(SettingId::kExplainVerbose);
  options_.format = ExplainFormatNamed(settings.Text(SettingId::kExplainFormat));
  profile_.parallel_query = *settings.Show(planner::kParallelQuerySetting);
  if (options_.timing) {
    profile_.now_us = [this, origin = Now()] {
      return static_cast<int64_t>((Now() - origin).count());
    };
  }
}

env::MonotonicTime WatchedExecution::Now() const {
  return session_.runner.services().loop->clock().Monotonic();
}

void WatchedExecution::Finish(const planner::Plan& plan, std::string_view query_text) {
  if (spent_ < threshold_ || MaySetPassword(query_text)) return;
  env::HoldLoopLock();
  profile_.query_text = sql::ClipUtf8(query_text, kPlanQueryBytesMax);
  std::string explained;
  for (const std::string& line : planner::ExplainPlan(plan, options_, profile_)) {
    explained.append(explained.empty() ? "" : "\n").append(line);
  }
  if (options_.format == parser::ExplainFormat::kJson) explained = WithoutOuterList(explained);
  Log(explained);
  if (client_may_see_) SendToClient(explained);
}

// The level is info because warnings are folded.
void WatchedExecution::Log(const std::string& explained) const {
  const std::vector<std::string> parts = SplitForLog(explained, kPlanLogPartsMax);
  for (size_t i = 0; i < parts.size(); ++i) {
    session_.runner.services().logger.Info(
        "slow plan",
        {{"duration", spent_},
         {"pid", session_.client.pid},
         {"user", NameForLog(session_.client.user)},
         {"database", NameForLog(session_.client.database)},
         {"application", NameForLog(session_.settings.Text(SettingId::kApplicationName))},
         {"part", std::to_string(i + 1) + "/" + std::to_string(parts.size())},
         {"plan", parts[i]}});
  }
}

// Notify() compares the level with client_min_messages. It knows no level LOG, for which INFO
// stands in.
void WatchedExecution::SendToClient(const std::string& explained) const {
  const std::string& level = session_.settings.Text(SettingId::kExplainLevel);
  const std::string& least = session_.settings.Text(SettingId::kClientMinMessages);
  sql::NoticeLevel sent = sql::NoticeLevel::kDebug;
  if (level == "notice") sent = sql::NoticeLevel::kNotice;
  if (level == "warning") sent = sql::NoticeLevel::kWarning;
  if (level == "info" || (level == "log" && least == level)) sent = sql::NoticeLevel::kInfo;
  char duration[32];
  std::snprintf(duration, sizeof duration, "%.3f",
                std::chrono::duration<double, std::milli>(spent_).count());
  sql::SqlError notice;
  notice.sqlstate = "00000";
  notice.message = "duration: " + std::string(duration) + " ms  plan:\n" + explained;
  session_.runner.functions().Notify(sent, notice);
}

std::unique_ptr<WatchedExecution> AutoExplain::Watch(bool nested) {
  const Settings& settings = session_.settings;
  if (settings.Int(SettingId::kExplainMinDuration) < 0) return nullptr;
  if ((nested && !settings.Bool(SettingId::kExplainNested)) || !IsSampled()) return nullptr;
  const env::LockedSection locked;
  return std::make_unique<WatchedExecution>(&session_, !nested || MaySeeNestedPlan(session_));
}

bool AutoExplain::IsSampled() {
  if (sampled_statement_ == session_.statement.began()) return is_sampled_;
  constexpr uint64_t kSteps = 1u << 30;
  const std::string& rate = session_.settings.Text(SettingId::kExplainSampleRate);
  const auto drawn = static_cast<double>(session_.runner.services().random->Uniform(kSteps));
  sampled_statement_ = session_.statement.began();
  is_sampled_ = drawn < std::strtod(rate.c_str(), nullptr) * kSteps;
  return is_sampled_;
}

// Both libraries are built in, so there is nothing to load.
sql::SqlStatus RunLoad(const UtilityCall& call, const parser::LoadStmt& stmt) {
  const catalog::SnapshotPtr snapshot = call.session.runner.LookupCatalog();
  if (!catalog::RoleAccess(*snapshot, call.session.role.current()).superuser()) {
    return {sql::sqlstate::kInsufficientPrivilege,
            "access to library \"" + stmt.library + "\" is not allowed"};
  }
  std::string_view name = stmt.library;
  constexpr std::string_view kFolder = "$libdir/";
  constexpr std::string_view kSuffix = ".so";
  if (name.starts_with(kFolder)) name.remove_prefix(kFolder.size());
  if (name.ends_with(kSuffix)) name.remove_suffix(kSuffix.size());
  if (name == "auto_explain" || name == "plpgsql") return {};
  return sql::FeatureNotSupported("LOAD of library \"" + stmt.library + "\"");
}

}  // namespace borealis::session
