// Runs the statements that contain no others.
#include <algorithm>
#include <set>
#include <utility>

#include "common/sql/functions_internal.h"
#include "writer-node/plpgsql/conditions.h"
#include "writer-node/plpgsql/frame.h"

namespace borealis::plpgsql {
namespace {

struct ErrorField {
  std::string_view option;       // of RAISE ... USING
  std::string_view diagnostics;  // of GET STACKED DIAGNOSTICS
  std::string sql::SqlError::*member;
};

constexpr ErrorField kErrorFields[] = {
    {"errcode", "returned_sqlstate", &sql::SqlError::sqlstate},
    {"message", "message_text", &sql::SqlError::message},
    {"detail", "pg_exception_detail", &sql::SqlError::detail},
    {"hint", "pg_exception_hint", &sql::SqlError::hint},
    {"column", "column_name", &sql::SqlError::column_name},
    {"constraint", "constraint_name", &sql::SqlError::constraint_name},
    {"datatype", "pg_datatype_name", &sql::SqlError::datatype_name},
    {"table", "table_name", &sql::SqlError::table_name},
    {"schema", "schema_name", &sql::SqlError::schema_name},
    {"", "pg_exception_context", &sql::SqlError::context}};

sql::NoticeLevel NoticeLevelNamed(std::string_view level) {
  if (level == "notice") return sql::NoticeLevel::kNotice;
  if (level == "warning") return sql::NoticeLevel::kWarning;
  return level == "info" ? sql::NoticeLevel::kInfo : sql::NoticeLevel::kDebug;
}

}  // namespace

SqlStatus Frame::Exec(const Assign& assign) {
  if (assign.target.path.empty() &&
      values_[static_cast<size_t>(assign.target.variable)].kind() == sql::DatumKind::kArray) {
    SQL_ASSIGN_OR_RETURN(const bool done, AppendInPlace(assign));
    if (done) return {};
  }
  Datum value;
  const sql::Type* type = nullptr;
  SQL_RETURN_IF_ERROR(Evaluate(*assign.value, &value, &type));
  const auto slot = static_cast<size_t>(assign.target.variable);
  if (value.kind() == sql::DatumKind::kInt && assign.target.path.empty() &&
      Converter::IsSame(*type, instance_.types[slot])) {
    values_[slot].SetInt(value.int_value());
    return {};
  }
  return Store(assign.target, std::move(value), *type);
}

SqlResult<std::string> Frame::FormatMessage(const Raise& raise) {
  std::string message;
  const std::string_view format = *raise.format;
  auto argument = raise.arguments.begin();
  for (size_t i = 0; i < format.size(); ++i) {
    if (format[i] != '%' || format.substr(i, 2) == "%%") {
      message += format[i];
      i += format[i] == '%' ? 1 : 0;
      continue;
    }
    SQL_ASSIGN_OR_RETURN(const Value value, Evaluate(**argument++));
    SQL_ASSIGN_OR_RETURN(const std::string text, TextOf(value));
    SQL_RETURN_IF_ERROR(
        sql::AppendText(value.datum.is_null() ? "<NULL>" : std::string_view(text), &message));
  }
  return message;
}

SqlStatus Frame::ApplyRaiseOptions(const Raise& raise, sql::SqlError* error) {
  std::set<std::string_view> given;
  if (raise.format) given.insert("message");
  if (!raise.sqlstate.empty()) given.insert("errcode");
  std::string condition = raise.condition;
  for (const auto& [name, expression] : raise.options) {
    SQL_ASSIGN_OR_RETURN(const Value value, Evaluate(*expression));
    if (value.datum.is_null()) return {"22004", "RAISE statement option cannot be null"};
    if (!given.insert(name).second)
      return {"42601", "RAISE option already specified: " + UpperCase(name)};
    const auto member = std::ranges::find(kErrorFields, name, &ErrorField::option)->member;
    SQL_ASSIGN_OR_RETURN(error->*member, TextOf(value));
    if (name != "errcode") continue;
    condition = error->sqlstate;
    if (IsSqlstate(condition)) continue;
    const std::vector<std::string> named = SqlstatesNamed(condition);
    if (named.empty()) return {"42704", "unrecognized exception condition \"" + condition + "\""};
    error->sqlstate = named[0];
  }
  if (!given.contains("message")) error->message = condition.empty() ? error->sqlstate : condition;
  return {};
}

SqlStatus Frame::Exec(const Raise& raise) {
  if (raise.again) {
    if (handled_ == nullptr)
      return {"0Z002", "RAISE without parameters cannot be used outside an exception handler"};
    has_context_ = true;
    return *handled_;
  }
  const bool fails = raise.level == "exception";
  sql::SqlError error;
  error.sqlstate = !raise.sqlstate.empty()    ? raise.sqlstate
                   : fails                    ? "P0001"
                   : raise.level == "warning" ? "01000"
                                              : "00000";
  if (raise.format) {
    SQL_ASSIGN_OR_RETURN(error.message, FormatMessage(raise));
  }
  SQL_RETURN_IF_ERROR(ApplyRaiseOptions(raise, &error));
  if (fails) {
    if (error.sqlstate == "00000") error.sqlstate = "P0001";
    return SqlStatus(std::move(error));
  }
  error.context = Context(/*callers=*/true);
  eval_.session->Notify(NoticeLevelNamed(raise.level), error);
  return {};
}

SqlStatus Frame::Exec(const Assert& check) {
  SQL_ASSIGN_OR_RETURN(const bool holds, Holds(*check.condition));
  if (holds) return {};
  Value message;
  if (check.message != nullptr) {
    SQL_ASSIGN_OR_RETURN(message, Evaluate(*check.message));
  }
  if (message.datum.is_null()) return {"P0004", "assertion failed"};
  SQL_ASSIGN_OR_RETURN(std::string text, TextOf(message));
  return {"P0004", std::move(text)};
}

SqlStatus Frame::Exec(const Execute& execute) {
  const Command& command = execute.command;
  const parser::Statement* fixed = command.dynamic ? nullptr : command.sql->statement.get();
  if (fixed != nullptr &&
      (fixed->kind == parser::StatementKind::kCall || fixed->kind == parser::StatementKind::kDo))
    return RunCall(*command.sql);
  const bool modifies = fixed != nullptr && fixed->kind != parser::StatementKind::kSelect &&
                        fixed->kind <= parser::StatementKind::kMerge;
  const uint64_t wanted = execute.into.empty() || command.dynamic || modifies ? UINT64_MAX
                          : execute.strict                                    ? 2
                                                                              : 1;
  QueryResult result;
  sql::Row first;
  SQL_RETURN_IF_ERROR(RunCommand(command, &result, [&](sql::Row* row) {
    if (result.count == 1) first = std::move(*row);
    return result.count < wanted;
  }));
  row_count_ = result.count;
  if (!command.dynamic && result.plan != nullptr) SetFound(result.count > 0);
  if (execute.into.empty()) {
    if (!result.returns_rows || execute.discards_rows) return {};
    return SqlStatus("42601", "query has no destination for result data")
        .WithHint(
            modifies ? "" : "If you want to discard the results of a SELECT, use PERFORM instead.");
  }
  if (!result.returns_rows) return {"42601", "INTO used with a command that cannot return data"};
  const sql::Type type = RowType(command.dynamic ? nullptr : command.sql.get(), result);
  if ((execute.strict && result.count != 1) || (modifies && result.count > 1))
    return StrictFailure(execute, result.count > 1);
  return StoreRow(execute.into, std::move(first), type);
}

SqlStatus Frame::Exec(const Diagnostics& diagnostics) {
  if (diagnostics.stacked && handled_ == nullptr)
    return {"0Z002", "GET STACKED DIAGNOSTICS cannot be used outside an exception handler"};
  for (const auto& [target, item] : diagnostics.items) {
    if (item == "row_count") {
      SQL_RETURN_IF_ERROR(
          Store(target, Datum::Int(static_cast<int64_t>(row_count_)), {sql::oid::kInt8}));
      continue;
    }
    std::string text =
        item == "pg_context"
            ? Context(/*callers=*/true)
            : handled_->error().*
                  std::ranges::find(kErrorFields, item, &ErrorField::diagnostics)->member;
    // The error has come only as far as this call.
    if (item == "pg_exception_context")
      text += Context(/*callers=*/true).substr(Context(/*callers=*/false).size());
    SQL_RETURN_IF_ERROR(Store(target, Datum::String(text), {sql::oid::kText}));
  }
  return {};
}

SqlResult<std::string> Frame::CursorName(int cursor) const {
  const auto slot = static_cast<size_t>(cursor);
  const std::string& variable = program_.variables[slot].name;
  if (instance_.types[slot].oid != sql::oid::kRefcursor)
    return SqlStatus("42804", "variable \"" + variable + "\" must be of type cursor or refcursor");
  if (values_[slot].is_null())
    return SqlStatus("22004", "cursor variable \"" + variable + "\" is null");
  return std::string(values_[slot].string_value());
}

SqlResult<std::string> Frame::OpenCursor(const Open& open, bool pinned) {
  const Variable& cursor = program_.variables[static_cast<size_t>(open.cursor)];
  SqlResult<std::string> given = CursorName(open.cursor);
  if (given.sqlstate() == "42804") return given;
  std::string name = given.ok() ? *given : "";
  if (!given.ok() && cursor.constant)
    return SqlStatus("22005", "variable \"" + cursor.name + "\" is declared CONSTANT");
  for (size_t i = 0; i < open.arguments.size(); ++i) {
    SQL_ASSIGN_OR_RETURN(Value argument, Evaluate(*open.arguments[i]));
    SQL_RETURN_IF_ERROR(
        Store({cursor.cursor_parameters[i]}, std::move(argument.datum), argument.type));
  }
  const auto start = [&](const QueryRun& run) {
    return host_.OpenCursor(run, {open.scroll, pinned}, &name);
  };
  SQL_RETURN_IF_ERROR(cursor.cursor_query != nullptr ? WithQuery(*cursor.cursor_query, start)
                                                     : WithQuery(open.command, start));
  values_[static_cast<size_t>(open.cursor)] = Datum::String(name);
  return name;
}

SqlStatus Frame::Exec(const Fetch& fetch) {
  SQL_ASSIGN_OR_RETURN(const std::string name, CursorName(fetch.cursor));
  int64_t count = fetch.count;
  if (fetch.count_value != nullptr) {
    SQL_ASSIGN_OR_RETURN(const Datum value, EvaluateAs(*fetch.count_value, {sql::oid::kInt4}));
    if (value.is_null()) return {"22004", "relative or absolute cursor position is null"};
    count = value.int_value();
  }
  QueryResult result;
  sql::Row last;
  SQL_RETURN_IF_ERROR(
      host_.FetchCursor(name, fetch.direction, count, &result, [&last](sql::Row* row) {
        last = std::move(*row);
        return true;
      }));
  RefreshEpoch();
  row_count_ = result.count;
  SetFound(result.count > 0);
  if (fetch.into.empty()) return {};
  return StoreRow(
      fetch.into, std::move(last),
      RowType(program_.variables[static_cast<size_t>(fetch.cursor)].cursor_query.get(), result));
}

SqlStatus Frame::Exec(const Close& close) {
  SQL_ASSIGN_OR_RETURN(const std::string name, CursorName(close.cursor));
  return host_.CloseCursor(name);
}

SqlStatus Frame::Exec(const EndTransaction& end) {
  if (site_.atomic) return {"2D000", "invalid transaction termination"};
  if (subtransactions_ > 0)
    return {"2D000", std::string(end.commit ? "cannot commit" : "cannot roll back") +
                         " while a subtransaction is active"};
  SqlStatus status = host_.EndTransaction(end.commit, end.chain);
  RefreshEpoch();
  return status;
}

}  // namespace borealis::plpgsql
