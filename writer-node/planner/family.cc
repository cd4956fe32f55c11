// Each member gets an access path of its own. Its columns take the numbers of the named table's
// columns, so the query's conditions apply to it as they are.
#include "writer-node/planner/family.h"

#include <algorithm>
#include <deque>

#include "writer-node/planner/access_choice.h"
#include "writer-node/planner/key_condition.h"
#include "writer-node/planner/plan_family.h"

namespace borealis::planner {
namespace {

// A merge keeps a page of rows of each member.
constexpr size_t kMergedMembersMax = 128;

// Translates conditions into what they say about one partition key.
class PruneConditionFinder {
 public:
  PruneConditionFinder(Planner& planner, const binder::From& from,
                       const binder::PartitionRouter& router, bool lowers)
      : planner_(planner), from_(from), lowers_(lowers), types_(router.map->key_types()) {
    for (const ExprPtr& key : router.keys) {
      sql::Rewrite(&keys_.emplace_back(sql::Clone(*key)), [&from](ExprPtr* e) {
        if ((*e)->kind != sql::ExprKind::kColumn) return;
        (*e)->slot = static_cast<uint32_t>(from.columns[(*e)->slot].id);
      });
    }
  }

  PruneCondition Find(const std::vector<Conjunct*>& conjuncts) {
    PruneCondition all;
    for (const Conjunct* conjunct : conjuncts) {
      if (conjunct->movable) AddTo(*conjunct->expr, &all);
    }
    return all;
  }
  bool has_variable_values() const { return variable_; }

 private:
  using Kind = PruneCondition::Kind;

  std::optional<size_t> KeyPosition(const sql::Expr& expr, size_t first = 0) const {
    for (size_t i = first; i < keys_.size(); ++i) {
      if (sql::Equal(WithoutRelabel(expr), WithoutRelabel(*keys_[i]))) return i;
    }
    return std::nullopt;
  }

  // Adds what `e` says, which may be nothing, to the conjunction `all`.
  void AddTo(const sql::Expr& e, PruneCondition* all) {
    if (e.kind == sql::ExprKind::kAnd) {
      for (const ExprPtr& arg : e.args) AddTo(*arg, all);
    } else if (e.kind == sql::ExprKind::kOr) {
      PruneCondition any{Kind::kAny};
      for (const ExprPtr& arg : e.args) {
        AddTo(*arg, &any.parts.emplace_back());
        if (any.parts.back().parts.empty()) return;
      }
      all->parts.push_back(std::move(any));
    } else if (e.kind == sql::ExprKind::kIsNull) {
      const std::optional<size_t> key = e.all ? std::nullopt : KeyPosition(*e.args[0]);
      if (key) all->parts.push_back({e.negated ? Kind::kNotNull : Kind::kIsNull, *key});
    } else if (const auto flag = KeyPosition(e.kind == sql::ExprKind::kNot ? *e.args[0] : e)) {
      all->parts.push_back(
          {Kind::kEqual, *flag, false, sql::MakeBool(e.kind != sql::ExprKind::kNot)});
    } else if (const std::optional<KeyCondition> keyed = AsKeyCondition(planner_, from_, e)) {
      for (auto key = KeyPosition(*keyed->key); key; key = KeyPosition(*keyed->key, *key + 1)) {
        AddComparison(*keyed, *key, all);
      }
    }
  }

  void AddComparison(KeyCondition keyed, size_t key, PruneCondition* all) {
    const KeyOperator op = keyed.op;
    // It becomes "below or above", which needs the key's order.
    if (op == KeyOperator::kNotEqual) keyed.op = KeyOperator::kBelow;
    if (op == KeyOperator::kLike || !ComparesAsKey(keyed, types_[key])) return;
    PruneCondition any{Kind::kAny};
    for (size_t i = 0; i < keyed.values.size(); ++i) {
      const ExprPtr given = ValueForKey(keyed, i, types_[key]);
      if (given == nullptr) return;
      ExprPtr value = lowers_ ? planner_.Lower(*given, {}) : sql::Clone(*given);
      variable_ |= value->kind != sql::ExprKind::kConst;
      if (op == KeyOperator::kNotEqual) {
        any.parts.push_back({Kind::kAbove, key, false, sql::Clone(*value)});
      }
      const Kind kind = keyed.op == KeyOperator::kBelow     ? Kind::kBelow
                        : keyed.op == KeyOperator::kAbove   ? Kind::kAbove
                        : keyed.op == KeyOperator::kInArray ? Kind::kInArray
                                                            : Kind::kEqual;
      any.parts.push_back({kind, key, keyed.inclusive, std::move(value)});
    }
    all->parts.push_back(std::move(any.parts.size() == 1 ? any.parts[0] : any));
  }

