// The protocol's side of COPY FROM STDIN and COPY TO STDOUT; rows are the executor's.
#include "writer-node/executor/copy.h"

#include "common/sql/long_work.h"
#include "writer-node/binder/bind_copy.h"
#include "writer-node/catalog/lock_for_change.h"
#include "writer-node/planner/planner.h"
#include "writer-node/session/code/code_session.h"
#include "writer-node/session/errors.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

// Binds and plans a COPY for the catalog at the transaction's snapshot.
class CopyPlanner final : public executor::PlanSource {
 public:
  using Bind = std::function<sql::SqlResult<Choice>(binder::BoundCopyStmt*)>;

  CopyPlanner(StatementContext& context, CodeSession& code, Bind bind)
      : context_(context), code_(code), bind_(std::move(bind)) {}

  sql::SqlResult<Choice> Choose() override {
    SQL_ASSIGN_OR_RETURN(Choice choice, bind_(&bound_));
    plan_ = choice.plan;
    return choice;
  }

  // In read committed the execution takes a newer snapshot than that of the plan's catalog.
  sql::SqlResult<bool> IsOutdated(const sql::SqlStatus& outcome, bool known_outdated) override {
    if (known_outdated)
      return context_.txn()->options().isolation == txn::Isolation::kReadCommitted;
    if (plan_->code.runs || plan_->acts) return !outcome.ok() && code_.TakeOutdated();
    const sql::SqlResult<catalog::SnapshotPtr> now = context_.ExactCatalog();
    if (!now.ok()) return outcome.ok() ? sql::SqlResult<bool>(now.status()) : false;
    return !PlanStands(*plan_, **now);
  }

  // Returns all but the statement of the last choice.
  binder::BoundCopyStmt& bound() { return bound_; }

 private:
  StatementContext& context_;
  CodeSession& code_;
  const Bind bind_;
  binder::BoundCopyStmt bound_;
  planner::PlanRef plan_;
};

// One COPY on a connection.
class CopyTransfer {
 public:
  CopyTransfer(StatementContext& context, pgwire::Connection& connection, CopyPlanner& planner)
      : context_(context), connection_(connection), planner_(planner) {}

  sql::SqlResult<uint64_t> Receive() {
    SQL_ASSIGN_OR_RETURN(const executor::PlanSource::Choice first, planner_.Choose());
    binder::BoundCopyStmt& bound = planner_.bound();
    const pgwire::Format format = WireFormat(bound.options);
    const size_t fields = bound.field_types.size();
    SQL_ASSIGN_OR_RETURN(
        auto copy,
        executor::CopyIn::Start(first.plan, std::move(bound.field_types), std::move(bound.options),
                                first.context, [this] { return planner_.Choose(); }));
    progress_->command = catalog::Progress::Command::kCopyFrom;
    progress_->relation = bound.relation;
    connection_.out().CopyInResponse(format, fields);
    if (!connection_.Flush().ok()) return ConnectionLost();
    SQL_RETURN_IF_ERROR(ReceiveUntilDone(copy.get()));
    return copy->Finish();
  }

  sql::SqlResult<uint64_t> Send(const sql::IoContext& io) {
    SQL_ASSIGN_OR_RETURN(auto run, executor::Execution::Start(&planner_));
    binder::CopyFileOptions& options = planner_.bound().options;
    pgwire::Encoder& out = connection_.out();
    out.CopyOutResponse(WireFormat(options), options.columns.size());
    executor::CopyOut encoder(run->plan().columns, std::move(options), io);
    SQL_ASSIGN_OR_RETURN(const Bytes header, encoder.Begin());
    if (!header.empty()) out.CopyData(header);
    progress_->command = catalog::Progress::Command::kCopyTo;
    progress_->relation = planner_.bound().relation;
    uint64_t count = 0;
    for (sql::Row row;; ++count) {
      SQL_ASSIGN_OR_RETURN(const bool more, run->Next(&row));
      if (!more) break;
      const auto encode = [&] { return encoder.EncodeRow(row); };
      SQL_ASSIGN_OR_RETURN(const Bytes line, sql::ComputeLong(sql::WeightOf(row), encode));
      out.CopyData(line);
      progress_->bytes += std::ssize(line);
      ++progress_->rows;
      if (!connection_.FlushIfLarge().ok()) return ConnectionLost();
    }
    if (const Bytes end = encoder.End(); !end.empty()) out.CopyData(end);
    out.CopyDone();
    return count;
  }

  // Returns whether the connection cannot go on.
  bool broken() const { return broken_; }

