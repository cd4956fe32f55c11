// Chooses how one table is read, and builds the scan.
#include <algorithm>
#include <cmath>

#include "common/sql/collation.h"
#include "common/sql/key.h"
#include "writer-node/catalog/index_entries.h"
#include "writer-node/pg_catalog/reader.h"
#include "writer-node/planner/family.h"
#include "writer-node/planner/index_paths.h"
#include "writer-node/planner/selectivity.h"

namespace borealis::planner {
namespace {

// The share of an ordered scan that is expected to run below a LIMIT.
constexpr double kLimitedShare = 0.1;
constexpr double kVirtualKeyRows = 5;
// Statistics know nothing of terms, so a search is expected to find this share of the rows. Each
// costs an entry in a few lists, and a fetch.
constexpr double kSearchShare = 0.01, kSearchRowCost = 4;

std::vector<const sql::Expr*> MovableConditions(const std::vector<Conjunct*>& conjuncts) {
  std::vector<const sql::Expr*> out;
  for (const Conjunct* conjunct : conjuncts) {
    if (conjunct->movable) out.push_back(conjunct->expr);
  }
  return out;
}

// Returns whether every match of the path has the condition in the given list.
bool InAllMatches(const IndexPath& path, std::vector<const sql::Expr*> IndexMatch::*list,
                  const sql::Expr* condition) {
  return std::all_of(path.begin(), path.end(), [&](const IndexMatch& match) {
    return std::find((match.*list).begin(), (match.*list).end(), condition) != (match.*list).end();
  });
}

bool UsesOneIndex(const IndexPath& path) {
  return std::all_of(path.begin(), path.end(),
                     [&path](const IndexMatch& match) { return match.index == path[0].index; });
}

bool IsPointPath(const IndexPath& path) {
  return path.size() == 1 && path[0].point;
}

// Returns a Rel without a node, with the order and the constant columns of the path's rows.
Rel DescribePath(const binder::From& from, const IndexPath& path, bool backward) {
  const catalog::TableDescriptor& table = *from.table;
  const IndexMatch& first = path[0];
  Rel rel;
  if (!UsesOneIndex(path)) return rel;
  // Entries with equal columns come in the order of the primary key, which they end with.
  std::vector<catalog::IndexColumn> parts = first.index->columns;
  if (!first.index->unique) {
    parts.insert(parts.end(), table.primary.columns.begin(), table.primary.columns.end());
  }
  for (size_t i = 0; i < parts.size(); ++i) {
    const bool fixed = i < first.fixed.size() && static_cast<int>(i) != first.range.any_position &&
                       InAllMatches(path, &IndexMatch::fixed, first.fixed[i]);
    const int position =
        parts[i].expression_sql.empty() ? table.ColumnPosition(parts[i].column) : -1;
    if (position < 0 ||
        !sql::SameOrder(table.KeyType(parts[i]).collation.get(),
                        from.columns[static_cast<size_t>(position)].type.collation.get())) {
      if (fixed) continue;
      break;
    }
    OrderedColumn column;
    column.id = from.columns[static_cast<size_t>(position)].id;
    column.descending = parts[i].descending != backward;
    column.nulls_first = parts[i].nulls_first != backward;
    column.not_null = table.columns[static_cast<size_t>(position)].not_null;
    if (!IsPointPath(path)) rel.order.push_back(column);
    if (fixed) rel.constant.insert(column.id);
  }
  return rel;
}

struct PathChoice {
  IndexPath* path = nullptr;
  bool backward = false;
  double rows = 0;
  double cost = 0;
};

// A path whose order is asked for saves the sort, and ends early below a LIMIT.
PathChoice ChoosePath(Planner& planner, const binder::From& from, std::vector<IndexPath>* paths,
                      const SortRequest* sort) {
  PathChoice best;
  double best_cost = 0;
  for (IndexPath& path : *paths) {
    PathChoice choice{&path};
    for (const IndexMatch& match : path) {
      choice.rows += match.rows;
      choice.cost += match.cost;
    }
    double cost = choice.cost;
    if (sort != nullptr && !IsPointPath(path)) {
      const bool forward = planner.Satisfies(DescribePath(from, path, false), *sort);
      choice.backward = !forward && planner.Satisfies(DescribePath(from, path, true), *sort);
      if (!forward && !choice.backward) {
        cost += choice.rows * std::log2(choice.rows + 2) / 2;
      } else if (sort->limited) {
        cost = std::max(1.0, cost * kLimitedShare);
      }
    }
    if (best.path == nullptr || cost < best_cost) {
      best = choice;
      best_cost = cost;
    }
  }
  return best;
}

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

// Whether a key gives the value back. It loses the padding of char(n), the scale of a numeric, and
// the sign of a float's zero.
bool KeyKeepsValue(const sql::Type& type) {
  const sql::TypeOid oid = sql::BaseType(type).oid;
  return sql::IsKeyDecodable(type) && oid != sql::oid::kBpchar && oid != sql::oid::kNumeric &&
         oid != sql::oid::kFloat4 && oid != sql::oid::kFloat8;
}

bool EntriesSuffice(const catalog::TableDescriptor& table, const catalog::IndexDescriptor& index,
                    const std::vector<bool>& needed) {
  std::vector<bool> missing = needed;
  for (const auto* parts : {&index.columns, &table.primary.columns}) {
    for (const catalog::IndexColumn& part : *parts) {
      if (!part.expression_sql.empty()) continue;
      const auto position = static_cast<size_t>(table.ColumnPosition(part.column));
      if (needed[position] && !KeyKeepsValue(table.KeyType(part))) return false;
      missing[position] = false;
    }
  }
  return std::find(missing.begin(), missing.end(), true) == missing.end();
}

template <typename Scan>
PlanPtr FinishScan(Planner& planner, const binder::From& from, std::unique_ptr<Scan> scan,
                   const std::vector<Conjunct*>& filter) {
  planner.FillAccess(from, scan.get(), scan.get());
  scan->filter = planner.ScanFilter(from, filter);
  return scan;
}

PlanPtr MakeScan(Planner& planner, const binder::From& from, const PathChoice& choice,
                 const std::vector<Conjunct*>& filter) {
  const catalog::TableDescriptor& table = *from.table;
  IndexPath& path = *choice.path;
  const bool primary = path[0].index == &table.primary;
  if (primary && !path[0].restricts) {
    auto scan = std::make_unique<TableScan>();
    scan->backward = choice.backward;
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
  IndexScan& made = *scan;
  PlanPtr node = FinishScan(planner, from, std::move(scan), filter);
  if (UsesOneIndex(path)) {
    made.index_only = !primary && EntriesSuffice(table, *path[0].index, made.needed);
    return node;
  }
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
                                          const catalog::IndexDescriptor& index, double /*rows*/,
                                          const std::vector<Conjunct*>& conjuncts, bool /*lists*/) {
  if (from.table->is_virtual || index.state != catalog::IndexState::kPublic ||
      !index.predicate_sql.empty() || !catalog::HasEntries(index)) {
    return std::nullopt;
  }
  IndexMatch match =
      IndexPathFinder(*this, from).MatchEqualities(index, MovableConditions(conjuncts));
  AccessPath path;
  path.index = &index;
  path.point = match.point;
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
  const bool whole = !from.columns.empty() && whole_rows_.count(from.columns[0].id) > 0;
  for (const binder::BoundColumn& column : from.columns) {
    access->needed.push_back(whole || used_.count(column.id) > 0);
    node->columns.push_back({column.name, column.type});
  }
}

Rel Planner::PlanTable(const binder::From& from, std::vector<Conjunct*> conjuncts,
                       const SortRequest* sort) {
  if (from.table->is_virtual) return PlanVirtualTable(*this, from, conjuncts);
  if (from.family != nullptr) return PlanFamily(*this, from, conjuncts, sort);
  const std::vector<const sql::Expr*> conditions = MovableConditions(conjuncts);
  IndexPathFinder finder(*this, from);
  std::vector<IndexPath> paths = finder.FindAll(conditions);
  PathChoice choice = ChoosePath(*this, from, &paths, sort);
  std::optional<IndexSearch> search = finder.FindSearch(conditions);
  const double found = std::max(1.0, RowCount(*from.table) * kSearchShare);
  if (search && found * kSearchRowCost < choice.cost) {
    choice = {&paths.front(), false, found, found * kSearchRowCost};
  } else {
    search.reset();
  }
  Rel rel = DescribePath(from, *choice.path, choice.backward);
  rel.ids = IdsOf(from.columns);
  for (Conjunct* conjunct : conjuncts) conjunct->used = true;
  std::erase_if(conjuncts, [&choice](const Conjunct* conjunct) {
    return InAllMatches(*choice.path, &IndexMatch::exact, conjunct->expr);
  });
  rel.node = MakeScan(*this, from, choice, conjuncts);
  dynamic_cast<TableAccess&>(*rel.node).scanned_rows = choice.rows;
  if (search) static_cast<TableScan&>(*rel.node).search = std::move(search);
  const double passing =
      choice.rows <= 1 ? 1 : RowCount(*from.table) * Selectivity(*this, from, conditions);
  rel.node->rows = std::max(1.0, std::min(choice.rows, passing));
  rel.node->cost = std::max(1.0, choice.cost);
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
