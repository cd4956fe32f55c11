// Runs DO and CALL for the client, and the statements and cursors of running code.
#include <algorithm>
#include <iterator>
#include <utility>

#include "common/env/loop_lock.h"
#include "common/sql/user_types.h"
#include "writer-node/binder/bind_ddl.h"
#include "writer-node/ddl/ddl.h"
#include "writer-node/executor/before_images.h"
#include "writer-node/parser/ast_code.h"
#include "writer-node/parser/parser.h"
#include "writer-node/planner/describe.h"
#include "writer-node/session/access/statements.h"
#include "writer-node/session/code/code_session.h"
#include "writer-node/session/utility.h"

namespace borealis::session {
namespace {

using parser::StatementKind;
using sql::SqlStatus;

class NestedQuery final : public plpgsql::Query {
 public:
  explicit NestedQuery(QueryPtr made) : query(std::move(made)) {}
  void ForgetPlan() override {
    if (QueryPtr* planned = PlannedPart(&query)) (*planned)->plan = nullptr;
  }
  QueryPtr query;
};

// Shows a query the variables of one call. A recursive call runs the same query with its own.
class VariablesInUse {
 public:
  VariablesInUse(plpgsql::Query& nested, binder::Variables* variables)
      : query_(static_cast<NestedQuery&>(nested).query) {
    if (planned_ != nullptr) outer_ = std::exchange((*planned_)->variables, variables);
  }
  ~VariablesInUse() {
    if (planned_ != nullptr) (*planned_)->variables = outer_;
  }
  VariablesInUse(const VariablesInUse&) = delete;
  VariablesInUse& operator=(const VariablesInUse&) = delete;

  const QueryPtr& query() const { return query_; }

 private:
  QueryPtr query_;
  QueryPtr* const planned_ = PlannedPart(&query_);
  binder::Variables* outer_ = nullptr;
};

std::vector<planner::OutputColumn> ColumnsOfCall(const planner::Plan& plan) {
  std::vector<planner::OutputColumn> columns;
  if (const std::vector<sql::RecordField>* fields = sql::FieldsOf(plan.columns[0].type)) {
    for (const sql::RecordField& field : *fields) columns.push_back({field.name, field.type});
  }
  return columns;
}

void SetResultPlan(const planner::PlanRef& plan, plpgsql::QueryResult* result) {
  result->plan = plan;
  result->columns = std::span(plan->columns).first(plan->visible);
  result->returns_rows = plan->command == planner::CommandKind::kSelect || plan->visible > 0;
}

SqlStatus CheckNestable(const parser::Statement& statement) {
  if (statement.kind == StatementKind::kTransaction)
    return {"0A000", "transaction commands cannot be run as statements of a function"};
  if (statement.kind == StatementKind::kCopy)
    return {"0A000", "cannot COPY to/from client in a function"};
  if (statement.kind == StatementKind::kDiscard &&
      static_cast<const parser::DiscardStmt&>(statement).what == parser::DiscardKind::kAll) {
    return {"25001", "DISCARD ALL cannot be executed from a function"};
  }
  return {};
}

}  // namespace

SqlStatus CodeSession::RunForClient(Portal* portal, std::string* tag) {
  *tag = portal->query->statement->kind == StatementKind::kDo ? "DO" : "CALL";
  SQL_RETURN_IF_ERROR(session_.portals_.KeepStreaming());
  session_.block_.set_has_queried();
  return RunCode(portal, /*atomic=*/!session_.RequireOwnTransaction(*tag).ok());
}

SqlStatus CodeSession::RunCode(Portal* portal, bool atomic) {
  session_.txn()->BeginStatement();
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog, session_.ExactCatalog());
  if (portal->query->statement->kind == StatementKind::kDo) {
    const auto& block = static_cast<const parser::DoStmt&>(*portal->query->statement);
    return runtime_.RunBlock(block.language, block.source, atomic);
  }
  QueryPtr call = portal->query->inner;
  SQL_ASSIGN_OR_RETURN(const planner::PlanRef plan,
                       PlanWithTypes(&call, portal->param_types, catalog,
                                     session_.ScopeFor(*catalog), kWithoutLocks));
  sql::EvalContext eval = MakeEvalContext();
  eval.params = &portal->params;
  SQL_ASSIGN_OR_RETURN(const sql::Datum outputs, runtime_.CallProcedure(*plan, eval, atomic));
  portal->columns = ColumnsOfCall(*plan);
  if (portal->columns.empty()) return {};
  if (outputs.is_null()) return sql::InternalError("procedure returned null record");
  return portal->kept.Append(outputs.record_value().fields);
}

