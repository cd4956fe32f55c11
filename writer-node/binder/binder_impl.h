// The binder's inside. Private to this module.
//
// Failures travel as exceptions from where they are found to the entry points (guard.h), which
// turn them into SqlStatus with a character position; none leaves the module.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "common/sql/coerce.h"
#include "writer-node/binder/binder.h"
#include "writer-node/binder/bound_walk.h"

namespace borealis::catalog {
struct PinnedQuery;
}

namespace borealis::binder {

struct BindFailure {
  sql::SqlStatus status;
  int location = -1;  // byte offset in the text
};

[[noreturn]] void Fail(std::string_view sqlstate, std::string message, int location = -1,
                       std::string hint = "", std::string detail = "");
[[noreturn]] void Unsupported(std::string_view feature, int location = -1);
// Rethrows an error of the sql module at a location.
[[noreturn]] void Rethrow(sql::SqlStatus status, int location);

template <typename T>
T Check(sql::SqlResult<T> result, int location) {
  if (!result.ok()) Rethrow(std::move(result.status()), location);
  return std::move(result).value();
}

// The clause an expression stands in: what it may contain, and its name for messages.
enum class Clause : uint8_t {
  kSelect,
  kWhere,
  kOn,
  kGroupBy,
  kHaving,
  kOrderBy,
  kLimit,
  kOffset,
  kValues,
  kReturning,
  kSet,
  kFunctionArgs,
  kCheck,
  kDefault,
  kFilter,
  kAggregateArgs,
  kExecute,
  kIndex,
  kIndexPredicate,
  kGenerated,
  kDomainCheck,
  kAlterUsing,
  kCopyWhere,
  kMergeWhen,
  kWindowDefinition,
  kWindowFrame,
  kWindowArgs,
  kTriggerWhen,
  kPolicy,
  kCallArgs,
};
const char* ClauseName(Clause clause);

struct ScopeColumn {
  std::string name;
  int id = -1;
  sql::Type type;
  uint32_t table_oid = 0;
  int16_t attnum = 0;
  sql::TypeOid read_as = 0;  // merged by USING from columns of two types: their common one
};

struct ScopeRelation {
  std::string alias;
  std::string schema;  // of a table without an alias: it may be named schema.table too
  catalog::TablePtr table;
  std::vector<ScopeColumn> columns;
  bool scalar = false;  // a function that returns no row type: its whole row is its one column
  // On the nullable side of an outer join: a column that is NULL only in the rows that it adds.
  int present = -1;
  int table_oid = -1;  // the column that holds `tableoid`; -1 if that is a constant
  // Where the other system columns come from, as far as that is known.
  From* from = nullptr;
  int first_column = -1;  // of the table's whole row
  bool written = false;   // it is the new row in RETURNING
};

struct Scope;

// A WITH query while its statement is bound.
struct CteEntry {
  enum class State : uint8_t { kPending, kBinding, kRecursiveTerm, kBound };
  const parser::CommonTable* table = nullptr;
  State state = State::kPending;
  Scope* scope = nullptr;  // what its body sees
  CommonTable* bound = nullptr;
  std::vector<BoundColumn> columns;  // without ids
  size_t stack_bytes = 0;            // that binding it took, with the WITH queries that it reads
  bool may_inline = false;
  int references = 0;
  From* reader = nullptr;  // the last of them
  int work_table = -1;
  const From* self_reference = nullptr;
  int self_location = -1;
};

// An item of the WINDOW clause.
struct NamedWindow {
  const parser::WindowSpec* spec = nullptr;
  std::shared_ptr<const Window> window;  // shared, so that scopes can be copied
};

// What names mean at one level of query.
struct Scope {
  explicit Scope(Scope* outer) : parent(outer) {}
  Scope* parent;
  std::vector<ScopeRelation> relations;
  // What a name without a relation, and *, may mean: the relations' columns with those merged by
  // USING once.
  std::vector<ScopeColumn> unqualified;
  std::vector<CteEntry>* ctes = nullptr;  // visible from here inwards
  size_t cte_limit = 0;                   // the first so many of them
  Query* query = nullptr;                 // where aggregates go; null where none are allowed
  std::vector<NamedWindow> windows;
  size_t names_begin = 0;  // relations before it are outside the aliased join that is being bound
};

struct FoundColumn {
  const ScopeColumn* column = nullptr;
  Scope* scope = nullptr;
};

enum class ColumnRole : uint8_t { kPlain, kAggregate, kWindow, kSetCall };

// What the binder knows of each column number.
struct ColumnOrigin {
  const Query* owner = nullptr;  // of FROM columns: the query whose FROM it is
  std::string text;              // "t.a"
  ColumnRole role = ColumnRole::kPlain;
  const Query* computed_by = nullptr;  // of the other roles
};

// The schemas in which names are looked for: pg_catalog first unless it is named.
// The temporary schema comes before that, unless it is named (as pg_temp).
std::vector<std::string> EffectivePath(const std::vector<std::string>& search_path,
                                       const std::string& temp_schema = "");

// A table or view whose columns a statement can read.
struct RelationRead {
  catalog::TablePtr table;
  catalog::Oid role = 0;
  std::vector<int> column_ids;  // parallel to the table's columns
  bool in_from = false;         // false: a target, which needs SELECT only if a column is read
};

// A relation that the query of a new view names.
struct NamedRelation {
  int location = -1;
  catalog::Oid oid = 0;
  std::string name;
  bool aliased = false;
  catalog::TablePtr table;  // null for a sequence
  std::vector<int> column_ids;
};

class Binder {
 public:
  explicit Binder(const BindOptions& options);

