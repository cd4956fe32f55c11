#include "writer-node/binder/current_of.h"

#include <utility>
#include <vector>

#include "common/sql/routine_runner.h"
#include "writer-node/binder/bind_variables.h"

namespace borealis::binder {
namespace {

std::vector<ExprPtr> PrimaryKeyColumns(const catalog::TableDescriptor& table,
                                       const std::vector<BoundColumn>& row) {
  std::vector<ExprPtr> key;
  for (const catalog::IndexColumn& part : table.primary.columns) {
    const BoundColumn& column = row[static_cast<size_t>(table.ColumnPosition(part.column))];
    key.push_back(sql::MakeColumn(static_cast<uint32_t>(column.id), column.type));
  }
  return key;
}

// Inheritance children may repeat a key, and partitions do not show their row ids.
bool HasUniqueKey(const From& from) {
  return from.family == nullptr || (from.table->is_partitioned() && from.table->has_primary_key());
}

// The planner keeps only visible outputs, so the keys count as visible until it has finished.
void AddKeysOf(const From& from, Statement* statement) {
  if (from.kind == FromKind::kJoin) {
    AddKeysOf(*from.left, statement);
    AddKeysOf(*from.right, statement);
  }
  if (from.kind != FromKind::kTable || from.table->is_virtual || !HasUniqueKey(from)) return;
  Query& query = *statement->select;
  statement->cursor_keys.push_back(
      {from.table->oid, static_cast<uint32_t>(from.table->primary.id.value()), query.visible});
  for (ExprPtr& column : PrimaryKeyColumns(*from.table, from.columns)) {
    for (SortSpec& spec : query.order_by)
      spec.output += static_cast<size_t>(spec.output) >= query.visible ? 1 : 0;
    const sql::Type type = column->type;
    query.outputs.insert(query.outputs.begin() + static_cast<ptrdiff_t>(query.visible++),
                         {std::move(column), "key", type});
  }
}

const sql::Function& CursorKeyFunction() {
  static const sql::Function* const function = [] {
    auto* made = new sql::Function();
    made->name = "current_of";
    made->args = {sql::oid::kRefcursor, sql::oid::kInt8, sql::oid::kInt8, sql::oid::kInt8};
    made->result = sql::oid::kAny;
    made->strict = false;
    made->volatility = sql::Volatility::kStable;
    made->body = [](sql::CallInfo& call, const sql::Datum* a, size_t,
                    sql::Datum* out) -> sql::SqlStatus {
      if (a[0].is_null()) return {"22004", "the cursor variable of WHERE CURRENT OF is null"};
      SQL_ASSIGN_OR_RETURN(sql::RoutineRunner* const runner, sql::RunnerOf(call.context));
      SQL_ASSIGN_OR_RETURN(*out, runner->CursorKey(std::string(a[0].string_value()),
                                                   static_cast<uint32_t>(a[1].int_value()),
                                                   static_cast<uint32_t>(a[2].int_value()),
                                                   static_cast<size_t>(a[3].int_value())));
      return {};
    };
    return made;
  }();
  return *function;
}

// In a routine, the name may be that of a cursor variable.
ExprPtr BindCursorName(Binder& binder, const std::string& cursor) {
  parser::ColumnRef ref(-1);
  ref.name = {cursor};
  Scope empty(nullptr);
  ExprPtr variable = BindVariable(binder, ref, &empty);
  if (variable != nullptr && variable->type.oid == sql::oid::kRefcursor) return variable;
  return sql::MakeConst({sql::oid::kRefcursor}, sql::Datum::String(cursor));
}

}  // namespace

void AddCursorKeys(Statement* statement) {
  const Query* query = statement->select.get();
  if (query == nullptr || query->aggregated || query->distinct || !query->distinct_on.empty())
    return;
  for (const FromPtr& from : query->from) AddKeysOf(*from, statement);
}

ExprPtr BindCurrentOf(Binder& binder, const std::string& cursor, const BoundModify& modify) {
  const catalog::TableDescriptor& table = *modify.table;
  if (modify.view != nullptr || table.is_view()) Unsupported("WHERE CURRENT OF on a view");
  if (!HasUniqueKey(*modify.from[0]))
    Unsupported("WHERE CURRENT OF on an inheritance parent or a partitioned table without a key");
  std::vector<ExprPtr> conditions;
  for (ExprPtr& column : PrimaryKeyColumns(table, modify.old_columns)) {
    std::vector<ExprPtr> args;
    args.push_back(BindCursorName(binder, cursor));
    for (const int64_t number : {int64_t{table.oid}, static_cast<int64_t>(table.primary.id.value()),
                                 static_cast<int64_t>(conditions.size())}) {
      args.push_back(sql::MakeConst({sql::oid::kInt8}, sql::Datum::Int(number)));
    }
    ExprPtr value = sql::MakeCall(&CursorKeyFunction(), std::move(args), column->type);
    conditions.push_back(Check(sql::BuildOperator("=", std::move(column), std::move(value)), -1));
  }
  return conditions.size() == 1 ? std::move(conditions[0]) : sql::MakeAnd(std::move(conditions));
}

}  // namespace borealis::binder
