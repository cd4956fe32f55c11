#include "common/sql/search/tsvector.h"

#include <algorithm>

#include "common/sql/functions_internal.h"
#include "common/sql/text/ascii.h"
#include "common/sql/types/compare_by_key.h"

namespace borealis::sql {
namespace {

// Packs a position as the binary format and the stored form both hold it.
uint16_t PackTsPosition(TsPosition p) {
  return static_cast<uint16_t>(p.weight << 14 | p.position);
}

TsPosition UnpackTsPosition(uint16_t packed) {
  return {static_cast<uint16_t>(packed & kTsPositionMax), static_cast<uint8_t>(packed >> 14)};
}

// Of equal positions the one with the highest weight stays.
void NormalizeTsPositions(std::vector<TsPosition>* positions) {
  std::sort(positions->begin(), positions->end(), [](TsPosition a, TsPosition b) {
    return a.position != b.position ? a.position < b.position : a.weight > b.weight;
  });
  const auto same = [](TsPosition a, TsPosition b) { return a.position == b.position; };
  positions->erase(std::unique(positions->begin(), positions->end(), same), positions->end());
  positions->resize(std::min(positions->size(), kTsPositionsPerLexemeMax));
}

// Reads the list after a lexeme's colon, such as "1,4A".
SqlStatus ReadTsPositions(std::string_view text, std::string_view* rest, TsLexeme* lexeme) {
  const auto error = [text](const std::string& what) {
    return SqlStatus("42601", what + " in tsvector: \"" + std::string(text) + "\"");
  };
  do {
    rest->remove_prefix(1);
    if (rest->empty() || !ascii::IsDigit(rest->front())) return error("syntax error");
    int position = 0, weight = -1;
    for (; !rest->empty() && ascii::IsDigit(rest->front()); rest->remove_prefix(1)) {
      position = std::min(position * 10 + (rest->front() - '0'), kTsPositionMax);
    }
    if (position == 0) return error("wrong position info");
    if (!rest->empty()) weight = rest->front() == '*' ? 3 : TsWeightOfLetter(rest->front());
    if (weight >= 0) rest->remove_prefix(1);
    lexeme->positions.push_back(
        {static_cast<uint16_t>(position), static_cast<uint8_t>(std::max(weight, 0))});
  } while (rest->starts_with(','));
  return rest->empty() || ascii::IsSpace(rest->front()) ? SqlStatus() : error("syntax error");
}

SqlResult<Datum> TsVectorInput(const Type&, std::string_view text, const IoContext&) {
  std::vector<TsLexeme> lexemes;
  for (std::string_view rest = text; !rest.empty();) {
    if (ascii::IsSpace(rest.front())) {
      rest.remove_prefix(1);
      continue;
    }
    TsLexeme& lexeme = lexemes.emplace_back();
    if (!ReadTsLexeme(&rest, "", &lexeme.text)) {
      return SqlStatus("42601", "syntax error in tsvector: \"" + std::string(text) + "\"");
    }
    if (rest.starts_with(':')) SQL_RETURN_IF_ERROR(ReadTsPositions(text, &rest, &lexeme));
  }
  return MakeTsVector(std::move(lexemes));
}

void TsVectorOutput(const Type&, const Datum& value, std::string* out, const IoContext&) {
  const char* separator = "";
  for (const TsLexeme& lexeme : TsVectorOf(value)) {
    *out += std::exchange(separator, " ");
    AppendQuotedTsLexeme(lexeme.text, out);
    for (const TsPosition& p : lexeme.positions) {
      *out += (&p == lexeme.positions.data() ? ":" : ",") + std::to_string(p.position);
      if (p.weight > 0) *out += TsWeightLetter(p.weight);
    }
  }
}

SqlResult<Datum> TsVectorReceive(const Type&, std::string_view bytes, const IoContext&) {
  ByteReader in(bytes);
  std::vector<TsLexeme> lexemes;
  for (uint32_t count = in.U32BE(); count > 0 && in.ok(); --count) {
    TsLexeme& lexeme = lexemes.emplace_back();
    while (const uint8_t byte = in.U8()) lexeme.text += static_cast<char>(byte);
    if (lexeme.text.empty() || !IsValidText(lexeme.text)) in.Fail();
    for (uint16_t n = __builtin_bswap16(in.U16()); n > 0 && in.ok(); --n) {
      lexeme.positions.push_back(UnpackTsPosition(__builtin_bswap16(in.U16())));
    }
  }
  if (!in.done()) return SqlStatus("22P03", "incorrect binary data format in a tsvector");
  return MakeTsVector(std::move(lexemes));
}

SqlStatus TsVectorSend(const Type&, const Datum& value, std::string* out, const IoContext&) {
  const TsVector vector = TsVectorOf(value);
  PutU32BE(out, static_cast<uint32_t>(vector.size()));
  for (const TsLexeme& lexeme : vector) {
    *out += lexeme.text + '\0';
    PutU16(out, __builtin_bswap16(static_cast<uint16_t>(lexeme.positions.size())));
    for (const TsPosition p : lexeme.positions) PutU16(out, __builtin_bswap16(PackTsPosition(p)));
  }
  return {};
}

// Follows PostgreSQL's order, which begins with the size of its own stored form.
void AppendTsVectorKey(const Type&, const Datum& value, std::string* out) {
  const TsVector vector = TsVectorOf(value);
  size_t size = 4 * vector.size();
  std::string entries;
  for (const TsLexeme& lexeme : vector) {
    size += lexeme.text.size();
    if (!lexeme.positions.empty()) size += size % 2 + 2 * (lexeme.positions.size() + 1);
    PutU8(&entries, lexeme.positions.empty() ? 1 : 0);
    entries += lexeme.text + '\0';
    PutU32BE(&entries, ~static_cast<uint32_t>(lexeme.positions.size()));
    for (const TsPosition p : lexeme.positions) {
      PutU32BE(&entries, ~static_cast<uint32_t>(p.position << 2 | p.weight));
    }
  }
  PutU32BE(out, static_cast<uint32_t>(size));
  PutU32BE(out, static_cast<uint32_t>(vector.size()));
  *out += entries;
}

}  // namespace

int TsWeightOfLetter(char letter) {
  const char lower = ascii::Lower(letter);
  return lower >= 'a' && lower <= 'd' ? 'd' - lower : -1;
}

SqlResult<Datum> MakeTsVector(std::vector<TsLexeme> lexemes) {
  std::sort(lexemes.begin(), lexemes.end(),
            [](const TsLexeme& a, const TsLexeme& b) { return a.text < b.text; });
  Bytes bytes;
  for (size_t i = 0; i < lexemes.size();) {
    TsLexeme& lexeme = lexemes[i];
    for (++i; i < lexemes.size() && lexemes[i].text == lexeme.text; ++i) {
      const std::vector<TsPosition>& more = lexemes[i].positions;
      lexeme.positions.insert(lexeme.positions.end(), more.begin(), more.end());
    }
    if (lexeme.text.size() > kTsLexemeBytesMax) {
      return SqlStatus("54000", "word is too long (" + std::to_string(lexeme.text.size()) +
                                    " bytes, max 2046 bytes)");
    }
    NormalizeTsPositions(&lexeme.positions);
    PutVarint(&bytes, lexeme.text.size());
    bytes += lexeme.text;
    PutVarint(&bytes, lexeme.positions.size());
    for (const TsPosition p : lexeme.positions) PutU16(&bytes, PackTsPosition(p));
  }
  // The limit leaves room for the lengths, which PostgreSQL does not count.
  if (bytes.size() > kTsValueBytesMax + 3 * lexemes.size()) {
    return SqlStatus("54000", "string is too long for tsvector (" + std::to_string(bytes.size()) +
                                  " bytes, max 1048575 bytes)");
  }
  return Datum::String(bytes);
}

TsVector TsVectorOf(const Datum& value) {
  TsVector vector;
  for (ByteReader in(value.string_value()); in.left() > 0;) {
    TsLexeme lexeme{std::string(in.Take(in.Varint()))};
    for (uint64_t n = in.Varint(); n > 0 && in.ok(); --n) {
      lexeme.positions.push_back(UnpackTsPosition(in.U16()));
    }
    if (!in.ok()) break;
    vector.push_back(std::move(lexeme));
  }
  return vector;
}

std::span<const TsLexeme> FindTsLexemes(const TsVector& vector, std::string_view text,
                                        bool prefix) {
  const auto first = std::partition_point(vector.begin(), vector.end(),
                                          [text](const TsLexeme& l) { return l.text < text; });
  return {first, std::partition_point(first, vector.end(), [=](const TsLexeme& l) {
            return prefix ? l.text.starts_with(text) : l.text == text;
          })};
}

bool ReadTsLexeme(std::string_view* rest, std::string_view delimiters, std::string* out) {
  const bool quoted = rest->starts_with('\'');
  if (quoted) rest->remove_prefix(1);
  for (; !rest->empty(); rest->remove_prefix(1)) {
    const char c = rest->front();
    if (c == '\\' || (quoted && rest->starts_with("''"))) {
      rest->remove_prefix(1);
      if (rest->empty()) return false;
    } else if (quoted && c == '\'') {
      rest->remove_prefix(1);
      return !out->empty();
    } else if (!quoted && (ascii::IsSpace(c) || (c == ':' && !out->empty()) ||
                           delimiters.find(c) != std::string_view::npos)) {
      break;
    }
    *out += rest->front();
  }
  return !quoted && !out->empty();
}

void AppendQuotedTsLexeme(std::string_view text, std::string* out) {
  *out += '\'';
  for (const char c : text) out->append(c == '\'' || c == '\\' ? 2 : 1, c);
  *out += '\'';
}

void RegisterTsVectorType(TypeBuilder* b) {
  TypeInfo& info = b->Add(oid::kTsvector, 3643, "tsvector");
  info.input = TsVectorInput;
  info.output = TsVectorOutput;
  info.receive = TsVectorReceive;
  info.send = TsVectorSend;
  CompareByKey<AppendTsVectorKey>(&info);
}

}  // namespace borealis::sql
