// PURE: the pod and the publication that a Replication stands for.
#pragma once

#include <string>
#include <vector>

#include "operator/specs/pods.h"
#include "operator/specs/statements.h"

namespace borealis::specs {

constexpr char kReplicatorRole[] = "replicator";

// Returns kInvalidArgument unless ReplicationSqlName is a valid and unique name of a slot.
Status CheckReplicationName(const std::string& name);
// Returns the name of a Replication's slot, publication and role.
std::string ReplicationSqlName(const std::string& name);
std::string ReplicatorPodName(const std::string& name);

// The pod carries kHashAnnotation, which changes with either Secret.
Json ReplicatorPod(const api::Cluster& cluster, const Json& replication, const Json& source_secret,
                   const Json& target_secret, const PodInputs& inputs);

// Returns one JSON value that describes the database's tables. $1 is the publication.
const char* CandidateTablesQuery();

struct PublicationPlan {
  Statements statements;
  std::vector<std::string> skipped;
};
// Returns what makes the publication hold the tables in `wanted`, or all if that is empty. Tables
// without a replica identity are left out: publishing one would make its UPDATE and DELETE fail.
PublicationPlan PlanPublication(const std::string& publication, const Json& candidates,
                                const std::vector<std::string>& wanted);

}  // namespace borealis::specs
