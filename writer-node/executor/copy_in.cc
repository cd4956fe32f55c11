#include <algorithm>
#include <list>
#include <utility>

#include "writer-node/executor/before_images.h"
#include "writer-node/executor/binary_text.h"
#include "writer-node/executor/copy.h"
#include "writer-node/executor/copy_parse.h"
#include "writer-node/executor/dml.h"
#include "writer-node/executor/insert_rows.h"

namespace borealis::executor {
namespace {

constexpr size_t kCopyBatchRows = 1024;
constexpr size_t kCopyBatchBytes = 4u << 20;
constexpr size_t kBytesShown = 100;  // of a line or a field, in an error's context

// Returns `: "text"`, cut as PostgreSQL cuts it, at the start of a character.
std::string QuotedForContext(std::string_view text) {
  size_t size = std::min(text.size(), kBytesShown);
  while (size < text.size() && (static_cast<unsigned char>(text[size]) & 0xC0) == 0x80) --size;
  return ": \"" + std::string(text.substr(0, size)) + (size < text.size() ? "...\"" : "\"");
}

// Inserts the rows of a COPY that arrive while one plan stands.
struct CopyPart {
  CopyPart(PlanSource::Choice choice, bool resumes)
      : plan(std::move(choice.plan)),
        insert(static_cast<const planner::Insert&>(*MainDmlNode(*plan))),
        state(*plan, choice.context),
        inserter(MakeRowInserter(&state, insert)) {
    state.resumes = resumes;
  }

  SqlStatus Begin() {
    SQL_RETURN_IF_ERROR(state.TxnError(catalog::Catalog::UseTable(&state.txn(), *insert.table)));
    if (plan->code.runs) {
      state.before_images = std::make_shared<BeforeImages>(&state);
      state.before_images->StopWatching();
    }
    return inserter->BeginInserts();
  }

  const planner::PlanRef plan;
  const planner::Insert& insert;
  ExecState state;
  std::unique_ptr<RowInserter> inserter;
};

class CopyInImpl final : public CopyIn {
 public:
  CopyInImpl(PlanSource::Choice first, std::vector<sql::Type> types,
             binder::CopyFileOptions options, Replan replan)
      : types_(std::move(types)),
        options_(std::move(options)),
        replan_(std::move(replan)),
        txn_(first.context.txn),
        parser_(options_, [this](const CopyFields& fields) { return AddRow(fields); }),
        savepoint_(txn_->SetSavepoint()) {
    io_.session = first.context.session;
    if (io_.session != nullptr) io_.now_micros = io_.session->TransactionTimestamp();
    parts_.emplace_back(std::move(first), replan_ != nullptr);
  }

  SqlStatus Begin() { return EndOnError(part().Begin()); }

  SqlStatus Data(ByteView bytes) override {
    if (!failed_.ok()) return failed_;
    return EndOnError(FirstError(parser_.Data(bytes)));
  }

  SqlResult<uint64_t> Finish() override {
    if (!failed_.ok()) return failed_;
    SQL_RETURN_IF_ERROR(EndOnError(FirstError(parser_.Finish())));
    SQL_RETURN_IF_ERROR(EndOnError(Flush()));
    SQL_RETURN_IF_ERROR(EndOnError(part().inserter->EndInserts()));
    uint64_t rows = 0;
    for (CopyPart& each : parts_) {
      SQL_RETURN_IF_ERROR(EndOnError(StatementChanges::Of(&each.state).Finish()));
      rows += each.state.rows_affected;
    }
    return rows;
  }

  void ReportRows(catalog::Progress* progress) const override {
    int64_t inserted = 0;
    for (const CopyPart& each : parts_) inserted += static_cast<int64_t>(each.state.rows_affected);
    progress->rows = inserted + static_cast<int64_t>(row_count_);
    progress->excluded = flushed_rows_ - inserted;
  }

 private:
  // Where a row of the batch came from.
  struct Origin {
    uint64_t line = 0;
    // Its start in origin_texts_, with a byte more than is shown. None in the binary format.
    std::optional<std::pair<size_t, size_t>> text;
  };

  CopyPart& part() { return parts_.back(); }

  // A COPY cannot start over, since its data is gone. It need not: it holds the locks of the table
  // and of the partitions that have got rows, so only others can have changed. The new part takes
  // the trigger queue over, so statement triggers fire once, and AFTER triggers at the very end.
  SqlStatus StartNextPart() {
    SQL_ASSIGN_OR_RETURN(PlanSource::Choice choice, replan_());
    CopyPart& last = part();
    CopyPart& next = parts_.emplace_back(std::move(choice), /*resumes=*/true);
    if (next.insert.table->id != last.insert.table->id) {
      return {"40001",
              "could not serialize access: the name of the table to copy into has passed "
              "to another one"};
    }
    StatementChanges::Of(&next.state).triggers =
        std::move(StatementChanges::Of(&last.state).triggers);
    next.inserter->unplaced_row() = std::move(last.inserter->unplaced_row());
    return next.Begin();
  }

