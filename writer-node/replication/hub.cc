#include "writer-node/replication/hub.h"

#include <algorithm>
#include <utility>

#include "common/env/fiber.h"
#include "writer-node/replication/feed_trimmer.h"

namespace borealis::replication {
namespace {

using std::chrono::milliseconds;

// Up to twice as long, so that the writers spread.
constexpr env::Duration kBetweenSlotLooks = milliseconds(700);
constexpr env::Duration kBetweenTrims = milliseconds(10);
constexpr int kTrimsBetweenLooks = 100;
// Asking for the slots' users costs a message to every writer.
constexpr uint64_t kLooksPerQuestion = 4;
// A temporary slot outlives a writer that is silent for less than this.
constexpr env::Duration kOrphanGrace = std::chrono::seconds(15);

// Returns the age of the oldest transaction after `position`.
Result<double> SecondsBehind(txn::Txn* txn, Lsn position) {
  txn::ScanSpec spec = HeadsAfter(position);
  spec.rows_max = 1;
  ASSIGN_OR_RETURN(const txn::ScanPage page, ScanSome(txn, spec));
  if (page.rows.empty()) return 0.0;
  ASSIGN_OR_RETURN(const wire::FeedHead head,
                   wire::DecodeFeedHead(page.rows[0].key, page.rows[0].value));
  const int64_t now = env::CurrentFiberLoop().clock().Wall().time_since_epoch().count();
  return std::max(0.0, static_cast<double>(now - static_cast<int64_t>(head.time.value())) / 1e6);
}

}  // namespace

Hub::Hub(catalog::Catalog* catalog, env::Random* random, obs::Registry* metrics, obs::Logger logger,
         const SlotOptions& options, Slots::AskUsers ask)
    : slots_(catalog, random, options, std::move(ask)),
      random_(random),
      metrics_(metrics),
      logger_(std::move(logger)),
      sent_transactions_(metrics->AddCounter("borealis_replication_sent_transactions_total",
                                             "Transactions streamed to subscribers.")) {
  slots_.txns()->storage()->AddObserver(this);
}

Hub::~Hub() {
  slots_.txns()->storage()->RemoveObserver(this);
  Forget({});
}

void Hub::OnApplied(const wire::StreamRequest& request) {
  if (!request.accesses.empty() && request.accesses.back().key == wire::FeedHeadPrefix()) {
    news_ = true;
    slots_.WakeHolders();
  }
  // A transaction that writes a slot writes nothing else.
  if (!request.accesses.empty() && request.accesses.front().key.starts_with(slots_prefix_)) {
    news_ = true;
    slots_.OnSlotWritten(request.version, request.accesses.front());
  }
}

void Hub::OnGap(Version) {
  news_ = true;
  slots_.WakeHolders();
}

void Hub::Run() {
  for (bool more = false;;) {
    const env::Duration extra(static_cast<int64_t>(random_->Uniform(kBetweenSlotLooks.count())));
    if (!env::FiberSleep(more ? kBetweenTrims : kBetweenSlotLooks + extra).ok()) return;
    const bool news = std::exchange(news_, false) || more;
    if (!news && watched_.empty()) continue;
    sql::SqlStatus status = Inspect();
    more = news && status.ok();
    for (int round = 0; more && round < kTrimsBetweenLooks; ++round) {
      const Result<bool> trimmed = TrimFeedOnce(slots_);
      status = sql::FromStatus(trimmed.status());
      more = trimmed.ok() && *trimmed && env::FiberSleep(kBetweenTrims).ok();
    }
    news_ |= !status.ok();
    if (status.sqlstate().starts_with("XX")) {
      logger_.Warning("the change feed cannot be trimmed", {{"why", status.ToString()}});
    }
  }
}

sql::SqlStatus Hub::Inspect() {
  const auto txn = slots_.txns()->Begin({});
  txn->BeginStatement();
  SQL_ASSIGN_OR_RETURN_BASE(const std::vector<Slot> slots, slots_.ReadAll(txn.get()));
  Forget(slots);
  if (slots.empty()) return {};
  SQL_ASSIGN_OR_RETURN_BASE(const Lsn end, FeedEnd(txn.get()));
  std::optional<std::vector<catalog::SlotUserRow>> users;
  if (looks_++ % kLooksPerQuestion == 0) {
    SQL_ASSIGN_OR_RETURN_BASE(users, slots_.Users());
  }
  for (const Slot& slot : slots) {
    SQL_RETURN_IF_ERROR(InspectSlot(txn.get(), slot, end, users ? &*users : nullptr));
  }
  return {};
}

sql::SqlStatus Hub::InspectSlot(txn::Txn* txn, const Slot& slot, Lsn end,
                                const std::vector<catalog::SlotUserRow>* users) {
  Watched& watched = Watch(slot.name);
  Readings& readings = *watched.readings;
  const env::MonotonicTime now = env::CurrentFiberLoop().clock().Monotonic();
  if (users != nullptr) {
    const bool active = HolderAmong(*users, slot) != 0;
    readings.active = active ? 1 : 0;
    watched.idle_since = active ? std::nullopt : std::optional(watched.idle_since.value_or(now));
  }
  const bool orphan = users != nullptr && slot.temporary && watched.idle_since &&
                      now - *watched.idle_since >= kOrphanGrace;
  SQL_ASSIGN_OR_RETURN_BASE(const bool has_database, slots_.HasDatabase(txn, slot));
  if (orphan || !has_database) return slots_.Drop(slot);

  const uint64_t limit = slots_.options().keep_bytes_max;
  const uint64_t retained = slot.lost ? 0 : end.value() - slot.confirmed.value();
  readings.bytes = static_cast<double>(retained);
  readings.ratio = slot.lost ? 1 : static_cast<double>(retained) / static_cast<double>(limit);
  double lag = 0;
  if (retained > 0) {
    SQL_ASSIGN_OR_RETURN_BASE(lag, SecondsBehind(txn, slot.confirmed));
  }
  readings.lag_seconds = lag;
  if (retained <= limit) return {};
  logger_.Warning("a replication slot has exceeded max_slot_wal_keep_size",
                  {{"slot", slot.name}, {"retained_bytes", retained}});
  return slots_.MarkLost(slot);
}

Hub::Watched& Hub::Watch(const std::string& name) {
  Watched& watched = watched_[name];
  if (watched.readings != nullptr) return watched;
  watched.readings = std::make_shared<Readings>();
  const auto expose = [&](const char* metric, const char* help,
                          std::atomic<double> Readings::*field) {
    watched.callbacks.push_back(metrics_->AddCallback(
        metric, help, {{"slot", name}},
        [readings = watched.readings, field] { return ((*readings).*field).load(); }));
  };
  expose("borealis_replication_slot_retention_ratio",
         "Share of max_slot_wal_keep_size that the slot retains; 1 or more: it is lost.",
         &Readings::ratio);
  expose("borealis_replication_slot_retained_bytes", "Bytes of the feed that the slot retains.",
         &Readings::bytes);
  expose("borealis_replication_slot_lag_seconds",
         "Age of the oldest transaction that the subscriber has not confirmed.",
         &Readings::lag_seconds);
  expose("borealis_replication_slot_active", "1 while a session holds the slot.",
         &Readings::active);
  return watched;
}

void Hub::Forget(const std::vector<Slot>& remaining) {
  std::erase_if(watched_, [&](const auto& entry) {
    if (std::ranges::count(remaining, entry.first, &Slot::name) > 0) return false;
    for (const uint64_t id : entry.second.callbacks) metrics_->RemoveCallback(id);
    return true;
  });
}

Hub::Retention Hub::fullest_slot() const {
  Retention fullest;
  for (const auto& [name, watched] : watched_) {
    const double ratio = watched.readings->ratio;
    if (fullest.name.empty() || ratio > fullest.ratio) fullest = {name, ratio};
  }
  return fullest;
}

}  // namespace borealis::replication
