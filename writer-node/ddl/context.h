// Gives one DDL statement its view of the catalog: look-ups, access checks and writes. Private to
// this module, as are all headers but ddl.h.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "common/sql/expr.h"
#include "writer-node/catalog/ddl.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/ddl/ddl.h"
#include "writer-node/ddl/names.h"
#include "writer-node/ddl/storable.h"

namespace borealis::ddl {

using catalog::ColumnDescriptor;
using catalog::ConstraintDescriptor;
using catalog::ConstraintType;
using catalog::IndexColumn;
using catalog::IndexDescriptor;
using catalog::Oid;
using catalog::Persistence;
using catalog::RelationKind;
using catalog::SchemaDescriptor;
using catalog::SequenceDescriptor;
using catalog::TableDescriptor;
using catalog::TablePtr;
using catalog::TypeDescriptor;
using parser::ObjectKind;
using sql::SqlResult;
using sql::SqlStatus;
using wire::LockKind;

// Anything that has a name in pg_class. An index comes with its table.
struct Relation {
  TablePtr table;
  IndexId index;
  catalog::SequencePtr sequence;

  explicit operator bool() const { return table != nullptr || sequence != nullptr; }
  ObjectKind kind() const;
  const std::string& name() const;
  const std::string& schema() const { return sequence ? sequence->schema : table->schema; }
};

// Where a new object goes.
struct Placement {
  Oid schema_oid = 0;
  std::string schema;
  Persistence persistence = Persistence::kPermanent;
};

// Returns "table", "materialized view" and so on.
std::string KindName(ObjectKind kind);
// Returns "TABLE", "MATERIALIZED VIEW" and so on.
std::string KindKeyWords(ObjectKind kind);
// Returns 42809 `"name" is not a table` or its like.
SqlStatus WrongKind(const std::string& name, ObjectKind wanted);
// Returns the name as the statement wrote it.
std::string NameAsWritten(const parser::RelationName& name);

class Context {
 public:
  Context(Host& host, std::string_view text);

  // Reads the transaction's catalog. Call it first; Put() and Remove() call it again.
  SqlStatus Refresh();
  // Descriptors found here stay valid to the end of the statement, but do not change.
  const catalog::CatalogSnapshot& catalog() const { return *options_.catalog; }
  Host& host() { return host_; }
  txn::Txn* txn() { return host_.txn(); }
  catalog::Ddl& store() { return store_; }
  Oid role() const { return options_.role; }
  Oid database() const { return catalog().database().oid; }
  catalog::Rights rights() const;
  catalog::RoleAccess access() const { return {catalog(), rights()}; }
  // Does work that evaluates the stored expressions of an object, as a restricted operation with
  // the rights of its owner. Whoever maintains a table may have more than those.
  using Work = std::function<SqlStatus()>;
  SqlStatus RunAsOwner(Oid owner, const Work& work) {
    return RunWith(catalog::RightsOfMaintenance(catalog(), rights(), owner), work);
  }
  SqlStatus RunWith(const catalog::Rights& rights, const Work& work);
  // Returns the options for binding parts of the statement, and for binding stored expressions.
  const binder::BindOptions& options() const { return options_; }
  binder::BindOptions StoredOptions() const;
  sql::EvalContext* eval() { return &eval_; }
  // Makes CREATE SCHEMA's elements go to the new schema and belong to its owner.
  void EnterSchema(const SchemaDescriptor& schema);

  // Lets other connections run, and fails if the statement is cancelled or has too much memory.
  // Call it for each item of a list that the statement has.
  SqlStatus CheckCancel();
  void Notice(std::string sqlstate, std::string message, std::string detail = "");
  // Gives an error the position of a byte offset in the statement.
  SqlStatus At(int location, SqlStatus error) const;
  // Translates the outcome of a call on the transaction or the catalog.
  SqlStatus Translate(const Status& status);
  template <typename T>
  SqlResult<T> Translate(Result<T> result) {
    if (!result.ok()) return Translate(result.status());
    return std::move(result).value();
  }

  template <typename T>
  SqlStatus Put(T* descriptor) {
    SQL_RETURN_IF_ERROR(RequireStorable(*txn()->storage(), *descriptor));
    if constexpr (std::is_same_v<T, TableDescriptor>) SQL_RETURN_IF_ERROR(Lock(*descriptor));
    SQL_RETURN_IF_ERROR(Translate(store_.Put(descriptor)));
    return Refresh();
  }
  template <typename T>
  SqlStatus Remove(const T& descriptor) {
    if constexpr (catalog::KindOf<T>::kIsRelation) SQL_RETURN_IF_ERROR(Lock(descriptor));
    SQL_RETURN_IF_ERROR(Translate(store_.Remove(&descriptor)));
    return Refresh();
  }