sql::SqlResult<bool> CodeSession::DescribeCall(const Query& query,
                                               std::vector<planner::OutputColumn>* columns) {
  QueryPtr call = query.inner;
  SQL_ASSIGN_OR_RETURN(const planner::PlanRef plan, session_.PlanForDescribe(&call, nullptr));
  *columns = ColumnsOfCall(*plan);
  return !columns->empty();
}

sql::SqlResult<CodeSession::ConfigTables> CodeSession::RunExtensionScript(
    const std::string& text, const catalog::RoutineDescriptor& environment) {
  ConfigTables tables;
  ConfigTables* const outer = std::exchange(config_tables_, &tables);
  SqlStatus status = RunText(text, environment, [](sql::Row*) { return true; });
  config_tables_ = outer;
  SQL_RETURN_IF_ERROR(std::move(status));
  return tables;
}

SqlStatus CodeSession::DumpExtensionTable(catalog::Oid table, std::string_view condition) {
  if (config_tables_ == nullptr)
    return {"0A000",
            "pg_extension_config_dump() can only be called from an SQL script executed by CREATE "
            "EXTENSION"};
  (*config_tables_)[table] = condition;
  return {};
}

SqlStatus CodeSession::RunText(const std::string& text,
                               const catalog::RoutineDescriptor& environment,
                               const plpgsql::RowSink& sink) {
  SqlStatus status = AsRoutine(environment, [&]() -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(std::vector<parser::ParsedStatement> statements, parser::Parse(text));
    const SharedText shared(text);
    for (parser::ParsedStatement& parsed : statements) {
      Portal portal;
      portal.query = MakeQuery(shared, std::move(parsed.statement));
      portal.query->own_text =
          std::string_view(shared).substr(parsed.text.data() - text.data(), parsed.text.size());
      plpgsql::QueryResult result;
      SQL_RETURN_IF_ERROR(Nest(false, [&] { return RunPortal(&portal, &result, sink); }));
    }
    return {};
  });
  if (!status.ok()) status.set_position(0);
  return status;
}

sql::SqlResult<std::string> CodeSession::ValueOfSetClause(const parser::SetStmt& clause) {
  if (clause.what == parser::SetKind::kCurrent) return session_.settings_.Show(clause.name);
  SQL_ASSIGN_OR_RETURN(std::string text, JoinSettingValues(clause.name, clause.values));
  SQL_RETURN_IF_ERROR(session_.settings_.Check(clause.name, text));
  return text;
}

std::unique_ptr<plpgsql::Query> CodeSession::Prepare(
    const std::string& text, std::shared_ptr<const parser::Statement> statement) {
  return std::make_unique<NestedQuery>(MakeQuery(text, std::move(statement)));
}

sql::SqlResult<planner::PlanRef> CodeSession::Plan(plpgsql::Query& query,
                                                   binder::Variables& variables) {
  env::HoldLoopLock();
  const VariablesInUse use(query, &variables);
  const catalog::SnapshotPtr catalog = Catalog();
  return PlanFor((use.query()->inner != nullptr ? use.query()->inner : use.query()).get(), catalog,
                 session_.ScopeFor(*catalog), kWithoutLocks);
}

SqlStatus CodeSession::RequireReadOnly(Query* query) {
  const parser::Statement& statement = *query->statement;
  std::string command = binder::IsDdl(statement) ? ddl::CommandTag(statement)
                                                 : std::string(AccessStatementTag(statement));
  if (IsPlanned(statement)) {
    const catalog::SnapshotPtr catalog = Catalog();
    SQL_ASSIGN_OR_RETURN(const planner::PlanRef plan,
                         PlanFor(query, catalog, session_.ScopeFor(*catalog), kWithoutLocks));
    if (plan->read_only) return {};
    command = plan->command == planner::CommandKind::kSelect && !plan->modifying_ctes
                  ? "SELECT FOR UPDATE"
                  : planner::CommandName(plan->command);
  } else if (command.empty()) {
    command = statement.kind == StatementKind::kSet ? "SET" : "a utility statement";
  }
  return {"0A000", command + " is not allowed in a non-volatile function"};
}

SqlStatus CodeSession::Run(const plpgsql::QueryRun& run, plpgsql::QueryResult* result,
                           const plpgsql::RowSink& sink) {
  env::HoldLoopLock();
  *result = {};
  const VariablesInUse use(run.query, &run.variables);
  if (run.read_only) SQL_RETURN_IF_ERROR(RequireReadOnly(use.query().get()));
  Portal portal;
  portal.query = use.query();
  portal.params = run.values;
  return Nest(run.read_only, [&] { return RunPortal(&portal, result, sink); });
}

