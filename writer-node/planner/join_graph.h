// FROM and WHERE as a set of leaves and conditions. Private to this module.
//
// Inner joins dissolve into leaves and conditions. The nullable side of a LEFT or RIGHT JOIN is one
// leaf that keeps its own ON, and so is the sub-select of EXISTS, NOT EXISTS or IN. Such a leaf may
// be joined at any time after the leaves that it reads, because
// (A LEFT JOIN B) JOIN C = (A JOIN C) LEFT JOIN B whenever B's ON does not read C and the
// conditions that read B are applied after it.
#pragma once

#include <list>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "writer-node/planner/equal_columns.h"
#include "writer-node/planner/select.h"

namespace borealis::planner {

// A product of items under conditions. No item is an inner join, and their filters are among the
// conditions.
struct Product {
  std::vector<const binder::From*> items;
  std::vector<const sql::Expr*> conditions;
  // The columns that are read from the result. Null: all, and no join may be left out.
  const std::set<int>* wanted = nullptr;

  void Add(const binder::From& from);
  void AddCondition(const sql::Expr& condition);  // splits it at AND
};

struct JoinLeaf {
  std::vector<const binder::From*> items;  // one, unless `kind` is not kInner
  JoinKind kind = JoinKind::kInner;
  std::set<int> ids;
  std::set<int> needs;   // columns of other leaves that must be joined before it
  bool lateral = false;  // its items read some of them
  std::vector<Conjunct*> own;
  std::vector<Conjunct*> on;  // unless `kind` is kInner
  // Of a semi join whose ON only equates these with other leaves. Once made distinct on them it is
  // an inner join, and so may come first.
  std::vector<const sql::Expr*> unique_keys;

  // Returns its table if it is one, and no sub-select of its own conditions may be joined to that.
  const binder::From* table() const;
  // Returns its items under its own conditions and `more`.
  Product With(const std::vector<Conjunct*>& more) const;
};

struct JoinGraph {
  std::list<Conjunct> storage;  // their `ids` are columns of this graph only
  std::vector<JoinLeaf> leaves;
  std::vector<Conjunct*> conditions;  // those that belong to no leaf
  // Columns of inner leaves that have to be equal. The classes replace `equalities`.
  std::vector<EqualClass> classes;
  std::vector<Conjunct*> equalities;
  // The share of the rows that pass the leaves' conditions that were derived from this one. 0 if
  // those imply it.
  std::map<const Conjunct*, double> implied_shares;
  std::set<int> ids;

  // Borrows `expr`, and puts the result into no list.
  Conjunct* AddConjunct(const binder::Statement& statement, const sql::Expr& expr);
};

JoinGraph MakeJoinGraph(Planner& planner, const Product& product);
// The last step of that (graph_rewrites.cc).
void ImproveJoinGraph(Planner& planner, const std::set<int>* wanted, JoinGraph* graph);

// Plans the joins of a product (join_builder.cc). `sort` may be null.
Rel PlanProduct(Planner& planner, const Product& product, const SortRequest* sort);

// Returns whether the condition cannot be true when all the columns are NULL.
bool RejectsNull(const binder::Statement& statement, const sql::Expr& e, const std::set<int>& ids);

bool IsSubset(const std::set<int>& part, const std::set<int>& whole);
bool Overlap(const std::set<int>& a, const std::set<int>& b);

// The sides of an equality that can be hashed.
struct HashKey {
  const sql::Expr* inner = nullptr;  // reads some of the given columns, and no others
  const sql::Expr* other = nullptr;  // reads none of them
  sql::Type type;
};
// With `ignore_outer`, `inner` may read columns of outer queries as well.
std::optional<HashKey> HashKeyOf(const Planner& planner, const Conjunct& conjunct,
                                 const std::set<int>& ids, bool ignore_outer = true);

}  // namespace borealis::planner
