// JSON as text (RFC 8259): the parser, with PostgreSQL's errors, and a view of the type json, which
// keeps its text as it was written.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/sql/json/jsonb.h"

namespace borealis::sql {

// Checks the syntax only, so \u0000 and numbers of any size pass. 22P02, 54001.
SqlStatus CheckJson(std::string_view text);
// Returns the jsonb form. 22P02, 22P05 (\u0000), 22003, 54001.
SqlResult<Bytes> ParseJsonb(std::string_view text);
bool IsJsonNumber(std::string_view text);
void AppendCodePoint(uint32_t code_point, std::string* out);

// A view of one value in text that CheckJson() has accepted, without the white space around it.
class JsonText {
 public:
  JsonText() = default;
  explicit JsonText(std::string_view text);

  std::string_view bytes() const { return text_; }
  JsonKind kind() const;
  // Returns a string's value. 22P05, 22P02 for escapes that text cannot hold.
  SqlResult<std::string> Unquoted() const;
  // Returns an array's elements, or an object's keys and values in turn; nothing for a scalar.
  std::vector<JsonText> Parts() const;

 private:
  std::string_view text_ = "null";
};

}  // namespace borealis::sql