 private:
  static pgwire::Format WireFormat(const binder::CopyFileOptions& options) {
    return options.format == binder::CopyFileFormat::kBinary ? pgwire::Format::kBinary
                                                             : pgwire::Format::kText;
  }

  sql::SqlStatus ConnectionLost() {
    broken_ = true;
    return {"08006", "connection to client lost"};
  }

  // What still comes after an error of ours is passed over by Session::HandleMessage.
  sql::SqlStatus ReceiveUntilDone(executor::CopyIn* copy) {
    while (true) {
      SQL_RETURN_IF_ERROR(context_.functions().CheckCancel());
      const Result<pgwire::Message> message = connection_.ReadMessage();
      if (!message.ok()) {
        SQL_RETURN_IF_ERROR(context_.functions().CheckCancel());
        broken_ = true;
        if (message.code() == Code::kResourceExhausted)
          return {"53200", "out of memory: the message is too long for this writer"};
        if (message.code() == Code::kCorruption) return {"08P01", message.status().message()};
        return {"08006", "unexpected EOF on client connection with an open transaction"};
      }
      const pgwire::FrontendType type = message->type;
      if (type == pgwire::FrontendType::kCopyDone) return {};
      if (type == pgwire::FrontendType::kCopyData) {
        progress_->bytes += std::ssize(message->body);
        SQL_RETURN_IF_ERROR(copy->Data(message->body));
        copy->ReportRows(progress_.get());
      } else if (type == pgwire::FrontendType::kCopyFail) {
        const Result<std::string_view> reason = pgwire::DecodeCopyFail(message->body);
        return {"57014", "COPY from stdin failed: " + std::string(reason.ok() ? *reason : "")};
      } else if (type != pgwire::FrontendType::kFlush && type != pgwire::FrontendType::kSync) {
        // A client of the extended protocol sends those two ahead; the Sync that counts comes after
        // CopyDone.
        broken_ = true;
        return {"08P01", "unexpected message type 0x" + ToHex(Bytes(1, static_cast<char>(type))) +
                             " during COPY from stdin"};
      }
    }
  }

  StatementContext& context_;
  pgwire::Connection& connection_;
  CopyPlanner& planner_;
  const SessionUsage::ProgressScope progress_{SessionUsage::Of(context_), {}};
  bool broken_ = false;
};

}  // namespace

sql::SqlStatus Session::RunCopy(const parser::CopyStmt& stmt, const Query& query,
                                Outcome* outcome) {
  bool receiving = false;  // rows may have been written, so the statement cannot begin again
  std::optional<size_t> audit_start;
  const auto bind = [&](binder::BoundCopyStmt* out) -> sql::SqlResult<CopyPlanner::Choice> {
    for (;;) {
      if (!receiving) block_.txn()->BeginStatement();
      SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog, ExactCatalog());
      auto bound = binder::BindCopyStmt(stmt, BindOptionsFor(catalog, query.text));
      if (!bound.ok() && catalog::CatalogChangedDuringLock(*block_.txn())) {
        block_.txn()->RollbackTo(block_.txn()->SetSavepoint());  // forgets only the failure
        continue;
      }
      if (!bound.ok()) {
        SQL_RETURN_IF_ERROR(RecordCatalogRead());
        return bound.status();
      }
      *out = std::move(*bound);
      // As in PostgreSQL, the binary format ignores the option ENCODING.
      if (out->options.encoding == nullptr ||
          out->options.format == binder::CopyFileFormat::kBinary) {
        out->options.encoding = &settings_.client_encoding();
      }
      SQL_ASSIGN_OR_RETURN(
          planner::PlanRef plan,
          planner::MakePlan(std::move(out->statement), MakePlannerOptions(ScopeFor(*catalog))));
      if (!receiving) SQL_RETURN_IF_ERROR(CheckPrivileges(*plan, *catalog));
      SQL_RETURN_IF_ERROR(CheckReadOnly(*plan));
      if (!receiving) audit_.LogCopy(query, *plan, *catalog, &audit_start);
      receiving = stmt.from;
      return CopyPlanner::Choice{std::move(plan), MakeExecContext(catalog, nullptr, false)};
    }
  };
  CopyPlanner planner(*this, *code_, bind);
  CopyTransfer transfer(*this, connection_, planner);
  const sql::SqlResult<uint64_t> rows = stmt.from ? transfer.Receive() : transfer.Send(Io());
  if (transfer.broken()) output_.Close();
  if (!rows.ok()) return rows.status();
  outcome->tag = "COPY " + std::to_string(*rows);
  return {};
}

}  // namespace borealis::session
