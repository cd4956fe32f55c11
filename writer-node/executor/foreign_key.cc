#include "writer-node/executor/foreign_key.h"

#include <algorithm>
#include <map>
#include <set>
#include <unordered_map>

#include "writer-node/catalog/index_entries.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/reference_key.h"
#include "writer-node/executor/constraint_errors.h"
#include "writer-node/executor/reached_tables.h"

namespace borealis::executor {
namespace {

SqlStatus ReachOtherSide(ExecState* state, const catalog::TableDescriptor& table, bool may_change) {
  return ReachTable(state, table,
                    may_change ? wire::LockKind::kRowExclusive : wire::LockKind::kRowShare,
                    may_change);
}

bool HasNullValue(const Row& values) {
  return std::any_of(values.begin(), values.end(), [](const Datum& d) { return d.is_null(); });
}

// Returns columns.size() if it is not among them.
size_t PositionAmong(const std::vector<ColumnId>& columns, ColumnId column) {
  return static_cast<size_t>(std::find(columns.begin(), columns.end(), column) - columns.begin());
}

}  // namespace

Row ColumnValues(const catalog::TableDescriptor& table, const std::vector<ColumnId>& columns,
                 const Row& row) {
  Row values;
  values.reserve(columns.size());
  for (const ColumnId id : columns) {
    values.push_back(row[static_cast<size_t>(table.ColumnPosition(id))]);
  }
  return values;
}

ForeignKey::ForeignKey(ExecState* state, const catalog::TablePtr& child,
                       const catalog::TablePtr& parent,
                       const catalog::ConstraintDescriptor& constraint,
                       const catalog::CatalogSnapshot* catalog)
    : state_(state),
      child_(child),
      parent_(parent),
      constraint_(constraint),
      catalog_(catalog != nullptr ? *catalog : *state->context.snapshot) {
  for (size_t i = 0; i < constraint.columns.size(); ++i) {
    child_types_.push_back(child->FindColumn(constraint.columns[i])->type());
    parent_types_.push_back(parent->FindColumn(constraint.ref_columns[i])->type());
    match_columns_.push_back({catalog::ReferenceMatchType(child_types_[i], parent_types_[i])});
  }
}

std::optional<Bytes> ForeignKey::ParentKey(Side side, const Row& values,
                                           catalog::TablePtr* table) const {
  if (HasNullValue(values)) return std::nullopt;
  Row converted, ordered;
  for (size_t i = 0; i < values.size(); ++i) {
    std::optional<Datum> value = catalog::AsKeyOf(TypesOn(side)[i], values[i], parent_types_[i]);
    if (!value) return std::nullopt;
    converted.push_back(std::move(*value));
  }
  std::optional<catalog::IndexRef> index = catalog::IndexRef{parent_, constraint_.index};
  if (parent_->is_partitioned()) {
    index = catalog::RouteReference(catalog_, *parent_, constraint_, converted);
    if (!index) return std::nullopt;
  }
  for (const catalog::IndexColumn& part : parent_->FindIndex(constraint_.index)->columns) {
    ordered.push_back(converted[PositionAmong(constraint_.ref_columns, part.column)]);
  }
  *table = std::move(index->table);
  Bytes key = state_->codec(*table).index(index->index).KeyOfValues(ordered);
  if (key.size() > wire::kKeyBytesMax) return std::nullopt;
  return key;
}

Bytes ForeignKey::MatchKey(Side side, const Row& values) const {
  Bytes key;
  for (size_t i = 0; i < values.size(); ++i) {
    const sql::KeyColumn& column = match_columns_[i];
    const auto value = catalog::AsKeyOf(TypesOn(side)[i], values[i], column.type);
    sql::EncodeKeyColumn(column, value.value_or(Datum()), &key);
  }
  return key;
}

const catalog::IndexDescriptor* ForeignKey::FindChildIndex(Side side) const {
  const size_t width = constraint_.columns.size();
  const auto serves = [&](const catalog::IndexDescriptor& index) {
    if (index.columns.size() < width || index.state != catalog::IndexState::kPublic ||
        !index.predicate_sql.empty() || !catalog::HasEntries(index)) {
      return false;
    }
    return std::all_of(index.columns.begin(), index.columns.begin() + static_cast<ptrdiff_t>(width),
                       [&](const catalog::IndexColumn& part) {
                         const size_t i = PositionAmong(constraint_.columns, part.column);
                         return i < width &&
                                catalog::IsExactReference(child_->KeyType(part), TypesOn(side)[i]);
                       });
  };
  if (serves(child_->primary)) return &child_->primary;
  const auto found = std::find_if(child_->secondary.begin(), child_->secondary.end(), serves);
  return found == child_->secondary.end() ? nullptr : &*found;
}

std::vector<KeyRange> ForeignKey::RangesOf(const catalog::IndexDescriptor& index, Side side,
                                           const std::vector<Row>& keys) const {
  const catalog::IndexCodec& codec = state_->codec(child_).index(index.id);
  std::vector<Bytes> starts;
  for (const Row& key : keys) {
    Row ordered;
    for (size_t c = 0; c < key.size(); ++c) {
      const size_t i = PositionAmong(constraint_.columns, index.columns[c].column);
      std::optional<Datum> value = catalog::AsKeyOf(TypesOn(side)[i], key[i], child_types_[i]);
      if (!value) break;
      ordered.push_back(std::move(*value));
    }
    if (ordered.size() == key.size()) starts.push_back(codec.KeyOfValues(ordered));
  }
  std::sort(starts.begin(), starts.end());
  starts.erase(std::unique(starts.begin(), starts.end()), starts.end());
  std::vector<KeyRange> ranges;
  ranges.reserve(starts.size());
  for (const Bytes& start : starts) ranges.push_back({start, wire::PrefixEnd(start)});
  return ranges;
}

SqlStatus ForeignKey::ForEachChild(Side side, const std::vector<Row>& keys, bool whole_rows,
                                   const ChildVisitor& visit) const {
  if (keys.empty()) return {};
  SQL_RETURN_IF_ERROR(ReachOtherSide(state_, *child_, whole_rows));
  std::unordered_map<Bytes, size_t> wanted;
  for (size_t i = 0; i < keys.size(); ++i) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    wanted.emplace(MatchKey(side, keys[i]), i);
  }
  if (!child_->is_partitioned())
    return VisitChildren(side, keys, wanted, whole_rows, visit).status();