  Planner& planner_;
  const binder::From& from_;
  const bool lowers_;
  const std::vector<sql::Type>& types_;
  std::vector<ExprPtr> keys_;
  bool variable_ = false;
};

struct Pruned {
  std::vector<size_t> members;
  std::vector<PruneCondition> conditions;  // if an execution can prune more
};

Pruned Prune(Planner& planner, const binder::From& from, const std::vector<Conjunct*>& conjuncts,
             bool lowers) {
  const binder::Family& family = *from.family;
  const bool prunes = from.table->is_partitioned() && planner.options_.enable.partition_pruning;
  std::vector<PruneCondition> conditions(prunes ? family.members.size() : 0);
  bool variable = false;
  for (size_t i = 0; i < conditions.size(); ++i) {
    if (family.members[i].router.map == nullptr) continue;
    PruneConditionFinder finder(planner, from, family.members[i].router, lowers);
    conditions[i] = finder.Find(conjuncts);
    variable |= finder.has_variable_values();
  }
  auto members = PruneFamily(family, conditions, [](const sql::Expr& value) {
    return value.kind == sql::ExprKind::kConst ? std::optional(value.value) : std::nullopt;
  });
  if (!members.ok()) throw PlanFailure{members.status()};
  if (!variable) conditions.clear();
  return {std::move(members).value(), std::move(conditions)};
}

// Returns the member as an item whose columns have the numbers of the named table's.
binder::From ItemOfMember(Planner& planner, const binder::From& from, size_t position) {
  planner.CheckCancel();
  const binder::FamilyMember& member = from.family->members[position];
  binder::From own;
  own.table = member.table;
  own.alias = member.table->name;
  if (from.policy != nullptr) own.policy = sql::Clone(*from.policy);
  for (const catalog::ColumnDescriptor& column : member.table->columns) {
    own.columns.push_back({-1, column.name, column.type()});
  }
  for (size_t i = 0; i < member.positions.size(); ++i) {
    if (member.positions[i] < 0) continue;
    own.columns[static_cast<size_t>(member.positions[i])].id = from.columns[i].id;
  }
  for (binder::BoundColumn& column : own.columns) {
    if (column.id < 0) column.id = planner.statement_->next_column_id++;
  }
  return own;
}

// Returns what so many members are asked for. Their rows are merged by plain columns only, and may
// pass further conditions above their scans.
std::optional<SortRequest> RequestOfMembers(const binder::From& from, const SortRequest* sort,
                                            size_t members) {
  if (sort == nullptr) return std::nullopt;
  SortRequest request = *sort;
  request.distinct_columns = 0;
  if (members <= 1) return request;
  if (!sort->limited() || members > kMergedMembersMax) return std::nullopt;
  const auto foreign = std::ranges::find_if(request.columns, [&](const OrderedColumn& column) {
    return std::ranges::count(from.columns, column.id, &binder::BoundColumn::id) == 0;
  });
  if (foreign != request.columns.end() && request.any_order) return std::nullopt;
  request.columns.erase(foreign, request.columns.end());
  request.any_order = false;
  if (request.columns.empty() && !sort->columns.empty()) return std::nullopt;
  return request;
}

class FamilyPlanner {
 public:
  FamilyPlanner(Planner& planner, const binder::From& from)
      : planner_(planner), from_(from), node_(std::make_unique<FamilyScan>()) {
    node_->family = from.family;
    node_->keeps_rows = planner.used_.contains(from.system_columns[1].id) ||
                        planner.whole_rows_.contains(from.columns[0].id);
    planner.reads_member_rows_ |= node_->keeps_rows;
    node_->scans.resize(from.family->members.size());
    node_->rows = node_->cost = 0;
    planner.NoteAccess(from.table);
  }

  Rel Plan(const std::vector<Conjunct*>& conjuncts, const SortRequest* sort) {
    std::vector<Conjunct*> above;
    for (Conjunct* conjunct : conjuncts) {
      conjunct->used = true;
      if (!PushDown(conjunct)) above.push_back(conjunct);
    }
    auto [members, pruning] = Prune(planner_, from_, pushed_, true);
    node_->pruning = std::move(pruning);
    const std::optional<SortRequest> request = RequestOfMembers(from_, sort, members.size());
    size_t sorted = request ? request->columns.size() : 0;
    Rel rel;
    for (const size_t member : members) {
      const bool asks = request && (sorted > 0 || request->columns.empty());
      Rel scan = PlanMember(member, asks ? &*request : nullptr);
      if (asks) sorted = std::min(sorted, SortedColumns(scan.order, scan.constant, *request));
      node_->rows += scan.node->rows;
      node_->cost += scan.node->cost;
      node_->startup_cost += scan.node->startup_cost;
      node_->scans[member] = std::move(scan.node);
      if (members.size() > 1) continue;
      rel.order = std::move(scan.order);
      rel.constant = std::move(scan.constant);
    }
    node_->rows = std::max(1.0, node_->rows);

    for (const auto* columns : {&from_.columns, &from_.system_columns}) {
      for (const binder::BoundColumn& column : *columns) {
        rel.ids.push_back(column.id);
        node_->columns.push_back({column.name, column.type});
      }
    }
    if (sorted > 0 && members.size() != 1) {
      rel.order = request->columns;
      rel.order.resize(sorted);
    }
    for (const OrderedColumn& column : rel.order) {
      if (members.size() < 2) break;
      const auto slot = std::ranges::find(rel.ids, column.id) - rel.ids.begin();
      node_->order.push_back({static_cast<int>(slot), column.descending, column.nulls_first});
    }
    rel.node = std::move(node_);
    return planner_.AddFilter(std::move(rel), above);
  }

