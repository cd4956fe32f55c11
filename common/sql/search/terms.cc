// docs/formats/catalog.md lists the terms of each class of types.
#include "common/sql/search/terms.h"

#include <algorithm>
#include <cmath>

#include "common/sql/extensions/extension_types.h"
#include "common/sql/extensions/ltree.h"
#include "common/sql/extensions/trigram.h"
#include "common/sql/json/jsonb.h"
#include "common/sql/key.h"
#include "common/sql/ranges/range.h"
#include "common/sql/search/tsquery.h"

namespace borealis::sql {
namespace {

using SearchKind = TermSearch::Kind;
using Terms = std::vector<std::string>;

constexpr size_t kTermBytesMax = 256;
// A conjunction may leave out parts; more than these rarely narrow it further.
constexpr size_t kConjunctionPartsMax = 12;

enum class TermClass { kNone, kScalar, kArray, kJson, kLexemes, kTrigrams, kRanges, kPath };

TermClass ClassOf(const TermSource& source) {
  const Type& base = BaseType(source.type);
  if (source.opclass.ends_with("_trgm_ops")) return TermClass::kTrigrams;
  if (base.oid == oid::kJsonb || base.oid == oid::kHstore) return TermClass::kJson;
  if (base.oid == oid::kTsvector) return TermClass::kLexemes;
  if (base.oid == oid::kLtree) return TermClass::kPath;
  if (FindRangeFamily(base)) return TermClass::kRanges;
  if (!IsKeyType(source.type)) return TermClass::kNone;
  return IsArrayType(base) ? TermClass::kArray : TermClass::kScalar;
}

std::string KeyTerm(const Type& type, const Datum& value) {
  std::string term;
  EncodeKeyColumn({type}, value, &term);
  return term;
}

Terms ElementTerms(const Type& array_type, const Datum& array) {
  const Type type = ElementType(array_type);
  Terms terms;
  for (const Datum& element : array.array_value().elements) {
    if (!element.is_null()) terms.push_back(KeyTerm(type, element));
  }
  return terms;
}

// Adds a term for each scalar, with the keys that lead to it. Array positions are left out, as
// containment ignores them.
void AddPathTerms(Jsonb value, const std::string& path, Terms* terms) {
  if (value.is_scalar()) AppendJsonbKey(value, &terms->emplace_back(path + '\0'));
  for (size_t i = 0; i < value.size(); ++i) {
    if (value.is_array()) {
      AddPathTerms(value[i], path, terms);
    } else {
      AddPathTerms(value[i], (path + '/').append(value.key(i)).substr(0, kTermBytesMax), terms);
    }
  }
}

std::string TopKeyTerm(std::string_view key) {
  return std::string("K").append(key);
}

// Adds a term for each string that the operator ? finds.
void AddTopKeyTerms(Jsonb value, Terms* terms) {
  if (value.kind() == JsonKind::kString) terms->push_back(TopKeyTerm(value.string()));
  for (size_t i = 0; i < value.size(); ++i) {
    if (value.is_object()) {
      terms->push_back(TopKeyTerm(value.key(i)));
    } else if (value[i].kind() == JsonKind::kString) {
      terms->push_back(TopKeyTerm(value[i].string()));
    }
  }
}

// A range is filed in a grid of 16 levels, whose cells grow sixteenfold from one to the next: at
// the finest level where it touches at most two cells. Ranges that overlap share a cell there.
constexpr int kGridLevels = 16, kGridLevelBits = 4;

// Maps a bound to the grid. The mapping keeps the order, but may merge values.
uint64_t GridPosition(const RangeBound& bound) {
  if (bound.infinite()) return bound.side < 0 ? 0 : UINT64_MAX;
  if (!bound.key.empty()) {
    std::string prefix = bound.key.substr(1, 8);  // the first byte only says that it is not null
    prefix.resize(8);
    ByteReader in(prefix);
    return in.U64BE();
  }
  int64_t position = 0;
  if (bound.value.kind() == DatumKind::kInt) {
    position = bound.value.int_value();
  } else {
    const bool is_float = bound.value.kind() == DatumKind::kDouble;
    const double scaled =
        (is_float ? bound.value.double_value() : bound.value.numeric_value().ToDouble()) * 1024;
    position =
        std::isnan(scaled) ? INT64_MAX : static_cast<int64_t>(std::clamp(scaled, -9e18, 9e18));
  }
  return static_cast<uint64_t>(position) ^ (uint64_t{1} << 63);
}

std::string CellTerm(int level, uint64_t position) {
  std::string term(1, static_cast<char>(level));
  PutU64BE(&term, position >> (level * kGridLevelBits));
  return term;
}

void AddCellTerms(const Range& range, Terms* terms) {
  const uint64_t from = GridPosition(range.lower), to = GridPosition(range.upper);
  for (int level = 0; level < kGridLevels; ++level) {
    const int shift = level * kGridLevelBits;
    const uint64_t more = (to >> shift) - (from >> shift);
    if (more > 1 && level + 1 < kGridLevels) continue;
    // The top level has only 16 cells.
    for (uint64_t i = 0; i <= more; ++i)
      terms->push_back(CellTerm(level, ((from >> shift) + i) << shift));
    return;
  }
}

TermSearch SearchOverlaps(const RangeBound& lower, const RangeBound& upper) {
  TermSearch any{SearchKind::kOr};
  for (int level = 0; level < kGridLevels; ++level) {
    any.parts.push_back({SearchKind::kSpan, CellTerm(level, GridPosition(lower)),
                         CellTerm(level, GridPosition(upper))});
  }
  return any;
}

TermSearch SearchTerms(SearchKind kind, const Terms& terms) {
  std::vector<TermSearch> parts;
  for (const std::string& term : terms) {
    parts.push_back({SearchKind::kTerm, term.substr(0, kTermBytesMax)});
  }
  return CombineSearches(kind, std::move(parts));
}

TermSearch SearchLexemes(const TsQuery& query) {
  if (query.kind == TsQuery::Kind::kNot) return {};
  if (query.kind == TsQuery::Kind::kLexeme) {
    const std::string term = query.text.substr(0, kTermBytesMax);
    return {query.prefix ? SearchKind::kSpan : SearchKind::kTerm, term, term};
  }
  std::vector<TermSearch> parts;
  for (const TsQuery& operand : query.operands) parts.push_back(SearchLexemes(operand));
  const bool any = query.kind == TsQuery::Kind::kOr || query.kind == TsQuery::Kind::kEmpty;
  return CombineSearches(any ? SearchKind::kOr : SearchKind::kAnd, std::move(parts));
}

TermSearch SearchJson(std::string_view op, const Datum& argument) {
  Terms terms;
  if (op == "@>") {
    AddPathTerms(Jsonb(argument.string_value()), "P", &terms);
  } else if (op == "?") {
    terms.push_back(TopKeyTerm(argument.string_value()));
  } else {
    for (const Datum& key : argument.array_value().elements) {
      if (!key.is_null()) terms.push_back(TopKeyTerm(key.string_value()));
    }
  }
  return SearchTerms(op == "?|" ? SearchKind::kOr : SearchKind::kAnd, terms);
}

// The term of a path is a prefix of those of its descendants.
std::string LtreeTerm(std::string_view path) {
  return ("." + std::string(path) + (path.empty() ? "" : ".")).substr(0, kTermBytesMax);
}

TermSearch SearchLtree(std::string_view op, std::string_view argument) {
  const std::string term = LtreeTerm(op == "~" ? ltree::FixedStartOf(argument) : argument);
  if (op == "~" || op == "<@") return {SearchKind::kSpan, term, term};
  Terms terms = {term};
  for (size_t length = 1; op == "@>" && length < term.size(); ++length) {
    if (term[length - 1] == '.') terms.push_back(term.substr(0, length));
  }
  return SearchTerms(SearchKind::kOr, terms);
}

TermSearch SearchRanges(std::string_view op, const Datum& argument) {
  if (argument.kind() != DatumKind::kString) return SearchOverlaps({argument}, {argument});
  const RangeSet set = RangesOf(argument);
  if (set.empty()) return {op == "&&" ? SearchKind::kOr : SearchKind::kAll};
  return SearchOverlaps(set.front().lower, set.back().upper);
}

}  // namespace

std::vector<std::string> TermsOf(const TermSource& source, const Datum& value) {
  Terms terms;
  switch (value.is_null() ? TermClass::kNone : ClassOf(source)) {
    case TermClass::kNone:
      break;
    case TermClass::kScalar:
      terms.push_back(KeyTerm(source.type, value));
      break;
    case TermClass::kArray:
      terms = ElementTerms(source.type, value);
      break;
    case TermClass::kJson:
      AddPathTerms(Jsonb(value.string_value()), "P", &terms);
      if (source.opclass != "jsonb_path_ops") AddTopKeyTerms(Jsonb(value.string_value()), &terms);
      break;
    case TermClass::kLexemes:
      for (TsLexeme& lexeme : TsVectorOf(value)) terms.push_back(std::move(lexeme.text));
      break;
    case TermClass::kPath:
      return {LtreeTerm(value.string_value())};
    case TermClass::kTrigrams:
      return TrigramSet(value.string_value());
    case TermClass::kRanges:
      for (const Range& range : RangesOf(value)) AddCellTerms(range, &terms);
      break;
  }
  for (std::string& term : terms) term.resize(std::min(term.size(), kTermBytesMax));
  std::sort(terms.begin(), terms.end());
  terms.erase(std::unique(terms.begin(), terms.end()), terms.end());
  return terms;
}

TermSearch CombineSearches(TermSearch::Kind kind, std::vector<TermSearch> parts) {
  const auto is_all = [](const TermSearch& part) { return part.kind == SearchKind::kAll; };
  if (std::erase_if(parts, is_all) > 0 && kind == SearchKind::kOr) return {};
  if (kind == SearchKind::kAnd && parts.empty()) return {};
  if (kind == SearchKind::kAnd && parts.size() > kConjunctionPartsMax) {
    std::vector<TermSearch> spread;
    for (size_t i = 0; i < kConjunctionPartsMax; ++i) {
      spread.push_back(std::move(parts[i * parts.size() / kConjunctionPartsMax]));
    }
    parts = std::move(spread);
  }
  if (parts.size() == 1) return std::move(parts[0]);
  return {.kind = kind, .parts = std::move(parts)};
}

bool IsSearchable(const TermSource& source, std::string_view op, const Type& argument) {
  const bool same_type = BaseType(argument).oid == BaseType(source.type).oid;
  switch (ClassOf(source)) {
    case TermClass::kNone:
      break;
    case TermClass::kScalar:
      return op == "=" && same_type;
    case TermClass::kArray:
      return (op == "@>" || op == "&&" || op == "=") && same_type;
    case TermClass::kJson:
      return op == "@>" ||
             ((op == "?" || op == "?|" || op == "?&") && source.opclass != "jsonb_path_ops");
    case TermClass::kLexemes:
      return op == "@@" && BaseType(argument).oid == oid::kTsquery;
    case TermClass::kPath:
      return op == "~" || ((op == "@>" || op == "<@" || op == "=") && same_type);
    case TermClass::kTrigrams:
      return op == "~~" || op == "~~*" || op == "=" || op == "%";
    case TermClass::kRanges:
      // An element lacks the sort key that places a bound in the grid.
      if (const std::optional<RangeFamily> family = FindRangeFamily(source.type);
          family->keyed && BaseType(argument).oid == BaseType(family->subtype).oid) {
        return false;
      }
      return op == "&&" || op == "@>" || op == "=";
  }
  return false;
}

SqlResult<TermSearch> SearchFor(const TermSource& source, std::string_view op,
                                const Datum& argument, SessionContext* session) {
  if (argument.is_null()) return TermSearch{SearchKind::kOr};
  const TermClass term_class = ClassOf(source);
  if (term_class == TermClass::kJson) return SearchJson(op, argument);
  if (term_class == TermClass::kLexemes) return SearchLexemes(TsQueryOf(argument));
  if (term_class == TermClass::kRanges) return SearchRanges(op, argument);
  if (term_class == TermClass::kPath) return SearchLtree(op, argument.string_value());
  if (op.starts_with("~~")) {
    return SearchTerms(SearchKind::kAnd, PatternTrigrams(argument.string_value()));
  }
  if (op == "%") {
    SQL_ASSIGN_OR_RETURN(const double threshold, SimilarityThreshold(session));
    if (threshold <= 0) return TermSearch();
  }
  return SearchTerms(op == "&&" || op == "%" ? SearchKind::kOr : SearchKind::kAnd,
                     TermsOf(source, argument));
}

}  // namespace borealis::sql
