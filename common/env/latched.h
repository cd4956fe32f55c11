// Guards one structure that loops use without the lock of their group (docs/design/loops.md).
#pragma once

#include <memory>
#include <utility>

#include "common/env/fair_mutex.h"

namespace borealis::env {

// Owns a T. `latched->Call()` holds the latch to the end of the full expression, which must not
// block, take the loop lock, or name the same object again.
template <typename T>
class Latched {
 public:
  class Access {
   public:
    explicit Access(Latched* owner) : owner_(*owner) { owner_.latch_->Lock(); }
    ~Access() { owner_.latch_->Unlock(); }
    Access(const Access&) = delete;
    Access& operator=(const Access&) = delete;

    T* operator->() const { return &owner_.value_; }

   private:
    Latched& owner_;
  };

  template <typename... Arguments>
  explicit Latched(Arguments&&... arguments) : value_(std::forward<Arguments>(arguments)...) {}

  Access Lock() { return Access(this); }
  Access operator->() { return Lock(); }
  // Is for reading those parts that something else keeps from changing.
  const T& unlatched() const { return value_; }

 private:
  const std::unique_ptr<FairMutex> latch_ = std::make_unique<FairMutex>();  // on its own cache line
  T value_;
};

}  // namespace borealis::env
