// The protocol's side of COPY FROM STDIN and COPY TO STDOUT; rows are the executor's.
#include "writer-node/executor/copy.h"

#include "writer-node/binder/bind_copy.h"
#include "writer-node/catalog/lock_for_change.h"
#include "writer-node/planner/planner.h"
#include "writer-node/session/errors.h"
#include "writer-node/session/session.h"

namespace borealis::session {
namespace {

// One COPY on a connection.
class CopyTransfer {
 public:
  CopyTransfer(StatementContext& context, pgwire::Connection& connection, planner::PlanRef plan,
               const executor::ExecContext& exec)
      : context_(context), connection_(connection), plan_(std::move(plan)), exec_(exec) {}

  sql::SqlResult<uint64_t> Receive(binder::BoundCopyStmt bound) {
    const pgwire::Format format = WireFormat(bound.options);
    const size_t fields = bound.field_types.size();
    SQL_ASSIGN_OR_RETURN(auto copy, executor::CopyIn::Start(plan_, std::move(bound.field_types),
                                                            std::move(bound.options), exec_));
    connection_.out().CopyInResponse(format, fields);
    if (!connection_.Flush().ok()) return ConnectionLost();
    SQL_RETURN_IF_ERROR(ReceiveUntilDone(copy.get()));
    return copy->Finish();
  }

  sql::SqlResult<uint64_t> Send(binder::CopyFileOptions options, const sql::IoContext& io) {
    SQL_ASSIGN_OR_RETURN(auto run, executor::Execution::Start(plan_, exec_));
    // In read committed the execution took a newer snapshot than the plan's catalog. Nothing was
    // sent yet, so outside a block the session runs it again.
    SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr now, context_.ExactCatalog());
    if (!PlanStands(*plan_, *now)) {
      return sql::SqlStatus("40001", "could not serialize access: a table of the COPY was changed");
    }
    pgwire::Encoder& out = connection_.out();
    out.CopyOutResponse(WireFormat(options), options.columns.size());
    executor::CopyOut encoder(plan_->columns, std::move(options), io);
    SQL_ASSIGN_OR_RETURN(const Bytes header, encoder.Begin());
    if (!header.empty()) out.CopyData(header);
    uint64_t count = 0;
    for (sql::Row row;; ++count) {
      SQL_ASSIGN_OR_RETURN(const bool more, run->Next(&row));
      if (!more) break;
      SQL_ASSIGN_OR_RETURN(const Bytes line, encoder.EncodeRow(row));
      out.CopyData(line);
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
        SQL_RETURN_IF_ERROR(copy->Data(message->body));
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
  const planner::PlanRef plan_;
  const executor::ExecContext exec_;
  bool broken_ = false;
};

}  // namespace

sql::SqlStatus Session::RunCopy(const parser::CopyStmt& stmt, const Query& query,
                                Outcome* outcome) {
  block_.txn()->BeginStatement();
  SQL_ASSIGN_OR_RETURN(const catalog::SnapshotPtr catalog, ExactCatalog());
  auto bound = binder::BindCopyStmt(stmt, BindOptionsFor(catalog, query.text));
  if (!bound.ok()) {
    if (catalog::CatalogChangedDuringLock(*block_.txn())) return RunCopy(stmt, query, outcome);
    SQL_RETURN_IF_ERROR(RecordCatalogRead());
    return bound.status();
  }
  // As in PostgreSQL, the binary format ignores the option ENCODING.
  if (bound->options.encoding == nullptr ||
      bound->options.format == binder::CopyFileFormat::kBinary) {
    bound->options.encoding = &settings_.client_encoding();
  }
  SQL_ASSIGN_OR_RETURN(planner::PlanRef plan, planner::MakePlan(std::move(bound->statement)));
  SQL_RETURN_IF_ERROR(CheckPrivileges(*plan, *catalog));
  SQL_RETURN_IF_ERROR(CheckReadOnly(*plan));
  CopyTransfer transfer(*this, connection_, std::move(plan),
                        MakeExecContext(catalog, nullptr, false));
  const sql::SqlResult<uint64_t> rows = stmt.from ? transfer.Receive(std::move(*bound))
                                                  : transfer.Send(std::move(bound->options), Io());
  if (transfer.broken()) output_.Close();
  if (!rows.ok()) return rows.status();
  outcome->tag = "COPY " + std::to_string(*rows);
  return {};
}

}  // namespace borealis::session
