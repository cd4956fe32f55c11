#include "writer-node/ddl/ddl.h"

#include <algorithm>

#include "writer-node/ddl/code.h"
#include "writer-node/ddl/context.h"
#include "writer-node/ddl/drop.h"
#include "writer-node/ddl/indexes.h"
#include "writer-node/ddl/lock_modes.h"
#include "writer-node/ddl/publications.h"
#include "writer-node/ddl/rows.h"
#include "writer-node/ddl/schemas.h"
#include "writer-node/ddl/sequences.h"
#include "writer-node/ddl/steps.h"
#include "writer-node/ddl/tables.h"
#include "writer-node/ddl/types.h"
#include "writer-node/ddl/views.h"

namespace borealis::ddl {
namespace {

using parser::Statement;
using parser::StatementKind;

SqlStatus Dispatch(Context& c, const Statement& statement, std::string* tag);

template <typename T>
const T& Downcast(const Statement& statement) {
  return static_cast<const T&>(statement);
}

template <typename T, SqlStatus (*Function)(Context&, const T&)>
SqlStatus Call(Context& c, const Statement& statement, std::string*) {
  return Function(c, Downcast<T>(statement));
}

SqlStatus CallTableAs(Context& c, const Statement& statement, std::string* tag) {
  return CreateTableAs(c, Downcast<parser::CreateTableAsStmt>(statement), tag);
}

SqlStatus CreateSchemaWithElements(Context& c, const parser::CreateSchemaStmt& statement) {
  SQL_RETURN_IF_ERROR(CreateSchema(c, statement));
  std::string tag;
  for (const parser::StatementPtr& element : statement.elements) {
    SQL_RETURN_IF_ERROR(Dispatch(c, *element, &tag));
  }
  return {};
}

struct StatementRule {
  StatementKind kind;
  const char* tag;  // without the kind of object, if the statement has several
  SqlStatus (*run)(Context&, const Statement&, std::string* tag);
};

constexpr StatementRule kStatementRules[] = {
    {StatementKind::kCreateTable, "CREATE TABLE", Call<parser::CreateTableStmt, CreateTable>},
    {StatementKind::kDrop, "DROP", Call<parser::DropStmt, Drop>},
    {StatementKind::kAlterTable, "ALTER", Call<parser::AlterTableStmt, AlterTable>},
    {StatementKind::kRename, "ALTER", Call<parser::RenameStmt, Rename>},
    {StatementKind::kSetSchema, "ALTER", Call<parser::SetSchemaStmt, SetSchema>},
    {StatementKind::kCreateIndex, "CREATE INDEX", Call<parser::CreateIndexStmt, CreateIndex>},
    {StatementKind::kCreateSequence, "CREATE SEQUENCE",
     Call<parser::CreateSequenceStmt, CreateSequence>},
    {StatementKind::kAlterSequence, "ALTER SEQUENCE",
     Call<parser::AlterSequenceStmt, AlterSequence>},
    {StatementKind::kTruncate, "TRUNCATE TABLE", Call<parser::TruncateStmt, Truncate>},
    {StatementKind::kCreateSchema, "CREATE SCHEMA",
     Call<parser::CreateSchemaStmt, CreateSchemaWithElements>},
    {StatementKind::kCreateView, "CREATE VIEW", Call<parser::CreateViewStmt, CreateView>},
    {StatementKind::kCreateTableAs, "CREATE TABLE AS", CallTableAs},
    {StatementKind::kRefreshView, "REFRESH MATERIALIZED VIEW",
     Call<parser::RefreshViewStmt, RefreshView>},
    {StatementKind::kCreateRange, "CREATE TYPE", Call<parser::CreateRangeStmt, CreateRange>},
    {StatementKind::kCreateEnum, "CREATE TYPE", Call<parser::CreateEnumStmt, CreateEnum>},
    {StatementKind::kAlterEnum, "ALTER TYPE", Call<parser::AlterEnumStmt, AlterEnum>},
    {StatementKind::kCreateDomain, "CREATE DOMAIN", Call<parser::CreateDomainStmt, CreateDomain>},
    {StatementKind::kAlterDomain, "ALTER DOMAIN", Call<parser::AlterDomainStmt, AlterDomain>},
    {StatementKind::kCreateComposite, "CREATE TYPE",
     Call<parser::CreateCompositeStmt, CreateComposite>},
    {StatementKind::kCreateCollation, "CREATE COLLATION",
     Call<parser::CreateCollationStmt, CreateCollation>},
    {StatementKind::kReindex, "REINDEX", Call<parser::ReindexStmt, Reindex>},
    {StatementKind::kPublication, nullptr, Call<parser::PublicationStmt, RunPublicationStatement>},
    // CodeCommandTag() names these.
    {StatementKind::kCreateRoutine, nullptr, Call<parser::CreateRoutineStmt, CreateRoutine>},
    {StatementKind::kAlterRoutine, nullptr, Call<parser::AlterRoutineStmt, AlterRoutine>},
    {StatementKind::kDropRoutines, nullptr, Call<parser::DropRoutinesStmt, DropRoutines>},
    {StatementKind::kCreateTrigger, nullptr, Call<parser::CreateTriggerStmt, CreateTrigger>},
    {StatementKind::kPolicy, nullptr, Call<parser::PolicyStmt, DefinePolicy>},
    {StatementKind::kAlterTablePart, nullptr, Call<parser::AlterTablePartStmt, AlterTablePart>},
    {StatementKind::kExtension, nullptr, Call<parser::ExtensionStmt, RunExtensionStatement>},
};

std::optional<ObjectKind> ObjectOf(const Statement& statement) {
  const StatementKind kind = statement.kind;
  if (kind == StatementKind::kDrop) return Downcast<parser::DropStmt>(statement).object;
  if (kind == StatementKind::kAlterTable) return Downcast<parser::AlterTableStmt>(statement).object;
  if (kind == StatementKind::kRename) return Downcast<parser::RenameStmt>(statement).object;
  if (kind == StatementKind::kSetSchema) return Downcast<parser::SetSchemaStmt>(statement).object;
  return std::nullopt;
}

SqlStatus Dispatch(Context& c, const Statement& statement, std::string* tag) {
  const auto* rule = std::ranges::find(kStatementRules, statement.kind, &StatementRule::kind);
  if (rule == std::end(kStatementRules)) return sql::FeatureNotSupported("this statement");
  *tag = CommandTag(statement);
  c.set_lock_mode(LockModeOf(statement));
  return rule->run(c, statement, tag);
}

std::vector<TablePtr> TemporaryTables(const Context& c) {
  std::vector<TablePtr> tables;
  for (const auto& [id, table] : c.catalog().tables()) {
    if (table->schema == c.options().temp_schema) tables.push_back(table);
  }
  return tables;
}

}  // namespace

std::string CommandTag(const Statement& statement) {
  const auto* rule = std::ranges::find(kStatementRules, statement.kind, &StatementRule::kind);
  if (rule == std::end(kStatementRules)) return "";
  if (statement.kind == StatementKind::kPublication) {
    return PublicationCommandTag(Downcast<parser::PublicationStmt>(statement));
  }
  if (rule->tag == nullptr) return CodeCommandTag(statement);
  if (statement.kind == StatementKind::kCreateTableAs &&
      Downcast<parser::CreateTableAsStmt>(statement).materialized) {
    return "CREATE MATERIALIZED VIEW";
  }
  const std::optional<ObjectKind> object = ObjectOf(statement);
  return object ? std::string(rule->tag) + " " + KindKeyWords(*object) : rule->tag;
}

SqlStatus Execute(Host& host, const Statement& statement, std::string_view text, std::string* tag) {
  Context c(host, text);
  SQL_RETURN_IF_ERROR(c.Refresh());
  SQL_RETURN_IF_ERROR(Dispatch(c, statement, tag));
  if (RunsInSteps(statement)) ReleaseLocksForSteps(c);
  return {};
}

SqlStatus DropByOid(Host& host, const std::vector<Oid>& oids, bool cascade) {
  Context c(host, "");
  SQL_RETURN_IF_ERROR(c.Refresh());
  std::vector<Object> objects;
  for (const Oid oid : oids) {
    if (const std::optional<Object> object = ObjectByOid(c.catalog(), oid))
      objects.push_back(*object);
  }
  return DropObjects(c, objects, cascade);
}

SqlStatus RunOnCommitActions(Host& host) {
  Context c(host, "");
  SQL_RETURN_IF_ERROR(c.Refresh());
  std::vector<Object> to_drop;
  for (const TablePtr& table : TemporaryTables(c)) {
    if (table->on_commit == catalog::OnCommit::kDrop)
      to_drop.push_back({Object::Kind::kRelation, table->oid});
    if (table->on_commit != catalog::OnCommit::kDeleteRows) continue;
    for (const catalog::InboundForeignKey& inbound : c.catalog().ForeignKeysTo(table->id)) {
      if (inbound.child->on_commit != catalog::OnCommit::kPreserveRows) continue;
      return SqlStatus("0A000", "unsupported ON COMMIT and foreign key combination")
          .WithDetail("Table " + Quoted(inbound.child->name) + " references " +
                      Quoted(table->name) + ", but they do not have the same ON COMMIT setting.");
    }
    SQL_ASSIGN_OR_RETURN(const bool has_rows, HasRows(c, *table));
    if (has_rows) SQL_RETURN_IF_ERROR(EmptyTable(c, table->id));
  }
  return DropObjects(c, to_drop, true, true);
}

SqlStatus DiscardTemporary(Host& host) {
  Context c(host, "");
  SQL_RETURN_IF_ERROR(c.Refresh());
  const SchemaDescriptor* schema = c.catalog().FindSchema(c.options().temp_schema);
  if (schema == nullptr) return {};
  return DropObjects(c, {{Object::Kind::kSchema, schema->oid}}, true, true);
}

}  // namespace borealis::ddl
