// The types text, varchar, char(n), name, "char" and bytea, and those that are plain text too.
#include "common/sql/collation.h"
#include "common/sql/session_context.h"
#include "common/sql/system/acl_text.h"
#include "common/sql/types/core_types.h"

namespace borealis::sql {
namespace {

constexpr size_t kNameBytesMax = 63;
constexpr int32_t kCharactersMax = 10485760;

int HexValue(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

SqlResult<Datum> ByteaInput(const Type&, std::string_view text, const IoContext&) {
  std::string out;
  if (text.substr(0, 2) == "\\x") {
    int high = -1;
    for (char c : text.substr(2)) {
      if (IsInputSpace(c) && high < 0) continue;
      const int v = HexValue(c);
      if (v < 0) {
        return SqlStatus("22023",
                         "invalid hexadecimal digit: \"" + std::string(1, c > 0 ? c : '?') + "\"");
      }
      if (high < 0) {
        high = v;
      } else {
        out.push_back(static_cast<char>(high << 4 | v));
        high = -1;
      }
    }
    if (high >= 0) return SqlStatus("22023", "invalid hexadecimal data: odd number of digits");
    return Datum::String(out);
  }
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\') {
      out.push_back(text[i]);
    } else if (i + 1 < text.size() && text[i + 1] == '\\') {
      out.push_back('\\');
      ++i;
    } else if (i + 3 < text.size() && text[i + 1] >= '0' && text[i + 1] <= '3' &&
               text[i + 2] >= '0' && text[i + 2] <= '7' && text[i + 3] >= '0' &&
               text[i + 3] <= '7') {
      out.push_back(static_cast<char>((text[i + 1] - '0') << 6 | (text[i + 2] - '0') << 3 |
                                      (text[i + 3] - '0')));
      i += 3;
    } else {
      return SqlStatus("22P02", "invalid input syntax for type bytea");
    }
  }
  return Datum::String(out);
}

void AppendOctalEscape(unsigned char byte, std::string* out) {
  *out += '\\';
  for (int shift = 6; shift >= 0; shift -= 3) *out += static_cast<char>('0' + (byte >> shift & 7));
}

void WriteBytea(const Type&, const Datum& value, std::string* out, const IoContext& io) {
  if (io.session == nullptr || !io.session->ByteaEscape()) {
    out->append("\\x").append(ToHex(value.string_value()));
    return;
  }
  for (char c : value.string_value()) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x20 || byte > 0x7e) {
      AppendOctalEscape(byte, out);
    } else {
      out->append(c == '\\' ? 2 : 1, c);
    }
  }
}

SqlResult<Datum> ReadString(const Type& type, std::string_view text, const IoContext&) {
  if (!IsValidText(text)) return SqlStatus("22021", "invalid byte sequence for encoding \"UTF8\"");
  return Datum::String(type.oid == oid::kName ? ClipUtf8(text, kNameBytesMax) : text);
}

void WriteString(const Type&, const Datum& value, std::string* out, const IoContext&) {
  *out += value.string_value();
}

SqlStatus SendString(const Type&, const Datum& value, std::string* out, const IoContext&) {
  *out += value.string_value();
  return {};
}

// "char" is one byte; the zero byte is held as the empty string.
SqlResult<Datum> ReadByte(const Type& type, std::string_view text, const IoContext& io) {
  if (text.size() == 4 && text[0] == '\\') {
    SqlResult<Datum> escaped = ByteaInput(type, text, io);
    if (escaped.ok() && escaped->string_value().size() == 1) {
      return escaped->string_value()[0] == '\0' ? Datum::String("") : *escaped;
    }
  }
  return Datum::String(text.substr(0, 1));
}

void DefineAsByte(TypeInfo* info) {
  DefineAsInteger(info, 1, TypeCategory::kInternal);
  info->kind = DatumKind::kString;
  info->input = ReadByte;
  info->output = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    const std::string_view byte = value.string_value();
    if (byte.empty() || static_cast<unsigned char>(byte[0]) < 0x80) {
      *out += byte;
    } else {
      AppendOctalEscape(static_cast<unsigned char>(byte[0]), out);
    }
  };
  info->receive = [](const Type&, std::string_view bytes, const IoContext&) -> SqlResult<Datum> {
    if (bytes.size() != 1) return WrongBinaryLength(bytes.size(), 1);
    return Datum::String(bytes[0] == '\0' ? "" : bytes);
  };
  info->send = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    *out += value.string_value().empty() ? '\0' : value.string_value()[0];
    return SqlStatus();
  };
}

SqlResult<int32_t> MakeLengthTypmod(const TypeInfo& type, std::span<const int32_t> modifiers) {
  if (modifiers.size() != 1) return SqlStatus("22023", "invalid type modifier");
  const std::string subject =
      std::string("length for type ") + (type.oid == oid::kVarchar ? "varchar" : "char");
  if (modifiers[0] < 1) return SqlStatus("22023", subject + " must be at least 1");
  if (modifiers[0] > kCharactersMax) {
    return SqlStatus("22023", subject + " cannot exceed " + std::to_string(kCharactersMax));
  }
  return modifiers[0] + 4;
}

