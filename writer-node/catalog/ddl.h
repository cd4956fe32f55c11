// Stores descriptors in a transaction, as rows of the system keyspace. Nothing is visible to others
// before the transaction commits, and then all of it is. The statements are in module ddl.
#pragma once

#include <string>
#include <vector>

#include "writer-node/catalog/catalog.h"
#include "writer-node/catalog/object_kinds.h"
#include "writer-node/catalog/object_locks.h"

namespace borealis::catalog {

// One for each DDL statement. Borrows both. Any call may wait for a lock, and fail as those of
// ObjectLocks do.
class Ddl {
 public:
  Ddl(Catalog* catalog, txn::Txn* txn) : catalog_(catalog), txn_(txn), locks_(catalog, txn) {}

  Result<Oid> NewOid() { return catalog_->NewOid(); }
  ObjectLocks& locks() { return locks_; }

  // Inserts the object or replaces the one with its OID, in the database that the descriptor names.
  // It locks the object, fills in OIDs and ids that are 0, takes and releases names
  // (kAlreadyExists), and pins what the object newly refers to.
  //
  // It raises schema_version of an existing table; rows of indexes that it has lost become garbage.
  // A new sequence starts at its start value. An existing one keeps its state.
  Status Put(AllKinds::Pointer object);
  // Does not look for dependent objects, except that a database takes its contents with it.
  Status Remove(AllKinds::ConstPointer object);
  // Returns whether the name for which Put() has failed is that of a relation.
  bool relation_name_was_taken() const { return relation_name_was_taken_; }

  // Take the locks of Put() and Remove() ahead of them, for a statement that decides by the object.
  Status LockToChange(AllKinds::ConstPointer object);
  Status LockToRemove(AllKinds::ConstPointer object);
  // Waits for others who take the names of a new object, as Put() will.
  Status LockNames(AllKinds::ConstPointer object);
  // Waits for a DROP or RENAME of the schema, and holds off later ones.
  Status LockSchemaToUse(const SchemaDescriptor& schema);

  // Pins the object with that OID, or the table with that row type, if it is stored: this
  // transaction and one that drops or renames it cannot both commit.
  Status PinObject(const CatalogSnapshot& catalog, Oid oid);
  // Keeps any change of the role from committing beside this transaction.
  Status KeepRoleUnchanged(Oid role);
  // Keeps a table from appearing in the publication's schemas beside this transaction.
  Status ExcludeNewTables(const PublicationDescriptor& publication);

  // Stores a new database (its OID is always assigned here) with the schemas pg_catalog,
  // information_schema and public; the last belongs to `public_owner` and has `public_acl`.
  Status CreateDatabase(DatabaseDescriptor* database, Oid public_owner, const Acl& public_acl);
  // Stores the sequence with a new epoch and the given state, as part of this transaction.
  Status ResetSequence(SequenceDescriptor* sequence, const Catalog::SequenceState& state);
  // Stores planner statistics. Does not conflict with DML on the table.
  Status PutStatistics(TableId table, ByteView statistics);
  Status RemoveStatistics(TableId table);
  // Inserts the role, or replaces the one with its name.
  Status PutRole(RoleDescriptor role);
  // Removes a schema that nobody else uses, with all that is in it. Takes no lock.
  Status RemoveWithContents(const SchemaDescriptor& schema);
  // Makes the rows of an index garbage once this transaction commits: sweeper.h.
  Status NoteDropped(TableId table, IndexId index);

 private:
  // Returns the transaction's catalog as seen from a database.
  Result<SnapshotPtr> View(Oid database);
  Status MoveNames(const std::vector<ReservedName>& old, const std::vector<ReservedName>& now);
  Status LockName(const ReservedName& name);
  Status NameIsTaken(const ReservedName& name);

  template <typename T>
  Status Store(T* object);
  template <typename T>
  Status Erase(const T& object);
  // Takes the lock that goes with writing the object's row under `access`.
  template <typename T>
  Status LockToWrite(const T& object, wire::AccessKind access);
  template <typename T>
  Status LockToPin(const T& object);
  template <typename T>
  Status Pin(const T& object);
  Status PinNewReferences(const CatalogSnapshot& catalog, const ObjectReferences& old,
                          const ObjectReferences& now);

  // What some kinds need besides their row and their names. `old` is null for a new object.
  Status BeforeStore(const CatalogSnapshot& catalog, const TableDescriptor* old,
                     TableDescriptor* table);
  Status BeforeStore(const CatalogSnapshot& catalog, const SequenceDescriptor* old,
                     SequenceDescriptor* sequence);
  Status BeforeStore(const CatalogSnapshot& catalog, const SchemaDescriptor* old,
                     SchemaDescriptor* schema);
  Status BeforeStore(const CatalogSnapshot& catalog, const DatabaseDescriptor* old,
                     DatabaseDescriptor* database);
  Status AfterErase(const TableDescriptor& table);
  Status AfterErase(const SequenceDescriptor& sequence);
  Status AfterErase(const DatabaseDescriptor& database);

  Catalog* const catalog_;
  txn::Txn* const txn_;
  ObjectLocks locks_;
  bool relation_name_was_taken_ = false;
};

}  // namespace borealis::catalog
