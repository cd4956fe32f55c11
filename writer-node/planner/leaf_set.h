// Declares a set of the leaves of a join graph. Private to this module.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace borealis::planner {

// Sets of the first 64 leaves need no allocation.
class LeafSet {
 public:
  static constexpr size_t kWordBits = 64;

  LeafSet() = default;
  static LeafSet Of(size_t leaf) {
    LeafSet set;
    set.Add(leaf);
    return set;
  }

  void Add(size_t leaf) {
    const size_t word = leaf / kWordBits;
    if (high_.size() < word) high_.resize(word);
    (word == 0 ? low_ : high_[word - 1]) |= uint64_t{1} << (leaf % kWordBits);
  }
  LeafSet& operator|=(const LeafSet& other) {
    low_ |= other.low_;
    if (high_.size() < other.high_.size()) high_.resize(other.high_.size());
    for (size_t i = 0; i < other.high_.size(); ++i) high_[i] |= other.high_[i];
    return *this;
  }
  friend LeafSet operator|(LeafSet a, const LeafSet& b) {
    a |= b;
    return a;
  }

  bool empty() const { return low_ == 0 && high_.empty(); }
  bool Has(size_t leaf) const { return (Word(leaf / kWordBits) >> (leaf % kWordBits) & 1) != 0; }
  bool Overlaps(const LeafSet& other) const {
    for (size_t i = 0; i < high_.size(); ++i) {
      if ((high_[i] & other.Word(i + 1)) != 0) return true;
    }
    return (low_ & other.low_) != 0;
  }
  bool IsWithin(const LeafSet& other) const { return IsWithin(other, other); }
  // Returns whether it is within the union of the two.
  bool IsWithin(const LeafSet& a, const LeafSet& b) const {
    for (size_t i = 0; i < high_.size(); ++i) {
      if ((high_[i] & ~a.Word(i + 1) & ~b.Word(i + 1)) != 0) return false;
    }
    return (low_ & ~a.low_ & ~b.low_) == 0;
  }
  // Returns the first 64 leaves as bits.
  uint64_t low() const { return low_; }

  template <typename Fn>
  void ForEach(const Fn& fn) const {
    for (size_t word = 0; word <= high_.size(); ++word) {
      for (uint64_t bits = Word(word); bits != 0; bits &= bits - 1) {
        fn(word * kWordBits + static_cast<size_t>(std::countr_zero(bits)));
      }
    }
  }

 private:
  uint64_t Word(size_t word) const {
    return word == 0 ? low_ : word <= high_.size() ? high_[word - 1] : 0;
  }

  uint64_t low_ = 0;
  std::vector<uint64_t> high_;  // the last is not 0
};

}  // namespace borealis::planner
