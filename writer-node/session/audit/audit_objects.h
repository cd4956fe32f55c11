// Finds the objects that an audit entry names. Pure.
#pragma once

#include <string>
#include <vector>

#include "writer-node/catalog/snapshot.h"
#include "writer-node/planner/plan.h"
#include "writer-node/session/plan_cache.h"

namespace borealis::session {

struct AuditObject {
  std::string type = {};  // "TABLE"
  std::string name = {};  // "public.account"
};

// One relation, and all that a plan does with it.
struct RelationUse {
  AuditObject object;
  bool writes = false;
  bool is_catalog = false;
  bool is_watched = false;  // the audit role holds a privilege that this use needs
};

// Returns the relations of a plan, with those behind views. `audit_role` may be 0.
std::vector<RelationUse> RelationsOfPlan(const planner::Plan& plan,
                                         const catalog::CatalogSnapshot& catalog,
                                         catalog::Oid audit_role);
// Returns what a utility statement is about to create, change or drop, as far as it names it.
// `command` is its tag.
std::vector<AuditObject> ObjectsOfUtility(const parser::Statement& statement,
                                          const std::string& command,
                                          const catalog::CatalogSnapshot& catalog,
                                          const PlanScope& scope);
std::string AuditNameOf(const std::string& schema, const std::string& name);

}  // namespace borealis::session
