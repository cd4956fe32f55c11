// Backups on Kubernetes (docs/design/backup.md). One pod for each cluster does all the work; the
// operator keeps it running, asks it for jobs, and copies what it reports into statuses.
#pragma once

#include "operator/reconcile/cluster/feature.h"
#include "operator/reconcile/controller.h"

namespace borealis::reconcile {

const kube::Resource& Backups();
const kube::Resource& ScheduledBackups();

Feature ArchiveFeature();    // spec.backup
Feature BootstrapFeature();  // spec.bootstrap.restore and clone

Controller BackupController(const Context& context);
Controller ScheduledBackupController(const Context& context);
Controller FinalBackupController(const Context& context);  // deletionPolicy Snapshot

}  // namespace borealis::reconcile
