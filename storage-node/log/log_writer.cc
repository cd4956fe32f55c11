#include "storage-node/log/log_writer.h"

#include <condition_variable>
#include <deque>
#include <mutex>
#include <utility>

#include "common/env/thread.h"

namespace borealis::log {
namespace {

size_t BytesOf(const Batch& batch) {
  size_t bytes = 256;
  for (const raft::Entry& entry : batch.entries) bytes += entry.Size();
  return bytes;
}

}  // namespace

// One thread at a time has the writer's role (writing_); it takes from the queue's front, so the
// order of the queue is the order on disk, whichever thread writes.
class LogWriter::Impl {
 public:
  Impl(Log* log, bool threaded, WriterOptions options)
      : log_(log),
        threaded_(threaded),
        options_(std::move(options)),
        alive_(std::make_shared<Impl*>(this)) {
    if (!threaded) return;
    thread_ = env::Thread("log-writer", [this] { Run(); });
    spare_thread_ = env::Thread("log-spare", [this] { PrepareSpares(); });
  }

  void Append(Batch batch, Done done) {
    std::unique_lock lock(mu_);
    while (!threaded_ && !stopped_ && queue_bytes_ >= options_.queue_bytes_max) WriteSome(&lock);
    // One batch is always let in, or one larger than the bound would wait for ever.
    room_.wait(lock, [this] { return stopped_ || queue_bytes_ < options_.queue_bytes_max; });
    if (stopped_) {
      lock.unlock();
      done(Cancelled("the log writer has stopped"));
      return;
    }
    Enqueue(std::move(batch), std::move(done));
    if (threaded_) {
      work_.notify_one();
      return;
    }
    if (!options_.post) return DrainInline(&lock);
    if (std::exchange(posted_, true)) return;
    options_.post([alive = alive_] {
      if (*alive != nullptr) (*alive)->RunPosted();
    });
  }

  Status AppendSync(const Batch& batch) {
    Waiter own;
    std::unique_lock lock(mu_);
    if (stopped_) return Cancelled("the log writer has stopped");
    Enqueue(batch, nullptr, &own);
    // Either this thread gets the role and writes the queue up to its own batch, or the thread that
    // has it does so in its next round.
    while (!own.finished) {
      if (writing_) {
        idle_.wait(lock);
      } else {
        WriteSome(&lock);
      }
    }
    DrainInline(&lock);
    return own.result;
  }

  bool Idle() const {
    std::lock_guard lock(mu_);
    return queue_.empty() && !writing_;
  }

  // Runs `change` on the log between two writes.
  template <typename Change>
  Status Between(Change change) {
    std::unique_lock lock(mu_);
    idle_.wait(lock, [this] { return !writing_; });
    writing_ = true;
    lock.unlock();
    Status status = change(log_);
    lock.lock();
    EndTurn();
    DrainInline(&lock);
    return status;
  }

  void Stop() {
    {
      std::lock_guard lock(mu_);
      stopped_ = true;
      work_.notify_all();
      spare_.notify_all();
      room_.notify_all();
    }
    if (thread_.joinable()) thread_.Join();
    if (spare_thread_.joinable()) spare_thread_.Join();
    *alive_ = nullptr;
    std::unique_lock lock(mu_);
    if (options_.post) DrainInline(&lock);
  }

 private:
  // A caller of AppendSync. Guarded by mu_: it may go away as soon as it is finished.
  struct Waiter {
    bool finished = false;
    Status result;
  };
  struct Item {
    Batch batch;
    Done done;  // or
    Waiter* waiter = nullptr;
    size_t bytes = 0;
  };

  // The rest needs mu_.
  void Enqueue(Batch batch, Done done, Waiter* waiter = nullptr) {
    size_t bytes = BytesOf(batch);
    batch.must_sync = true;  // `done` promises it
    queue_bytes_ += bytes;
    queue_.push_back({std::move(batch), std::move(done), waiter, bytes});
  }

  // Without a thread, whoever ends a turn sees to what others queued meanwhile.
  void DrainInline(std::unique_lock<std::mutex>* lock) {
    if (threaded_) return;
    while (!queue_.empty() && !writing_) WriteSome(lock);
  }

