#include "common/sql/io.h"

#include <algorithm>

#include "common/sql/keywords.h"
#include "common/sql/long_work.h"
#include "common/sql/text/plain_text.h"
#include "common/sql/types/core_types.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

using ReadFunction = SqlResult<Datum> (*)(const Type&, std::string_view, const IoContext&);

SqlResult<Datum> ReadValue(ReadFunction TypeInfo::*format, const Type& type, std::string_view data,
                           const IoContext& io) {
  const Type& base = BaseType(type);
  const TypeInfo* info = FindType(base);
  if (info == nullptr || info->*format == nullptr) {
    return SqlStatus("0A000", "cannot accept a value of type " + TypeName(type));
  }
  const auto read = [&] { return (info->*format)(base, data, io); };
  constexpr size_t kUnwatchedBytesMax = 256;
  SqlResult<Datum> value =
      data.size() <= kUnwatchedBytesMax ? read() : ComputeLong(data.size(), read);
  if (value.ok() && base.typmod >= 0 && info->kind != DatumKind::kArray) {
    value = ApplyTypmod(base, std::move(value).value(), false);
  }
  if (value.ok() && &base != &type) SQL_RETURN_IF_ERROR(CheckDomain(type, *value, io));
  return value;
}

// Returns the definition to write `value` by, which is that of its kind if `type` does not fit.
const TypeInfo& WriterOf(const Type& type, const Datum& value) {
  const TypeInfo* info = FindType(type);
  if (info != nullptr && info->kind == value.kind() && info->output != nullptr) return *info;
  return *FindType(TypeOfKind(value.kind()));
}

}  // namespace

SqlResult<Datum> TextInput(const Type& type, std::string_view text, const IoContext& io) {
  return ReadValue(&TypeInfo::input, type, text, io);
}

SqlResult<Datum> BinaryInput(const Type& type, ByteView bytes, const IoContext& io) {
  return ReadValue(&TypeInfo::receive, type, bytes, io);
}

void TextOutput(const Type& type, const Datum& value, std::string* out, const IoContext& io) {
  if (value.is_null()) return;
  const Type& base = BaseType(type);
  WriterOf(base, value).output(base, value, out, io);
}

std::string ToText(const Type& type, const Datum& value, const IoContext& io) {
  std::string out;
  TextOutput(type, value, &out, io);
  return out;
}

SqlStatus BinaryOutput(const Type& type, const Datum& value, Bytes* out, const IoContext& io) {
  if (value.is_null()) return {};
  const Type& base = BaseType(type);
  const TypeInfo* info = FindType(base);
  if (info == nullptr || info->send == nullptr || info->kind != value.kind()) {
    return SqlStatus("42883", "no binary output function available for type " + TypeName(type));
  }
  return info->send(base, value, out, io);
}

SqlResult<Datum> ApplyTypmod(const Type& type, Datum value, bool explicit_cast) {
  if (value.is_null() || type.typmod < 0) return value;
  const TypeInfo* info = FindType(type);
  if (info == nullptr || info->apply_typmod == nullptr) return value;
  return info->apply_typmod(type, std::move(value), explicit_cast);
}

SqlResult<Datum> ReceiveItem(const Type& type, ByteReader* in, const IoContext& io) {
  const uint32_t length = in->U32BE();
  if (length == UINT32_MAX) {
    SQL_RETURN_IF_ERROR(CheckDomain(type, Datum(), io));
    return Datum();
  }
  const ByteView bytes = in->Take(length);
  if (!in->ok()) return SqlStatus("22P03", "insufficient data left in message");
  return BinaryInput(type, bytes, io);
}

SqlStatus SendItem(const Type& type, const Datum& value, std::string* out, const IoContext& io) {
  const size_t start = out->size();
  PutU32BE(out, UINT32_MAX);
  if (value.is_null()) return {};
  SQL_RETURN_IF_ERROR(BinaryOutput(type, value, out, io));
  SetU32(out->data() + start, __builtin_bswap32(static_cast<uint32_t>(out->size() - start - 4)));
  return {};
}

bool IsStableLiteral(const Type& type, std::string_view text) {
  const Type& base = BaseType(type);
  const TypeInfo* info = FindType(base);
  return info != nullptr && info->input_is_stable != nullptr && info->input_is_stable(base, text);
}

bool HasStableLiterals(const Type& type) {
  if (IsArrayType(type)) return HasStableLiterals(ElementType(type));
  if (const std::vector<RecordField>* fields = FieldsOf(type)) {
    return std::any_of(fields->begin(), fields->end(),
                       [](const RecordField& field) { return HasStableLiterals(field.type); });
  }
  const TypeInfo* info = FindType(BaseType(type));
  return info != nullptr && info->input_is_stable != nullptr;
}