  for (const catalog::TablePtr& leaf : catalog::LeavesOf(catalog_, child_)) {
    SQL_RETURN_IF_ERROR(ReachOtherSide(state_, *leaf, whole_rows));
    catalog::ConstraintDescriptor own = constraint_;
    own.columns = catalog::SameColumnsIn(*child_, constraint_.columns, *leaf);
    SQL_ASSIGN_OR_RETURN(const bool go_on,
                         ForeignKey(state_, leaf, parent_, own, &catalog_)
                             .VisitChildren(side, keys, wanted, whole_rows, visit));
    if (!go_on) break;
  }
  return {};
}

SqlResult<bool> ForeignKey::VisitChildren(Side side, const std::vector<Row>& keys,
                                          const std::unordered_map<Bytes, size_t>& wanted,
                                          bool whole_rows, const ChildVisitor& visit) const {
  planner::TableAccess access;
  access.table = child_;
  access.needed.assign(child_->columns.size(), whole_rows);
  for (const ColumnId id : constraint_.columns) {
    access.needed[static_cast<size_t>(child_->ColumnPosition(id))] = true;
  }
  for (const int position : state_->codec(child_).primary().positions())
    access.needed[static_cast<size_t>(position)] = true;
  const RowReader reader(state_, access);
  const catalog::IndexDescriptor* index = FindChildIndex(side);
  const catalog::IndexCodec& codec =
      index == nullptr ? reader.codec().primary() : reader.codec().index(index->id);
  reader.usage().Begin(index == nullptr ? IndexId() : index->id);
  RangeWalker walker(&reader, &codec, false);
  if (index == nullptr) {
    walker.Start(Bytes(codec.prefix()), wire::PrefixEnd(codec.prefix()), false);
  } else {
    walker.Start(RangesOf(*index, side, keys), false);
  }
  Row row;
  for (bool go_on = true; go_on;) {
    SQL_ASSIGN_OR_RETURN(const bool more, walker.Next(&row));
    if (!more) return true;
    const auto found =
        wanted.find(MatchKey(Side::kChild, ColumnValues(*child_, constraint_.columns, row)));
    if (found == wanted.end()) continue;
    SQL_ASSIGN_OR_RETURN(go_on, visit(found->second, child_->oid, row));
  }
  return false;
}

