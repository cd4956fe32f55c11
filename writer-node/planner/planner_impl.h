// The planner's inside. Private to this module.
//
// A query is simplified first (simplify.cc). Its FROM is then taken apart into leaves and
// conditions (join_graph.h). Conditions on one leaf go to it, where an access path is chosen, and
// the leaves are joined in the order of least estimated cost. Above come aggregation, windows,
// projection, distinct, sort and limit.
//
// Columns have numbers (binder/bound.h) until an expression is lowered onto the layout of the row
// it is evaluated over. A number that the layout lacks belongs to an outer query or to the left
// side of a nested loop: it becomes an internal parameter of the innermost Context, whose owner
// binds it.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/sql/coerce.h"
#include "common/sql/functions.h"
#include "writer-node/binder/bound_walk.h"
#include "writer-node/planner/ordering.h"
#include "writer-node/planner/planner.h"

namespace borealis::planner {

struct PlanFailure {
  sql::SqlStatus status;
};

// One sub-select or inner side that is being planned: the outer columns it reads.
struct Context {
  std::map<int, int> param_of;  // column number -> internal parameter
  std::vector<std::pair<int, sql::Type>> order;
  std::vector<int> uses;  // the parameter of each read, in the order of planning
  bool repeated = false;  // it runs again for each outer row
};

// A planned part with the column numbers of its slots (-1: none of interest).
struct Rel {
  PlanPtr node;
  std::vector<int> ids;
  std::vector<OrderedColumn> order;  // how its rows come
  std::set<int> constant;            // columns with one value in all rows
};

// A condition and what it reads.
struct Conjunct {
  const sql::Expr* expr = nullptr;
  std::set<int> ids;    // all numbers, sub-selects included
  bool used = false;    // applied somewhere
  bool movable = true;  // not volatile
};

// How a lookup join can use an index.
struct AccessPath {
  const catalog::IndexDescriptor* index = nullptr;
  bool point = false;                  // whole keys of a unique index
  std::vector<const Conjunct*> equal;  // for each leading column
  std::vector<ExprPtr> equal_values;
  bool index_only = false;
  double rows = 0;  // of one look-up
  double cost = 0;
};

// An index with its expressions over the column numbers of one item of FROM.
struct BoundIndex {
  const catalog::IndexDescriptor* descriptor = nullptr;
  std::vector<ExprPtr> keys;
  ExprPtr predicate;
};

class Planner {
 public:
  Planner(binder::Statement* statement, const PlannerOptions& options);
  std::shared_ptr<Plan> Run();
  void CheckCancel() const {
    if (!options_.check_cancel) return;
    if (sql::SqlStatus status = options_.check_cancel(); !status.ok())
      throw PlanFailure{std::move(status)};
  }

  // lower.cc
  ExprPtr Lower(const sql::Expr& expr, const std::vector<int>& ids);
  std::vector<ExprPtr> LowerAll(const std::vector<ExprPtr>& exprs, const std::vector<int>& ids);
  ExprPtr ParamFor(int id, sql::Type type);
  std::vector<ParamBinding> Bindings(const Context& inner, const std::vector<int>& outer_ids);
  uint32_t PlanSubquery(const sql::Expr& link, const std::vector<int>& ids);

  // access.cc
  Rel PlanTable(const binder::From& from, std::vector<Conjunct*> conjuncts,
                const SortRequest* sort);
  std::optional<AccessPath> PathOf(const binder::From& from, const catalog::IndexDescriptor& index,
                                   const std::vector<Conjunct*>& conjuncts);
  bool NeedsColumn(const binder::From& from, size_t position) const;
  void FillAccess(const binder::From& from, TableAccess* access, PlanNode* node);
  void NoteAccess(const catalog::TablePtr& table);
  double RowCount(const catalog::TableDescriptor& table);

  // joins.cc
  // Joins the items as a product under all of the conditions. The result has all columns.
  Rel PlanFrom(const std::vector<const binder::From*>& items, std::vector<Conjunct>* conjuncts);
  Rel AddFilter(Rel rel, const std::vector<Conjunct*>& conjuncts);
  void AddConjuncts(const sql::Expr& expr, std::vector<Conjunct>* out);
  ExprPtr AndOf(const std::vector<Conjunct*>& conjuncts, const std::vector<int>& ids);
  // The same over the row of a table, after the condition of its policies.
  ExprPtr ScanFilter(const binder::From& from, const std::vector<Conjunct*>& conjuncts);

  // query.cc
  // The ids of `outer` and of the result's order are positions of outputs.
  Rel PlanQuery(const binder::Query& query, bool trim, const SortRequest* outer = nullptr);
  static bool Satisfies(const Rel& rel, const SortRequest& sort) {
    return SortedColumns(rel.order, rel.constant, sort) == sort.columns.size();
  }

  struct FamilySize {
    double rows = 0;
    catalog::TablePtr largest;  // null if that is the head, or none was analyzed
  };
  struct CteSlot {
    size_t position = 0;  // in Plan::ctes
    Context context;
  };

  binder::Statement* statement_;
  const PlannerOptions& options_;
  std::shared_ptr<Plan> plan_;
  std::vector<Context*> contexts_;
  std::set<int> used_;  // numbers read anywhere
  bool has_effects_ = false;
  bool reads_member_rows_ = false;  // a FamilyScan keeps whole rows
  int fallbacks_ = 0;
  int depth_ = 0;
  int estimate_depth_ = 0;
  std::map<const binder::Query*, std::array<double, 3>> estimates_;  // rows, cost, start-up cost
  // By descriptor, and the first column number of the item. None: the index cannot be used.
  std::map<std::pair<const catalog::IndexDescriptor*, int>, std::optional<BoundIndex>> indexes_;
  std::map<const binder::Query*, std::vector<const sql::Expr*>> fixed_keys_;  // of FixedGroups
  std::vector<ExprPtr> order_exprs_;                                          // of OrderIdOf()
  std::map<const binder::CommonTable*, CteSlot> ctes_;
  std::map<TableId, FamilySize> family_sizes_;
  std::vector<ExprPtr> made_exprs_;  // conditions that the statement does not hold
  std::set<int> whole_rows_;         // first column numbers of tables whose whole row is wanted
};

std::vector<int> IdsOf(const std::vector<binder::BoundColumn>& columns);

}  // namespace borealis::planner
