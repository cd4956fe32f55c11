#include "writer-node/executor/copy_parse.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace borealis::executor {

using sql::SqlResult;
using sql::SqlStatus;

namespace {

constexpr size_t kCopyRowBytesMax = 256u << 20;

SqlStatus BadCopyFormat(std::string message) {
  return {"22P04", std::move(message)};
}

SqlStatus StrayNewline(char c, bool csv) {
  const std::string name = c == '\r' ? "carriage return" : "newline";
  const std::string means = csv ? "quoted CSV field" : c == '\r' ? "\"\\r\"" : "\"\\n\"";
  return BadCopyFormat((csv ? "unquoted " : "literal ") + name + " found in data")
      .WithHint("Use " + means + " to represent " + name + ".");
}

int HexValue(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

// Returns what follows a backslash in the text format, from line[*at], and moves *at past it.
char Unescape(ByteView line, size_t* at) {
  constexpr std::string_view kLetters = "bfnrtv";
  constexpr std::string_view kControls = "\b\f\n\r\t\v";
  const char c = line[(*at)++];
  if (const size_t letter = kLetters.find(c); letter != std::string_view::npos) {
    return kControls[letter];
  }
  if (c >= '0' && c <= '7') {
    int value = c - '0';
    for (int i = 0; i < 2 && *at < line.size() && line[*at] >= '0' && line[*at] <= '7'; i++) {
      value = value * 8 + (line[(*at)++] - '0');
    }
    return static_cast<char>(value);
  }
  if (c == 'x' && *at < line.size() && HexValue(line[*at]) >= 0) {
    int value = HexValue(line[(*at)++]);
    if (*at < line.size() && HexValue(line[*at]) >= 0) value = value * 16 + HexValue(line[(*at)++]);
    return static_cast<char>(value);
  }
  return c;
}

}  // namespace

CopyParser::CopyParser(const binder::CopyFileOptions& options, OnRow on_row)
    : options_(options), on_row_(std::move(on_row)) {
  if (csv()) special_ += {options_.quote, options_.escape};
}

SqlStatus CopyParser::Data(ByteView bytes) {
  if (options_.format == binder::CopyFileFormat::kBinary) {
    buffer_ += bytes;
    SQL_RETURN_IF_ERROR(TakeTuples(false));
  } else {
    SQL_RETURN_IF_ERROR(TakeText(bytes, false));
  }
  if (ended_ || buffer_.size() <= kCopyRowBytesMax) return {};
  return {"54000", "a row of COPY data is longer than 256 MiB"};
}

SqlStatus CopyParser::Finish() {
  return options_.format == binder::CopyFileFormat::kBinary ? TakeTuples(true) : TakeText({}, true);
}

// The lines before bytes that do not convert are taken first, so that the error names their line.
SqlStatus CopyParser::TakeText(ByteView bytes, bool at_end) {
  if (ended_) return {};
  const sql::Encoding& encoding =
      options_.encoding == nullptr ? sql::Utf8Encoding() : *options_.encoding;
  if (!unconverted_.empty()) bytes = unconverted_.append(bytes);
  const size_t complete = at_end ? bytes.size() : sql::CompleteCharactersLength(encoding, bytes);
  SqlStatus converted = sql::ConvertToUtf8(encoding, bytes.substr(0, complete), &buffer_);
  unconverted_ = Bytes(bytes.substr(complete));
  // The bad character counts as any other for what needs to look ahead.
  if (!converted.ok()) buffer_ += "????";
  SQL_RETURN_IF_ERROR(TakeLines(at_end && converted.ok()));
  return ended_ ? SqlStatus() : std::move(converted);
}

SqlResult<std::optional<CopyParser::LineEnd>> CopyParser::EndAtNewline(size_t at, bool at_end) {
  Newline found = Newline::kLf;
  if (buffer_[at] == '\r') {
    const bool may_pair = newline_ != Newline::kCr;
    if (may_pair && at + 1 == buffer_.size() && !at_end) return std::optional<LineEnd>();
    found = may_pair && buffer_[at + 1] == '\n' ? Newline::kCrLf : Newline::kCr;
  }
  if (newline_ == Newline::kUnknown) newline_ = found;
  // Unlike PostgreSQL, LF and CRLF may be mixed, as release 0.1 accepted that.
  if ((found == Newline::kCr) != (newline_ == Newline::kCr))
    return StrayNewline(buffer_[at], csv());
  return std::optional(LineEnd{at, at + (found == Newline::kCrLf ? 2 : 1)});
}

// Requires "\." at `at`, and after it two more bytes or the end of the data. In CSV anything but a
// newline after it makes it data.
SqlResult<bool> CopyParser::IsEndMarker(size_t at) const {
  const ByteView rest = ByteView(buffer_).substr(at + 2);
  if (rest.empty()) return true;
  if (newline_ != Newline::kCr && rest.starts_with("\r\n")) return true;
  if (rest[0] != '\r' && rest[0] != '\n') {
    if (csv()) return false;
    return BadCopyFormat("end-of-copy marker corrupt");
  }
  if (newline_ != Newline::kUnknown && (rest[0] == '\r') != (newline_ == Newline::kCr)) {
    return BadCopyFormat("end-of-copy marker does not match previous newline style");
  }
  return true;
}

// In CSV a newline inside quotes belongs to the value. A doubled quote flips the state twice; an
// escape other than the quote hides a quote or an escape after it.
SqlResult<std::optional<CopyParser::LineEnd>> CopyParser::FindLineEnd(size_t from, bool at_end) {
  const std::optional<LineEnd> more_needed;
  const auto lacks = [&](size_t bytes) { return !at_end && scanned_ + bytes >= buffer_.size(); };
  for (; scanned_ < buffer_.size(); scanned_++) {
    scanned_ += std::strcspn(buffer_.c_str() + scanned_, special_.c_str());
    if (scanned_ == buffer_.size()) break;
    const char c = buffer_[scanned_];
    if (c == '\\' && (!csv() || scanned_ == from)) {
      if (lacks(1) || (buffer_[scanned_ + 1] == '.' && lacks(3))) return more_needed;
      if (buffer_[scanned_ + 1] == '.') {
        SQL_ASSIGN_OR_RETURN(const bool marker, IsEndMarker(scanned_));
        if (marker) return std::optional(LineEnd{scanned_, buffer_.size(), true});
      }
      if (!csv()) scanned_++;
    }
    if (in_quotes_ && c == options_.escape && c != options_.quote) {
      if (lacks(1)) return more_needed;
      if (buffer_[scanned_ + 1] == options_.quote || buffer_[scanned_ + 1] == c) scanned_++;
    } else if (csv() && c == options_.quote) {
      in_quotes_ = !in_quotes_;
    } else if (in_quotes_) {
      if (c == (newline_ == Newline::kLf ? '\n' : '\r')) line_++;
    } else if (c == '\n' || c == '\r') {
      const bool ends_with_lf = newline_ == Newline::kLf || newline_ == Newline::kCrLf;
      if (c == '\r' && ends_with_lf && options_.keep_carriage_returns) {
        if (lacks(1)) return more_needed;
        if (buffer_[scanned_ + 1] != '\n') continue;
      }
      return EndAtNewline(scanned_, at_end);
    }
  }
  if (!at_end || from == buffer_.size()) return more_needed;
  return std::optional(LineEnd{buffer_.size(), buffer_.size()});
}

SqlStatus CopyParser::TakeLines(bool at_end) {
  size_t from = 0;
  while (!ended_) {
    SQL_ASSIGN_OR_RETURN(const auto found, FindLineEnd(from, at_end));
    if (!found) break;
    ended_ = found->marker;
    if (found->end > from || !ended_) {
      line_text_ = ByteView(buffer_).substr(from, found->end - from);
      SQL_RETURN_IF_ERROR(TakeLine(*line_text_));
      line_text_.reset();
      line_++;
    }
    from = scanned_ = found->next;
  }
  scanned_ -= from;
  buffer_.erase(0, from);
  // An empty file has an empty header.
  if ((at_end || ended_) && options_.header == binder::CopyHeader::kMatch && !header_seen_) {
    line_text_ = "";
    return TakeLine("");
  }
  return {};
}

SqlStatus CopyParser::TakeLine(ByteView line) {
  const bool header =
      options_.header != binder::CopyHeader::kNone && !std::exchange(header_seen_, true);
  if (header && options_.header != binder::CopyHeader::kMatch) return {};
  const size_t columns = options_.columns.size();
  fields_.clear();
  unescaped_.clear();
  if (columns > 0 || !line.empty()) SQL_RETURN_IF_ERROR(csv() ? SplitCsv(line) : SplitText(line));
  if (header) return MatchHeader();
  if (fields_.size() > columns) return BadCopyFormat("extra data after last expected column");
  for (size_t i = 0; i < fields_.size(); i++) {
    if (!fields_[i] && !options_.force_not_null.empty() && options_.force_not_null[i]) {
      fields_[i] = options_.null_text;
    } else if (!options_.force_null.empty() && options_.force_null[i] &&
               fields_[i] == options_.null_text) {
      fields_[i].reset();
    }
  }
  return on_row_(fields_);
}

SqlStatus CopyParser::MatchHeader() const {
  if (fields_.size() != options_.columns.size()) {
    return BadCopyFormat("wrong number of fields in header line: got " +
                         std::to_string(fields_.size()) + ", expected " +
                         std::to_string(options_.columns.size()));
  }
  for (size_t i = 0; i < fields_.size(); i++) {
    if (fields_[i] == options_.columns[i]) continue;
    const std::string got = fields_[i] ? "\"" + std::string(*fields_[i]) + "\""
                                       : "null value (\"" + options_.null_text + "\")";
    return BadCopyFormat("column name mismatch in header line field " + std::to_string(i + 1) +
                         ": got " + got + ", expected \"" + options_.columns[i] + "\"");
  }
  return {};
}

bool CopyParser::TakePlainField(ByteView line, size_t special, size_t* at) {
  const size_t end = std::min(line.find(options_.delimiter, *at), line.size());
  if (special < end) return false;
  const ByteView field = line.substr(*at, end - *at);
  fields_.emplace_back(field == options_.null_text ? std::nullopt : std::optional(field));
  *at = end;
  return true;
}

SqlStatus CopyParser::TakeEscapedField(ByteView line, size_t* at) {
  unescaped_.reserve(line.size());
  const size_t start = *at;
  const size_t value_at = unescaped_.size();
  bool may_be_invalid = false;
  while (*at < line.size() && line[*at] != options_.delimiter) {
    char c = line[(*at)++];
    if (c == '\\') {
      if (*at == line.size()) break;
      c = Unescape(line, at);
      may_be_invalid |= static_cast<signed char>(c) <= 0;
    }
    unescaped_ += c;
  }
  fields_.emplace_back();
  // NULL is recognized before escapes are: "\N" is not "\\N".
  if (line.substr(start, *at - start) == options_.null_text) return {};
  fields_.back() = ByteView(unescaped_).substr(value_at);
  std::string checked;
  return may_be_invalid ? ConvertToUtf8(sql::Utf8Encoding(), *fields_.back(), &checked)
                        : SqlStatus();
}

SqlStatus CopyParser::SplitText(ByteView line) {
  size_t backslash = line.find('\\');
  for (size_t at = 0; at <= line.size(); at++) {
    if (TakePlainField(line, backslash, &at)) continue;
    SQL_RETURN_IF_ERROR(TakeEscapedField(line, &at));
    backslash = line.find('\\', at);
  }
  return {};
}

SqlStatus CopyParser::TakeQuotedField(ByteView line, size_t* at) {
  unescaped_.reserve(line.size());
  const size_t value_at = unescaped_.size();
  bool in_quotes = false;
  size_t i = *at;
  for (; i < line.size() && (in_quotes || line[i] != options_.delimiter); i++) {
    if (in_quotes && line[i] == options_.escape && i + 1 < line.size() &&
        (line[i + 1] == options_.quote || line[i + 1] == options_.escape)) {
      unescaped_ += line[++i];
    } else if (line[i] == options_.quote) {
      in_quotes = !in_quotes;
    } else {
      unescaped_ += line[i];
    }
  }
  if (in_quotes) return BadCopyFormat("unterminated CSV quoted field");
  *at = i;
  fields_.emplace_back(ByteView(unescaped_).substr(value_at));
  return {};
}

SqlStatus CopyParser::SplitCsv(ByteView line) {
  size_t quote = line.find(options_.quote);
  for (size_t at = 0; at <= line.size(); at++) {
    if (TakePlainField(line, quote, &at)) continue;
    SQL_RETURN_IF_ERROR(TakeQuotedField(line, &at));
    quote = line.find(options_.quote, at);
  }
  return {};
}

}  // namespace borealis::executor
