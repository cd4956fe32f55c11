// Checks one foreign key, and finds the rows that reference a key. Internal to the executor.
//
// Why certification makes foreign keys hold across writers: a child takes KEY SHARE on the entry of
// the unique index that it references, and that lock is recorded. Whoever deletes the parent or
// changes its key takes UPDATE on the same entry. The two modes conflict, so whichever commits
// second with a snapshot older than the first loses (40001). If its snapshot is newer it sees the
// other's rows, and the check or action decides. An update of the parent that leaves the key alone
// takes NO KEY UPDATE on the row only, which does not conflict with KEY SHARE.
//
// A reference that an update leaves alone needs no lock on the parent: whoever takes the parent
// away finds the child, or has changed it and conflicts with the update.
//
// Checks are about values, not rows: a key is in order if a parent has it or no child does. That
// stays the right question whatever happens to the rows before a deferred check runs.
#pragma once

#include <functional>
#include <optional>
#include <unordered_map>
#include <vector>

#include "writer-node/executor/row_source.h"

namespace borealis::executor {

// Returns the values of some columns of a table's row.
Row ColumnValues(const catalog::TableDescriptor& table, const std::vector<ColumnId>& columns,
                 const Row& row);

// All tuples of values are in the order of the constraint's columns. Borrows its arguments.
class ForeignKey {
 public:
  // The table whose column types a tuple has.
  enum class Side : uint8_t { kChild, kParent };
  // Gets the position of the key that a child references, the OID of the table or partition that
  // holds the child, and its row there. Returns whether to go on.
  using ChildVisitor =
      std::function<SqlResult<bool>(size_t key, catalog::Oid table, const Row& child)>;

  // `catalog` holds the tables. Null stands for the statement's.
  ForeignKey(ExecState* state, const catalog::TablePtr& child, const catalog::TablePtr& parent,
             const catalog::ConstraintDescriptor& constraint,
             const catalog::CatalogSnapshot* catalog = nullptr);

  // Locks the parents of new references, and fails with 23503 if one is missing. A tuple that has a
  // null stands for a violation of MATCH FULL. `rows_may_be_gone`: the rows that had the references
  // may have changed since.
  SqlStatus CheckReferences(const std::vector<Row>& references, bool rows_may_be_gone) const;
  // Fails with 23503 if a child references one of the keys that parents have lost. Unless
  // `restrict` is set, a key that another parent has taken is in order.
  SqlStatus CheckUnreferenced(const std::vector<Row>& keys, bool restrict) const;
  // Visits the children that reference one of the keys: by an index if there is one, else by one
  // scan of the table. Without `whole_rows` only the referencing columns are filled.
  SqlStatus ForEachChild(Side side, const std::vector<Row>& keys, bool whole_rows,
                         const ChildVisitor& visit) const;

 private:
  using Check = std::function<SqlStatus(const ForeignKey&)>;

  // Locks a table that a check reads. Returns the present catalog if its definition is outdated.
  SqlResult<const catalog::CatalogSnapshot*> LockToRead(
      const catalog::TableDescriptor& table) const;
  // Does the same for the child and its partitions.
  SqlResult<const catalog::CatalogSnapshot*> LockChildrenToRead() const;
  // Runs a check on this key as a newer catalog defines it.
  SqlStatus CheckAsDefinedIn(const catalog::CatalogSnapshot& newer, const Check& check) const;
  // Locks the rows of the parent that these entries of a secondary index point at.
  SqlStatus LockRowsBehind(const std::vector<Bytes>& entries,
                           const std::vector<catalog::TablePtr>& tables) const;
  const std::vector<sql::Type>& TypesOn(Side side) const {
    return side == Side::kChild ? child_types_ : parent_types_;
  }
  // Returns the key of the parent's index entry, and in *table the table or partition that would
  // have it; none if no parent can have these values.
  std::optional<Bytes> ParentKey(Side side, const Row& values, catalog::TablePtr* table) const;
  // Does what ForEachChild() does in a table that holds rows. Returns whether to go on.
  SqlResult<bool> VisitChildren(Side side, const std::vector<Row>& keys,
                                const std::unordered_map<Bytes, size_t>& wanted, bool whole_rows,
                                const ChildVisitor& visit) const;
  // Returns bytes that are equal exactly for tuples that match.
  Bytes MatchKey(Side side, const Row& values) const;
  const catalog::IndexDescriptor* FindChildIndex(Side side) const;
  std::vector<KeyRange> RangesOf(const catalog::IndexDescriptor& index, Side side,
                                 const std::vector<Row>& keys) const;
  SqlResult<std::optional<size_t>> FirstReferenced(Side side, const std::vector<Row>& keys) const;
  std::string DescribeValues(Side side, const Row& values) const;
  SqlStatus MissingParent(const Row& reference) const;

  ExecState* const state_;
  const catalog::TablePtr& child_;
  const catalog::TablePtr& parent_;
  const catalog::ConstraintDescriptor& constraint_;
  const catalog::CatalogSnapshot& catalog_;
  std::vector<sql::Type> child_types_;
  std::vector<sql::Type> parent_types_;
  std::vector<sql::KeyColumn> match_columns_;
};

}  // namespace borealis::executor
