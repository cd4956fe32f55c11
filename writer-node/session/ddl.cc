#include "writer-node/session/ddl.h"

#include "writer-node/catalog/lock_for_change.h"
#include "writer-node/session/ddl_host.h"
#include "writer-node/session/session.h"
#include "writer-node/session/table_locks.h"

namespace borealis::session {

sql::SqlStatus ExecuteDdl(StatementContext& context, const parser::Statement& statement,
                          std::string_view text, std::string* tag) {
  SQL_RETURN_IF_ERROR(context.BeginCatalogChange().status());
  txn::Txn* txn = context.txn();
  const txn::Savepoint savepoint = txn->SetSavepoint();
  SetLockTimeouts(context.settings(), txn);
  DdlHost& host = context.Hooks<DdlHost>();
  sql::SqlStatus status;
  for (bool again = false;; again = true) {
    host.BeginTurn(again);
    status = ddl::Execute(host, statement, text, tag);
    if (status.ok() || !catalog::CatalogChangedDuringLock(*txn)) break;
    txn->RestartStatementAt(savepoint);
  }
  host.BeginTurn(false);
  if (status.ok()) host.TakeFailedInSteps();
  if (!status.ok() && txn->active()) txn->RollbackTo(savepoint);
  return status;
}

sql::SqlStatus DropObjects(StatementContext& context, const std::vector<catalog::Oid>& objects,
                           bool cascade) {
  return ddl::DropByOid(context.Hooks<DdlHost>(), objects, cascade);
}

const std::string& TemporarySchemaName(StatementContext& context) {
  return context.Hooks<DdlHost>().temporary_schema();
}

sql::SqlStatus Session::RunDdl(const Query& query, Outcome* outcome) {
  return ExecuteDdl(*this, *query.statement, query.text, &outcome->tag);
}

}  // namespace borealis::session
