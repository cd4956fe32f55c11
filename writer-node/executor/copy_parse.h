// Cuts the bytes of a COPY into rows of fields. Pure; internal to the executor.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/sql/error.h"
#include "writer-node/binder/copy_options.h"

namespace borealis::executor {

inline constexpr std::string_view kCopySignature("PGCOPY\n\377\r\n\0", 11);

// A field: none = NULL. In the binary format the bytes of the value, else its text in UTF-8.
// The views are valid during the call of OnRow.
using CopyFields = std::vector<std::optional<std::string_view>>;

class CopyParser {
 public:
  // Called for each row, in order. A row may have fewer fields than there are columns.
  using OnRow = std::function<sql::SqlStatus(const CopyFields& fields)>;

  // Borrows the options.
  CopyParser(const binder::CopyFileOptions& options, OnRow on_row);

  // Takes bytes in any pieces. 22P04 for what is no row of the format, 22021 for bytes that are not
  // of the encoding, 54000 for a row above 256 MiB.
  sql::SqlStatus Data(ByteView bytes);
  // Ends the data: a last line without a newline counts; half a row does not (22P04).
  sql::SqlStatus Finish();

  // Returns the number, from 1, of the line in which the current row ends; 0 in a binary header.
  uint64_t line() const { return line_; }
  // Returns the text of the current row, once all of it has arrived. Valid during OnRow and after
  // an error.
  std::optional<std::string_view> line_text() const { return line_text_; }

 private:
  // The first line decides which one the data uses.
  enum class Newline : uint8_t { kUnknown, kLf, kCr, kCrLf };
  // Where a row ends and the next one starts, as offsets in buffer_.
  struct LineEnd {
    size_t end = 0;
    size_t next = 0;
    bool marker = false;  // the end-of-data marker follows
  };

  bool csv() const { return options_.format == binder::CopyFileFormat::kCsv; }
  sql::SqlStatus TakeText(ByteView bytes, bool at_end);
  sql::SqlStatus TakeLines(bool at_end);
  // These return none if more data is needed to tell.
  sql::SqlResult<std::optional<LineEnd>> FindLineEnd(size_t from, bool at_end);
  sql::SqlResult<std::optional<LineEnd>> EndAtNewline(size_t at, bool at_end);
  sql::SqlResult<bool> IsEndMarker(size_t at) const;
  sql::SqlStatus TakeLine(ByteView line);
  sql::SqlStatus MatchHeader() const;
  sql::SqlStatus SplitText(ByteView line);
  sql::SqlStatus SplitCsv(ByteView line);
  // These add the field that starts at line[*at], and move *at to its end.
  sql::SqlStatus TakeEscapedField(ByteView line, size_t* at);
  sql::SqlStatus TakeQuotedField(ByteView line, size_t* at);
  // Adds a field without escapes or quotes, which ends before `special` unless this returns false.
  bool TakePlainField(ByteView line, size_t special, size_t* at);
  // copy_parse_binary.cc
  sql::SqlStatus TakeBinaryHeader(bool at_end);
  sql::SqlStatus TakeTuples(bool at_end);
  // Returns the size of the tuple at the start of `data`; 0 if not all of it is there.
  sql::SqlResult<size_t> SplitTuple(ByteView data);

  const binder::CopyFileOptions& options_;
  OnRow on_row_;
  Bytes unconverted_;  // the start of a character
  Bytes buffer_;
  std::string special_ = "\\\r\n";  // the bytes that FindLineEnd has to look at
  CopyFields fields_;
  // The fields of the current row that had escapes or quotes. It never moves while a row is split.
  std::string unescaped_;
  uint64_t line_ = options_.format == binder::CopyFileFormat::kBinary ? 0 : 1;
  std::optional<std::string_view> line_text_;
  Newline newline_ = Newline::kUnknown;
  bool header_seen_ = false;
  bool ended_ = false;  // by the end-of-data marker or the binary trailer
  // Where FindLineEnd stopped looking, so that a long row is looked at once.
  size_t scanned_ = 0;
  bool in_quotes_ = false;
};

}  // namespace borealis::executor
