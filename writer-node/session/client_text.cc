#include "writer-node/session/client_text.h"

#include <algorithm>

#include "writer-node/executor/binary_text.h"

namespace borealis::session {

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
  if (format == pgwire::Format::kBinary)
    return executor::ReadBinaryValue(encoding, type, bytes, io);
  std::string buffer;
  SQL_ASSIGN_OR_RETURN(bytes, FromClient(encoding, bytes, &buffer));
  return sql::TextInput(type, bytes, io);
}

sql::SqlStatus AppendClientValue(const sql::Encoding& encoding, const sql::Type& type,
                                 pgwire::Format format, const sql::Datum& value,
                                 const sql::IoContext& io, std::string* out) {
  if (format == pgwire::Format::kBinary) {
    return executor::AppendBinaryValue(encoding, type, value, io, out);
  }
  const size_t start = out->size();
  sql::TextOutput(type, value, out, io);
  if (!sql::NeedsConversion(encoding)) return {};
  const std::string text = out->substr(start);
  out->resize(start);
  return sql::ConvertFromUtf8(encoding, text, out);
}

}  // namespace borealis::session
