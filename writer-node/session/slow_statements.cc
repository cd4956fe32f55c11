// Logs the statements that take longer than log_min_duration_statement.
#include <chrono>

#include "writer-node/session/session.h"
#include "writer-node/session/statement_statistics.h"

namespace borealis::session {

// Constants and parameters are left out: they may be passwords or personal data, and logs are read
// by people who have no access to the tables. The level is info because warnings are folded.
void Session::LogIfSlow(std::string_view step, std::string_view text, const SqlStatus& status) {
  const int64_t limit_ms = settings_.Int(SettingId::kLogMinDurationStatement);
  if (limit_ms < 0) return;
  const env::Duration took = services_.loop->clock().Monotonic() - statement_began_;
  if (took < std::chrono::milliseconds(limit_ms)) return;
  manager_->metrics().slow_statements.Add();
  services_.logger.Info("slow statement",
                        {{"duration", took},
                         {"step", step},
                         {"sqlstate", status.ok() ? "00000" : std::string(status.sqlstate())},
                         {"pid", pid_},
                         {"user", user_},
                         {"database", database_},
                         {"application", settings_.Text(SettingId::kApplicationName)},
                         {"statement", NormalizeQuery(text, /*keep_constants=*/false).text}});
}

}  // namespace borealis::session