  void RunPosted() {
    std::unique_lock lock(mu_);
    posted_ = false;
    DrainInline(&lock);
  }

  void EndTurn() {
    writing_ = false;
    idle_.notify_all();
    if (!queue_.empty()) work_.notify_one();
    if (log_->SpareWanted()) spare_.notify_one();
  }

  // Takes a group off the queue, writes it, and tells. Requires that nobody writes and the queue is
  // not empty; releases the lock meanwhile.
  void WriteSome(std::unique_lock<std::mutex>* lock) {
    writing_ = true;
    std::vector<Item> group;
    size_t bytes = 0;
    while (!queue_.empty() &&
           (group.empty() || bytes + queue_.front().bytes <= options_.group_bytes_max)) {
      bytes += queue_.front().bytes;
      group.push_back(std::move(queue_.front()));
      queue_.pop_front();
    }
    lock->unlock();
    std::vector<const Batch*> batches;
    for (const Item& item : group) {
      const Batch& b = item.batch;
      bool empty = !b.hard_state && b.peer_memory.empty() && b.entries.empty();
      if (!empty) batches.push_back(&b);
    }
    if (failed_.ok() && !batches.empty()) failed_ = log_->WriteBatches(batches);
    Status status = failed_;
    for (const Item& item : group) {
      if (item.done) item.done(status);
    }
    if (!threaded_) log_->PrepareSpare();
    lock->lock();
    for (const Item& item : group) {
      if (item.waiter != nullptr) *item.waiter = {true, status};
    }
    queue_bytes_ -= bytes;
    room_.notify_all();
    EndTurn();
  }

  // Not on the writer's thread: commits would wait for it, and under a steady load it for them.
  void PrepareSpares() {
    std::unique_lock lock(mu_);
    while (true) {
      spare_.wait(lock, [this] { return stopped_ || log_->SpareWanted(); });
      if (stopped_) return;
      lock.unlock();
      log_->PrepareSpare();
      lock.lock();
    }
  }

  void Run() {
    std::unique_lock lock(mu_);
    while (true) {
      work_.wait(lock, [this] { return stopped_ || (!queue_.empty() && !writing_); });
      if (!queue_.empty() && !writing_) {
        WriteSome(&lock);
      } else if (stopped_ && queue_.empty()) {
        return;
      } else {
        idle_.wait(lock, [this] { return !writing_; });
      }
    }
  }

  Log* const log_;
  const bool threaded_;
  const WriterOptions options_;
  env::Thread thread_;
  env::Thread spare_thread_;
  Status failed_;  // of the one who has the writer's role

  mutable std::mutex mu_;
  std::condition_variable work_;   // something to write, or stopping
  std::condition_variable idle_;   // a turn has ended
  std::condition_variable room_;   // the queue became shorter
  std::condition_variable spare_;  // wanted, or stopping
  std::deque<Item> queue_;
  size_t queue_bytes_ = 0;  // with what is being written
  bool writing_ = false;
  bool stopped_ = false;
  bool posted_ = false;  // a task of RunPosted will come
  // Null once stopped: a task that was posted then does nothing.
  const std::shared_ptr<Impl*> alive_;
};

LogWriter::LogWriter(Log* log, bool threaded, WriterOptions options)
    : impl_(std::make_unique<Impl>(log, threaded, std::move(options))) {}
LogWriter::~LogWriter() {
  Stop();
}

void LogWriter::Append(Batch batch, Done done) {
  impl_->Append(std::move(batch), std::move(done));
}
Status LogWriter::AppendSync(const Batch& batch) {
  return impl_->AppendSync(batch);
}
bool LogWriter::Idle() const {
  return impl_->Idle();
}
Status LogWriter::TrimPrefix(LogIndex index) {
  return impl_->Between([index](Log* log) { return log->TrimPrefix(index); });
}
Status LogWriter::ResetTo(LogIndex index, Term term, const StoredConfig& config) {
  return impl_->Between([&](Log* log) { return log->ResetTo(index, term, config); });
}
void LogWriter::Stop() {
  impl_->Stop();
}

}  // namespace borealis::log
