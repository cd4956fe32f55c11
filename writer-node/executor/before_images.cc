#include "writer-node/executor/before_images.h"

#include <algorithm>
#include <utility>

#include "common/wire/keys.h"
#include "writer-node/executor/state.h"

namespace borealis::executor {

BeforeImages::BeforeImages(ExecState* state)
    : state_(state), snapshot_(state->txn().snapshot()), hides_own_(state->plan.modifying_ctes) {
  state_->context.code->readers.push_back(this);
}

BeforeImages::~BeforeImages() {
  std::erase(state_->context.code->readers, this);
}

const planner::Plan& BeforeImages::plan() const {
  return state_->plan;
}

SqlStatus BeforeImages::BeforeWrite(ExecState* writer, const Bytes& key) {
  if (writer->context.code == nullptr) return {};
  for (BeforeImages* reader : writer->context.code->readers) {
    const bool own = reader->state_ == writer;
    if (own ? reader->hides_ && reader->hides_own_ : reader->watches_)
      SQL_RETURN_IF_ERROR(reader->Note(key, own));
  }
  return {};
}

SqlStatus BeforeImages::Note(const Bytes& key, bool own) {
  const TableId table = wire::ParseKeyPrefix(key)->table;
  if (std::ranges::none_of(plan().dependencies,
                           [table](const catalog::TablePtr& used) { return used->id == table; }))
    return {};
  const auto [entry, first] = images_.try_emplace(key);
  Image& image = entry->second;
  image.own |= own;
  if (!own) image.written_at = ++clock_;
  if (!first) return {};
  if (hides_) {
    auto value = state_->txn().GetAt(snapshot_, key);
    if (!value.ok()) return state_->TxnError(value.status());
    image.value = *std::move(value);
    image.saved = true;
  }
  return state_->Charge(kHashEntryBytes + sizeof(Image) + key.size() +
                        (image.value ? image.value->size() : 0));
}

void BeforeImages::Restore(std::span<const Bytes> keys,
                           std::vector<std::optional<Bytes>>* values) const {
  for (size_t i = 0; hides_ && !images_.empty() && i < values->size(); ++i) {
    const auto found = images_.find(keys[i]);
    if (found != images_.end() && found->second.saved) (*values)[i] = found->second.value;
  }
}

void BeforeImages::Restore(const txn::ScanSpec& spec, txn::ScanPage* page) const {
  // The part of the range that this page answers for.
  const Bytes& from = spec.reverse && page->more ? page->resume : spec.start;
  const Bytes& to = !spec.reverse && page->more ? page->resume : spec.end;
  auto image = images_.lower_bound(from);
  const auto within = [&] { return image != images_.end() && (to.empty() || image->first < to); };
  if (!hides_ || !within()) return;
  std::erase_if(page->rows, [this](const txn::KeyValue& row) { return images_.contains(row.key); });
  for (; within(); ++image) {
    if (image->second.value) page->rows.push_back({image->first, *image->second.value});
  }
  std::ranges::sort(page->rows, [&spec](const txn::KeyValue& a, const txn::KeyValue& b) {
    return spec.reverse ? b.key < a.key : a.key < b.key;
  });
}

bool BeforeImages::WrittenByStatement(const Bytes& key) const {
  const auto found = images_.find(key);
  return found != images_.end() && found->second.own;
}

bool BeforeImages::WrittenByCodeSince(const Bytes& key, uint64_t since) const {
  const auto found = images_.find(key);
  return found != images_.end() && found->second.written_at > since;
}

}  // namespace borealis::executor
