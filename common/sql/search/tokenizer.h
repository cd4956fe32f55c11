// Splits text into the tokens of PostgreSQL's default text search parser.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace borealis::sql {

// The numbers are those of ts_token_type('default').
enum class TsTokenType : uint8_t {
  kAsciiWord = 1,
  kWord,
  kNumWord,
  kEmail,
  kUrl,
  kHost,
  kScientific,
  kVersion,
  kNumPart,
  kPart,
  kAsciiPart,
  kBlank,
  kTag,
  kProtocol,
  kNumCompound,
  kAsciiCompound,
  kCompound,
  kUrlPath,
  kFile,
  kFloat,
  kInt,
  kUnsigned,
  kEntity
};

struct TsTokenName {
  std::string_view alias, description;
};
// Returns the names of the token types, the first one's at index 0.
std::span<const TsTokenName> TsTokenNames();

struct TsToken {
  TsTokenType type = TsTokenType::kBlank;
  std::string_view text;  // borrowed from the input
};

// A hyphenated word and a URL are followed by their parts; apart from those, the tokens cover the
// text exactly once. Takes time linear in the text.
std::vector<TsToken> TokenizeForSearch(std::string_view text);

}  // namespace borealis::sql
