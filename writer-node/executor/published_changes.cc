#include "writer-node/executor/published_changes.h"

#include <algorithm>

#include "common/sql/io.h"
#include "common/sql/user_types.h"
#include "writer-node/catalog/publication_descriptors.h"
#include "writer-node/executor/table_writer.h"

namespace borealis::executor {
namespace {

constexpr uint32_t kRowActions =
    catalog::kPublishInsert | catalog::kPublishUpdate | catalog::kPublishDelete;

Bytes ChangeNumberKey(uint64_t number) {
  Bytes key;
  PutU64BE(&key, number);
  return key;
}

bool PublishesUpdates(const catalog::TableFeed& feed) {
  return std::ranges::any_of(feed.relation().routes, [](const catalog::FeedRoute& route) {
    return (route.actions & catalog::kPublishUpdate) != 0;
  });
}

// Returns whether a DELETE and an INSERT leave every subscriber with the rows that an UPDATE would.
bool MayReplaceUpdate(const catalog::TableFeed& feed) {
  return std::ranges::all_of(feed.relation().routes, [](const catalog::FeedRoute& route) {
    return (route.actions & kRowActions) == kRowActions || (route.actions & kRowActions) == 0;
  });
}

bool MayDecideUniqueKey(const catalog::TableDescriptor& table, ColumnId column) {
  return std::ranges::any_of(table.secondary, [column](const catalog::IndexDescriptor& index) {
    return index.unique && std::ranges::any_of(index.columns, [column](const auto& part) {
             return part.column == column || !part.expression_sql.empty();
           });
  });
}

}  // namespace

PublishedChanges::Order::Order(const ExecState& state)
    : taken(state),
      held(state.context.space, state.work_memory()),
      put_off(state.context.space, state.work_memory()) {}

PublishedChanges::PublishedChanges(ExecState* state, TableWriter* writer,
                                   const catalog::TableFeed& feed, bool may_pass_keys)
    : state_(state), writer_(writer), feed_(feed), recorder_(&state->txn()) {
  if (may_pass_keys) order_.emplace(*state);
}

SqlStatus PublishedChanges::CheckAllowed(const RowChange& change) const {
  if (change.before.empty()) return {};
  return feed_.CheckAllowed(change.after.empty() ? catalog::kPublishDelete
                                                 : catalog::kPublishUpdate);
}

SqlStatus PublishedChanges::Add(const Row& before, const Row& after) {
  return state_->TxnError(recorder_.Add(feed_, before, after));
}

// A key that is given up before it is taken needs no entry, unless its change is put off.
SqlStatus PublishedChanges::NoteKeys(const PassedKeys& keys) {
  ++order_->to_come;
  for (const Bytes& key : keys.given_up) {
    SQL_ASSIGN_OR_RETURN(const bool taken_earlier, order_->taken.Contains(key));
    if (taken_earlier) order_->held.Put(key, {});
  }
  for (const Bytes& key : keys.taken) SQL_RETURN_IF_ERROR(order_->taken.Insert(key).status());
  return SpillError(order_->held.Spill());
}

SqlStatus PublishedChanges::Record(const RowChange& change, PassedKeys keys) {
  SQL_RETURN_IF_ERROR(CheckAllowed(change));
  if (!order_) return Add(change.before, change.after);
  --order_->to_come;
  SQL_ASSIGN_OR_RETURN(const bool waits, WaitsForKey(order_->put_off_count, keys));
  if (!waits) {
    SQL_RETURN_IF_ERROR(Add(change.before, change.after));
    SQL_RETURN_IF_ERROR(Release(keys.given_up));
    return RecordWoken();
  }
  for (const Bytes& key : keys.given_up) {
    const auto known = order_->held.Find(key);
    SQL_RETURN_IF_ERROR(SpillError(known.status()));
    if (!known->has_value()) order_->held.Put(key, {});
  }
  return Store(order_->put_off_count++, {change, std::move(keys)});
}

SqlResult<bool> PublishedChanges::WaitsForKey(uint64_t number, const PassedKeys& keys) {
  for (const Bytes& key : keys.taken) {
    const auto held = order_->held.Find(key);
    SQL_RETURN_IF_ERROR(SpillError(held.status()));
    if (!held->has_value()) continue;
    // The key is unique, so no other change waits for it.
    order_->held.Put(key, ChangeNumberKey(number));
    SQL_RETURN_IF_ERROR(SpillError(order_->held.Spill()));
    return true;
  }
  return false;
}

SqlStatus PublishedChanges::Store(uint64_t number, const PutOff& entry) {
  Bytes stored;
  for (const auto* keys : {&entry.keys.given_up, &entry.keys.taken}) {
    PutVarint(&stored, keys->size());
    for (const Bytes& key : *keys) PutString(&stored, key);
  }
  SerializeRow(entry.change.before, &stored);
  SerializeRow(entry.change.after, &stored);
  order_->put_off.Put(ChangeNumberKey(number), stored);
  return SpillError(order_->put_off.Spill());
}

SqlResult<std::optional<PublishedChanges::PutOff>> PublishedChanges::Load(uint64_t number) const {
  SQL_RETURN_IF_ERROR(state_->CheckCancel());
  const auto stored = order_->put_off.Find(ChangeNumberKey(number));
  SQL_RETURN_IF_ERROR(SpillError(stored.status()));
  if (!stored->has_value()) return std::optional<PutOff>();
  PutOff entry;
  ByteReader in(**stored);
  for (auto* keys : {&entry.keys.given_up, &entry.keys.taken}) {
    for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) keys->emplace_back(in.String());
  }
  SQL_RETURN_IF_ERROR(DeserializeRow(&in, &entry.change.before));
  SQL_RETURN_IF_ERROR(DeserializeRow(&in, &entry.change.after));
  return std::optional(std::move(entry));
}

