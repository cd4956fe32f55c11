#include "writer-node/session/client_text.h"

#include <algorithm>

namespace borealis::session {
namespace {

// Returns whether the type's binary format is text, apart from a leading version byte.
bool IsSentAsText(const sql::Type& type) {
  const sql::Type& base = sql::BaseType(type);
  const sql::TypeInfo* info = sql::FindType(base);
  if (info == nullptr) return false;
  return info->category == sql::TypeCategory::kString ||
         info->category == sql::TypeCategory::kEnum || base.oid == sql::oid::kUnknown ||
         base.oid == sql::oid::kJson || base.oid == sql::oid::kJsonb ||
         base.oid == sql::oid::kJsonpath;
}

// Text inside an array or a record has a length before it, which a conversion would make wrong.
sql::SqlStatus RefuseNestedText(const sql::Encoding& encoding, const sql::Type& type) {
  const sql::Type element = sql::IsArrayType(type) ? sql::ElementType(type) : type;
  if (!sql::IsRecordType(element) && !IsSentAsText(element)) return {};
  return sql::FeatureNotSupported("the binary format of " + sql::TypeName(type) +
                                  " with client_encoding " + std::string(encoding.name));
}

}  // namespace

sql::SqlResult<std::string_view> FromClient(const sql::Encoding& encoding, std::string_view bytes,
                                            std::string* buffer) {
  if (!sql::NeedsConversion(encoding) && pgwire::ValidUtf8(bytes)) return bytes;
  buffer->clear();
  SQL_RETURN_IF_ERROR(sql::ConvertToUtf8(encoding, bytes, buffer));
  return std::string_view(*buffer);
}

std::string ToClientLossy(const sql::Encoding& encoding, std::string_view text) {
  if (!sql::NeedsConversion(encoding)) return std::string(text);
  std::string out;
  if (sql::ConvertFromUtf8(encoding, text, &out).ok()) return out;
  out.clear();
  while (!text.empty()) {
    const size_t size = std::clamp<size_t>(sql::Utf8Offset(text, 1), 1, text.size());
    if (!sql::ConvertFromUtf8(encoding, text.substr(0, size), &out).ok()) out += '?';
    text.remove_prefix(size);
  }
  return out;
}

pgwire::ErrorFields ToClient(const sql::Encoding& encoding, pgwire::ErrorFields fields) {
  if (!sql::NeedsConversion(encoding)) return fields;
  for (std::string* text :
       {&fields.message, &fields.detail, &fields.hint, &fields.where, &fields.schema, &fields.table,
        &fields.column, &fields.data_type, &fields.constraint}) {
    *text = ToClientLossy(encoding, *text);
  }
  return fields;
}

sql::SqlResult<sql::Datum> ReadClientValue(const sql::Encoding& encoding, const sql::Type& type,
                                           pgwire::Format format, std::string_view bytes,
                                           const sql::IoContext& io) {
  const bool text = format == pgwire::Format::kText;
  std::string buffer;
  if (text || (sql::NeedsConversion(encoding) && IsSentAsText(type))) {
    SQL_ASSIGN_OR_RETURN(bytes, FromClient(encoding, bytes, &buffer));
  } else if (sql::NeedsConversion(encoding)) {
    SQL_RETURN_IF_ERROR(RefuseNestedText(encoding, type));
  }
  return text ? sql::TextInput(type, bytes, io) : sql::BinaryInput(type, bytes, io);
}

sql::SqlStatus AppendClientValue(const sql::Encoding& encoding, const sql::Type& type,
                                 pgwire::Format format, const sql::Datum& value,
                                 const sql::IoContext& io, std::string* out) {
  const size_t start = out->size();
  if (format == pgwire::Format::kText) {
    sql::TextOutput(type, value, out, io);
  } else {
    SQL_RETURN_IF_ERROR(sql::BinaryOutput(type, value, out, io));
  }
  if (!sql::NeedsConversion(encoding)) return {};
  if (format == pgwire::Format::kBinary && !IsSentAsText(type))
    return RefuseNestedText(encoding, type);
  const std::string text = out->substr(start);
  out->resize(start);
  return sql::ConvertFromUtf8(encoding, text, out);
}

}  // namespace borealis::session
