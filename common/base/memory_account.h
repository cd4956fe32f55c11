// Counts the heap memory that was allocated for one connection or plan (docs/design/memory.md).
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>

namespace borealis {

// common/heap charges the account of the thread's WorkContext, and releases the same account when
// the block is freed. A block may outlive the account's holder, so the account is deleted only when
// it is closed and empty. Thread-safe.
class MemoryAccount {
 public:
  struct Closer {
    void operator()(MemoryAccount* account) const { account->Release(1); }
  };
  using Ptr = std::unique_ptr<MemoryAccount, Closer>;

  static Ptr Open() { return Ptr(new MemoryAccount); }

  // Requires that the account is open.
  size_t bytes() const { return bytes_.load(std::memory_order_relaxed) - 1; }
  void Charge(size_t bytes) { bytes_.fetch_add(bytes, std::memory_order_relaxed); }
  void Release(size_t bytes) {
    if (bytes_.fetch_sub(bytes, std::memory_order_acq_rel) == bytes) delete this;
  }

 private:
  MemoryAccount() = default;

  std::atomic<size_t> bytes_ = 1;  // one more while it is open
};

// Charges an account for shared memory that its holder keeps alive. It is released with the object.
class MemoryCharge {
 public:
  MemoryCharge() = default;
  // Does nothing if `account` is null or `bytes` is 0.
  MemoryCharge(MemoryAccount* account, size_t bytes)
      : account_(bytes > 0 ? account : nullptr, Releaser{bytes}) {
    if (account_ != nullptr) account_->Charge(bytes);
  }

 private:
  struct Releaser {
    size_t bytes;
    void operator()(MemoryAccount* account) const { account->Release(bytes); }
  };

  std::unique_ptr<MemoryAccount, Releaser> account_;
};

}  // namespace borealis
