#include "writer-node/binder/system_columns.h"

#include "common/sql/row.h"
#include "writer-node/binder/family.h"
#include "writer-node/binder/row_functions.h"

namespace borealis::binder {
namespace {

ExprPtr ReadOf(const BoundColumn& column) {
  return sql::MakeColumn(static_cast<uint32_t>(column.id), column.type);
}

// Returns the table's OID and its key. The columns of a row have consecutive numbers.
std::vector<ExprPtr> IdentityOfRow(const catalog::TableDescriptor& table, int first_column) {
  auto args = ExprList(sql::MakeConst({sql::oid::kOid}, sql::Datum::Int(table.oid)));
  for (const catalog::IndexColumn& part : table.primary.columns) {
    args.push_back(ReadOf({first_column + table.ColumnPosition(part.column), "",
                           table.FindColumn(part.column)->type()}));
  }
  return args;
}

std::vector<ExprPtr> IdentityOfMember(const From& from) {
  return ExprList(ReadOf(from.system_columns[0]), ReadOf(from.system_columns[1]));
}

// Children may have other keys than their parent, and partitions do not show their row ids.
bool MembersShareKey(const catalog::TableDescriptor& table) {
  return table.is_partitioned() && table.has_primary_key();
}

// A scan decodes columns by their ids, so it needs nothing but this descriptor to yield the stamp.
catalog::TablePtr WithStampColumn(const catalog::TableDescriptor& table) {
  auto copy = std::make_shared<catalog::TableDescriptor>(table);
  catalog::ColumnDescriptor& column = copy->columns.emplace_back();
  column.id = sql::kStampColumn;
  column.name = "xmin";
  column.type_oid = sql::oid::kInt4;
  column.hidden = true;
  return copy;
}

FamilyPtr WithStampColumn(const Family& family) {
  auto copy = std::make_shared<Family>();
  copy->by_oid = family.by_oid;
  for (const FamilyMember& member : family.members) {
    copy->members.push_back({WithStampColumn(*member.table),
                             member.positions,
                             {member.router.map, {}},
                             member.partitions});
    FamilyMember& made = copy->members.back();
    made.positions.push_back(static_cast<int>(member.table->columns.size()));
    for (const ExprPtr& key : member.router.keys) made.router.keys.push_back(sql::Clone(*key));
  }
  return copy;
}

}  // namespace

ExprPtr BindCtid(Binder& binder, const ScopeRelation& relation, int location) {
  const catalog::TableDescriptor& table = *relation.table;
  const bool by_member = relation.table_oid >= 0 && !MembersShareKey(table);
  if (table.is_virtual || relation.first_column < 0 || (by_member && relation.from == nullptr))
    Unsupported("the system column \"ctid\" here", location);
  binder.out_->reads_ctid = true;
  return by_member ? CallOf(RowFunction::kMemberCtid, IdentityOfMember(*relation.from))
                   : CallOf(RowFunction::kCtid, IdentityOfRow(table, relation.first_column));
}

bool ReadsStamps(const From& from) {
  return from.table != nullptr && from.table->columns.back().id == sql::kStampColumn;
}

ExprPtr BindXmin(Binder& binder, const ScopeRelation& relation, int location) {
  if (relation.written) return CallOf(RowFunction::kOwnXmin, {});
  if (relation.from == nullptr) Unsupported("the system column \"xmin\" here", location);
  From& from = *relation.from;
  if (from.table->is_virtual) {
    std::vector<ExprPtr> columns;
    columns.reserve(from.columns.size());
    for (const BoundColumn& column : from.columns) columns.push_back(ReadOf(column));
    return CallOf(RowFunction::kCatalogXmin, std::move(columns));
  }
  if (!ReadsStamps(from)) {
    from.table = WithStampColumn(*from.table);
    if (from.family != nullptr) from.family = WithStampColumn(*from.family);
    const Query* const owner = binder.origins_[static_cast<size_t>(from.columns[0].id)].owner;
    from.columns.push_back(
        {binder.NewColumn(owner, from.alias + ".xmin"), "xmin", {sql::oid::kInt4}});
  }
  ExprPtr present = from.family != nullptr
                        ? ReadOf(from.system_columns[0])
                        : std::move(IdentityOfRow(*from.table, relation.first_column)[1]);
  return CallOf(RowFunction::kXmin, ExprList(std::move(present), ReadOf(from.columns.back())));
}

bool IsSampled(const From& from) {
  bool found = false;
  if (from.filter == nullptr) return false;
  sql::Visit(*from.filter, [&found](const sql::Expr& e) {
    found |= e.function == &FunctionOf(RowFunction::kSampled);
    return !found;
  });
  return found;
}

void BindTableSample(Binder& binder, const parser::TableSample& sample, Scope* scope, From* from) {
  if (from->kind != FromKind::kTable || from->table->is_virtual) {
    Fail("0A000", "TABLESAMPLE clause can only be applied to tables and materialized views",
         sample.location);
  }
  const std::string method = parser::NameText(sample.method);
  if ((sample.method.back() != "system" && sample.method.back() != "bernoulli") ||
      (sample.method.size() > 1 && sample.method[0] != "pg_catalog")) {
    Fail("42704", "tablesample method " + method + " does not exist", sample.location);
  }
  if (sample.args.size() != 1) {
    Fail("2202H",
         "tablesample method " + method + " requires 1 argument, not " +
             std::to_string(sample.args.size()),
         sample.location);
  }
  // The arguments do not see the other items of FROM.
  Scope outer(scope->parent);
  outer.ctes = scope->ctes;
  outer.cte_limit = scope->cte_limit;
  const auto bind = [&](const parser::Expr& arg) {
    ExprPtr value = binder.BindExpr(arg, &outer, Clause::kFunctionArgs);
    if (sql::IsVolatile(*value)) Unsupported("a volatile argument of TABLESAMPLE", arg.location);
    return Check(sql::Coerce(std::move(value), {sql::oid::kFloat8}, sql::CastContext::kAssignment),
                 arg.location);
  };
  auto args = ExprList(bind(*sample.args[0]), sql::MakeBool(sample.seed != nullptr));
  // Two samples in one statement are independent, unless they are given the same seed.
  args.push_back(sample.seed != nullptr
                     ? bind(*sample.seed)
                     : sql::MakeConst({sql::oid::kInt4}, sql::Datum::Int(from->columns[0].id)));
  const bool by_member = from->family != nullptr && !MembersShareKey(*from->table);
  for (ExprPtr& part :
       by_member ? IdentityOfMember(*from) : IdentityOfRow(*from->table, from->columns[0].id)) {
    args.push_back(std::move(part));
  }
  from->filter = CallOf(RowFunction::kSampled, std::move(args));
}

}  // namespace borealis::binder
