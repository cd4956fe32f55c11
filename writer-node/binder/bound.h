// Bound statements: names resolved, types known, not yet planned.
//
// Columns. Every column that a statement can see gets a number of its own, unique in the statement
// (BoundColumn::id): one for each column of each FROM item, each aggregate, each group key. An
// sql::Expr of a bound statement reads a column by that number in its column slot, at whatever
// depth of sub-select it stands: a sub-select is correlated when it reads a number of an outer
// query. The planner replaces the numbers by slots and internal parameters.
//
// Sub-selects in expressions stand in Statement::subqueries; the expression names one by its
// position.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "writer-node/binder/bound_dml.h"
#include "writer-node/binder/bound_query.h"
#include "writer-node/binder/code_use.h"
#include "writer-node/binder/cursor_key.h"
#include "writer-node/binder/privileges.h"
#include "writer-node/binder/relation_locks.h"

namespace borealis::binder {

// A constant of type regclass, regnamespace or regrole that was given by name.
struct NamedObject {
  sql::TypeOid type = 0;
  std::string text;
  uint32_t oid = 0;
};

// A query, or a statement that changes rows.
struct Statement {
  QueryPtr select;
  std::shared_ptr<BoundModify> modify;
  std::vector<Subquery> subqueries;
  std::vector<std::unique_ptr<CommonTable>> ctes;  // of all levels
  std::vector<sql::Type> param_types;              // $1..$n
  int next_column_id = 0;                          // ids below are taken
  std::vector<std::string> search_path;
  bool calls_volatile = false;  // a function that must not run twice
  bool reads_ctid = false;
  CodeUse code;
  std::vector<CursorKey> cursor_keys;
  std::vector<NamedObject> names;
  catalog::SnapshotPtr catalog;  // what it was bound against
  std::vector<RequiredPrivilege> privileges;
  RelationLocks locks;
  std::vector<sql::TypeOid> types;  // the user-defined types that it names
  // Every stored table it names, and those of foreign keys that its changes must look at.
  std::vector<catalog::TablePtr> tables;
  TableId changed;                                  // 0: none
  std::vector<catalog::InboundForeignKey> inbound;  // of the changed table
};

}  // namespace borealis::binder
