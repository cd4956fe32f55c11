// Makes a transaction's commit depend on the definitions of the tables that it uses, and lets
// online DDL end the transactions that go by a former one, and no others:
// docs/design/online-ddl.md.
#pragma once

#include "writer-node/catalog/descriptors.h"
#include "writer-node/txn/txn.h"

namespace borealis::catalog {

// Makes the commit fail if the definition changes after the statement's snapshot, in a way that
// concerns a statement which reads the table's rows, or `may_change` them. `table` is the
// descriptor that the statement goes by.
Status UseDefinition(txn::Txn* txn, const TableDescriptor& table, bool may_change);

// Waits for the open transactions that FenceDefinitions() would end, and for those whose lock on
// the table conflicts with `mode`, which is SHARE or more. Blocks nobody.
Status AwaitDefinitionUsers(txn::Txn* txn, TableId table, wire::LockKind mode);

// Once this transaction has committed, none can that has changed rows of the table by a definition
// before `schema_version`. `table` is the present one. Requires that the definition with that
// version has a write-only index, or that it follows one which has and was fenced.
Status FenceDefinitions(txn::Txn* txn, const TableDescriptor& table, uint32_t schema_version);

}  // namespace borealis::catalog
