#include <algorithm>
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

class CopyInImpl final : public CopyIn {
 public:
  CopyInImpl(planner::PlanRef plan, std::vector<sql::Type> types, binder::CopyFileOptions options,
             const ExecContext& context)
      : plan_(std::move(plan)),
        insert_(static_cast<const planner::Insert&>(*MainDmlNode(*plan_))),
        types_(std::move(types)),
        options_(std::move(options)),
        state_(*plan_, context),
        inserter_(MakeRowInserter(&state_, insert_)),
        parser_(options_, [this](const CopyFields& fields) { return AddRow(fields); }),
        savepoint_(state_.txn().SetSavepoint()) {
    io_.session = context.session;
    if (io_.session != nullptr) io_.now_micros = io_.session->TransactionTimestamp();
  }

  SqlStatus Begin() {
    SQL_RETURN_IF_ERROR(state_.TxnError(catalog::Catalog::UseTable(&state_.txn(), *insert_.table)));
    if (plan_->code.runs) {
      state_.before_images = std::make_shared<BeforeImages>(&state_);
      state_.before_images->StopWatching();
    }
    return EndOnError(inserter_->BeginInserts());
  }

  SqlStatus Data(ByteView bytes) override {
    if (!failed_.ok()) return failed_;
    return EndOnError(FirstError(parser_.Data(bytes)));
  }

  SqlResult<uint64_t> Finish() override {
    if (!failed_.ok()) return failed_;
    SQL_RETURN_IF_ERROR(EndOnError(FirstError(parser_.Finish())));
    SQL_RETURN_IF_ERROR(EndOnError(Flush()));
    SQL_RETURN_IF_ERROR(EndOnError(inserter_->EndInserts()));
    SQL_RETURN_IF_ERROR(EndOnError(StatementChanges::Of(&state_).Finish()));
    return state_.rows_affected;
  }

 private:
  // Where a row of the batch came from.
  struct Origin {
    uint64_t line = 0;
    // Its start in origin_texts_, with a byte more than is shown. None in the binary format.
    std::optional<std::pair<size_t, size_t>> text;
  };

  // The first error ends the COPY, and its rows are undone.
  SqlStatus EndOnError(SqlStatus status) {
    if (status.ok()) return status;
    if (state_.txn().active()) state_.txn().RollbackTo(savepoint_);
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
    context += "COPY " + insert_.table->name + ", line " + std::to_string(line) + rest;
  }

  SqlStatus AddRow(const CopyFields& fields) {
    SQL_RETURN_IF_ERROR(state_.CheckCancel());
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
    SqlStatus status = inserter_->InsertBatch(batch);
    if (!status.ok()) {
      const Origin& origin = origins_[std::min(inserter_->failed_at(), origins_.size() - 1)];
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

  const planner::PlanRef plan_;
  const planner::Insert& insert_;
  const std::vector<sql::Type> types_;
  const binder::CopyFileOptions options_;
  ExecState state_;
  std::unique_ptr<RowInserter> inserter_;
  CopyParser parser_;
  const txn::Savepoint savepoint_;
  sql::IoContext io_;
  std::vector<Row> rows_;  // the batch, followed by rows of NULLs to be used again
  size_t row_count_ = 0;
  std::vector<Origin> origins_;  // parallel to the batch
  std::string origin_texts_;
  size_t batch_bytes_ = 0;
  SqlStatus failed_;
};

}  // namespace

SqlResult<std::unique_ptr<CopyIn>> CopyIn::Start(planner::PlanRef plan,
                                                 std::vector<sql::Type> field_types,
                                                 binder::CopyFileOptions options,
                                                 const ExecContext& context) {
  auto copy = std::make_unique<CopyInImpl>(std::move(plan), std::move(field_types),
                                           std::move(options), context);
  SQL_RETURN_IF_ERROR(copy->Begin());
  return std::unique_ptr<CopyIn>(std::move(copy));
}

}  // namespace borealis::executor
