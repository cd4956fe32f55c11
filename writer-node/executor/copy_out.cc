#include <utility>

#include "common/sql/long_work.h"
#include "writer-node/executor/binary_text.h"
#include "writer-node/executor/copy.h"
#include "writer-node/executor/copy_parse.h"

namespace borealis::executor {
namespace {

// Text format: backslash escapes for control characters, the delimiter and the backslash itself.
void AppendCopyText(std::string_view value, char delimiter, Bytes* out) {
  constexpr std::string_view kControls = "\b\t\n\v\f\r";  // consecutive codes
  constexpr std::string_view kLetters = "btnvfr";
  for (const char c : value) {
    const bool control = c >= kControls.front() && c <= kControls.back();
    if (control || c == '\\' || c == delimiter) *out += '\\';
    *out += control ? kLetters[static_cast<size_t>(c - kControls.front())] : c;
  }
}

void AppendCopyCsv(std::string_view value, const binder::CopyFileOptions& options, bool force,
                   Bytes* out) {
  bool quote =
      force || value == options.null_text || (options.columns.size() == 1 && value == "\\.");
  for (const char c : value) {
    quote |= c == options.delimiter || c == options.quote || c == '\n' || c == '\r';
  }
  if (!quote) {
    *out += value;
    return;
  }
  *out += options.quote;
  for (const char c : value) {
    if (c == options.quote || c == options.escape) *out += options.escape;
    *out += c;
  }
  *out += options.quote;
}

}  // namespace

CopyOut::CopyOut(std::vector<planner::OutputColumn> columns, binder::CopyFileOptions options,
                 const sql::IoContext& io)
    : columns_(std::move(columns)), options_(std::move(options)), io_(io) {
  columns_.resize(options_.columns.size());
  if (options_.format != binder::CopyFileFormat::kBinary) return;
  unsent_header_ = kCopySignature;
  PutU32BE(&unsent_header_, 0);  // flags
  PutU32BE(&unsent_header_, 0);  // length of the header's extension
}

void CopyOut::AppendField(size_t field, std::string_view value, bool may_force, Bytes* out) const {
  if (options_.format == binder::CopyFileFormat::kCsv) {
    const bool force = may_force && !options_.force_quote.empty() && options_.force_quote[field];
    AppendCopyCsv(value, options_, force, out);
  } else {
    AppendCopyText(value, options_.delimiter, out);
  }
}

sql::SqlResult<Bytes> CopyOut::EndLine(Bytes line) const {
  line += '\n';
  if (options_.encoding == nullptr || !sql::NeedsConversion(*options_.encoding)) return line;
  Bytes converted;
  SQL_RETURN_IF_ERROR(sql::ConvertFromUtf8(*options_.encoding, line, &converted));
  return converted;
}

sql::SqlResult<Bytes> CopyOut::Begin() {
  Bytes out;
  if (options_.header == binder::CopyHeader::kNone) return out;
  for (size_t i = 0; i < columns_.size(); i++) {
    if (i > 0) out += options_.delimiter;
    AppendField(i, options_.columns[i], false, &out);
  }
  return EndLine(std::move(out));
}

sql::SqlResult<Bytes> CopyOut::EncodeTuple(const sql::Row& row) {
  Bytes out = unsent_header_;
  PutU8(&out, static_cast<uint8_t>(columns_.size() >> 8));
  PutU8(&out, static_cast<uint8_t>(columns_.size()));
  const sql::Encoding& encoding =
      options_.encoding == nullptr ? sql::Utf8Encoding() : *options_.encoding;
  Bytes value;
  for (size_t i = 0; i < columns_.size(); i++) {
    if (row[i].is_null()) {
      PutU32BE(&out, UINT32_MAX);
      continue;
    }
    value.clear();
    SQL_RETURN_IF_ERROR(AppendBinaryValue(encoding, columns_[i].type, row[i], io_, &value));
    PutU32BE(&out, static_cast<uint32_t>(value.size()));
    out += value;
  }
  unsent_header_.clear();  // last, since this may be interrupted and called again
  return out;
}

sql::SqlResult<Bytes> CopyOut::EncodeRow(const sql::Row& row) {
  if (options_.format == binder::CopyFileFormat::kBinary) return EncodeTuple(row);
  Bytes out;
  for (size_t i = 0; i < columns_.size(); i++) {
    if (i > 0) out += options_.delimiter;
    if (row[i].is_null()) {
      out += options_.null_text;
    } else {
      AppendField(i, sql::ToText(columns_[i].type, row[i], io_), true, &out);
    }
  }
  return EndLine(std::move(out));
}

Bytes CopyOut::End() {
  if (options_.format != binder::CopyFileFormat::kBinary) return {};
  return std::exchange(unsent_header_, {}) + "\377\377";
}

}  // namespace borealis::executor
