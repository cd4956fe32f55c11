// The operator's table of contents: its controllers, and the features of a cluster.
#include <memory>

#include "operator/reconcile/backup/backup.h"
#include "operator/reconcile/chaostest/drill.h"
#include "operator/reconcile/chaostest/reconciler.h"
#include "operator/reconcile/cluster/feature.h"
#include "operator/reconcile/cluster/reconciler.h"
#include "operator/reconcile/controller.h"
#include "operator/reconcile/database/controllers.h"
#include "operator/reconcile/monitoring/monitoring.h"
#include "operator/reconcile/parameters/parameters.h"
#include "operator/reconcile/parametertest/parametertest.h"
#include "operator/reconcile/pooler/pooler.h"
#include "operator/reconcile/scaling/scaling.h"
#include "operator/reconcile/secrets/secrets.h"
#include "operator/reconcile/security/security.h"
#include "operator/reconcile/upkeep/upkeep.h"

namespace borealis::reconcile {

std::vector<Controller> Controllers(const Context& context) {
  return {
      ClusterController(context),      ServingController(context),
      InitdbController(context),       DatabaseController(context),
      DatabaseRoleController(context), ChaosTestController(context),
      BackupController(context),       ScheduledBackupController(context),
      FinalBackupController(context),  ParameterTestController(context),
      ReplicationController(context),
  };
}

const std::vector<Feature>& Features() {
  static const std::vector<Feature> features = {
      ReadersFeature(),         TlsFeature(),         SecretsFeature(),        ParametersFeature(),
      NetworkPolicyFeature(),   AutoscalingFeature(), BootstrapFeature(),      ArchiveFeature(),
      LevelFeature(),           CapacityFeature(),    ForceBootstrapFeature(), DrillFeature(),
      MonitoringFeature(),      AlarmsFeature(),      CostFeature(),           PoolerFeature(),
      ConnectionRulesFeature(), ResourcesFeature(),   LogOnlyFeature(),
  };
  return features;
}

}  // namespace borealis::reconcile
