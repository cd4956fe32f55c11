// What the controllers of Database and DatabaseRole share: the cluster, the claim to a SQL name,
// the connection Secret, the finalizer and the status.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "operator/reconcile/controller.h"
#include "operator/reconcile/database/sql_session.h"
#include "operator/specs/secrets.h"

namespace borealis::reconcile {

struct DeclaredKind;

// One reconciliation of one resource.
struct Declared {
  const Context& context;
  const DeclaredKind& kind;
  Json object;
  Json spec = {};
  std::string name = {};  // in SQL
  api::Cluster cluster = {};
  Json status = Json::object();  // fields to be written
  std::string& known_password;   // kept between runs, for a Secret that is deleted

  // Returns whether this generation has been applied to this cluster.
  bool IsApplied() const;
  // Records the roles that are about to be granted something, before the SQL runs, so that a crash
  // cannot lose one. Returns the existing roles among those that were recorded before.
  Result<std::vector<std::string>> RecordGranted(const std::vector<std::string>& roles,
                                                 SqlSession& session);

  // Keeps the connection Secret with exactly this login.
  Result<Json> EnsureSecret(const specs::Login& login);
  // Returns the password in that Secret, or else the last known one, or else a new one.
  Result<std::string> OwnPassword();
};

struct DeclaredKind {
  const kube::Resource* resource;
  const char* label;  // on the connection Secret; holds a hash of the resource's name
  const char* infix;  // of that Secret's default name
  Status (*check_name)(const std::string& name);
  // These are idempotent. kUnavailable is tried again soon, any other error from time to time.
  Status (*apply)(Declared&);
  Status (*drop)(Declared&);
  std::vector<Reference> (*references)(const Context&, const Json& object);
};

// `kind` outlives the controller.
Controller DeclaredController(const Context& context, const DeclaredKind& kind);

// Returns the name in SQL of a Database or DatabaseRole.
std::string SqlNameOf(const Json& object);
// Returns the resource of that kind that manages the SQL name in the cluster, or null. Of several
// it is the one that was applied, or else the oldest.
Json FindDeclared(const Context& context, const kube::Resource& resource, const std::string& ns,
                  const std::string& cluster, const std::string& sql_name);
// Returns the typed cluster with the name of its owner's Secret; kUnavailable says why it cannot
// take SQL from the operator.
Result<api::Cluster> SqlCluster(const Context& context, const std::string& ns,
                                const std::string& name);

}  // namespace borealis::reconcile
