#include "backup/main/daemon.h"

#include <algorithm>

#include "backup/jobs/base_backup.h"
#include "backup/jobs/log_archiver.h"
#include "common/env/thread.h"

namespace borealis::backup {
namespace {

constexpr env::Duration kRetryAfter = std::chrono::seconds(1);
constexpr env::Duration kMaintainEvery = std::chrono::seconds(10);
constexpr env::Duration kPruneEvery = std::chrono::hours(1);
constexpr size_t kJobsMax = 256;

double UnixSeconds(wire::LogTime time) {
  return static_cast<double>(time.value()) / 1e6;
}

}  // namespace

Daemon::Daemon(const CommandContext& context, obs::Registry* metrics, obs::Logger logger)
    : context_(context),
      archive_(context.store, context.flags.keys, context.source->cluster()),
      metrics_(metrics),
      logger_(std::move(logger)) {
  RegisterMetrics();
}

void Daemon::RegisterMetrics() {
  gaps_ = &metrics_->AddCounter("borealis_backup_gaps_total",
                                "Times that the members had trimmed log that was not archived.");
  failures_ = &metrics_->AddCounter("borealis_backup_failures_total",
                                    "Attempts to archive, back up, test or prune that failed.");
  stored_bytes_ = &metrics_->AddGauge("borealis_backup_archive_bytes",
                                      "Size of the archive, measured hourly and after each base.");
  const auto gauge = [&](const char* name, const char* help, double (*read)(const Inventory&)) {
    metrics_->AddCallback(name, help, {}, [this, read] {
      const std::lock_guard lock(mu_);
      return inventory_ && !inventory_->bases.empty() ? read(*inventory_) : 0.0;
    });
  };
  gauge("borealis_backup_restorable_until_seconds", "Unix time of the newest restorable moment.",
        [](const Inventory& all) { return UnixSeconds(RestorableRanges(all).back().to.time); });
  gauge("borealis_backup_last_base_seconds", "Unix time of the newest base backup.",
        [](const Inventory& all) { return UnixSeconds(all.bases.back().mark.time); });
  gauge("borealis_backup_last_base_bytes", "Stored size of the newest base backup.",
        [](const Inventory& all) { return Report(all.bases.back())["sizeBytes"].get<double>(); });
}

Status Daemon::Reload() {
  ASSIGN_OR_RETURN(Inventory loaded, archive_.Load());
  const std::lock_guard lock(mu_);
  if (inventory_) {
    // These were archived while it was being listed.
    for (const SegmentName& segment : inventory_->segments) {
      if (loaded.segments.empty() || segment > loaded.segments.back()) {
        loaded.segments.push_back(segment);
      }
    }
  }
  inventory_ = std::move(loaded);
  return Status::Ok();
}

void Daemon::Run() {
  for (Status status = Reload(); !status.ok(); status = Reload()) {
    logger_.Warning("the archive cannot be read", {{"why", status}});
    failures_->Add();
    {
      const std::lock_guard lock(mu_);
      archiving_ = status;
    }
    env::BlockThreadFor(kRetryAfter);
  }
  const env::Thread worker("worker", [this] { WorkForever(); });
  ArchiveForever();
}

void Daemon::ArchiveForever() {
  std::unique_lock lock(mu_);
  LogArchiver archiver(context_.source, &archive_, *inventory_, logger_);
  lock.unlock();
  if (context_.flags.fault_drop_entry) archiver.PlantDroppedEntry();
  while (true) {
    const env::MonotonicTime began = env::SystemClock().Monotonic();
    const Result<LogArchiver::Step> step = archiver.Next();
    lock.lock();
    archiving_ = step.status();
    if (step.ok() && step->archived) {
      const bool continues = !inventory_->segments.empty() &&
                             inventory_->segments.back().last.Next() == step->archived->first;
      const bool listed =
          !inventory_->segments.empty() && inventory_->segments.back() >= *step->archived;
      if (!listed) inventory_->segments.push_back(*step->archived);
      base_wanted_ |= !continues;
      if (!continues) changed_.notify_all();
    }
    lock.unlock();
    env::Duration pause = context_.flags.archive_interval;
    if (!step.ok()) {
      logger_.Warning("the log cannot be archived", {{"why", step.status()}});
      failures_->Add();
      pause = std::min(pause, kRetryAfter);
    } else if (step->gap) {
      gaps_->Add();
    }
    if (step.ok() && step->more) continue;
    env::BlockThreadFor(std::max(env::Duration(0), began + pause - env::SystemClock().Monotonic()));
  }
}

void Daemon::WorkForever() {
  const auto next_job = [this] { return std::ranges::find(jobs_, "Pending", &Job::phase); };
  std::unique_lock lock(mu_);
  while (true) {
    if (const auto job = next_job(); job != jobs_.end()) {
      job->phase = "Running";
      Job* running = &*job;  // stays valid: a deque only loses jobs that have ended, at its front
      lock.unlock();
      RunJob(running);
      lock.lock();
      continue;
    }
    base_wanted_ = false;
    lock.unlock();
    const Status status = Maintain();
    if (!status.ok()) {
      logger_.Warning("a base backup or the retention failed", {{"why", status}});
      failures_->Add();
    }
    lock.lock();
    maintenance_ = status;
    changed_.wait_for(lock, kMaintainEvery,
                      [&] { return base_wanted_ || next_job() != jobs_.end(); });
  }
}

// Takes a base if one is due, and applies the retention.
Status Daemon::Maintain() {
  const env::WallTime now = env::SystemClock().Wall();
  const env::Duration interval = context_.flags.base_interval;
  std::unique_lock lock(mu_);
  // The first base waits for the first segment, so that the log reaches back to it.
  const bool due =
      !inventory_->segments.empty() &&
      (NeedsBase(*inventory_) ||
       (interval.count() > 0 && ToWallTime(inventory_->bases.back().mark.time) + interval <=
                                    ToWallTime(inventory_->segments.back().time)));
  lock.unlock();
  if (due) RETURN_IF_ERROR(Execute({"backup", AutomaticBaseName(now)}).status());
  if (env::SystemClock().Monotonic() < next_prune_) return Status::Ok();
  ASSIGN_OR_RETURN(const Pruned pruned, archive_.Prune(context_.flags.retention, now));
  next_prune_ = env::SystemClock().Monotonic() + kPruneEvery;
  MeasureArchive();
  if (pruned.bases + pruned.objects == 0) return Status::Ok();
  logger_.Info("retention applied", {{"expired", pruned.bases}, {"removed", pruned.objects}});
  return Reload();
}

// Only the cost estimate depends on it, so a failure does not make the archive unhealthy.
void Daemon::MeasureArchive() {
  const Result<uint64_t> bytes = archive_.StoredBytes();
  if (bytes.ok()) {
    stored_bytes_->Set(static_cast<double>(*bytes));
  } else {
    logger_.Warning("the archive's size is not known", {{"why", bytes.status()}});
  }
}

Result<Json> Daemon::Execute(const Job& job) {
  context_.progress->Begin(0);
  if (job.kind == "backup") {
    ASSIGN_OR_RETURN(const Base base,
                     TakeBase(context_.source, archive_, job.name, context_.progress));
    logger_.Info("base backup taken", {{"name", base.name},
                                       {"version", base.mark.version},
                                       {"member", base.member},
                                       {"uploaded_bytes", base.uploaded_bytes}});
    next_prune_ = {};
    RETURN_IF_ERROR(Reload());
    return Report(base);
  }
  const Result<TestedRestore> tested =
      TestRestore(context_.source, archive_, context_.flags.scratch_dir, context_.progress);
  metrics_->AddGauge("borealis_backup_restore_test_passed", "1 if the last tested restore passed.")
      .Set(tested.ok() ? 1 : 0);
  metrics_
      ->AddGauge("borealis_backup_restore_test_seconds", "Unix time of the last tested restore.")
      .Set(UnixSeconds(ToLogTime(env::SystemClock().Wall())));
  RETURN_IF_ERROR(tested.status());
  return Report(*tested);
}

void Daemon::RunJob(Job* job) {
  const Result<Json> result = Execute(*job);
  if (!result.ok()) {
    logger_.Error("a job failed",
                  {{"kind", job->kind}, {"name", job->name}, {"why", result.status()}});
    failures_->Add();
  }
  const std::lock_guard lock(mu_);
  job->phase = result.ok() ? "Completed" : "Failed";
  job->message = result.status().message();
  if (result.ok()) job->result = *result;
}

Json Daemon::Describe() const {
  const std::lock_guard lock(mu_);
  Json report = inventory_ ? Report(*inventory_) : Json::object();
  report["clusterId"] = archive_.cluster().ToString();
  report["needsBase"] = !inventory_ || NeedsBase(*inventory_);
  if (const double bytes = stored_bytes_->value(); bytes > 0) {
    report["storedBytes"] = static_cast<uint64_t>(bytes);
  }
  if (!archiving_.ok()) report["archiveError"] = archiving_.message();
  if (!maintenance_.ok()) report["maintenanceError"] = maintenance_.message();
  return report;
}

Result<Json> Daemon::Request(const Json& request) {
  const auto text = [&](const char* field) {
    return request.contains(field) && request[field].is_string() ? request[field].get<std::string>()
                                                                 : "";
  };
  const Job wanted{text("kind"), text("name"), text("id")};
  if (wanted.kind != "backup" && wanted.kind != "test-restore")
    return InvalidArgument("no such job");
  if (wanted.kind == "test-restore" && context_.flags.scratch_dir.empty()) {
    return InvalidArgument("a tested restore needs --scratch-dir");
  }
  RETURN_IF_ERROR(CheckBackupName(wanted.name));
  const std::lock_guard lock(mu_);
  if (!inventory_) return Unavailable(archiving_.message());
  auto job = std::ranges::find_if(jobs_, [&](const Job& known) {
    return known.kind == wanted.kind && known.name == wanted.name && known.id == wanted.id;
  });
  if (job == jobs_.end()) {
    const bool front_ended =
        !jobs_.empty() && (jobs_.front().phase == "Completed" || jobs_.front().phase == "Failed");
    if (jobs_.size() >= kJobsMax && !front_ended) return Unavailable("too many jobs are queued");
    if (jobs_.size() >= kJobsMax) jobs_.pop_front();
    jobs_.push_back(wanted);
    job = std::prev(jobs_.end());
    changed_.notify_all();
  }
  Json report = {{"phase", job->phase}, {"message", job->message}, {"result", job->result}};
  if (job->phase == "Failed" && job->id.empty()) {
    job->phase = "Pending";
    changed_.notify_all();
  } else if (job->phase == "Running") {
    report["doneBytes"] = context_.progress->done_bytes.load();
    report["totalBytes"] = context_.progress->total_bytes.load();
  }
  return report;
}

}  // namespace borealis::backup
