// Stores descriptors in a transaction, as rows of the system keyspace. Nothing is visible to others
// before the transaction commits, and then all of it is. The statements are in module ddl.
#pragma once

#include <string>
#include <vector>

#include "writer-node/catalog/catalog.h"

namespace borealis::catalog {

// One for each DDL statement. Borrows both.
class Ddl {
 public:
  Ddl(Catalog* catalog, txn::Txn* txn) : catalog_(catalog), txn_(txn) {}

  // Put() inserts the object or replaces the one with its OID, in the database that the descriptor
  // names. It fills in OIDs and ids that are 0, takes and releases names (kAlreadyExists), and
  // holds KEY SHARE on the database, schema, roles and types that the object refers to, so that it
  // and a concurrent Remove() of one of those cannot both commit. Remove() does not look for
  // dependent objects, except that a database takes its contents with it.
  Result<Oid> NewOid() { return catalog_->NewOid(); }
  Status Put(RoleDescriptor* role);
  Status Put(DatabaseDescriptor* database);
  Status Put(SchemaDescriptor* schema);
  Status Put(TypeDescriptor* type);
  Status Put(CollationDescriptor* collation);
  Status Put(RoutineDescriptor* routine);
  Status Put(ExtensionDescriptor* extension);
  Status Put(PublicationDescriptor* publication);
  // Raises schema_version of an existing table; rows of indexes that it has lost become garbage.
  Status Put(TableDescriptor* table);
  // A new sequence starts at its start value. An existing one keeps its state.
  Status Put(SequenceDescriptor* sequence);
  Status Remove(const RoleDescriptor& role);
  Status Remove(const DatabaseDescriptor& database);
  Status Remove(const SchemaDescriptor& schema);
  Status Remove(const TypeDescriptor& type);
  Status Remove(const CollationDescriptor& collation);
  Status Remove(const RoutineDescriptor& routine);
  Status Remove(const ExtensionDescriptor& extension);
  Status Remove(const PublicationDescriptor& publication);
  Status Remove(const TableDescriptor& table);
  Status Remove(const SequenceDescriptor& sequence);
  // Stores a new database (its OID is always assigned here) with the schemas pg_catalog,
  // information_schema and public; the last belongs to `public_owner` and has `public_acl`.
  Status CreateDatabase(DatabaseDescriptor* database, Oid public_owner, const Acl& public_acl);
  // Stores the sequence with a new epoch and the given state, as part of this transaction.
  Status ResetSequence(SequenceDescriptor* sequence, const Catalog::SequenceState& state);
  // Stores planner statistics. Does not conflict with DML on the table.
  Status PutStatistics(TableId table, ByteView statistics);
  Status RemoveStatistics(TableId table);

  // Holds KEY SHARE on the type, relation, sequence, routine or collation with that OID, if it is
  // stored.
  Status PinObject(const CatalogSnapshot& catalog, Oid oid);
  // Keeps a table from appearing in the publication's schemas beside this transaction.
  Status ExcludeNewTables(const PublicationDescriptor& publication);
  // Inserts the role, or replaces the one with its name.
  Status PutRole(RoleDescriptor role);
  // Removes a schema with all that is in it.
  Status RemoveWithContents(const SchemaDescriptor& schema);

 private:
  // Returns the transaction's catalog as seen from a database.
  Result<SnapshotPtr> View(Oid database);
  Status Pin(const Bytes& key);
  Status PinRoles(Oid owner, const Acl& acl);
  // Pins what the table's triggers and policies refer to.
  Status PinCode(const CatalogSnapshot& catalog, const TableDescriptor& table);
  Status PinReferences(const CatalogSnapshot& catalog, const TableDescriptor& table);
  // Deletes the name rows that only `old` has and writes those that only `now` has.
  struct NameEntry {
    Bytes key;
    Bytes value;
    std::string what;  // for the error: relation "t"
  };
  Status MoveNames(const std::vector<NameEntry>& old, const std::vector<NameEntry>& now);
  static std::vector<NameEntry> NamesOf(const TableDescriptor* table);
  static std::vector<NameEntry> NamesOf(const SequenceDescriptor* sequence);
  static std::vector<NameEntry> NamesOf(const TypeDescriptor* type);
  static std::vector<NameEntry> NamesOf(const CollationDescriptor* collation);
  static std::vector<NameEntry> NamesOf(const SchemaDescriptor* schema);
  static std::vector<NameEntry> NamesOf(const DatabaseDescriptor* database);
  static std::vector<NameEntry> NamesOf(const RoleDescriptor* role);
  static std::vector<NameEntry> NamesOf(const RoutineDescriptor* routine);
  static std::vector<NameEntry> NamesOf(const ExtensionDescriptor* extension);
  static std::vector<NameEntry> NamesOf(const PublicationDescriptor* publication);
  Status AssignOid(Oid* oid);

  // Makes the rows of an index garbage once this transaction commits: sweeper.h.
  Status NoteDropped(TableId table, IndexId index);

  Catalog* const catalog_;
  txn::Txn* const txn_;
};

}  // namespace borealis::catalog
