// The types of Connection::RunScript, which runs SQL that a person typed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/env/clock.h"

namespace borealis::sql_client {

struct ScriptOptions {
  // Rows beyond these limits are counted and dropped. The statement still runs to its end, because
  // cancelling it would undo an UPDATE ... RETURNING.
  size_t rows_max = 1000;      // of each statement
  size_t bytes_max = 8 << 20;  // of the whole script
  size_t notices_max = 100;
  // After this time, or once `cancelled` returns true, the server is asked to cancel the statement.
  env::Duration timeout = std::chrono::minutes(5);
  std::function<bool()> cancelled = {};
};

struct ScriptColumn {
  std::string name;
  uint32_t type_oid = 0;
};

// The result of a statement that succeeded. COPY TO STDOUT gives one column of lines.
struct StatementResult {
  std::string tag;
  std::vector<ScriptColumn> columns;
  std::vector<std::vector<std::optional<std::string>>> rows;  // in text format
  uint64_t row_count = 0;                                     // including those that were dropped
};

// An error or a notice.
struct ServerMessage {
  std::string severity, sqlstate, message, detail, hint;
  int position = 0;  // in characters from the start of the script, from 1; 0 if there is none
};

enum class TransactionState { kIdle, kOpen, kFailed };

struct ScriptResult {
  std::vector<StatementResult> statements;
  std::vector<ServerMessage> notices;
  std::optional<ServerMessage> error;  // which ended the script
  TransactionState transaction = TransactionState::kIdle;
  bool lost = false;  // the session is gone, and the script may or may not have taken effect
};

}  // namespace borealis::sql_client
