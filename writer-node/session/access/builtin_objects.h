// Declares the roles and databases that a cluster has from its start.
#pragma once

#include <string>

#include "common/base/status.h"
#include "writer-node/catalog/catalog.h"

namespace borealis::session {

// Returns a database with PostgreSQL's defaults, and without an OID.
catalog::DatabaseDescriptor NewDatabase(std::string name, catalog::Oid owner);
// Returns the schema public as a new database has it.
catalog::SchemaDescriptor NewPublicSchema(catalog::Oid database);

// A database for an application, and the login role that owns it.
struct InitialDatabase {
  std::string name;
  std::string owner;           // empty: the superuser
  std::string scram_verifier;  // of the owner; empty: no password
};
// Adds both to what the first writer of a cluster stores together with the superuser.
void AddInitialDatabase(const InitialDatabase& initial, catalog::BootstrapOptions* options);

// Stores the predefined roles and the template databases in one transaction, unless that was done
// before. Data of release 0.1 gets them as a new cluster does. Call again after kConflict.
Status EnsureBuiltinObjects(catalog::Catalog* shared, std::chrono::milliseconds timeout);

}  // namespace borealis::session
