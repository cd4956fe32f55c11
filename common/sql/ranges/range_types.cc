// Defines the range and multirange types: text and binary formats, order and index keys.
#include <optional>

#include "common/sql/functions_internal.h"
#include "common/sql/key.h"
#include "common/sql/ranges/range.h"
#include "common/sql/text/ascii.h"
#include "common/sql/types/compare_by_key.h"

namespace borealis::sql {
namespace {

// The flag byte of the binary format.
constexpr uint8_t kEmptyFlag = 1, kLowerInclusiveFlag = 2, kUpperInclusiveFlag = 4,
                  kLowerInfiniteFlag = 8, kUpperInfiniteFlag = 16;

bool IsMultirange(const Type& type) {
  return FindType(type)->type_type == 'm';
}

// Parses a range or multirange literal.
class RangeParser {
 public:
  RangeParser(const Type& type, std::string_view text, const IoContext& io)
      : family_(*FindRangeFamily(type)),
        multirange_(IsMultirange(type)),
        text_(text),
        rest_(text),
        io_(io) {}

  SqlResult<Datum> Parse() {
    SQL_RETURN_IF_ERROR(multirange_ ? ParseList() : ParseRange());
    if (!ascii::Trim(rest_).empty()) {
      return Malformed(multirange_ ? "Junk after closing right brace."
                                   : "Junk after right parenthesis or bracket.");
    }
    std::vector<Range> ranges;
    for (const Literal& literal : literals_) {
      SQL_ASSIGN_OR_RETURN(const Datum lower, ReadBound(literal.lower));
      SQL_ASSIGN_OR_RETURN(const Datum upper, ReadBound(literal.upper));
      SQL_ASSIGN_OR_RETURN(const RangeSet one,
                           MakeRange(family_, {RangeBound::Lower(lower, literal.lower_inclusive),
                                               RangeBound::Upper(upper, literal.upper_inclusive)}));
      ranges.insert(ranges.end(), one.begin(), one.end());
    }
    return RangeDatum(NormalizeRanges(std::move(ranges)));
  }

 private:
  using BoundText = std::optional<std::string>;  // none: unbounded
  struct Literal {
    BoundText lower, upper;
    bool lower_inclusive = false, upper_inclusive = false;
  };

  SqlStatus Malformed(std::string detail) const {
    return SqlStatus("22P02", std::string("malformed ") + (multirange_ ? "multirange" : "range") +
                                  " literal: \"" + std::string(text_) + "\"")
        .WithDetail(std::move(detail));
  }

  bool Take(std::string_view token) {
    if (!ascii::EqualsIgnoringCase(rest_.substr(0, token.size()), token)) return false;
    rest_.remove_prefix(token.size());
    return true;
  }

  bool TakeAfterSpace(std::string_view token) {
    while (!rest_.empty() && ascii::IsSpace(rest_.front())) rest_.remove_prefix(1);
    return Take(token);
  }

  SqlStatus ParseList() {
    if (!TakeAfterSpace("{")) return Malformed("Missing left brace.");
    if (TakeAfterSpace("}")) return {};
    do {
      SQL_RETURN_IF_ERROR(ParseRange());
    } while (TakeAfterSpace(","));
    return Take("}") ? SqlStatus() : Malformed("Expected comma or end of multirange.");
  }

  SqlStatus ParseRange() {
    if (TakeAfterSpace("empty")) return {};
    Literal& literal = literals_.emplace_back();
    literal.lower_inclusive = Take("[");
    if (!literal.lower_inclusive && !Take("(")) {
      return Malformed("Missing left parenthesis or bracket.");
    }
    SQL_RETURN_IF_ERROR(ParseBound(&literal.lower));
    if (!Take(",")) return Malformed("Missing comma after lower bound.");
    SQL_RETURN_IF_ERROR(ParseBound(&literal.upper));
    literal.upper_inclusive = Take("]");
    return literal.upper_inclusive || Take(")") ? SqlStatus() : Malformed("Too many commas.");
  }

