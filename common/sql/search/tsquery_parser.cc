// Parses the two query languages of text search.
#include <algorithm>

#include "common/sql/search/tsquery.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql {
namespace {

using enum TsQuery::Kind;

constexpr std::string_view kTsOperatorCharacters = "!&|()<";

void SkipTsSpace(std::string_view* rest) {
  while (!rest->empty() && ascii::IsSpace(rest->front())) rest->remove_prefix(1);
}

// Parses by precedence: ! binds most tightly, then <N>, then &, then |.
class TsQueryParser {
 public:
  TsQueryParser(std::string_view text, const TsOperandMapper& map)
      : text_(text), rest_(text), map_(map) {}

  SqlResult<TsQuery> Parse() {
    if (ascii::Trim(text_).empty()) return TsQuery();
    SQL_ASSIGN_OR_RETURN(TsQuery query, ParseChain(kOr, 0));
    if (!ascii::Trim(rest_).empty()) return Error("syntax error");
    return RemoveTsStopWords(std::move(query));
  }

 private:
  SqlStatus Error(const std::string& what) const {
    return {"42601", what + " in tsquery: \"" + std::string(text_) + "\""};
  }

  bool Take(char c) {
    SkipTsSpace(&rest_);
    if (!rest_.starts_with(c)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  // Reads the rest of "<->" or "<N>".
  SqlResult<int> ReadDistance() {
    const size_t end = rest_.find('>');
    const std::string_view inside = rest_.substr(0, end);
    if (end == std::string_view::npos || inside.empty()) return Error("syntax error");
    rest_.remove_prefix(end + 1);
    if (inside == "-") return 1;
    int distance = 0;
    for (const char c : inside) {
      if (!ascii::IsDigit(c)) return Error("syntax error");
      distance = std::min(distance * 10 + (c - '0'), kTsDistanceMax + 1);
    }
    if (distance <= kTsDistanceMax) return distance;
    return SqlStatus("22023",
                     "distance in phrase operator must be an integer value between zero and 16384 "
                     "inclusive");
  }

  SqlResult<TsQuery> ParseChain(TsQuery::Kind kind, int depth) {
    const auto operand = [&] {
      return kind == kPhrase ? ParseOperand(depth)
                             : ParseChain(kind == kOr ? kAnd : kPhrase, depth);
    };
    SQL_ASSIGN_OR_RETURN(TsQuery left, operand());
    while (Take(kind == kOr ? '|' : kind == kAnd ? '&' : '<')) {
      SQL_ASSIGN_OR_RETURN(const int distance, kind == kPhrase ? ReadDistance() : 0);
      SQL_ASSIGN_OR_RETURN(TsQuery right, operand());
      SQL_ASSIGN_OR_RETURN(left, MakeTsOperator(kind, std::move(left), std::move(right), distance));
    }
    return left;
  }

  SqlResult<TsQuery> ParseOperand(int depth) {
    // Each level of parentheses costs four stack frames.
    if (depth > kTsQueryHeightMax / 10) return SqlStatus("54001", "tsquery is nested too deeply");
    if (Take('!')) {
      SQL_ASSIGN_OR_RETURN(TsQuery operand, ParseOperand(depth + 1));
      return MakeTsOperator(kNot, std::move(operand));
    }
    if (!Take('(')) return ParseLexeme();
    SQL_ASSIGN_OR_RETURN(TsQuery inner, ParseChain(kOr, depth + 1));
    if (!Take(')')) return Error("syntax error");
    return inner;
  }

  SqlResult<TsQuery> ParseLexeme() {
    if (rest_.empty()) return Error("no operand");
    TsQuery lexeme{.kind = kLexeme};
    if (rest_.starts_with(':') || !ReadTsLexeme(&rest_, kTsOperatorCharacters, &lexeme.text)) {
      return Error("syntax error");
    }
    if (rest_.starts_with(':')) {
      for (rest_.remove_prefix(1); !rest_.empty(); rest_.remove_prefix(1)) {
        const int weight = TsWeightOfLetter(rest_.front());
        if (weight < 0 && rest_.front() != '*') break;
        lexeme.prefix |= weight < 0;
        if (weight >= 0) lexeme.weights |= static_cast<uint8_t>(1 << weight);
      }
    }
    if (lexeme.text.size() > kTsLexemeBytesMax) {
      return SqlStatus("54000", "word is too long in tsquery: \"" + std::string(text_) + "\"");
    }
    return map_(std::move(lexeme));
  }

  const std::string_view text_;
  std::string_view rest_;
  const TsOperandMapper& map_;
};

bool IsWebSearchNoise(char c) {
  return ascii::IsSpace(c) || kTsOperatorCharacters.find(c) != std::string_view::npos;
}

// Returns whether the text begins with the word "or", and something follows that word.
bool StartsWithOr(std::string_view text) {
  if (text.size() < 4 || !ascii::EqualsIgnoringCase(text.substr(0, 2), "or")) return false;
  const char next = text[2];
  if (ascii::IsAlnum(next) || next == '-' || next == '_' || !ascii::IsAscii(next)) return false;
  return !ascii::Trim(text.substr(3)).empty();
}

// Reads a quoted phrase or one word, each with any minus signs before it.
SqlResult<TsQuery> ReadWebSearchTerm(std::string_view* rest, const TsOperandMapper& map) {
  int negations = 0;
  for (; !rest->empty() && (rest->front() == '-' || IsWebSearchNoise(rest->front()));
       rest->remove_prefix(1)) {
    negations += rest->front() == '-';
  }
  const bool quoted = rest->starts_with('"');
  size_t end = std::min<size_t>(1, rest->size());
  while (end < rest->size() && (*rest)[end] != '"' &&
         (quoted || (!IsWebSearchNoise((*rest)[end]) && (*rest)[end] != ':'))) {
    ++end;
  }
  const std::string_view words = quoted ? rest->substr(1, end - 1) : rest->substr(0, end);
  rest->remove_prefix(std::min(end + (quoted ? 1 : 0), rest->size()));
  SQL_ASSIGN_OR_RETURN(TsQuery term, map({.kind = kLexeme, .text = std::string(words)}));
  for (; negations > 0; --negations) {
    SQL_ASSIGN_OR_RETURN(term, MakeTsOperator(kNot, std::move(term)));
  }
  return term;
}

}  // namespace

SqlResult<TsQuery> ParseTsQuery(std::string_view text, const TsOperandMapper& map) {
  return TsQueryParser(text, map).Parse();
}

SqlResult<TsQuery> ParseWebSearch(std::string_view text, const TsOperandMapper& map) {
  TsQuery alternatives, terms;
  for (std::string_view rest = text;;) {
    SQL_ASSIGN_OR_RETURN(TsQuery term, ReadWebSearchTerm(&rest, map));
    SQL_ASSIGN_OR_RETURN(terms, MakeTsOperator(kAnd, std::move(terms), std::move(term)));
    while (!rest.empty() && IsWebSearchNoise(rest.front())) rest.remove_prefix(1);
    if (!rest.empty() && !StartsWithOr(rest)) continue;
    SQL_ASSIGN_OR_RETURN(alternatives, MakeTsOperator(kOr, std::move(alternatives),
                                                      std::exchange(terms, TsQuery())));
    if (rest.empty()) return RemoveTsStopWords(std::move(alternatives));
    rest.remove_prefix(2);
  }
}

}  // namespace borealis::sql
