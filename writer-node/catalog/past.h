// Builds the catalog with which a transaction reads the past.
#pragma once

#include "writer-node/catalog/snapshot.h"

namespace borealis::txn {
class TxnManager;
}  // namespace borealis::txn

namespace borealis::catalog {

// Returns the tables and types of `past` with the roles, databases, owners, privileges, policies,
// views and routines of `present`. The result's present() is that catalog.
//
// It also keeps objects that have been dropped since, and views and routines whose definition of
// today does not fit the past. Nothing may run those: ask IsCurrent().
Result<SnapshotPtr> WithRulesOfToday(const SnapshotPtr& past, const Present& present);

// Return false for an object of a past catalog that is gone today, or is defined differently.
bool IsCurrent(const CatalogSnapshot& catalog, const RoutineDescriptor& routine);
bool IsCurrentView(const CatalogSnapshot& catalog, const TableDescriptor& view);
// Returns whether today's rows can be read by the past catalog's descriptors of this table and of
// those below it.
bool IsStoredAsToday(const CatalogSnapshot& catalog, const TableDescriptor& table);
bool WasDropped(const CatalogSnapshot& catalog, const TableDescriptor& table);

// Returns the last committed descriptor of a table. Requires WasDropped(). Reads from the members.
Result<TableDescriptor> LastDescriptorOf(txn::TxnManager* txns, const CatalogSnapshot& catalog,
                                         const TableDescriptor& table);

}  // namespace borealis::catalog