SqlStatus CodeSession::RunPortal(Portal* portal, plpgsql::QueryResult* result,
                                 const plpgsql::RowSink& sink) {
  const parser::Statement& statement = *portal->query->statement;
  if (IsPlanned(statement)) return RunPlanned(portal, result, sink);
  if (statement.kind == StatementKind::kExecute) {
    SQL_ASSIGN_OR_RETURN(
        Portal inner,
        PortalForExecute(session_.parts_, static_cast<const parser::ExecuteStmt&>(statement),
                         portal->query->text));
    return RunPlanned(&inner, result, sink);
  }
  if (statement.kind == StatementKind::kFetch) {
    const auto& fetch = static_cast<const parser::FetchStmt&>(statement);
    const plpgsql::RowSink ignore = [](sql::Row*) { return true; };
    SQL_RETURN_IF_ERROR(FetchCursor(fetch.cursor, fetch.direction, fetch.count, result,
                                    fetch.move ? ignore : sink));
    result->returns_rows = !fetch.move;
    return {};
  }
  const bool is_code =
      statement.kind == StatementKind::kDo || statement.kind == StatementKind::kCall;
  if (is_code) session_.audit_.LogUtility(*portal);
  SQL_RETURN_IF_ERROR(is_code ? RunCode(portal, /*atomic=*/true) : RunUtility(portal));
  if (portal->tag.starts_with("SELECT "))
    result->count = std::stoull(portal->tag.substr(7));  // CREATE TABLE AS
  result->own_columns = std::move(portal->columns);
  result->columns = result->own_columns;
  result->returns_rows = !result->columns.empty();
  for (bool more = true; more && portal->kept.HasNext();) {
    SQL_ASSIGN_OR_RETURN(const sql::Row* const kept, portal->kept.Next());
    sql::Row row = *kept;
    ++result->count;
    SQL_ASSIGN_OR_RETURN(more, sink(&row));
  }
  return {};
}

SqlStatus CodeSession::RunPlanned(Portal* portal, plpgsql::QueryResult* result,
                                  const plpgsql::RowSink& sink) {
  SQL_RETURN_IF_ERROR(session_.StartPlanned(portal, /*auto_commit=*/false));
  SetResultPlan(portal->plan, result);
  sql::Row row;
  for (bool more = result->returns_rows; more;) {
    SQL_ASSIGN_OR_RETURN(more, portal->Pull(&row));
    if (!more) break;
    if (!portal->cursor) row.resize(result->columns.size());  // a cursor keeps its keys
    ++result->count;
    SQL_ASSIGN_OR_RETURN(more, sink(&row));
  }
  if (portal->plan->command != planner::CommandKind::kSelect)
    result->count = portal->run->rows_affected();
  portal->FinishRun();
  return {};
}

SqlStatus CodeSession::RunUtility(Portal* portal) {
  const parser::Statement& statement = *portal->query->statement;
  SQL_RETURN_IF_ERROR(CheckNestable(statement));
  // To its statements, a function is like a query string of several: there is a transaction block.
  const bool several = std::exchange(session_.several_statements_, true);
  const Portal* const ddl_portal = session_.ddl_portal_;
  Outcome outcome;
  SqlStatus status = session_.RunUtility(portal, /*auto_commit=*/false, &outcome);
  session_.ddl_portal_ = ddl_portal;
  session_.several_statements_ = several;
  SQL_RETURN_IF_ERROR(std::move(status));
  portal->tag = std::move(outcome.tag);
  // A cursor cannot read on after this statement, whose snapshot ends with it.
  if (statement.kind == StatementKind::kDeclareCursor) return session_.portals_.KeepStreaming();
  return binder::IsDdl(statement) ? CheckTablesInUse() : SqlStatus();
}

SqlStatus CodeSession::CheckTablesInUse() {
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog, session_.ExactCatalog());
  const auto ids = [](const catalog::TableDescriptor& table) {
    std::vector<uint64_t> all = {table.primary.id.value(), table.constraints.size(),
                                 table.is_partitioned() ? table.children.size() : 0};
    for (const catalog::IndexDescriptor& index : table.secondary) all.push_back(index.id.value());
    for (const catalog::ColumnDescriptor& column : table.columns) all.push_back(column.id.value());
    return all;
  };
  for (const executor::BeforeImages* reader : readers) {
    // The tables below an accessed one are only among the dependencies.
    const planner::Plan& plan = reader->plan();
    std::vector<catalog::TablePtr> in_use = plan.accessed;
    std::ranges::copy_if(plan.dependencies, std::back_inserter(in_use),
                         [](const catalog::TablePtr& table) { return !table->parents.empty(); });
    for (const catalog::TablePtr& used : in_use) {
      const catalog::TablePtr now = catalog->FindTable(used->id);
      if (now != nullptr && ids(*now) == ids(*used)) continue;
      return {"55006", "cannot " + std::string(now == nullptr ? "DROP" : "ALTER") + " TABLE \"" +
                           used->name +
                           "\" because it is being used by active queries in this session"};
    }
  }
  return {};
}