SqlStatus PublishedChanges::Release(const std::vector<Bytes>& keys) {
  for (const Bytes& key : keys) {
    const auto held = order_->held.Find(key);
    SQL_RETURN_IF_ERROR(SpillError(held.status()));
    if (!held->has_value()) continue;
    if (!(*held)->empty()) order_->woken.push_back(GetU64BE((*held)->data()));
    order_->held.Erase(key);
  }
  return SpillError(order_->held.Spill());
}

// A change waits for one key at a time, so it is woken once for each, and is still stored then.
SqlStatus PublishedChanges::RecordWoken() {
  while (!order_->woken.empty()) {
    const uint64_t number = order_->woken.back();
    order_->woken.pop_back();
    SQL_ASSIGN_OR_RETURN(const std::optional<PutOff> entry, Load(number));
    BOREALIS_CHECK(entry.has_value());
    SQL_ASSIGN_OR_RETURN(const bool waits, WaitsForKey(number, entry->keys));
    if (waits) continue;
    SQL_RETURN_IF_ERROR(Add(entry->change.before, entry->change.after));
    order_->put_off.Erase(ChangeNumberKey(number));
    SQL_RETURN_IF_ERROR(SpillError(order_->put_off.Spill()));
    SQL_RETURN_IF_ERROR(Release(entry->keys.given_up));
  }
  return {};
}

// Nulls collide with nothing, so the row gets them in the unique columns that change. A subscriber
// may have all the constraints of the table, so the result has to satisfy them.
SqlResult<Row> PublishedChanges::RowWithoutKeys(const PutOff& entry) const {
  const catalog::TableDescriptor& table = writer_->table();
  if (table.is_partition()) return Row();  // its bounds are not known here
  Row row = entry.change.before;
  for (size_t i = 0; i < row.size(); ++i) {
    const catalog::ColumnDescriptor& column = table.columns[i];
    if (column.not_null || sql::Identical(row[i], entry.change.after[i]) ||
        !MayDecideUniqueKey(table, column.id) ||
        !sql::CheckDomain(column.type(), Datum(), {state_->context.session}).ok()) {
      continue;
    }
    row[i] = Datum();
  }
  SQL_ASSIGN_OR_RETURN(const auto old_keys, writer_->UniqueKeysOf(entry.change.before));
  if (!writer_->Complete(&row).ok()) return Row();
  const auto keys = writer_->UniqueKeysOf(row);
  const auto is_kept = [&](const UniqueKey& unique) {
    return std::ranges::count(old_keys, unique.key, &UniqueKey::key) > 0 &&
           std::ranges::count(entry.keys.given_up, unique.key) == 0;
  };
  return keys.ok() && std::ranges::all_of(*keys, is_kept) ? row : Row();
}

// The change goes on waiting for its key, but starts from what it has stepped aside to.
SqlStatus PublishedChanges::StepAside(uint64_t number, PutOff entry) {
  if (PublishesUpdates(feed_)) {
    SQL_ASSIGN_OR_RETURN(Row aside, RowWithoutKeys(entry));
    if (aside.empty() && !MayReplaceUpdate(feed_)) {
      return SqlStatus("23505", "rows of published table \"" + writer_->table().name +
                                    "\" cannot exchange their unique keys")
          .WithDetail("That is sent as a DELETE and an INSERT, which a publication leaves out.")
          .WithHint("Make the constraint DEFERRABLE, or pass one row through an unused key.");
    }
    SQL_RETURN_IF_ERROR(Add(entry.change.before, aside));
    entry.change.before = std::move(aside);
  }
  SQL_RETURN_IF_ERROR(Release(std::exchange(entry.keys.given_up, {})));
  SQL_RETURN_IF_ERROR(Store(number, entry));
  return RecordWoken();
}

// What is still put off at the end waits, directly or not, for a cycle. Once all of those changes
// have given up their keys, no key is held, and so none of them is left.
SqlStatus PublishedChanges::Flush() {
  for (uint64_t number = 0; order_ && order_->to_come == 0 && number < order_->put_off_count;
       ++number) {
    SQL_ASSIGN_OR_RETURN(std::optional<PutOff> entry, Load(number));
    if (!entry || entry->keys.given_up.empty()) continue;
    SQL_RETURN_IF_ERROR(StepAside(number, *std::move(entry)));
  }
  return state_->TxnError(recorder_.Flush());
}

}  // namespace borealis::executor
