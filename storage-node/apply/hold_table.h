// Named holds that keep old versions, or the log, for a backup (docs/design/history.md). It is part
// of the state machine: pure, and equal on all members. Holds expire by log time, so one whose
// owner is gone does not fill the disks.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/wire/history.h"

namespace borealis::apply {

class HoldTable {
 public:
  static constexpr size_t kHoldsMax = 256;

  // Sets, replaces or releases the hold. Returns false if the table is full.
  bool Apply(const wire::Hold& hold, wire::LogTime now);
  void Expire(wire::LogTime now);

  // Returns the least position of the holds of that kind which is at least `from`.
  std::optional<uint64_t> Least(wire::Hold::Kind kind, uint64_t from = 0) const;
  std::vector<std::string> Names() const;
  bool empty() const { return holds_.empty(); }

  void Save(Bytes* out) const;
  Status Load(ByteView bytes);

 private:
  struct Held {
    wire::Hold::Kind kind = wire::Hold::Kind::kVersion;
    uint64_t position = 0;
    wire::LogTime expires;
  };
  std::map<std::string, Held> holds_;
};

}  // namespace borealis::apply
