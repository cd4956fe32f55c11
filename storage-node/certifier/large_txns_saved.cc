// Large transactions as bytes (docs/formats/state.md, "Large transactions").
#include "storage-node/certifier/large_txns.h"

namespace borealis::certifier {
namespace {

Status Damaged() {
  return Corruption("saved state: the large transactions are damaged");
}

}  // namespace

void LargeTxns::SaveOne(const Large& large, Bytes* out) {
  PutU64(out, large.txn.incarnation.value());
  PutU64(out, large.txn.sequence);
  PutU32(out, large.record.value());
  PutU64(out, large.version.value());
  PutU64(out, large.accesses);
  PutU32(out, static_cast<uint32_t>(large.indexes.size()));
  for (const auto& [prefix, touched] : large.indexes) {
    PutString(out, prefix);
    PutU8(out, touched.modified ? 1 : 0);
    if (!touched.modified) continue;
    PutString(out, touched.first);
    PutString(out, touched.last);
  }
  PutU64(out, large.keys.size());
  for (const KeySet::Key& key : large.keys.Sorted()) {
    PutU64(out, key.hash);
    PutU32(out, key.access_index);
    PutU8(out, key.modes);
  }
}

void LargeTxns::Save(Bytes* out) const {
  PutU32(out, next_.value());
  PutU32(out, static_cast<uint32_t>(by_index_.size()));
  for (const auto& [prefix, version] : by_index_) {
    PutString(out, prefix);
    PutU64(out, version.value());
  }
  PutU32(out, static_cast<uint32_t>(committed_.size()));
  for (const auto& large : committed_) SaveOne(*large, out);
  PutU32(out, static_cast<uint32_t>(open_.size()));
  for (const auto& [txn, large] : open_) SaveOne(*large, out);
}

Status LargeTxns::LoadOne(ByteReader* in, Large* large) {
  large->txn.incarnation = Incarnation(in->U64());
  large->txn.sequence = in->U64();
  large->record = LargeRecord(in->U32());
  large->version = Version(in->U64());
  large->accesses = in->U64();
  for (uint32_t n = in->U32(); n > 0 && in->ok(); --n) {
    const Bytes prefix(in->String());
    Touched touched;
    touched.modified = in->U8() != 0;
    if (touched.modified) {
      touched.first = Bytes(in->String());
      touched.last = Bytes(in->String());
    }
    if (touched.modified && (!touched.first.starts_with(prefix) ||
                             !touched.last.starts_with(prefix) || touched.last < touched.first)) {
      return Damaged();
    }
    large->whole_bytes += touched.first.size() + touched.last.size();
    if (!large->indexes.emplace(prefix, std::move(touched)).second) return Damaged();
  }
  const uint64_t keys = in->U64();
  for (uint64_t n = 0; n < keys && in->ok(); ++n) {
    KeySet::Key key;
    key.hash = in->U64();
    key.access_index = in->U32();
    key.modes = in->U8();
    if (key.modes == 0 || key.modes >> kModes != 0) return Damaged();
    large->keys.Add(key);
  }
  const bool good = in->ok() && large->txn && large->record && large->keys.size() == keys;
  return good ? Status::Ok() : Damaged();
}

Status LargeTxns::Load(ByteView bytes) {
  ByteReader in(bytes);
  next_ = LargeRecord(in.U32());
  for (uint32_t n = in.U32(); n > 0 && in.ok(); --n) {
    const Bytes prefix(in.String());
    const Version version(in.U64());
    by_index_[prefix] = version;
    newest_by_index_ = std::max(newest_by_index_, version);
  }
  Version last;
  for (uint32_t n = in.U32(); n > 0 && in.ok(); --n) {
    auto large = std::make_unique<Large>();
    RETURN_IF_ERROR(LoadOne(&in, large.get()));
    if (large->version <= last || large->version.value() >= kVersionMax || large->record >= next_) {
      return Damaged();
    }
    last = large->version;
    AddCommitted(std::move(large));
  }
  for (uint32_t n = in.U32(); n > 0 && in.ok(); --n) {
    auto large = std::make_unique<Large>();
    RETURN_IF_ERROR(LoadOne(&in, large.get()));
    const TxnId txn = large->txn;
    open_keys_ += large->cost();
    if (large->version || large->record >= next_) return Damaged();
    if (!open_.emplace(txn, std::move(large)).second) return Damaged();
  }
  return in.done() && next_ ? Status::Ok() : Damaged();
}

void LargeTxns::SaveBlocks(Bytes* out) const {
  const auto save = [out](const Large& large) {
    PutU8(out, large.blocks != nullptr ? 1 : 0);
    if (large.blocks != nullptr) large.blocks->Save(out);
  };
  // One allocation: growing by doubling would hold three times the bytes at its peak.
  uint64_t bytes = out->size() + (1u << 20);
  for (const Large* large : with_blocks_) bytes += large->blocks->exact_bytes();
  for (const auto& [txn, large] : open_) bytes += large->blocks ? large->blocks->exact_bytes() : 0;
  out->reserve(bytes);
  for (const auto& large : committed_) save(*large);
  for (const auto& [txn, large] : open_) save(*large);
}

Status LargeTxns::LoadBlocks(ByteReader* in) {
  const auto load = [in](Large* large) {
    if (in->U8() == 0) return in->ok() ? Status::Ok() : Damaged();
    large->blocks = std::make_unique<KeyBlocks>();
    return large->blocks->Load(in);
  };
  for (const auto& large : committed_) {
    RETURN_IF_ERROR(load(large.get()));
    if (large->blocks != nullptr) with_blocks_.push_back(large.get());
  }
  for (const auto& [txn, large] : open_) RETURN_IF_ERROR(load(large.get()));
  return Status::Ok();
}

}  // namespace borealis::certifier
