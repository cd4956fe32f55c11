// Runs the statements that contain others, and those that leave them.
#include <algorithm>
#include <utility>
#include <variant>

#include "common/env/loop_lock.h"
#include "writer-node/plpgsql/conditions.h"
#include "writer-node/plpgsql/frame.h"

namespace borealis::plpgsql {

SqlStatus Frame::Exec(const Body& body) {
  const Statement* const outer = statement_;
  for (const Statement& statement : body) {
    statement_ = &statement;
    SQL_RETURN_IF_ERROR(runtime_.CheckCancel(*eval_.session));
    const Assign* const assign = std::get_if<Assign>(&statement.node);  // the most frequent
    SQL_RETURN_IF_ERROR(
        assign != nullptr
            ? Exec(*assign)
            : std::visit([this](const auto& node) { return Exec(node); }, statement.node));
    if (flow_ != Flow::kNext) break;
  }
  statement_ = outer;
  return {};
}

SqlStatus Frame::Initialize(int number) {
  const auto slot = static_cast<size_t>(number);
  const Variable& variable = program_.variables[slot];
  values_[slot] = variable.cursor_query != nullptr ? Datum::String(variable.name) : Datum();
  // A domain may refuse the null.
  if (variable.initial == nullptr && instance_.types[slot].definition == nullptr) return {};
  initializing_ = &variable;
  Value value{Datum(), {sql::oid::kText}};
  if (variable.initial != nullptr) {
    SQL_ASSIGN_OR_RETURN(value, Evaluate(*variable.initial));
  }
  SQL_RETURN_IF_ERROR(Store({number}, std::move(value.datum), value.type));
  initializing_ = nullptr;
  return {};
}

SqlStatus Frame::Exec(const Block& block) {
  for (const int variable : block.variables) SQL_RETURN_IF_ERROR(Initialize(variable));
  if (block.handlers.empty()) {
    SQL_RETURN_IF_ERROR(Exec(block.body));
  } else {
    ++subtransactions_;
    SqlStatus status = host_.InSubtransaction([&] {
      const env::ParallelScope scope;
      return Exec(block.body);
    });
    --subtransactions_;
    if (!status.ok()) SQL_RETURN_IF_ERROR(Handle(block, std::move(status)));
  }
  if (flow_ == Flow::kExit && flow_to_ == block.id) flow_ = Flow::kNext;
  return {};
}

SqlStatus Frame::Handle(const Block& block, SqlStatus error) {
  const auto catches = [&error](const Handler& handler) {
    return std::ranges::any_of(handler.conditions, [&error](const std::string& condition) {
      return ConditionMatches(condition, error.sqlstate());
    });
  };
  const auto handler = std::ranges::find_if(block.handlers, catches);
  if (handler == block.handlers.end()) return error;
  AddContext(&error);
  RefreshEpoch();
  flow_ = Flow::kNext;
  // A cancelled statement stays cancelled, so that no handler can keep a session from ending.
  SQL_RETURN_IF_ERROR(eval_.session->CheckCancel());
  values_[static_cast<size_t>(block.sqlstate_variable)] = Datum::String(error.sqlstate());
  values_[static_cast<size_t>(block.sqlstate_variable) + 1] = Datum::String(error.message());
  const SqlStatus* const outer = std::exchange(handled_, &error);
  SqlStatus status = Exec(handler->body);
  handled_ = outer;
  return status;
}

SqlStatus Frame::Exec(const Choice& choice) {
  if (choice.subject != nullptr) {
    SQL_ASSIGN_OR_RETURN(Value subject, Evaluate(*choice.subject));
    sql::Type& holder = instance_.prepared[choice.subject->id].row_type;
    if (holder.definition == nullptr ||
        !SameLayout(holder.definition->fields[0].type, subject.type))
      holder = sql::MakeRecordType({{"value", subject.type}});
    values_[static_cast<size_t>(choice.subject_variable)] =
        Datum::Record(holder.definition, {std::move(subject.datum)});
  }
  for (const Branch& branch : choice.branches) {
    SQL_ASSIGN_OR_RETURN(const bool taken,
                         branch.condition == nullptr ? true : Holds(*branch.condition));
    if (taken) return Exec(branch.body);
  }
  if (!choice.is_case) return {};
  return SqlStatus("20000", "case not found").WithHint("CASE statement is missing ELSE part.");
}

SqlResult<bool> Frame::Iterate(int id, const Body& body) {
  if (body.empty()) SQL_RETURN_IF_ERROR(runtime_.CheckCancel(*eval_.session));
  SQL_RETURN_IF_ERROR(Exec(body));
  if (flow_ == Flow::kNext) return true;
  if (flow_ == Flow::kReturn || flow_to_ != id) return false;
  return std::exchange(flow_, Flow::kNext) == Flow::kContinue;
}

SqlStatus Frame::Exec(const Loop& loop) {
  for (bool more = true; more;) {
    if (loop.condition != nullptr) {
      SQL_ASSIGN_OR_RETURN(more, Holds(*loop.condition));
      if (!more) break;
    }
    SQL_ASSIGN_OR_RETURN(more, Iterate(loop.id, loop.body));
  }
  return {};
}

SqlStatus Frame::Exec(const ForRange& loop) {
  const auto bound = [this](const SqlPtr& sql, const char* what) -> SqlResult<int64_t> {
    if (sql == nullptr) return 1;
    SQL_ASSIGN_OR_RETURN(const Datum value, EvaluateAs(*sql, {sql::oid::kInt4}));
    if (value.is_null())
      return SqlStatus("22004", std::string(what) + " of FOR loop cannot be null");
    return value.int_value();
  };
  SQL_ASSIGN_OR_RETURN(const int64_t first, bound(loop.first, "lower bound"));
  SQL_ASSIGN_OR_RETURN(const int64_t last, bound(loop.last, "upper bound"));
  SQL_ASSIGN_OR_RETURN(const int64_t step, bound(loop.step, "BY value"));
  if (step <= 0) return {"22023", "BY value of FOR loop must be greater than zero"};
  const auto within = [&](int64_t i) { return loop.reverse ? i >= last : i <= last; };
  bool more = true;
  for (int64_t i = first; more && within(i); i += loop.reverse ? -step : step) {
    values_[static_cast<size_t>(loop.variable)].SetInt(i);
    SQL_ASSIGN_OR_RETURN(more, Iterate(loop.id, loop.body));
  }
  SetFound(within(first));
  return {};
}

// The query runs to its end first, so the loop neither sees what its body writes nor minds a
// COMMIT.
SqlStatus Frame::Exec(const ForRows& loop) {
  if (loop.cursor) {
    const Datum given_name = values_[static_cast<size_t>(loop.cursor->cursor)];
    SQL_ASSIGN_OR_RETURN(const std::string name, OpenCursor(*loop.cursor, /*pinned=*/true));
    SqlStatus status = LoopOverCursor(loop, name);
    host_.UnpinCursor(name);
    SqlStatus closed = host_.CloseCursor(name);
    values_[static_cast<size_t>(loop.cursor->cursor)] = given_name;
    return status.ok() ? closed : status;
  }
  const std::unique_ptr<executor::RowStore> rows = host_.NewRowStore();
  QueryResult result;
  SQL_RETURN_IF_ERROR(RunCommand(loop.command, &result, [&rows](sql::Row* row) -> SqlResult<bool> {
    SQL_RETURN_IF_ERROR(rows->Append(std::move(*row)));
    return true;
  }));
  if (!result.returns_rows)
    return {"42P11", "cannot open a statement that returns no rows as cursor"};
  const sql::Type type = RowType(loop.command.dynamic ? nullptr : loop.command.sql.get(), result);
  if (rows->size() == 0) SQL_RETURN_IF_ERROR(StoreRow(loop.targets, {}, type));
  executor::RowStore::Reader reader(rows.get());
  bool more = true;
  for (size_t i = 0; more && i < rows->size(); ++i) {
    SQL_ASSIGN_OR_RETURN(const sql::Row* const row, reader.At(i));
    SQL_RETURN_IF_ERROR(StoreRow(loop.targets, *row, type));
    SQL_ASSIGN_OR_RETURN(more, Iterate(loop.id, loop.body));
  }
  SetFound(rows->size() > 0);
  return {};
}

SqlStatus Frame::LoopOverCursor(const ForRows& loop, const std::string& name) {
  const Sql* query =
      program_.variables[static_cast<size_t>(loop.cursor->cursor)].cursor_query.get();
  bool found = false;
  for (bool more = true; more;) {
    QueryResult result;
    sql::Row next;
    SQL_RETURN_IF_ERROR(host_.FetchCursor(name, parser::FetchDirection::kForward, 1, &result,
                                          [&next](sql::Row* row) {
                                            next = std::move(*row);
                                            return true;
                                          }));
    if (result.count == 0) break;
    found = true;
    SQL_RETURN_IF_ERROR(StoreRow(loop.targets, std::move(next), RowType(query, result)));
    SQL_ASSIGN_OR_RETURN(more, Iterate(loop.id, loop.body));
  }
  SetFound(found);
  return {};
}

SqlStatus Frame::Exec(const ForEach& loop) {
  SQL_ASSIGN_OR_RETURN(const Value value, Evaluate(*loop.array));
  if (value.datum.is_null()) return {"22004", "FOREACH expression must not be null"};
  if (!sql::IsArrayType(value.type))
    return {"42804",
            "FOREACH expression must yield an array, not type " + sql::TypeName(value.type)};
  const sql::ArrayValue& array = value.datum.array_value();
  if (loop.slice > array.rank()) {
    return {"2202E", "slice dimension (" + std::to_string(loop.slice) +
                         ") is out of the valid range 0.." + std::to_string(array.rank())};
  }
  const Target& first = loop.targets[0];
  const bool takes_array = loop.targets.size() == 1 && first.path.empty() &&
                           sql::IsArrayType(instance_.types[static_cast<size_t>(first.variable)]);
  if (takes_array != (loop.slice > 0)) {
    return {"42804", takes_array ? "FOREACH loop variable must not be of an array type"
                                 : "FOREACH ... SLICE loop variable must be of an array type"};
  }
  std::vector<sql::ArrayDimension> shape = array.dimensions();
  shape.erase(shape.begin(), shape.end() - static_cast<ptrdiff_t>(loop.slice));
  ptrdiff_t width = 1;
  for (const sql::ArrayDimension& dimension : shape) width *= dimension.length;
  const sql::Type type = takes_array ? sql::BaseType(value.type) : sql::ElementType(value.type);
  bool more = true;
  for (auto at = array.elements.begin(); more && at != array.elements.end(); at += width) {
    if (loop.targets.size() == 1) {
      SQL_RETURN_IF_ERROR(Store(
          first, takes_array ? Datum::Array(array.element, {at, at + width}, shape) : *at, type));
    } else if (!sql::IsRecordType(type)) {
      return {"42804", "cannot assign non-composite value to a row variable"};
    } else {
      const sql::Type row_type = at->is_null()
                                     ? sql::MakeRecordType({})
                                     : sql::Type{type.oid, -1, sql::RecordFields(type, *at)};
      SQL_RETURN_IF_ERROR(
          StoreRow(loop.targets, at->is_null() ? sql::Row() : at->record_value().fields, row_type));
    }
    SQL_ASSIGN_OR_RETURN(more, Iterate(loop.id, loop.body));
  }
  SetFound(!array.elements.empty());
  return {};
}

SqlStatus Frame::Exec(const Jump& jump) {
  SQL_ASSIGN_OR_RETURN(const bool jumps, jump.condition == nullptr ? true : Holds(*jump.condition));
  if (!jumps) return {};
  flow_ = jump.exits ? Flow::kExit : Flow::kContinue;
  flow_to_ = jump.to;
  return {};
}

SqlStatus Frame::Exec(const Return& statement) {
  Value value;
  if (statement.value != nullptr) {
    SQL_ASSIGN_OR_RETURN(value, Evaluate(*statement.value));
    const executor::TriggerCall* call = site_.trigger;
    // What a statement trigger or an AFTER trigger returns is not looked at.
    const bool matters =
        call == nullptr ||
        ((call->trigger.type & catalog::kTriggerForEachRow) != 0 &&
         (call->trigger.type & (catalog::kTriggerBefore | catalog::kTriggerInstead)) != 0);
    const char* mismatch =
        call != nullptr
            ? "returned row structure does not match the structure of the triggering table"
        : statement.next ? "wrong record type supplied in RETURN NEXT"
                         : "returned record type does not match expected record type";
    if (matters) SQL_RETURN_IF_ERROR(ConvertResult(&value, mismatch));
  }
  if (statement.next)
    return AppendResult(statement.value != nullptr ? std::move(value.datum) : Outputs().datum);
  returned_ = std::move(value.datum);
  flow_ = Flow::kReturn;
  return {};
}

SqlStatus Frame::Exec(const ReturnQuery& statement) {
  const std::vector<sql::RecordField>* fields = sql::FieldsOf(result_type_);
  if (fields == nullptr && result_type_.oid == sql::oid::kRecord)
    return {"0A000", "materialize mode required, but it is not allowed in this context"};
  const std::vector<sql::RecordField> wanted =
      fields != nullptr ? *fields : std::vector<sql::RecordField>{{"", result_type_}};
  QueryResult result;
  const auto check = [&]() -> SqlStatus {
    if (!result.returns_rows) return {"42601", "query does not return tuples"};
    const sql::Type type =
        RowType(statement.command.dynamic ? nullptr : statement.command.sql.get(), result);
    return CheckSameFields(type.definition->fields, wanted,
                           "structure of query does not match function result type");
  };
  SQL_RETURN_IF_ERROR(RunCommand(statement.command, &result, [&](sql::Row* row) -> SqlResult<bool> {
    if (result.count == 1) SQL_RETURN_IF_ERROR(check());
    SQL_RETURN_IF_ERROR(site_.rows->Append(std::move(*row)));
    return true;
  }));
  if (result.count == 0 || !result.returns_rows) SQL_RETURN_IF_ERROR(check());
  row_count_ = result.count;
  SetFound(result.count > 0);
  return {};
}

}  // namespace borealis::plpgsql
