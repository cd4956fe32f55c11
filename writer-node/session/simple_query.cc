// The simple protocol: a string of statements. Several of them are one transaction unless they say
// otherwise, as in PostgreSQL: the first error ends the string and takes back what it did.
#include "writer-node/session/client_text.h"
#include "writer-node/session/parse_client_text.h"
#include "writer-node/session/pooling/pooled_session.h"
#include "writer-node/session/replication/replication_session.h"
#include "writer-node/session/session.h"
#include "writer-node/session/utility.h"

namespace borealis::session {

void Session::FailStatement(const SqlStatus& status) {
  portals_.FailUndone(block_.savepoints());
  // First: the error is sent in the encoding that the statement had.
  // In a block that was lost with its writer, portals and savepoints are missing for that reason.
  ReportError(block_.lost() && !statement_.fatal() ? TransactionLost() : status);
  block_.Fail();
}

void Session::SimpleQuery(std::string_view borrowed) {
  prepared_.Drop("");
  if (const SqlStatus status = portals_.Drop(""); !status.ok()) return FailStatement(status);
  std::string buffer;
  const auto converted = FromClient(settings_.client_encoding(), borrowed, &buffer);
  if (!converted.ok()) return FailStatement(converted.status());
  // COPY reads on, which ends the life of the message that the view points into.
  const SharedText text(*converted);
  activity_.NoteQuery(text);
  if (client_.replication && replication().RunCommand(text)) return;
  several_statements_ = false;
  Portal cached;
  cached.query = manager_->plans().Find(text, {}, ScopeFor(*LatestCatalog()));
  if (cached.query != nullptr || UseParameterizedPlan(text, &cached)) {
    RunSimpleStatement(&cached, /*last=*/true);
    return;
  }
  auto statements = ParseClientText(text);
  if (!statements.ok()) return FailStatement(statements.status());
  if (statements->empty()) return connection_.out().EmptyQueryResponse();
  several_statements_ = statements->size() > 1;
  for (size_t i = 0; i < statements->size() && !output_.closed(); ++i) {
    Portal portal;
    portal.query = MakeQuery(text, std::move((*statements)[i].statement));
    portal.query->own_text = (*statements)[i].text;
    if (!several_statements_) manager_->plans().Add(portal.query, ScopeFor(*LatestCatalog()));
    if (!RunSimpleStatement(&portal, i + 1 == statements->size())) return;
  }
}

sql::SqlStatus Session::DescribeSimpleStatement(Portal* portal, bool auto_commit) {
  const parser::Statement& statement = *portal->query->statement;
  if (IsPlanned(statement)) {
    SQL_RETURN_IF_ERROR(StartPlanned(portal, auto_commit));
    if (PlanReturnsRows(*portal->plan))
      output_.SendPlanDescription(portal->query.get(), *portal->plan, {});
    return {};
  }
  SQL_ASSIGN_OR_RETURN(const AnswerColumns columns, DescribeUtility(parts_, *portal->query));
  if (!columns) return {};
  std::vector<pgwire::Format> formats;
  if (statement.kind == parser::StatementKind::kFetch) {
    SQL_ASSIGN_OR_RETURN(
        const Portal* cursor,
        portals_.FindCursor(static_cast<const parser::FetchStmt&>(statement).cursor));
    formats = cursor->formats;
  }
  output_.SendRowDescription(*columns, columns->size(), formats);
  return {};
}

bool Session::RunSimpleStatement(Portal* portal, bool last) {
  const bool auto_commit = !several_statements_ && block_.state() == IdleState() &&
                           portal->query->statement->kind != parser::StatementKind::kTransaction;
  const auto work = [&](Outcome* outcome) -> SqlStatus {
    // A turn after a lost one starts from nothing.
    portal->run.reset();
    portal->kept.Clear();
    portal->started = portal->done = false;
    SqlStatus status;
    if (!portal->literal_text.empty()) {
      status = RunParameterized(portal, auto_commit, outcome);
    } else if (status = DescribeSimpleStatement(portal, auto_commit); status.ok()) {
      status = RunPortal(portal, 0, auto_commit, outcome);
    }
    portal->run.reset();  // it reads through the transaction, which may end next
    return status;
  };
  if (pooled_ != nullptr) pooled_->set_more_statements(!last);
  audit_.BeginClientStatement(*portal);
  BeginStatement();
  Outcome outcome;
  SqlStatus status = work_.Admit(*portal->query->statement);
  if (status.ok()) status = RunInTransaction(std::cref(work), auto_commit, &outcome);
  // The last statement is answered only once its transaction is decided.
  if (status.ok() && last && block_.state() == TransactionBlock::State::kImplicit) {
    portals_.StopRuns();
    const PooledSession::FinalCommit commit(pooled_.get(), PooledSession::FinalCommit::kComplete,
                                            outcome.tag);
    status = block_.CommitImplicit(StatementCatalog().get());
  }
  status = statement_.Explain(std::move(status));
  EndStatement();
  activity_.LogIfSlow("query", status, several_statements_ ? portal->query->own_text : "");
  if (!status.ok()) {
    FailStatement(status);
    return false;
  }
  activity_.CountStatement(*portal->query, portal->literal_text, role_.current(), outcome);
  connection_.out().CommandComplete(outcome.tag);
  if (block_.state() == IdleState()) portals_.DropOfTransaction();
  if (pooled_ != nullptr) pooled_->Report();
  return true;
}

}  // namespace borealis::session