SqlResult<Datum> FitLength(const Type& type, Datum value, bool explicit_cast) {
  const auto limit = static_cast<size_t>(TypmodLength(type.typmod));
  const std::string_view text = value.string_value();
  if (type.typmod < 4 || (text.size() <= limit && type.oid == oid::kVarchar)) return value;
  const size_t length = Utf8Length(text);
  if (length > limit) {
    const size_t cut = Utf8Offset(text, limit);
    if (!explicit_cast && text.find_first_not_of(' ', cut) != std::string_view::npos) {
      return SqlStatus("22001", "value too long for type " + FormatType(type));
    }
    return Datum::String(text.substr(0, cut));
  }
  if (type.oid == oid::kVarchar || length == limit) return value;
  return Datum::String(std::string(text).append(limit - length, ' '));
}

SqlResult<Datum> ReadAclItem(const Type& type, std::string_view text, const IoContext& io) {
  // The key word and the grantor are optional.
  std::string item(text);
  if (item.starts_with("group ") || item.starts_with("user ")) item.erase(0, item.find(' ') + 1);
  if (item.find('/') == std::string::npos) item += "/owner";
  SQL_RETURN_IF_ERROR(ParseAclText(item).status());
  return ReadString(type, text, io);
}

// A name is an array of 64 "char" from 0, filled up with zeros.
SqlStatus NameByte(const Datum& name, std::span<const Datum> subscripts, Datum* out) {
  const auto at = static_cast<uint64_t>(subscripts[0].int_value());
  if (subscripts.size() > 1 || at > kNameBytesMax) return {};
  *out = Datum::String(at < name.string_value().size() ? name.string_value().substr(at, 1) : "");
  return {};
}

int CompareStrings(const Type& type, const Datum& a, const Datum& b) {
  return CompareText(type.collation.get(), SignificantText(type, a), SignificantText(type, b));
}

uint64_t HashString(const Type& type, const Datum& value) {
  if (IsBytewise(type.collation.get()) || type.collation->deterministic) return HashDatum(value);
  std::string key;
  type.collation->collator->AppendSortKey(SignificantText(type, value), &key);
  return std::hash<std::string>{}(key);
}

TypeInfo& DefineAsString(TypeInfo& info, TypeCategory category) {
  info.category = category;
  info.collatable = category == TypeCategory::kString || category == TypeCategory::kInternal;
  info.input = info.receive = ReadString;
  info.output = WriteString;
  info.send = SendString;
  info.compare = CompareStrings;
  info.hash = HashString;
  info.operator_prefix = info.name;
  return info;
}

void DefineAsBounded(TypeInfo& info) {
  DefineAsString(info, TypeCategory::kString);
  info.make_typmod = MakeLengthTypmod;
  info.format_typmod = [](const TypeInfo& type, int32_t typmod) {
    if (typmod <= 4) return std::string(type.sql_name);
    return std::string(type.sql_name) + "(" + std::to_string(TypmodLength(typmod)) + ")";
  };
  info.apply_typmod = FitLength;
}

}  // namespace

std::string_view SignificantText(const Type& type, const Datum& value) {
  return type.oid == oid::kBpchar ? TrimPadding(value.string_value()) : value.string_value();
}

void RegisterCoreStringTypes(TypeBuilder* b) {
  TypeInfo& text =
      DefineAsString(b->Add(oid::kText, oid::kTextArray, "text"), TypeCategory::kString);
  text.preferred = true;
  text.operator_prefix = "text_";
  DefineAsBounded(b->Add(oid::kVarchar, oid::kVarcharArray, "varchar", "character varying"));
  DefineAsBounded(b->Add(oid::kBpchar, oid::kBpcharArray, "bpchar", "character"));
  TypeInfo& name =
      DefineAsString(b->Add(oid::kName, oid::kNameArray, "name"), TypeCategory::kString);
  name.length = 64;
  name.align = 'c';
  name.fetch_subscript = NameByte;
  DefineAsByte(&b->Add(oid::kChar, oid::kCharArray, "char", "\"char\""));
  DefineAsString(b->Add(oid::kPgNodeTree, 0, "pg_node_tree"), TypeCategory::kInternal);
  TypeInfo& acl_item =
      DefineAsString(b->Add(oid::kAclItem, oid::kAclItemArray, "aclitem"), TypeCategory::kUser);
  acl_item.length = 12;
  acl_item.input = ReadAclItem;

  TypeInfo& bytea =
      DefineAsString(b->Add(oid::kBytea, oid::kByteaArray, "bytea"), TypeCategory::kUser);
  bytea.input = ByteaInput;
  bytea.output = WriteBytea;
  bytea.receive = [](const Type&, std::string_view bytes, const IoContext&) -> SqlResult<Datum> {
    return Datum::String(bytes);
  };

  for (TypeInfo* pseudo :
       {&DefineAsString(b->Add(oid::kUnknown, 0, "unknown"), TypeCategory::kUnknown),
        &DefineAsString(b->Add(oid::kCstring, 1263, "cstring"), TypeCategory::kPseudo)}) {
    pseudo->length = -2;
    pseudo->align = 'c';
    pseudo->type_type = 'p';
  }
  TypeInfo& nothing = DefineAsString(b->Add(oid::kVoid, 0, "void"), TypeCategory::kPseudo);
  nothing.length = 4;
  nothing.by_value = true;
  nothing.type_type = 'p';
  nothing.input = [](const Type&, std::string_view, const IoContext&) -> SqlResult<Datum> {
    return Datum::String("");
  };
}

}  // namespace borealis::sql