  // 55006 if changes of the table, which must be locked, still await a deferred check.
  SqlStatus RequireNoPendingChecks(const TableDescriptor& table, std::string_view command);

  // Returns the schemas in which to look for a name. 3F000 for a schema that does not exist, unless
  // `missing_ok`.
  SqlResult<std::vector<std::string>> SchemasFor(const parser::RelationName& name,
                                                 bool missing_ok) const;
  // Finds a relation by its name and locks it; there is no way to find one without a lock. `check`
  // runs before the lock, so that a role cannot make others wait for a statement that it may not
  // run. Returns an empty Relation if there is none and `missing_ok`, else 42P01.
  using RelationCheck = std::function<SqlStatus(const Relation&)>;
  SqlResult<Relation> LockRelation(const parser::RelationName& name, LockKind mode,
                                   const RelationCheck& check = nullptr, bool missing_ok = false);
  // Finds and locks a relation to change. With `if_exists`, a missing one is a notice and an empty
  // result.
  SqlResult<Relation> OpenRelation(const parser::RelationName& name, bool if_exists);
  // Refuses system catalogs, other sessions' temporary relations, and those of another owner. An
  // open database lets everybody alter all but views and tables with row-level security.
  SqlStatus RequireOwner(const Relation& relation) const;
  // Makes no such exception.
  SqlStatus RequireTrueOwner(const TableDescriptor& table) const;
  SqlStatus RequireUserTable(const TableDescriptor& table) const;
  // Sets the mode in which the statement locks what it changes. It is ACCESS EXCLUSIVE at first.
  void set_lock_mode(LockKind mode) { lock_mode_ = mode; }
  LockKind lock_mode() const { return lock_mode_; }
  // Locks a relation in that mode or in the one given, if the transaction waits for locks. Fails
  // with kStaleStatement if the catalog changed meanwhile: the statement must then run again.
  SqlStatus Lock(const TableDescriptor& table);
  SqlStatus Lock(const TableDescriptor& table, LockKind mode);
  SqlStatus Lock(const SequenceDescriptor& sequence);
  // Says whether the commit fails if rows that the statement scans change. At first it does.
  bool certifies_scans() const { return certifies_scans_; }
  void set_certifies_scans(bool certifies) { certifies_scans_ = certifies; }
  // Locks the table, and returns a copy to change.
  SqlResult<TableDescriptor> Edit(TableId table);

  // Chooses the schema of a new object and checks the right to create there.
  SqlResult<Placement> Place(const parser::RelationName& name);
  // Fills in what all new objects have: database, schema, name and owner.
  template <typename T>
  void Locate(const Placement& placement, const std::string& name, T* descriptor) const {
    descriptor->database = database();
    descriptor->schema_oid = placement.schema_oid;
    descriptor->schema = placement.schema;
    descriptor->name = name;
    descriptor->owner = role();
  }
  // Returns whether a relation of that name may be created: false, with a notice, if there is one
  // and `if_not_exists`; else 42P07.
  SqlResult<bool> CheckNameIsFree(const std::string& schema, const std::string& name,
                                  bool if_not_exists);
  // Returns the role that OWNER TO or AUTHORIZATION names; "" is the current one.
  SqlResult<Oid> FindOwner(const std::string& name) const;
  // Returns a name as messages show it: qualified unless the search path finds its schema.
  std::string DisplayName(const std::string& schema, const std::string& name) const;

 private:
  SqlResult<Placement> PlaceTemporary();
  SqlResult<Relation> FindRelation(const parser::RelationName& name, bool missing_ok) const;

  Host& host_;
  catalog::Ddl store_;
  binder::BindOptions options_;
  sql::EvalContext eval_;
  std::vector<catalog::SnapshotPtr> seen_;  // keeps descriptors valid
  std::optional<SchemaDescriptor> entered_;
  bool certifies_scans_ = true;
  LockKind lock_mode_ = LockKind::kAccessExclusive;
};

// Makes the statement lock tables in another mode for as long as it lives.
class ScopedLockMode {
 public:
  ScopedLockMode(Context& c, LockKind mode) : c_(c), before_(c.lock_mode()) {
    c.set_lock_mode(mode);
  }
  ScopedLockMode(const ScopedLockMode&) = delete;
  ScopedLockMode& operator=(const ScopedLockMode&) = delete;
  ~ScopedLockMode() { c_.set_lock_mode(before_); }

 private:
  Context& c_;
  const LockKind before_;
};

}  // namespace borealis::ddl
