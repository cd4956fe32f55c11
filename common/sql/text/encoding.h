// Client encodings. Text is stored as UTF-8 and converted on its way in and out.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "common/sql/error.h"

namespace borealis::sql {

struct Encoding {
  // How the length of a character follows from its first bytes.
  enum class Layout : uint8_t { kSingle, kUtf8, kDouble, kEuc, kEucJp, kEucTw, kSjis, kGb18030 };

  int id = 0;                       // pg_char_to_encoding()
  std::string_view name;            // "LATIN1"
  std::string_view aliases;         // lower case without punctuation, each between blanks
  const char* converter = nullptr;  // ICU's name, if ICU converts it
  Layout layout = Layout::kSingle;
  int bytes_max = 1;  // of a character
};

inline constexpr int kSqlAsciiEncodingId = 0;
inline constexpr int kUtf8EncodingId = 6;

const Encoding& Utf8Encoding();
// Looks up one of PostgreSQL's names or aliases, ignoring case and punctuation; null if unknown.
const Encoding* FindEncoding(std::string_view name);
const Encoding* FindEncodingById(int64_t id);
// Fails with 0A000 for the few encodings that PostgreSQL knows and that cannot be converted here.
SqlStatus CheckConvertible(const Encoding& encoding);
// Returns false for UTF8 and SQL_ASCII, whose bytes are validated but never changed.
inline bool NeedsConversion(const Encoding& encoding) {
  return encoding.id != kUtf8EncodingId && encoding.id != kSqlAsciiEncodingId;
}

// Both append to `out`. They fail with 22021 for malformed input or a NUL byte, and with 22P05 for
// a character that the target lacks; `out` then ends just before that character.
SqlStatus ConvertToUtf8(const Encoding& from, std::string_view bytes, std::string* out);
SqlStatus ConvertFromUtf8(const Encoding& to, std::string_view text, std::string* out);

// Returns the length of the longest prefix that does not end inside a character, for input that
// arrives in pieces.
size_t CompleteCharactersLength(const Encoding& encoding, std::string_view bytes);
// Counts the characters. Fails with 22021.
SqlResult<size_t> CountCharacters(const Encoding& encoding, std::string_view bytes);

}  // namespace borealis::sql
