// The controllers that speak SQL. See docs/operations/databases.md.
#pragma once

#include "operator/reconcile/controller.h"

namespace borealis::reconcile {

const kube::Resource& Databases();
const kube::Resource& DatabaseRoles();

Controller DatabaseController(const Context& context);
Controller DatabaseRoleController(const Context& context);
// See docs/operations/replication.md.
Controller ReplicationController(const Context& context);
// Follows the password in <cluster>-app, and runs bootstrap.initdb.postInitSQL.
Controller InitdbController(const Context& context);

}  // namespace borealis::reconcile
