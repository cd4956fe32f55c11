#include "storage-node/replica/trimmer.h"

#include <algorithm>

namespace borealis::replica {

// All members write the same bytes. The first round comes early by so many eighths as the id says,
// so that they save in turns: a majority hides one that is busy, but not all.
Trimmer::Trimmer(Options options)
    : options_(std::move(options)),
      next_round_at_(options_.log_bytes_max / 4 / 8 * (8 - options_.id.value() % 8)),
      alive_(std::make_shared<Trimmer*>(this)) {}

Trimmer::~Trimmer() {
  *alive_ = nullptr;
}

void Trimmer::Poll() {
  if (running_) return;
  const uint64_t written = options_.log->counters().bytes.load();
  const bool first = rounds_ == 0 && options_.log->DiskBytes() > options_.log_bytes_max / 2;
  if (first || written >= next_round_at_) {
    if (written >= next_round_at_) next_round_at_ = written + options_.log_bytes_max / 4;
    Begin();
  } else if (saved_) {
    TrimSome(saved_);  // what somebody needed until now
  }
}

// The owner drops or has run all background tasks before it destroys what they use.
void Trimmer::Begin() {
  running_ = true;
  const env::MonotonicTime start = options_.loop->clock().Monotonic();
  options_.background([this, alive = alive_, start, loop = options_.loop] {
    const Result<LogIndex> saved = Save();
    if (!saved.ok()) return options_.on_fatal(saved.status());
    loop->Post([alive, start, saved = *saved] {
      Trimmer* self = *alive;
      if (self == nullptr) return;
      ++self->rounds_;
      self->saved_ = saved;
      self->options_.logger.Info("state saved",
                                 {{"entry", saved},
                                  {"log_first", self->options_.log->FirstIndex()},
                                  {"took", self->options_.loop->clock().Monotonic() - start}});
      self->TrimSome(saved);
    });
  });
}

Result<LogIndex> Trimmer::Save() {
  RETURN_IF_ERROR(options_.store->Flush());
  const LogIndex flushed = options_.store->flushed_index();
  Bytes bytes;
  {
    ASSIGN_OR_RETURN(const auto machine, options_.state->Rebuild(flushed, /*recording=*/true));
    bytes = machine->Save();
  }
  RETURN_IF_ERROR(options_.state->Write(bytes));
  RETURN_IF_ERROR(options_.store->TrimVerdicts(flushed));
  return flushed;
}

// Whoever fetches a snapshot and does not find the log that follows it has to fetch another one,
// and under a steady load another, for ever. So only the disk bounds what is kept for that: a log
// that is far beyond its bound leaves free as much as it takes, and any other as much as that
// bound. All members keep it for the same one: without room for their stores' compactions they
// would end together.
bool Trimmer::MayKeep() const {
  const uint64_t bytes = options_.log->DiskBytes();
  const uint64_t bound = options_.log_bytes_max;
  const auto free = options_.files->FreeBytes(options_.data_dir);
  return free.ok() && *free >= (bytes <= 4 * bound ? bound : bytes);
}

// One segment a turn: each costs the loop two operations on the directory.
void Trimmer::TrimSome(LogIndex saved) {
  running_ = false;
  const log::Log& log = *options_.log;
  const LogIndex before = log.FirstIndex();
  LogIndex end = log.TrimPoint(options_.log_bytes_max / 2);
  end = std::min({end, saved.Next(), options_.required_from()});
  const LogIndex needed = options_.needed_from();
  if (needed < end && MayKeep()) end = needed;
  if (end <= before) return;
  const Status status = options_.writer->TrimPrefix(std::min(end, log.FirstSegmentEnd()));
  if (!status.ok()) return options_.on_fatal(status);
  if (log.FirstIndex() == before) return;
  running_ = true;
  options_.loop->Post([alive = alive_, saved] {
    if (*alive != nullptr) (*alive)->TrimSome(saved);
  });
}

}  // namespace borealis::replica
