// Builds the scan of one table.
#include <algorithm>

#include "writer-node/catalog/index_entries.h"
#include "writer-node/pg_catalog/reader.h"
#include "writer-node/planner/access_choice.h"
#include "writer-node/planner/family.h"
#include "writer-node/planner/selectivity.h"

namespace borealis::planner {
namespace {

constexpr double kVirtualKeyRows = 5;

IndexRange LowerRange(Planner& planner, IndexRange range) {
  const auto lower = [&planner](ExprPtr& value) {
    if (value != nullptr) value = planner.Lower(*value, {});
  };
  for (ExprPtr& value : range.equal) lower(value);
  for (ExprPtr& value : range.any) lower(value);
  if (range.lower) lower(range.lower->value);
  if (range.upper) lower(range.upper->value);
  lower(range.like_pattern);
  return range;
}

std::unique_ptr<PointGet> MakePointGet(IndexRange range) {
  auto get = std::make_unique<PointGet>();
  get->index = range.index;
  if (range.any_is_array) get->array_column = range.any_position;
  if (range.any_position < 0) get->keys.push_back(std::move(range.equal));
  for (ExprPtr& value : range.any) {
    std::vector<ExprPtr>& key = get->keys.emplace_back();
    for (const ExprPtr& equal : range.equal) {
      key.push_back(equal == nullptr ? nullptr : sql::Clone(*equal));
    }
    key[static_cast<size_t>(range.any_position)] = std::move(value);
  }
  return get;
}

template <typename Scan>
PlanPtr FinishScan(Planner& planner, const binder::From& from, std::unique_ptr<Scan> scan,
                   const std::vector<Conjunct*>& filter) {
  planner.FillAccess(from, scan.get(), scan.get());
  scan->filter = planner.ScanFilter(from, filter);
  return scan;
}

void LowerSearch(Planner& planner, IndexSearch* search) {
  if (search->argument != nullptr) search->argument = planner.Lower(*search->argument, {});
  for (IndexSearch& part : search->parts) LowerSearch(planner, &part);
}

PlanPtr MakeScan(Planner& planner, const binder::From& from, AccessChoice& choice,
                 const std::vector<Conjunct*>& filter) {
  const catalog::TableDescriptor& table = *from.table;
  IndexPath& path = choice.path;
  if (path[0].index == &table.primary && !path[0].restricts) {
    auto scan = std::make_unique<TableScan>();
    scan->backward = choice.backward;
    scan->distinct_columns = choice.distinct_columns;
    scan->scanned_rows = choice.scanned_rows;
    scan->search = std::move(choice.search);
    if (scan->search) LowerSearch(planner, &*scan->search);
    return FinishScan(planner, from, std::move(scan), filter);
  }
  IndexRange first = LowerRange(planner, std::move(path[0].range));
  if (IsPointPath(path)) return FinishScan(planner, from, MakePointGet(std::move(first)), filter);
  auto scan = std::make_unique<IndexScan>();
  static_cast<IndexRange&>(*scan) = std::move(first);
  for (size_t i = 1; i < path.size(); ++i) {
    scan->alternatives.push_back(LowerRange(planner, std::move(path[i].range)));
  }
  scan->backward = choice.backward;
  scan->skipped_columns = path[0].skipped_columns;
  scan->distinct_columns = choice.distinct_columns;
  scan->scanned_rows = choice.scanned_rows;
  scan->index_only = UsesOneIndex(path) && path[0].index_only;
  IndexScan& made = *scan;
  PlanPtr node = FinishScan(planner, from, std::move(scan), filter);
  if (UsesOneIndex(path)) return node;
  for (const catalog::IndexColumn& part : table.primary.columns) {
    made.needed[static_cast<size_t>(table.ColumnPosition(part.column))] = true;
  }
  return node;
}

const sql::Expr& WithoutAnyRelabel(const sql::Expr& expr) {
  return expr.kind == sql::ExprKind::kRelabel ? WithoutAnyRelabel(*expr.args[0]) : expr;
}

// The look-up only narrows the rows; all conditions stay in the filter.
Rel PlanVirtualTable(Planner& planner, const binder::From& from,
                     const std::vector<Conjunct*>& conjuncts) {
  auto scan = std::make_unique<VirtualScan>();
  const std::vector<const sql::Expr*> conditions = MovableConditions(conjuncts);
  int best_rank = 0;
  const sql::Expr* value = nullptr;
  for (const sql::Expr* condition : conditions) {
    const auto keyed = AsKeyCondition(planner, from, *condition);
    if (!keyed || keyed->op != KeyOperator::kEqual || sql::HasSubplans(*condition)) continue;
    const sql::Expr& key = WithoutAnyRelabel(*keyed->key);
    const sql::Type& type = keyed->values[0]->type;
    if (key.kind != sql::ExprKind::kColumn || type.oid == sql::oid::kBpchar ||
        !ComparesAsKey(*keyed, key.type) ||
        sql::FindType(type)->kind != sql::FindType(key.type)->kind) {
      continue;
    }
    const std::vector<int> ids = IdsOf(from.columns);
    const auto position =
        std::find(ids.begin(), ids.end(), static_cast<int>(key.slot)) - ids.begin();
    const int rank = catalog::VirtualKeyRank(*from.table, static_cast<size_t>(position));
    if (rank <= best_rank) continue;
    best_rank = rank;
    scan->key_column = static_cast<int>(position);
    value = keyed->values[0];
  }
  if (value != nullptr) scan->key = planner.Lower(*value, {});
  const double all = planner.RowCount(*from.table);
  scan->cost = value != nullptr ? kVirtualKeyRows : all;
  scan->rows = std::clamp(all * Selectivity(planner, from, conditions), 1.0, scan->cost);
  Rel rel;
  rel.ids = IdsOf(from.columns);
  rel.node = FinishScan(planner, from, std::move(scan), conjuncts);
  return rel;
}

// Returns an integer as one of the column's type; NULL, which finds nothing, if it does not fit.
ExprPtr NarrowedInteger(ExprPtr value, const sql::Type& column) {
  const sql::TypeOid from = sql::BaseType(value->type).oid;
  const sql::TypeOid to = sql::BaseType(column).oid;
  if (!IsIntegerType(column) || from == to || from == sql::oid::kInt2 || to == sql::oid::kInt8) {
    return value;
  }
  const auto checked = [](sql::SqlResult<ExprPtr> built) {
    if (!built.ok()) throw PlanFailure{built.status()};
    return std::move(*built);
  };
  const auto compare = [&](const char* op, int64_t bound) {
    ExprPtr limit = sql::MakeConst({sql::oid::kInt8, -1}, sql::Datum::Int(bound));
    return checked(sql::BuildOperator(op, sql::Clone(*value), std::move(limit)));
  };
  const int64_t high = to == sql::oid::kInt2 ? INT16_MAX : INT32_MAX;
  std::vector<ExprPtr> fits;
  fits.push_back(compare(">=", -high - 1));
  fits.push_back(compare("<=", high));
  std::vector<std::pair<ExprPtr, ExprPtr>> whens;
  whens.emplace_back(
      sql::MakeAnd(std::move(fits)),
      checked(sql::Coerce(std::move(value), {to, -1}, sql::CastContext::kAssignment)));
  return checked(sql::BuildCase(nullptr, std::move(whens), nullptr));
}

}  // namespace

// Serves lookup joins, which use equalities only.
std::optional<AccessPath> Planner::PathOf(const binder::From& from,
                                          const catalog::IndexDescriptor& index,
                                          const std::vector<Conjunct*>& conjuncts) {
  if (from.table->is_virtual || index.state != catalog::IndexState::kPublic ||
      !index.predicate_sql.empty() || !catalog::HasEntries(index)) {
    return std::nullopt;
  }
  std::optional<IndexMatch> found =
      IndexPathFinder(*this, from).MatchEqualities(index, MovableConditions(conjuncts));
  if (!found) return std::nullopt;
  IndexMatch& match = *found;
  AccessPath path;
  path.index = &index;
  path.point = match.point;
  path.index_only = match.index_only;
  path.rows = match.rows;
  path.cost = match.cost;
  for (size_t i = 0; i < match.fixed.size(); ++i) {
    path.equal.push_back(*std::find_if(conjuncts.begin(), conjuncts.end(), [&](const Conjunct* c) {
      return c->expr == match.fixed[i];
    }));
    path.equal_values.push_back(
        NarrowedInteger(std::move(match.range.equal[i]), from.table->KeyType(index.columns[i])));
  }
  return path;
}

void Planner::NoteAccess(const catalog::TablePtr& table) {
  std::vector<catalog::TablePtr>& known = plan_->accessed;
  plan_->reads_virtual_tables |= table->is_virtual;
  if (table->is_virtual || std::find(known.begin(), known.end(), table) != known.end()) return;
  known.push_back(table);
}

void Planner::FillAccess(const binder::From& from, TableAccess* access, PlanNode* node) {
  NoteAccess(from.table);
  access->table = from.table;
  access->alias = from.alias;
  access->hides_rows = from.policy != nullptr;
  access->read_factor = ReadFactorOf(*this, *from.table);
  for (const binder::BoundColumn& column : from.columns) {
    access->needed.push_back(NeedsColumn(from, access->needed.size()));
    node->columns.push_back({column.name, column.type});
  }
}

bool Planner::NeedsColumn(const binder::From& from, size_t position) const {
  return used_.contains(from.columns[position].id) || whole_rows_.contains(from.columns[0].id);
}

Rel Planner::PlanTable(const binder::From& from, std::vector<Conjunct*> conjuncts,
                       const SortRequest* sort) {
  if (from.table->is_virtual) return PlanVirtualTable(*this, from, conjuncts);
  if (from.family != nullptr) return PlanFamily(*this, from, conjuncts, sort);
  AccessChoice choice = ChooseAccess(*this, from, conjuncts, sort);
  Rel rel;
  rel.ids = IdsOf(from.columns);
  rel.order = std::move(choice.order);
  rel.constant = std::move(choice.constant);
  for (Conjunct* conjunct : conjuncts) conjunct->used = true;
  std::erase_if(conjuncts, [&](const Conjunct* c) { return Fulfills(choice.path, c->expr); });
  rel.node = MakeScan(*this, from, choice, conjuncts);
  rel.node->rows = choice.estimate.rows;
  rel.node->cost = choice.estimate.cost;
  rel.node->startup_cost = choice.estimate.startup;
  return rel;
}

ExprPtr Planner::ScanFilter(const binder::From& from, const std::vector<Conjunct*>& conjuncts) {
  const std::vector<int> ids = IdsOf(from.columns);
  ExprPtr filter = AndOf(conjuncts, ids);
  if (from.policy == nullptr) return filter;
  // AND goes on after NULL, and the query's conditions must not see a row that a policy hides.
  std::vector<ExprPtr> parts;
  parts.push_back(
      sql::MakeUnary(sql::ExprKind::kBooleanTest, Lower(*from.policy, ids), {sql::oid::kBool}));
  parts[0]->test = sql::BooleanTest::kTrue;
  if (filter != nullptr) parts.push_back(std::move(filter));
  return sql::MakeAnd(std::move(parts));
}

}  // namespace borealis::planner