  void BindStatement(const parser::Statement& statement);
  std::unique_ptr<Statement> Finish();

  // bind_type_names.cc, bind_names.cc
  sql::Type ResolveType(const parser::TypeName& type);
  // Null when there is none. Schema "" searches the path.
  catalog::TablePtr FindTable(const parser::RelationName& name);
  catalog::TablePtr RequireTable(const parser::RelationName& name);
  // The schema that a new relation goes to, or that an existing one is in.
  std::string TargetSchema(const parser::RelationName& name);
  const std::vector<std::string>& path() const { return path_; }
  void CheckCatalogName(const parser::RelationName& name);

  // bind_expr.cc
  ExprPtr BindExpr(const parser::Expr& expr, Scope* scope, Clause clause);
  ExprPtr BindNode(const parser::Expr& expr, Scope* scope, Clause clause);
  ExprPtr BindPredicate(const parser::Expr& expr, Scope* scope, Clause clause);
  // A default or check as the catalog keeps it.
  ExprPtr BindCatalogExpr(const std::string& text, Scope* scope, Clause clause);
  ExprPtr ColumnDefault(const catalog::ColumnDescriptor& column);
  // Unknown becomes text.
  ExprPtr ResolveUnknown(ExprPtr expr);

  Statement* statement() { return out_.get(); }

  // bind_names.cc
  FoundColumn FindUnqualified(const std::string& name, Scope* scope, int location);
  ExprPtr ReadColumn(const ScopeColumn& column, int location);
  ExprPtr BindColumnRef(const parser::ColumnRef& ref, Scope* scope);
  ExprPtr BindSystemColumn(const ScopeRelation& relation, const std::string& name, int location);
  const ScopeRelation* FindRelation(const std::string& schema, const std::string& alias,
                                    Scope* scope);
  void ExpandStar(const parser::ColumnRef& ref, Scope* scope, std::vector<OutputColumn>* out);

  // bind_expr.cc
  ExprPtr BindConstantNode(const parser::Constant& constant);
  ExprPtr BindParam(const parser::ParamRef& param);
  ExprPtr BindCast(const parser::CastExpr& cast, Scope* scope, Clause clause);
  ExprPtr CastTo(ExprPtr expr, sql::Type type, int location);
  ExprPtr BindOperatorExpr(const parser::OperatorExpr& op, Scope* scope, Clause clause);
  ExprPtr CompareRows(std::string_view op, std::vector<ExprPtr> left, std::vector<ExprPtr> right,
                      int location);
  ExprPtr BindBetween(const parser::BetweenExpr& between, Scope* scope, Clause clause);
  ExprPtr BindInListExpr(const parser::InListExpr& in, Scope* scope, Clause clause);
  ExprPtr BindBool(const parser::BoolExpr& expr, Scope* scope, Clause clause);
  ExprPtr BindCaseExpr(const parser::CaseExpr& expr, Scope* scope, Clause clause);
  ExprPtr BindSubquery(const parser::SubqueryExpr& expr, Scope* scope, Clause clause);
  ExprPtr BindRare(const parser::Expr& expr, Scope* scope, Clause clause);
  ExprPtr BindField(const parser::FieldExpr& field, Scope* scope, Clause clause);
  std::vector<ExprPtr> BindExprs(const std::vector<parser::ExprPtr>& list, Scope* scope,
                                 Clause clause);