SqlResult<std::optional<size_t>> ForeignKey::FirstReferenced(Side side,
                                                             const std::vector<Row>& keys) const {
  txn::Txn& txn = state_->txn();
  for (;;) {
    std::optional<size_t> first;
    Bytes child_key;
    const auto take = [&](size_t key, catalog::Oid oid, const Row& row) -> SqlResult<bool> {
      first = key;
      const catalog::TablePtr table = oid == child_->oid ? child_ : catalog_.FindTableByOid(oid);
      child_key = state_->codec(table).PrimaryKey(row.data());
      return false;
    };
    SQL_RETURN_IF_ERROR(ForEachChild(side, keys, false, take));
    if (!first || !txn.waits()) return first;
    // Another transaction may be deleting the child, or may have done so since the snapshot.
    const Version looked_at = txn.snapshot();
    SQL_RETURN_IF_ERROR(state_->TxnError(txn.Lock(child_key, txn::AccessKind::kKeyShare).status()));
    SQL_RETURN_IF_ERROR(state_->SettleLocks());
    if (txn.snapshot() == looked_at) return first;
  }
}

std::string ForeignKey::DescribeValues(Side side, const Row& values) const {
  const catalog::TableDescriptor& table = side == Side::kChild ? *child_ : *parent_;
  if (!MayShowValues(*state_, table)) return "Key";
  const auto& columns = side == Side::kChild ? constraint_.columns : constraint_.ref_columns;
  std::string names;
  std::string texts;
  for (size_t i = 0; i < values.size(); ++i) {
    names += (i > 0 ? ", " : "") + table.FindColumn(columns[i])->name;
    texts += (i > 0 ? ", " : "") + DetailText(*state_, TypesOn(side)[i], values[i]);
  }
  return "Key (" + names + ")=(" + texts + ")";
}

SqlStatus ForeignKey::MissingParent(const Row& reference) const {
  return ConstraintError("23503",
                         "insert or update on table \"" + child_->name +
                             "\" violates foreign key constraint \"" + constraint_.name + "\"",
                         *child_, constraint_.name)
      .WithDetail(HasNullValue(reference)
                      ? "MATCH FULL does not allow mixing of null and nonnull key values."
                      : DescribeValues(Side::kChild, reference) + " is not present in table \"" +
                            parent_->name + "\".");
}

SqlResult<const catalog::CatalogSnapshot*> ForeignKey::LockToRead(
    const catalog::TableDescriptor& table) const {
  return ReachTableOrRenew(state_, table, wire::LockKind::kRowShare, /*may_change=*/false);
}

SqlResult<const catalog::CatalogSnapshot*> ForeignKey::LockChildrenToRead() const {
  SQL_ASSIGN_OR_RETURN(const catalog::CatalogSnapshot* newer, LockToRead(*child_));
  if (newer != nullptr || !child_->is_partitioned()) return newer;
  for (const catalog::TablePtr& leaf : catalog::LeavesOf(catalog_, child_)) {
    SQL_ASSIGN_OR_RETURN(newer, LockToRead(*leaf));
    if (newer != nullptr) break;
  }
  return newer;
}

// The tuples keep their meaning: they have the types of the table that the statement has changed,
// and its lock has kept that table as it was.
SqlStatus ForeignKey::CheckAsDefinedIn(const catalog::CatalogSnapshot& newer,
                                       const Check& check) const {
  const catalog::TablePtr child = newer.FindTable(child_->id);
  const catalog::TablePtr parent = newer.FindTable(parent_->id);
  if (child == nullptr || parent == nullptr) return DefinitionHasChanged(state_, *child_);
  const auto constraint =
      std::ranges::find(child->constraints, constraint_.oid, &catalog::ConstraintDescriptor::oid);
  if (constraint == child->constraints.end()) return DefinitionHasChanged(state_, *child_);
  return check(ForeignKey(state_, child, parent, *constraint, &newer));
}

// The entry's lock makes the key hold. The row's is what SELECT FOR UPDATE meets, and comes first:
// its holder may go on to remove the entry.
SqlStatus ForeignKey::LockRowsBehind(const std::vector<Bytes>& entries,
                                     const std::vector<catalog::TablePtr>& tables) const {
  txn::Txn& txn = state_->txn();
  const auto values = txn.GetEntriesToLock(entries);
  if (!values.ok()) return state_->TxnError(values.status());
  for (size_t i = 0; i < entries.size(); ++i) {
    const std::optional<Bytes>& value = (*values)[i];
    if (!value) continue;
    const catalog::TableCodec& codec = state_->codec(tables[i]);
    const catalog::IndexCodec& index = codec.index(wire::ParseKeyPrefix(entries[i])->index);
    SQL_ASSIGN_OR_RETURN_BASE(const Bytes row, codec.RowKeyOf(index, entries[i], *value));
    SQL_RETURN_IF_ERROR(state_->TxnError(txn.Lock(row, txn::AccessKind::kKeyShare).status()));
  }
  return {};
}