  SqlStatus ParseBound(BoundText* out) {
    for (bool quoted = false; !rest_.empty();) {
      if (!quoted && std::string_view(",)]").find(rest_.front()) != std::string_view::npos) {
        return {};
      }
      if (!*out) out->emplace();
      const bool escape = rest_.starts_with('\\') || (quoted && rest_.starts_with("\"\""));
      if (!escape && Take("\"")) {
        quoted = !quoted;
        continue;
      }
      if (escape) rest_.remove_prefix(1);
      if (rest_.empty()) break;
      **out += rest_.front();
      rest_.remove_prefix(1);
    }
    return Malformed("Unexpected end of input.");
  }

  SqlResult<Datum> ReadBound(const BoundText& text) const {
    return text ? TextInput(family_.subtype, *text, io_) : Datum();
  }

  const RangeFamily family_;
  const bool multirange_;
  const std::string_view text_;
  std::string_view rest_;
  const IoContext& io_;
  std::vector<Literal> literals_;
};

void AppendBoundText(const Type& subtype, const RangeBound& bound, std::string* out,
                     const IoContext& io) {
  if (bound.infinite()) return;
  const std::string text = ToText(subtype, bound.value, io);
  const bool quoted =
      text.empty() || text.find_first_of(" \t\n\v\f\r,()[]\"\\") != std::string::npos;
  if (quoted) *out += '"';
  for (const char c : text) out->append(c == '"' || c == '\\' ? 2 : 1, c);
  if (quoted) *out += '"';
}

void RangeOutput(const Type& type, const Datum& value, std::string* out, const IoContext& io) {
  const RangeSet set = RangesOf(value);
  const Type subtype = FindRangeFamily(type)->subtype;
  *out += IsMultirange(type) ? "{" : set.empty() ? "empty" : "";
  for (const Range& range : set) {
    if (&range != &set.front()) *out += ',';
    *out += range.lower.inclusive() ? '[' : '(';
    AppendBoundText(subtype, range.lower, out, io);
    *out += ',';
    AppendBoundText(subtype, range.upper, out, io);
    *out += range.upper.inclusive() ? ']' : ')';
  }
  if (IsMultirange(type)) *out += '}';
}

SqlStatus BadBinaryRange() {
  return {"22P03", "incorrect binary data format in a range"};
}

SqlResult<RangeSet> ReceiveOneRange(const RangeFamily& family, ByteView bytes,
                                    const IoContext& io) {
  ByteReader in(bytes);
  const uint8_t flags = in.U8();
  Datum bounds[2];
  for (const int i : {0, 1}) {
    if ((flags & (kEmptyFlag | kLowerInfiniteFlag << i)) != 0) continue;
    const ByteView bound = in.Take(in.U32BE());
    if (!in.ok()) return BadBinaryRange();
    SQL_ASSIGN_OR_RETURN(bounds[i], BinaryInput(family.subtype, bound, io));
  }
  if (!in.done()) return BadBinaryRange();
  if ((flags & kEmptyFlag) != 0) return RangeSet();
  return MakeRange(family, {RangeBound::Lower(bounds[0], (flags & kLowerInclusiveFlag) != 0),
                            RangeBound::Upper(bounds[1], (flags & kUpperInclusiveFlag) != 0)});
}

SqlResult<Datum> RangeReceive(const Type& type, std::string_view bytes, const IoContext& io) {
  ByteReader in(bytes);
  std::vector<Range> ranges;
  for (uint32_t count = IsMultirange(type) ? in.U32BE() : 1; count > 0; --count) {
    const ByteView part = in.Take(IsMultirange(type) ? in.U32BE() : bytes.size());
    SQL_ASSIGN_OR_RETURN(const RangeSet one, ReceiveOneRange(*FindRangeFamily(type), part, io));
    ranges.insert(ranges.end(), one.begin(), one.end());
  }
  if (!in.done()) return BadBinaryRange();
  return RangeDatum(NormalizeRanges(std::move(ranges)));
}

SqlStatus RangeSend(const Type& type, const Datum& value, std::string* out, const IoContext& io) {
  const RangeSet set = RangesOf(value);
  if (IsMultirange(type)) {
    PutU32BE(out, static_cast<uint32_t>(set.size()));
  } else if (set.empty()) {
    PutU8(out, kEmptyFlag);
  }
  for (const Range& range : set) {
    Bytes one;
    PutU8(&one, static_cast<uint8_t>((range.lower.inclusive() ? kLowerInclusiveFlag : 0) |
                                     (range.upper.inclusive() ? kUpperInclusiveFlag : 0) |
                                     (range.lower.infinite() ? kLowerInfiniteFlag : 0) |
                                     (range.upper.infinite() ? kUpperInfiniteFlag : 0)));
    for (const RangeBound* bound : {&range.lower, &range.upper}) {
      if (bound->infinite()) continue;
      Bytes bytes;
      SQL_RETURN_IF_ERROR(BinaryOutput(FindRangeFamily(type)->subtype, bound->value, &bytes, io));
      PutU32BE(&one, static_cast<uint32_t>(bytes.size()));
      one += bytes;
    }
    if (IsMultirange(type)) PutU32BE(out, static_cast<uint32_t>(one.size()));
    *out += one;
  }
  return {};
}

// Orders by the bounds from left to right; a set that ends first, the empty one too, comes first.
void AppendRangeKey(const Type& type, const Datum& value, std::string* out) {
  const KeyColumn column{FindRangeFamily(type)->subtype};
  for (const Range& range : RangesOf(value)) {
    for (const RangeBound* bound : {&range.lower, &range.upper}) {
      PutU8(out, static_cast<uint8_t>(bound->infinite() ? bound->side + 2 : 2));
      if (bound->infinite()) continue;
      EncodeKeyColumn(column, bound->value, out);
      PutU8(out, static_cast<uint8_t>(bound->side + 2));
    }
  }
}

// Gives the order of AppendRangeKey() without the type, for the operators of user-defined ranges.
int CompareAnyRanges(const Type&, const Datum& a, const Datum& b) {
  const RangeSet left = RangesOf(a), right = RangesOf(b);
  for (size_t i = 0; i < left.size() && i < right.size(); ++i) {
    std::weak_ordering order = left[i].lower <=> right[i].lower;
    if (std::is_eq(order)) order = left[i].upper <=> right[i].upper;
    if (std::is_neq(order)) return std::is_lt(order) ? -1 : 1;
  }
  return left.size() < right.size() ? -1 : left.size() > right.size() ? 1 : 0;
}

}  // namespace

void DefineAsRange(TypeInfo* info, char type_type, char subtype_align) {
  info->category = TypeCategory{'R'};
  info->type_type = type_type;
  info->align = subtype_align == 'd' ? 'd' : 'i';
  info->input = [](const Type& type, std::string_view text, const IoContext& io) {
    return RangeParser(type, text, io).Parse();
  };
  info->input_is_stable = [](const Type& type, std::string_view) {
    return FindType(BaseType(FindRangeFamily(type)->subtype))->input_is_stable != nullptr;
  };
  info->output = RangeOutput;
  info->receive = RangeReceive;
  info->send = RangeSend;
  CompareByKey<AppendRangeKey>(info);
}

void RegisterRangeTypes(TypeBuilder* b) {
  for (const BuiltinRange& f : BuiltinRanges()) {
    const bool wide =
        f.subtype == oid::kInt8 || f.subtype == oid::kTimestamp || f.subtype == oid::kTimestamptz;
    const char align = wide ? 'd' : 'i';
    DefineAsRange(&b->Add(f.range, f.range_array, f.range_name), 'r', align);
    DefineAsRange(&b->Add(f.multirange, f.multirange_array, f.multirange_name), 'm', align);
  }
  const std::pair<TypeOid, std::string_view> pseudo_types[] = {
      {oid::kAnyRange, "anyrange"},
      {oid::kAnyMultirange, "anymultirange"},
      {oid::kAnyCompatibleRange, "anycompatiblerange"},
      {oid::kAnyCompatibleMultirange, "anycompatiblemultirange"}};
  for (const auto& [type, name] : pseudo_types) {
    TypeInfo& info = b->Add(type, 0, name);
    info.category = TypeCategory::kPseudo;
    info.kind = DatumKind::kNull;
    info.type_type = 'p';
    info.compare = CompareAnyRanges;
    info.align = 'd';
  }
}

}  // namespace borealis::sql