 private:
  // Returns false for a condition that the members' scans are not to test. Each of them would run
  // a sub-select again, so one that an index can use is run ahead, and any other stays above.
  bool PushDown(Conjunct* conjunct) {
    if (conjunct->ids.contains(from_.system_columns[0].id)) return false;
    if (!sql::HasSubplans(*conjunct->expr)) {
      pushed_.push_back(conjunct);
      return true;
    }
    const std::optional<KeyCondition> keyed = AsKeyCondition(planner_, from_, *conjunct->expr);
    const auto is_plain = [](const sql::Expr* value) {
      return !sql::HasSubplans(*value) ||
             (value->kind == sql::ExprKind::kSubplan && value->args.empty());
    };
    if (!keyed || sql::HasSubplans(*keyed->key) || !std::ranges::all_of(keyed->values, is_plain)) {
      return false;
    }
    ExprPtr& condition = planner_.made_exprs_.emplace_back(sql::Clone(*conjunct->expr));
    Conjunct& made = made_.emplace_back(*conjunct);
    made.expr = condition.get();
    for (ExprPtr& arg : condition->args) {
      if (arg->kind != sql::ExprKind::kSubplan) continue;
      const int number = ++planner_.plan_->total_params;
      node_->bindings.push_back({number, planner_.Lower(*arg, {})});
      arg = sql::MakeParam(static_cast<uint32_t>(number - 1), arg->type);
    }
    pushed_.push_back(&made);
    return true;
  }

  Rel PlanMember(size_t position, const SortRequest* sort) {
    const binder::From own = ItemOfMember(planner_, from_, position);
    for (const binder::BoundColumn& column : own.columns) {
      if (node_->keeps_rows) planner_.used_.insert(column.id);
    }
    std::vector<catalog::TablePtr> accessed = std::exchange(planner_.plan_->accessed, {});
    Rel scan = planner_.PlanTable(own, pushed_, sort);
    // What else the scan reads, by the sub-selects of a policy, stays on the list.
    for (const catalog::TablePtr& table : std::exchange(planner_.plan_->accessed, accessed)) {
      if (table != own.table) planner_.NoteAccess(table);
    }
    return scan;
  }

  Planner& planner_;
  const binder::From& from_;
  std::unique_ptr<FamilyScan> node_;
  std::vector<Conjunct*> pushed_;
  std::deque<Conjunct> made_;
};

}  // namespace

// A few members, evenly spaced, stand for the others.
Estimate EstimateFamily(Planner& planner, const binder::From& from,
                        const std::vector<Conjunct*>& conjuncts, const SortRequest* sort) {
  constexpr size_t kEstimatedMembersMax = 16;
  const auto [members, pruning] = Prune(planner, from, conjuncts, false);
  const std::optional<SortRequest> request = RequestOfMembers(from, sort, members.size());
  const size_t count = std::min(members.size(), kEstimatedMembersMax);
  Estimate sum{0, 0, 0, request ? request->columns.size() : 0, count == 0 ? 1.0 : 0.0};
  for (size_t i = 0; i < count; ++i) {
    const binder::From own = ItemOfMember(planner, from, members[i * members.size() / count]);
    const Estimate each =
        ChooseAccess(planner, own, conjuncts, request ? &*request : nullptr).estimate;
    const double weight = static_cast<double>(members.size()) / static_cast<double>(count);
    sum = {sum.rows + each.rows * weight, sum.cost + (each.cost + each.rows) * weight,
           sum.startup + each.startup * weight, std::min(sum.sorted, each.sorted),
           std::max(sum.run_share, each.run_share)};
  }
  // An execution is expected to prune all but one, unless the values only bound the key.
  const auto equates = [](const PruneCondition& part) {
    return part.kind == PruneCondition::Kind::kEqual && part.value->kind != sql::ExprKind::kConst;
  };
  if (count > 0 && !pruning.empty() && std::ranges::any_of(pruning[0].parts, equates)) {
    for (double* figure : {&sum.rows, &sum.cost, &sum.startup}) {
      *figure /= static_cast<double>(members.size());
    }
  }
  sum.rows = std::max(1.0, sum.rows);
  return sum;
}

Rel PlanFamily(Planner& planner, const binder::From& from, const std::vector<Conjunct*>& conjuncts,
               const SortRequest* sort) {
  return FamilyPlanner(planner, from).Plan(conjuncts, sort);
}

}  // namespace borealis::planner
