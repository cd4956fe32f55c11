// The rule of certification, said once more and naively: it remembers every record for ever, per
// key, and looks at all of them. docs/design/certification.md has the rule; nothing here is shared
// with storage-node/certifier.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <vector>

#include "common/wire/request.h"

namespace borealis::sim {

class NaiveCertifier {
 public:
  explicit NaiveCertifier(uint64_t window_keys) : window_keys_(window_keys) {}

  // An access that met a conflicting record.
  struct Conflict {
    uint32_t access_index = 0;
    Version newest;  // of the records that it conflicts with
    TxnId winner;    // of that version
  };
  // The first access, in the request's order, that conflicts.
  std::optional<Conflict> Check(const wire::RequestView& request) const;
  // `parts` are those of one transaction, or a whole request alone.
  void Record(std::span<const wire::RequestView> parts, Version version);
  // From here on. The window holds the newest requests whose recorded keys, long ones counted
  // several times, and one for each request, sum up to at most this.
  void SetWindowKeys(uint64_t keys);
  // Only what the request read below the window's floor may be refused without a reason.
  bool ReadsBelowFloor(const wire::RequestView& request) const;
  // Returns whether a point access conflicts with a record of `txn`, and with none in the window.
  bool ConflictsBelowFloorWith(const wire::Access& access, TxnId txn) const;
  Version version() const { return version_; }
  const TxnId& txn_at(Version version) const { return txns_.at(version.value() - 1); }

 private:
  // Modes as bits: the four locks by their kind, and modification.
  static constexpr uint32_t kModification = 1u << 5;
  static uint32_t ModesOf(const wire::Access& access);
  static uint32_t ConflictsWith(wire::AccessKind kind);

  struct Entry {
    Version version;
    uint32_t modes = 0;
  };
  using Entries = std::vector<Entry>;  // ascending
  static Version Newest(const Entries& entries, uint32_t modes, Version after);

  std::map<Bytes, Entries, std::less<>> keys_;
  void MoveFloor();

  std::vector<TxnId> txns_;     // by version
  std::vector<uint64_t> sums_;  // by version: what counts in the window, up to it
  uint64_t window_keys_;
  Version floor_;
  Version version_;
};

}  // namespace borealis::sim