  // bind_call.cc
  ExprPtr BindFunction(const parser::FunctionCall& call, Scope* scope, Clause clause);
  ExprPtr BindValueFunction(const parser::FunctionCall& call);
  ExprPtr BindAggregate(const parser::FunctionCall& call, const std::string& name, Scope* scope,
                        Clause clause);
  std::string FunctionName(const parser::FunctionCall& call);

  // bind_from.cc
  void BindFromList(const std::vector<parser::FromPtr>& list, Scope* scope, Query* query,
                    std::vector<FromPtr>* out);
  FromPtr BindFrom(const parser::FromItem& item, Scope* scope, Query* query);
  FromPtr TableFrom(const catalog::TablePtr& table, const std::string& alias, Scope* scope,
                    const Query* owner);
  void AddRelation(From* from, const parser::Alias& alias, Scope* scope, const Query* owner,
                   int location);

  // bind_query.cc, bind_set_op.cc
  // With `keep_unknown`, untyped literals among the outputs wait for CoerceOutputs.
  QueryPtr BindSelect(const parser::SelectStmt& select, Scope* outer, bool keep_unknown);
  void CoerceOutputs(Query* query, const std::vector<sql::Type>& types);

  // bind_dml.cc
  std::vector<BoundColumn> NewRow(const catalog::TableDescriptor& table, const std::string& alias);
  void AddRowRelation(const catalog::TablePtr& table, const std::string& alias,
                      const std::vector<BoundColumn>& columns, Scope* scope, bool unqualified);

  int NewColumn(const Query* owner, std::string text);
  void NoteTable(const catalog::TablePtr& table);
  void NoteLock(const catalog::TablePtr& table, wire::LockKind mode) {
    AddRelationLock(table, mode, &locks_);
  }

  // Binds a WITH list, which may be empty. Returns the scope that shows it; the binder owns that.
  Scope* BindWith(const std::vector<parser::CommonTable>& with, Scope* outer);
  // Records that the statement depends on a type, which it names at `location` (-1: nowhere).
  void NoteType(sql::TypeOid type, int location = -1);
  // Returns the user type that the name at `location` meant when the view that is being expanded
  // was defined, or 0.
  sql::TypeOid PinnedType(int location) const;
  // Adds the SELECT privileges for `reads_` to the statement.
  void NoteReads();

  BindOptions options_;  // within a view, search_path is the view's
  const catalog::CatalogSnapshot& catalog_;
  std::vector<std::string> path_;  // effective
  std::unique_ptr<Statement> out_;
  std::vector<ColumnOrigin> origins_;  // by column number
  std::vector<sql::TypeOid> param_types_;
  int volatile_calls_ = 0;
  std::vector<RelationRead> reads_;
  RelationLocks locks_;
  std::set<TableId> noted_tables_;  // those in Statement::tables
  std::map<TableId, std::shared_ptr<const Family>> families_;
  catalog::Oid check_as_ = 0;                   // the owner of the view that is being expanded
  const catalog::PinnedQuery* view_ = nullptr;  // its definition
  std::vector<catalog::Oid> open_views_;
  bool defining_view_ = false;
  bool in_stored_text_ = false;                 // within BindCatalogExpr()
  std::vector<NamedRelation> named_relations_;  // of the view that is being defined
  std::map<int, sql::TypeOid> named_types_;     // by location
  int locking_clauses_ = 0;
  // By OID, and by what UserFunction says of the call's place.
  std::map<std::tuple<catalog::Oid, bool, bool>, std::shared_ptr<const sql::Function>> routines_;
  bool to_be_stored_ = false;                // the text is an expression for a table or domain
  catalog::Oid foreign_author_ = 0;          // see foreign_text.h
  std::set<catalog::Oid> table_oids_read_;   // the tables whose `tableoid` the statement names
  int stored_expressions_ = 0;               // how many calls of BindCatalogExpr() are under way
  std::vector<catalog::Oid> open_routines_;  // whose defaults or bodies are being bound
  std::vector<catalog::Oid> open_policies_;  // the tables whose policies are being bound
  uintptr_t stack_top_ = 0;
  size_t stack_peak_ = 0;
  std::set<int> unstarred_;  // columns that "*" leaves out
  std::vector<const CteEntry*> open_ctes_;
  std::list<Scope> with_scopes_;
  std::list<std::vector<CteEntry>> with_lists_;
  sql::ScopedParamTyper typer_;
};

// (value).name, where there is no such field.
[[noreturn]] void FailField(const std::string& name, sql::TypeOid type, int location);

// The name of an output column without AS.
std::string ColumnNameOf(const parser::Expr& expr);

}  // namespace borealis::binder