SqlStatus CodeSession::OpenCursor(const plpgsql::QueryRun& run,
                                  const plpgsql::CursorOptions& options, std::string* name) {
  env::HoldLoopLock();
  using Scroll = CursorPosition::Scroll;
  const VariablesInUse use(run.query, &run.variables);
  if (!IsPlanned(*use.query()->statement))
    return sql::FeatureNotSupported("a cursor over a utility statement");
  if (!std::exchange(use.query()->of_cursor, true)) run.query.ForgetPlan();
  if (run.read_only) SQL_RETURN_IF_ERROR(RequireReadOnly(use.query().get()));
  if (name->empty()) *name = "<unnamed portal " + std::to_string(++cursors_named_) + ">";
  Portal cursor;
  cursor.query = use.query();
  cursor.params = run.values;
  cursor.cursor = true;
  cursor.pinned = options.pinned;
  cursor.created = session_.functions_.StatementTimestamp();
  const SpillPolicy policy = session_.Spilling();
  cursor.position = CursorPosition(!options.scroll   ? Scroll::kWhileSmall
                                   : *options.scroll ? Scroll::kAlways
                                                     : Scroll::kNever,
                                   policy);
  if (session_.portals_.Find(*name) != nullptr)
    return {"42P03", "cursor \"" + *name + "\" already in use"};
  SQL_ASSIGN_OR_RETURN(Portal* const added, session_.portals_.Add(*name, std::move(cursor)));
  // It takes all its rows now, since it may be read after this statement's snapshot has ended.
  plpgsql::QueryResult result;
  const auto keep = [&](sql::Row* row) -> sql::SqlResult<bool> {
    SQL_RETURN_IF_ERROR(added->kept.Append(std::move(*row), policy));
    return true;
  };
  SqlStatus status = Portals::Run(
      added, [&] { return Nest(run.read_only, [&] { return RunPlanned(added, &result, keep); }); });
  if (status.ok() && !result.returns_rows)
    status = {"42P11", "cannot open " + std::string(planner::CommandName(result.plan->command)) +
                           " query as cursor"};
  if (status.ok()) return {};
  UnpinCursor(*name);
  SQL_RETURN_IF_ERROR(session_.portals_.Drop(*name));
  return status;
}

SqlStatus CodeSession::FetchCursor(const std::string& name, parser::FetchDirection direction,
                                   int64_t count, plpgsql::QueryResult* result,
                                   const plpgsql::RowSink& sink) {
  env::HoldLoopLock();
  SQL_ASSIGN_OR_RETURN(Portal* const cursor, session_.portals_.FindForFetch(name));
  SetResultPlan(cursor->plan, result);
  const auto take = [&](sql::Row row) {
    row.resize(result->columns.size());
    ++result->count;
    return sink(&row).status();
  };
  return Portals::Fetch(cursor, direction, count, take).status();
}

void CodeSession::UnpinCursor(const std::string& name) {
  env::HoldLoopLock();
  if (Portal* const cursor = session_.portals_.Find(name)) cursor->pinned = false;
}

SqlStatus CodeSession::CloseCursor(const std::string& name) {
  env::HoldLoopLock();
  SQL_RETURN_IF_ERROR(session_.portals_.FindCursor(name).status());
  return session_.portals_.Drop(name);
}

sql::SqlResult<sql::Datum> CodeSession::CursorKey(const std::string& name, uint32_t table,
                                                  uint32_t index, size_t column) {
  env::HoldLoopLock();
  SQL_ASSIGN_OR_RETURN(Portal* const cursor, session_.portals_.FindCursor(name));
  if (cursor->state != Portal::State::kReady || cursor->plan == nullptr)
    return SqlStatus("24000", "cursor \"" + name + "\" is not positioned on a row");
  const std::vector<binder::CursorKey>& keys = cursor->plan->cursor_keys;
  const auto key = std::ranges::find(keys, table, &binder::CursorKey::table);
  if (std::ranges::count(keys, table, &binder::CursorKey::table) != 1 || key->index != index) {
    const catalog::TablePtr target = Catalog()->FindTableByOid(table);
    return SqlStatus("24000", "cursor \"" + name + "\" is not a simply updatable scan of table \"" +
                                  (target != nullptr ? target->name : "") + "\"");
  }
  SQL_ASSIGN_OR_RETURN(const sql::Row* const row, cursor->position.Current());
  if (row == nullptr)
    return SqlStatus("24000", "cursor \"" + name + "\" is not positioned on a row");
  return (*row)[key->first_output + column];
}

}  // namespace borealis::session