SqlStatus InvalidInput(std::string_view type, std::string_view text) {
  return SqlStatus("22P02", "invalid input syntax for type " + std::string(type) + ": \"" +
                                std::string(text) + "\"");
}

SqlStatus WrongBinaryLength(size_t actual, size_t expected) {
  return SqlStatus("22P03", actual < expected ? "insufficient data left in message"
                                              : "incorrect binary data format");
}

bool IsInputSpace(char c) {
  return c == ' ' || (c >= '\t' && c <= '\r');
}

std::string_view TrimInputSpace(std::string_view text) {
  while (!text.empty() && IsInputSpace(text.front())) text.remove_prefix(1);
  while (!text.empty() && IsInputSpace(text.back())) text.remove_suffix(1);
  return text;
}

std::string_view TrimPadding(std::string_view text) {
  return text.substr(0, text.find_last_not_of(' ') + 1);
}

bool EqualsWord(std::string_view text, std::string_view lower_case_word) {
  return std::equal(
      text.begin(), text.end(), lower_case_word.begin(), lower_case_word.end(),
      [](char c, char lower) { return (c >= 'A' && c <= 'Z' ? c + 32 : c) == lower; });
}

void AppendBigEndian(uint64_t value, int bytes, std::string* out) {
  for (int i = bytes; i-- > 0;) out->push_back(static_cast<char>(value >> (i * 8)));
}

int64_t ReadBigEndian(std::string_view bytes, bool is_signed) {
  uint64_t value = 0;
  for (char c : bytes) value = value << 8 | static_cast<uint8_t>(c);
  const size_t shift = is_signed ? 64 - bytes.size() * 8 : 0;
  return static_cast<int64_t>(value << shift) >> shift;
}

size_t Utf8Length(std::string_view text) {
  size_t n = PlainPrefixLength(text);
  for (char c : text.substr(n)) n += (static_cast<unsigned char>(c) & 0xC0) != 0x80;
  return n;
}

size_t Utf8Offset(std::string_view text, size_t characters) {
  size_t at = 0;
  for (; at < text.size(); ++at) {
    if ((static_cast<unsigned char>(text[at]) & 0xC0) == 0x80) continue;
    if (characters-- == 0) return at;
  }
  return at;
}

std::string_view ClipUtf8(std::string_view text, size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  while (bytes_max > 0 && (static_cast<unsigned char>(text[bytes_max]) & 0xC0) == 0x80) --bytes_max;
  return text.substr(0, bytes_max);
}

bool IsValidText(std::string_view text) {
  for (size_t i = 0; i < text.size();) {
    const auto c = static_cast<unsigned char>(text[i]);
    if (c == 0) return false;
    if (c < 0x80) {
      i += PlainPrefixLength(text.substr(i));
      continue;
    }
    const int extra = c >= 0xF0 && c <= 0xF4  ? 3
                      : c >= 0xE0 && c < 0xF0 ? 2
                      : c >= 0xC2 && c < 0xE0 ? 1
                                              : 0;
    if (extra == 0 || i + extra >= text.size()) return false;
    for (int k = 1; k <= extra; ++k) {
      if ((static_cast<unsigned char>(text[i + k]) & 0xC0) != 0x80) return false;
    }
    const auto second = static_cast<unsigned char>(text[i + 1]);
    if ((c == 0xE0 && second < 0xA0) || (c == 0xED && second > 0x9F) ||
        (c == 0xF0 && second < 0x90) || (c == 0xF4 && second > 0x8F)) {
      return false;
    }
    i += extra + 1;
  }
  return true;
}

std::string QuoteIdentifier(std::string_view name) {
  bool plain = !name.empty() && ((name[0] >= 'a' && name[0] <= 'z') || name[0] == '_');
  for (char c : name) {
    plain = plain && ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_');
  }
  if (plain && !NeedsQuotes(name)) return std::string(name);
  std::string out = "\"";
  for (char c : name) {
    if (c == '"') out += '"';
    out += c;
  }
  return out + "\"";
}

std::string QuoteLiteral(std::string_view text) {
  std::string out = text.find('\\') == std::string_view::npos ? "'" : "E'";
  for (char c : text) {
    if (c == '\'' || c == '\\') out += c;
    out += c;
  }
  return out + "'";
}

}  // namespace borealis::sql