SqlStatus ForeignKey::CheckReferences(const std::vector<Row>& references,
                                      bool rows_may_be_gone) const {
  txn::Txn& txn = state_->txn();
  const auto again = [&](const ForeignKey& key) {
    return key.CheckReferences(references, rows_may_be_gone);
  };
  SQL_ASSIGN_OR_RETURN(const catalog::CatalogSnapshot* newer, LockToRead(*parent_));
  if (newer != nullptr) return CheckAsDefinedIn(*newer, again);
  std::set<TableId> partitions;
  std::multimap<Bytes, size_t> by_key;  // locks are taken in the order of the keys
  std::vector<Bytes> entries;           // of secondary indexes
  std::vector<catalog::TablePtr> tables_of_entries;
  for (size_t i = 0; i < references.size(); ++i) {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    catalog::TablePtr table;
    std::optional<Bytes> key = ParentKey(Side::kChild, references[i], &table);
    if (!key) continue;
    if (txn.waits() && constraint_.index != parent_->primary.id && !by_key.contains(*key)) {
      entries.push_back(*key);
      tables_of_entries.push_back(table);
    }
    by_key.emplace(std::move(*key), i);
    if (table == parent_ || !partitions.insert(table->id).second) continue;
    SQL_ASSIGN_OR_RETURN(newer, LockToRead(*table));
    if (newer != nullptr) return CheckAsDefinedIn(*newer, again);
  }
  if (!entries.empty()) SQL_RETURN_IF_ERROR(LockRowsBehind(entries, tables_of_entries));
  std::vector<Bytes> keys;
  keys.reserve(by_key.size());
  for (const auto& [key, i] : by_key) keys.push_back(key);
  // Only whether the entry is there counts, and KEY SHARE protects just that: a READ would also
  // lose against a parent's update that leaves the key alone. Where the lock is undone, by an error
  // or ROLLBACK TO, a READ stays (Txn::RollbackTo).
  const auto exists = txn.LockParentKeys(keys);
  if (!exists.ok()) return state_->TxnError(exists.status());
  std::vector<bool> present(references.size());
  size_t at = 0;
  for (const auto& [key, i] : by_key) present[i] = (*exists)[at++];
  std::vector<Row> missing;
  for (size_t i = 0; i < references.size(); ++i) {
    if (present[i]) continue;
    if (!rows_may_be_gone) return MissingParent(references[i]);
    missing.push_back(references[i]);
  }
  SQL_ASSIGN_OR_RETURN(const auto first, FirstReferenced(Side::kChild, missing));
  return first ? MissingParent(missing[*first]) : SqlStatus();
}

SqlStatus ForeignKey::CheckUnreferenced(const std::vector<Row>& keys, bool restrict) const {
  std::vector<Row> gone;
  if (!restrict) {
    std::vector<Bytes> entries;
    entries.reserve(keys.size());
    catalog::TablePtr table;
    for (const Row& key : keys)
      entries.push_back(ParentKey(Side::kParent, key, &table).value_or(""));
    const auto taken = state_->txn().Exist(entries);
    if (!taken.ok()) return state_->TxnError(taken.status());
    for (size_t i = 0; i < keys.size(); ++i) {
      if (!(*taken)[i]) gone.push_back(keys[i]);
    }
  }
  const std::vector<Row>& lost = restrict ? keys : gone;
  if (lost.empty()) return {};
  SQL_ASSIGN_OR_RETURN(const catalog::CatalogSnapshot* const newer, LockChildrenToRead());
  if (newer != nullptr) {
    return CheckAsDefinedIn(
        *newer, [&](const ForeignKey& key) { return key.CheckUnreferenced(keys, restrict); });
  }
  SQL_ASSIGN_OR_RETURN(const auto first, FirstReferenced(Side::kParent, lost));
  if (!first) return {};
  return ConstraintError("23503",
                         "update or delete on table \"" + parent_->name +
                             "\" violates foreign key constraint \"" + constraint_.name +
                             "\" on table \"" + child_->name + "\"",
                         *child_, constraint_.name)
      .WithDetail(DescribeValues(Side::kParent, lost[*first]) +
                  " is still referenced from table \"" + child_->name + "\".");
}

}  // namespace borealis::executor
