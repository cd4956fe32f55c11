// The extended protocol: Parse, Bind, Describe, Execute, Close, Sync, Flush.
//
// Everything up to Sync is one implicit transaction, unless a block is open. To commit at Sync
// would mean to answer an Execute before it is known whether it stands. So Execute, when nothing
// ran before it in that transaction, first looks at the type of the next message (a client that
// wants an answer must send Sync or Flush next): if that is Sync, the statement is an auto-commit
// one, is answered after its commit, and may be run again when it lost.
#include "writer-node/session/client_text.h"
#include "writer-node/session/errors.h"
#include "writer-node/session/pooling/pooled_session.h"
#include "writer-node/session/session.h"
#include "writer-node/session/utility.h"

namespace borealis::session {

void Session::HandleExtended(const pgwire::Message& message) {
  using pgwire::FrontendType;
  in_extended_ = true;
  several_statements_ = false;
  BeginStatement();
  SqlStatus status;
  switch (message.type) {
    case FrontendType::kParse:
      status = HandleParse(message.body);
      activity_.LogIfSlow("parse", status);
      break;
    case FrontendType::kBind:
      status = HandleBind(message.body);
      activity_.LogIfSlow("bind", status);
      break;
    case FrontendType::kDescribe:
      status = HandleDescribe(message.body);
      break;
    case FrontendType::kExecute:
      status = HandleExecute(message.body);
      activity_.LogIfSlow("execute", status);
      break;
    case FrontendType::kClose:
      status = HandleClose(message.body);
      break;
    default:
      break;
  }
  status = statement_.Explain(std::move(status));
  EndStatement();
  if (pooled_ != nullptr) pooled_->Report();
  // Before the client has read its answers it gets no more of them.
  const Status sent =
      message.type == FrontendType::kFlush ? connection_.Flush() : connection_.FlushIfLarge();
  if (!sent.ok()) output_.Close();
  if (status.ok() || output_.closed()) return;
  if (protocol_broken_) return output_.ProtocolError(status.message());
  FailStatement(status);
  skip_until_sync_ = true;
  // The client may have sent Flush behind it and wait for the answer before it sends Sync; that
  // Flush is skipped.
  if (!connection_.Flush().ok()) output_.Close();
}

// What follows a message that cannot be read cannot be trusted: the connection ends. Counts that do
// not fit the statement are 08P01 too, but an ordinary error, as in PostgreSQL.
sql::SqlStatus Session::Malformed(const Status& status) {
  protocol_broken_ = true;
  return {"08P01", status.message()};
}

sql::SqlStatus Session::HandleParse(ByteView body) {
  Result<pgwire::ParseMessage> message = pgwire::DecodeParse(body);
  if (!message.ok()) return Malformed(message.status());
  const std::string name(message->name);
  std::string converted;
  SQL_RETURN_IF_ERROR(FromClient(sql::Utf8Encoding(), name, &converted).status());
  SQL_ASSIGN_OR_RETURN(const std::string_view text,
                       FromClient(settings_.client_encoding(), message->query, &converted));
  activity_.NoteQuery(text);
  if (name.empty()) prepared_.Drop(name);
  SQL_RETURN_IF_ERROR(prepared_.CheckCanAdd(name));
  SQL_ASSIGN_OR_RETURN(QueryPtr query,
                       manager_->plans().Parse(text, message->types, ScopeFor(*LatestCatalog())));
  const parser::Statement* statement = query->statement.get();
  const bool ends = statement != nullptr && statement->kind == parser::StatementKind::kTransaction;
  if (statement != nullptr && !ends) SQL_RETURN_IF_ERROR(block_.CheckUsable());
  if (statement != nullptr) SQL_RETURN_IF_ERROR(work_.CheckKeptMemory(*statement));
  Prepared prepared;
  prepared.query = query;
  prepared.created = functions_.StatementTimestamp();
  if (QueryPtr* planned = PlannedPart(&prepared.query)) {
    SQL_ASSIGN_OR_RETURN(planner::PlanRef plan, PlanForDescribe(planned, nullptr));
    prepared.param_types = ParamTypes(*plan);
    if (planned == &prepared.query) prepared.result_types = ResultTypes(*plan);
  }
  prepared.charge = ChargeForKeeping(*prepared.query);
  SQL_RETURN_IF_ERROR(prepared_.Add(name, std::move(prepared)));
  connection_.out().ParseComplete();
  return {};
}

sql::SqlResult<std::vector<sql::Datum>> Session::BindParameters(
    const std::vector<sql::Type>& types, const pgwire::BindMessage& message) {
  std::vector<sql::Datum> values;
  const size_t wanted = types.size();
  if (message.params.size() != wanted) {
    return SqlStatus("08P01", "bind message supplies " + std::to_string(message.params.size()) +
                                  " parameters, but prepared statement requires " +
                                  std::to_string(wanted));
  }
  values.reserve(wanted);
  const sql::IoContext io = Io();
  for (size_t i = 0; i < wanted; ++i) {
    if (!message.params[i]) {
      values.push_back(sql::Datum::Null());
      continue;
    }
    const pgwire::Format format = pgwire::BindMessage::FormatOf(message.param_formats, i);
    sql::Type type = types[i];
    type.typmod = -1;
    auto value = ReadClientValue(settings_.client_encoding(), type, format, *message.params[i], io);
    if (!value.ok()) {
      SqlStatus status = value.status();
      const std::string portal = message.portal.empty()
                                     ? "unnamed portal"
                                     : "portal \"" + std::string(message.portal) + "\"";
      status.mutable_error().context = portal + " parameter $" + std::to_string(i + 1);
      return status;
    }
    values.push_back(*std::move(value));
  }
  return values;
}

sql::SqlStatus Session::HandleBind(ByteView body) {
  Result<pgwire::BindMessage> message = pgwire::DecodeBind(body);
  if (!message.ok()) return Malformed(message.status());
  SQL_ASSIGN_OR_RETURN(const PreparedPtr prepared, prepared_.Find(message->statement));
  activity_.NoteQuery(prepared->query->text);
  const parser::Statement* statement = prepared->query->statement.get();
  const bool ends = statement != nullptr && statement->kind == parser::StatementKind::kTransaction;
  if (statement != nullptr && !ends) SQL_RETURN_IF_ERROR(block_.CheckUsable());
  if (statement != nullptr) SQL_RETURN_IF_ERROR(work_.CheckKeptMemory(*statement));
  Portal portal;
  portal.param_types = prepared->param_types;
  portal.result_types = prepared->result_types;
  portal.history = prepared->history;
  size_t columns = 0;
  planner::PlanRef plan;
  if (QueryPtr* planned = PlannedPart(&prepared->query)) {
    SQL_ASSIGN_OR_RETURN(plan, PlanForDescribe(planned, &prepared->param_types));
    // Before the formats, of which the client sends one for each column that it knows.
    if (prepared->result_types && !HasResultTypes(*plan, *prepared->result_types)) {
      return ResultTypesChanged();
    }
    columns = plan->visible;
  }
  if (statement != nullptr && !IsPlanned(*statement)) {
    SQL_ASSIGN_OR_RETURN(const AnswerColumns described, DescribeUtility(parts_, *prepared->query));
    columns = described ? described->size() : 0;
  }
  portal.query = prepared->query;
  prepared->charge = ChargeForKeeping(*prepared->query);  // it may have been planned again
  if (!message->portal.empty()) portal.charge = ChargeForKeeping(*portal.query);
  const std::vector<sql::Type> no_types;
  SQL_ASSIGN_OR_RETURN(portal.params,
                       BindParameters(plan != nullptr ? plan->param_types : no_types, *message));
  portal.created = functions_.StatementTimestamp();
  portal.savepoints = block_.savepoints();
  portal.formats = std::move(message->result_formats);
  if (columns > 0 && portal.formats.size() > 1 && portal.formats.size() != columns) {
    return {"08P01", "bind message has " + std::to_string(portal.formats.size()) +
                         " result formats but query has " + std::to_string(columns) + " columns"};
  }
  if (columns == 0) portal.formats.clear();
  SQL_RETURN_IF_ERROR(portals_.Add(std::string(message->portal), std::move(portal)).status());
  connection_.out().BindComplete();
  return {};
}

sql::SqlStatus Session::DescribePortal(Portal* portal) {
  if (portal->state == Portal::State::kFailed) SQL_RETURN_IF_ERROR(block_.CheckUsable());
  const parser::Statement* statement = portal->query->statement.get();
  bool has_rows = false;
  if (statement != nullptr && IsPlanned(*statement)) {
    SQL_ASSIGN_OR_RETURN(const planner::PlanRef plan,
                         PlanForDescribe(&portal->query, &portal->param_types));
    has_rows = PlanReturnsRows(*plan);
    if (has_rows) output_.SendPlanDescription(portal->query.get(), *plan, portal->formats);
  } else {
    SQL_ASSIGN_OR_RETURN(const AnswerColumns columns,
                         DescribeQuery(parts_, &portal->query, portal->param_types));
    has_rows = columns.has_value();
    if (has_rows) output_.SendRowDescription(*columns, columns->size(), portal->formats);
  }
  if (!has_rows) connection_.out().NoData();
  return {};
}

sql::SqlStatus Session::HandleDescribe(ByteView body) {
  Result<pgwire::NamedObject> message = pgwire::DecodeNamed(body);
  if (!message.ok()) return Malformed(message.status());
  if (message->portal) {
    if (Portal* portal = portals_.Find(message->name)) return DescribePortal(portal);
    return {"34000", "portal \"" + std::string(message->name) + "\" does not exist"};
  }
  SQL_ASSIGN_OR_RETURN(const PreparedPtr prepared, prepared_.Find(message->name));
  SQL_ASSIGN_OR_RETURN(const AnswerColumns columns,
                       DescribeQuery(parts_, &prepared->query, prepared->param_types));
  connection_.out().ParameterDescription(prepared->param_types);
  if (columns) {
    output_.SendRowDescription(*columns, columns->size(), {});
  } else {
    connection_.out().NoData();
  }
  return {};
}

sql::SqlStatus Session::HandleExecute(ByteView body) {
  Result<pgwire::ExecuteMessage> decoded = pgwire::DecodeExecute(body);
  if (!decoded.ok()) return Malformed(decoded.status());
  const std::string name(decoded->portal);
  const int64_t limit = decoded->rows_max;
  Portal* const found = portals_.Find(name);
  if (found == nullptr) return {"34000", "portal \"" + name + "\" does not exist"};
  Portal& portal = *found;
  activity_.NoteQuery(portal.query->text);
  const QueryPtr query = portal.query;  // planning may replace the portal's
  const parser::Statement* statement = portal.query->statement.get();
  // Before the portal runs: one that is older than a savepoint can go on after ROLLBACK TO.
  const bool ends = statement == nullptr || statement->kind == parser::StatementKind::kTransaction;
  if (!ends || portal.state == Portal::State::kFailed) SQL_RETURN_IF_ERROR(block_.CheckUsable());
  bool auto_commit = false;
  if (block_.state() == IdleState() && statement != nullptr &&
      statement->kind != parser::StatementKind::kTransaction) {
    Result<pgwire::FrontendType> next = connection_.PeekType();
    if (!next.ok()) {
      if (next.code() == Code::kCorruption) return Malformed(next.status());
      // Gone, or told to go, before it said that this is to be done.
      SQL_RETURN_IF_ERROR(statement_.CancelStatus());
      output_.Close();
      return {};
    }
    auto_commit = *next == pgwire::FrontendType::kSync;
  }
  if (statement != nullptr) SQL_RETURN_IF_ERROR(work_.Admit(*statement));
  audit_.BeginClientStatement(portal);
  Outcome outcome;
  const auto work = [&](Outcome* result) {
    if (auto_commit && !portal.cursor) {
      portal.run.reset();
      portal.kept.Clear();
      portal.started = portal.done = false;
    }
    return RunPortal(&portal, limit, auto_commit, result);
  };
  const auto run = [&] { return RunInTransaction(std::cref(work), auto_commit, &outcome); };
  SQL_RETURN_IF_ERROR(Portals::Run(&portal, run));
  if (outcome.empty) {
    connection_.out().EmptyQueryResponse();
  } else if (outcome.suspended) {
    connection_.out().PortalSuspended();
  } else {
    activity_.CountStatement(*query, {}, role_.current(), outcome);
    connection_.out().CommandComplete(outcome.tag);
  }
  if (block_.state() == IdleState()) portals_.DropOfTransaction();
  return {};
}

sql::SqlStatus Session::HandleClose(ByteView body) {
  Result<pgwire::NamedObject> message = pgwire::DecodeNamed(body);
  if (!message.ok()) return Malformed(message.status());
  const std::string name(message->name);
  if (message->portal) {
    SQL_RETURN_IF_ERROR(portals_.Drop(name));
  } else {
    prepared_.Drop(name);
  }
  connection_.out().CloseComplete();
  return {};
}

void Session::HandleSync() {
  in_extended_ = false;
  skip_until_sync_ = false;
  if (block_.state() == TransactionBlock::State::kImplicit) {
    BeginStatement();
    portals_.StopRuns();
    const PooledSession::FinalCommit commit(pooled_.get(), PooledSession::FinalCommit::kSilent);
    SqlStatus status = statement_.Explain(block_.CommitImplicit(nullptr));
    if (status.ok()) manager_->metrics().commits.Add();
    EndStatement();
    activity_.LogIfSlow("commit", status);
    if (!status.ok()) ReportError(status);
  }
  if (block_.state() == IdleState()) portals_.DropOfTransaction();
  ready_wanted_ = true;
}

}  // namespace borealis::session
