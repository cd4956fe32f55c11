// spec.backup: the pod that archives a cluster, and what it reports.
#include "operator/reconcile/backup/shared.h"
#include "operator/reconcile/cluster/objects.h"
#include "operator/specs/backup.h"

namespace borealis::reconcile {
namespace {

constexpr char kBackupHealthy[] = "BackupHealthy";
// Each answer changes the status, as the restorable range grows.
constexpr int64_t kHealthyPollSeconds = 60;
constexpr int64_t kUnhealthyPollSeconds = 3;

struct ArchiveHealth {
  std::string reason = "Starting";
  std::string message = "the backup pod is starting";
  bool healthy() const { return reason == "Archiving"; }
};

struct ArchiveMemory {
  int64_t asked_at = 0;
  std::string asked_for;  // the pod, and the Backups that had ended then
  Json answer;            // the last one; null if there was none
  ArchiveHealth health;
};

ArchiveHealth HealthOf(const Result<Json>& answer) {
  if (!answer.ok()) return {"PodUnavailable", answer.status().message()};
  const auto text = [&](const char* field) { return kube::TextAt(*answer, {field}); };
  if (!text("archiveError").empty()) return {"ArchiveFailing", text("archiveError")};
  if (!text("maintenanceError").empty()) return {"MaintenanceFailing", text("maintenanceError")};
  if (!kube::BoolAt(*answer, {"needsBase"})) return {"Archiving", "the log is being archived"};
  if (kube::At(*answer, {"backups"}).empty()) return {"NoBase", "the first base is being taken"};
  return {"Gap", "the archived log has a gap: recent times need the base that is being taken"};
}

std::vector<Json> BackupsOf(const Run& run) {
  if (!run.context.reader.Serves(Backups())) return {};
  std::vector<Json> backups = run.context.reader.List(Backups(), run.cluster.ns);
  std::erase_if(backups, [&](const Json& backup) {
    return kube::TextAt(backup, {"status", "clusterId"}) != run.identity.cluster_id;
  });
  return backups;
}

void PollArchive(Run& run, const Json& pod) {
  ArchiveMemory& memory = run.State<ArchiveMemory>();
  std::string subject = kube::Uid(pod) + (PodReady(pod) ? "+" : "-");
  for (const Json& backup : BackupsOf(run))
    subject += BackupHasEnded(backup) ? kube::Uid(backup) : "";
  const auto period = [&] {
    return memory.health.healthy() ? kHealthyPollSeconds : kUnhealthyPollSeconds;
  };
  if (subject != memory.asked_for || run.context.now() >= memory.asked_at + period()) {
    const Result<Json> answer =
        CallBackupPod(run.context, run.cluster.ns, run.cluster.name, "Status");
    const ArchiveHealth health = HealthOf(answer);
    if (memory.health.healthy() && !health.healthy()) {
      run.Event("Warning", "BackupUnhealthy", health.message);
    }
    if (answer.ok() && answer->contains("restorable")) memory.answer = *answer;
    memory.health = health;
    memory.asked_at = run.context.now();
    memory.asked_for = subject;
  }
  run.Again(std::chrono::seconds(period()));
}

Outcome KeepArchiving(Run& run) {
  const bool wanted = !run.cluster.At("/backup").is_null();
  // Before a restore has ended there is nothing to archive.
  if (!wanted || run.revision.legacy() || run.hold_members) {
    if (wanted) {
      run.State<ArchiveMemory>().health =
          run.revision.legacy() ? ArchiveHealth{"Unsupported", "backups need spec.version 0.2"}
                                : ArchiveHealth{"Stopped", "the members are not running"};
    }
    const auto pod = run.pods.find(specs::BackupPodName(run.cluster.name));
    if (pod == run.pods.end() || kube::BeingDeleted(pod->second)) return Outcome::Complete();
    return RetryUnlessOk(run.DeletePod(pod->second));
  }
  const Result<Json> pod =
      EnsureBackupPod(run, specs::BackupPod(run.cluster, run.identity, BackupPodInputs(run)));
  if (pod.ok()) PollArchive(run, *pod);
  return RetryUnlessOk(pod.status());
}

void ReportArchive(const Run& run, StatusReport& report) {
  if (run.cluster.At("/deletionPolicy") == "Snapshot" && !run.data_policy.empty()) {
    report.status["deletionPolicy"] = "Snapshot";
  }
  if (run.cluster.At("/backup").is_null()) {
    if (run.cluster.status.contains("backup")) report.status["backup"] = nullptr;
    return;
  }
  const ArchiveMemory& memory = run.State<ArchiveMemory>();
  report.Condition(kBackupHealthy, memory.health.healthy(), memory.health.reason,
                   memory.health.message);
  if (!memory.answer.is_null()) {
    report.status["backup"]["restorable"] = kube::At(memory.answer, {"restorable"});
    const Json& backups = kube::At(memory.answer, {"backups"});
    report.status["backup"]["lastBackup"] = backups.empty() ? Json() : backups.back();
    const Json& stored = kube::At(memory.answer, {"storedBytes"});
    if (!stored.is_null()) report.status["backup"]["storedBytes"] = stored;
  }
  if (const Json tested = NewestRestoreTest(BackupsOf(run)); !tested.is_null()) {
    report.Condition(kRestoreTested, kube::TextAt(tested, {"status"}) == "True",
                     kube::TextAt(tested, {"reason"}), kube::TextAt(tested, {"message"}));
  }
}

}  // namespace

Feature ArchiveFeature() {
  const auto cluster_of = [](const Json& backup) {
    return std::vector{kube::TextAt(backup, {"spec", "clusterRef", "name"})};
  };
  return {.name = "backup",
          .act = KeepArchiving,
          .report = ReportArchive,
          .watches = {{&Backups(), "", "", cluster_of}}};
}

}  // namespace borealis::reconcile