  // Sets *failed_at to the position of the row that an error is about.
  SqlStatus Insert(std::span<const Row> batch, size_t* failed_at) {
    for (*failed_at = 0;;) {
      SqlStatus status = part().inserter->InsertBatch(batch.subspan(*failed_at));
      if (status.ok()) return status;
      *failed_at += part().inserter->failed_at();
      if (replan_ == nullptr || !part().state.plan_outdated || status.sqlstate() != "40001" ||
          txn_->failure() != txn::FailureKind::kNone) {
        return status;
      }
      SQL_RETURN_IF_ERROR(StartNextPart());
    }
  }

  // The first error ends the COPY, and its rows are undone.
  SqlStatus EndOnError(SqlStatus status) {
    if (status.ok()) return status;
    if (txn_->active()) txn_->RollbackTo(savepoint_);
    failed_ = status;
    return status;
  }

  // Names the line of an error of the parser, unless a row before it has an error too. PostgreSQL
  // looks for duplicates only after it has read a batch.
  SqlStatus FirstError(SqlStatus status) {
    if (status.ok()) return status;
    if (status.error().context.empty()) AddContext(parser_.line(), CurrentLineText(), &status);
    SqlStatus earlier = Flush();
    return earlier.ok() || earlier.sqlstate() == "23505" ? status : earlier;
  }

  std::string CurrentLineText() const {
    return parser_.line_text() ? QuotedForContext(*parser_.line_text()) : "";
  }

  void AddContext(uint64_t line, const std::string& rest, SqlStatus* error) const {
    if (line == 0) return;
    std::string& context = error->mutable_error().context;
    if (!context.empty()) context += '\n';
    context += "COPY " + parts_.back().insert.table->name + ", line " + std::to_string(line) + rest;
  }

  SqlStatus AddRow(const CopyFields& fields) {
    SQL_RETURN_IF_ERROR(part().state.CheckCancel());
    const bool binary = options_.format == binder::CopyFileFormat::kBinary;
    const sql::Encoding& encoding =
        options_.encoding == nullptr ? sql::Utf8Encoding() : *options_.encoding;
    if (row_count_ == rows_.size()) rows_.emplace_back(types_.size());
    Row& row = rows_[row_count_];
    for (size_t i = 0; i < row.size(); i++) {
      const std::string& column = options_.columns[i];
      if (i == fields.size()) return {"22P04", "missing data for column \"" + column + "\""};
      if (!fields[i].has_value()) continue;
      auto value = binary ? ReadBinaryValue(encoding, types_[i], *fields[i], io_)
                          : sql::TextInput(types_[i], *fields[i], io_);
      if (!value.ok()) {
        AddContext(parser_.line(),
                   ", column " + column + (binary ? "" : QuotedForContext(*fields[i])),
                   &value.status());
        return value.status();
      }
      row[i] = std::move(*value);
    }
    batch_bytes_ += MemoryOf(row);
    origins_.push_back({parser_.line(), std::nullopt});
    if (const auto text = parser_.line_text()) {
      const std::string_view kept = text->substr(0, kBytesShown + 1);
      origins_.back().text.emplace(origin_texts_.size(), kept.size());
      origin_texts_ += kept;
    }
    return ++row_count_ < kCopyBatchRows && batch_bytes_ < kCopyBatchBytes ? SqlStatus() : Flush();
  }

  SqlStatus Flush() {
    if (row_count_ == 0) return {};
    const std::span<Row> batch = std::span(rows_).first(std::exchange(row_count_, 0));
    flushed_rows_ += std::ssize(batch);
    size_t failed_at = 0;
    SqlStatus status = Insert(batch, &failed_at);
    if (!status.ok()) {
      const Origin& origin = origins_[std::min(failed_at, origins_.size() - 1)];
      const bool quotes = origin.text && status.sqlstate() != "23505";
      AddContext(
          origin.line,
          quotes ? QuotedForContext(origin_texts_.substr(origin.text->first, origin.text->second))
                 : "",
          &status);
    }
    for (Row& row : batch) std::ranges::fill(row, Datum());
    origin_texts_.clear();
    origins_.clear();
    batch_bytes_ = 0;
    return status;
  }

  const std::vector<sql::Type> types_;
  const binder::CopyFileOptions options_;
  const Replan replan_;
  txn::Txn* const txn_;
  std::list<CopyPart> parts_;
  CopyParser parser_;
  const txn::Savepoint savepoint_;
  sql::IoContext io_;
  std::vector<Row> rows_;  // the batch, followed by rows of NULLs to be used again
  size_t row_count_ = 0;
  int64_t flushed_rows_ = 0;
  std::vector<Origin> origins_;  // parallel to the batch
  std::string origin_texts_;
  size_t batch_bytes_ = 0;
  SqlStatus failed_;
};

}  // namespace

SqlResult<std::unique_ptr<CopyIn>> CopyIn::Start(planner::PlanRef plan,
                                                 std::vector<sql::Type> field_types,
                                                 binder::CopyFileOptions options,
                                                 const ExecContext& context, Replan replan) {
  auto copy =
      std::make_unique<CopyInImpl>(PlanSource::Choice{std::move(plan), context},
                                   std::move(field_types), std::move(options), std::move(replan));
  SQL_RETURN_IF_ERROR(copy->Begin());
  return std::unique_ptr<CopyIn>(std::move(copy));
}

}  // namespace borealis::executor
