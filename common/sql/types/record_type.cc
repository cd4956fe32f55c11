// The formats and the order of records: the type record, composite types and tables' row types.
#include <algorithm>

#include "common/sql/types/core_types.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

SqlStatus AnonymousInput() {
  return SqlStatus("0A000", "input of anonymous composite types is not implemented");
}

// Takes one field off the front of *rest, up to its comma or parenthesis. False at the end of
// input.
bool TakeRecordField(std::string_view* rest, std::string* out) {
  bool quoted = false;
  while (!rest->empty() && (quoted || (rest->front() != ',' && rest->front() != ')'))) {
    const char c = rest->front();
    rest->remove_prefix(1);
    if (c == '\\' || (c == '"' && quoted && rest->starts_with('"'))) {
      if (rest->empty()) return false;
      *out += rest->front();
      rest->remove_prefix(1);
    } else if (c == '"') {
      quoted = !quoted;
    } else {
      *out += c;
    }
  }
  return !rest->empty();
}

SqlResult<Datum> ReadRecord(const Type& type, std::string_view text, const IoContext& io) {
  if (type.oid == oid::kRecord || type.definition == nullptr) return AnonymousInput();
  const auto malformed = [text](const char* detail) {
    return SqlStatus("22P02", "malformed record literal: \"" + std::string(text) + "\"")
        .WithDetail(detail);
  };
  std::string_view rest = TrimInputSpace(text);
  if (!rest.starts_with('(')) return malformed("Missing left parenthesis.");
  rest.remove_prefix(1);
  std::vector<Datum> values;
  for (const RecordField& field : type.definition->fields) {
    if (!values.empty()) {
      if (!rest.starts_with(',')) return malformed("Too few columns.");
      rest.remove_prefix(1);
    }
    Datum& value = values.emplace_back();
    if (rest.starts_with(',') || rest.starts_with(')')) {
      SQL_RETURN_IF_ERROR(CheckDomain(field.type, value, io));
      continue;
    }
    std::string item;
    if (!TakeRecordField(&rest, &item)) return malformed("Unexpected end of input.");
    SQL_ASSIGN_OR_RETURN(value, TextInput(field.type, item, io));
  }
  if (!rest.starts_with(')')) return malformed("Too many columns.");
  if (rest.size() > 1) return malformed("Junk after right parenthesis.");
  return Datum::Record(type.definition, std::move(values));
}

void WriteRecord(const Type& type, const Datum& value, std::string* out, const IoContext& io) {
  const TypeDefinitionPtr row = RecordFields(type, value);
  const std::vector<Datum>& values = value.record_value().fields;
  *out += '(';
  for (size_t i = 0; i < values.size(); ++i) {
    if (i > 0) *out += ',';
    if (values[i].is_null()) continue;
    const std::string item = ToText(row->fields[i].type, values[i], io);
    const bool quote =
        item.empty() || item.find_first_of("\",\\() \t\n\r\v\f") != std::string::npos;
    if (quote) *out += '"';
    for (char c : item) out->append(c == '"' || c == '\\' ? 2 : 1, c);
    if (quote) *out += '"';
  }
  *out += ')';
}

SqlResult<Datum> ReceiveRecord(const Type& type, std::string_view bytes, const IoContext& io) {
  if (type.oid == oid::kRecord || type.definition == nullptr) return AnonymousInput();
  const std::vector<RecordField>& fields = type.definition->fields;
  ByteReader in(bytes);
  if (const uint32_t count = in.U32BE(); count != fields.size()) {
    return SqlStatus("42804", "wrong number of columns: " + std::to_string(count) + ", expected " +
                                  std::to_string(fields.size()));
  }
  std::vector<Datum> values;
  for (const RecordField& field : fields) {
    const TypeOid given = in.U32BE();
    if (given != field.type.oid && field.type.definition == nullptr) {
      return SqlStatus("42804", "binary data has type " + std::to_string(given) +
                                    " instead of expected " + std::to_string(field.type.oid) +
                                    " in record column " + std::to_string(values.size() + 1));
    }
    SQL_ASSIGN_OR_RETURN(values.emplace_back(), ReceiveItem(field.type, &in, io));
  }
  if (!in.done()) return WrongBinaryLength(1, 0);
  return Datum::Record(type.definition, std::move(values));
}

SqlStatus SendRecord(const Type& type, const Datum& value, std::string* out, const IoContext& io) {
  const TypeDefinitionPtr row = RecordFields(type, value);
  PutU32BE(out, static_cast<uint32_t>(row->fields.size()));
  for (size_t i = 0; i < row->fields.size(); ++i) {
    PutU32BE(out, row->fields[i].type.oid);
    SQL_RETURN_IF_ERROR(SendItem(row->fields[i].type, value.record_value().fields[i], out, io));
  }
  return {};
}

// Null fields are equal to each other and above all values.
int CompareRecords(const Type& type, const Datum& a, const Datum& b) {
  const TypeDefinitionPtr left = RecordFields(type, a), right = RecordFields(type, b);
  const size_t count = std::min(left->fields.size(), right->fields.size());
  for (size_t i = 0; i < count; ++i) {
    const Datum &x = a.record_value().fields[i], &y = b.record_value().fields[i];
    // One type's order must not be applied to the bytes of another.
    const bool same = left->fields[i].type.oid == right->fields[i].type.oid;
    const int order = CompareForSort(same ? left->fields[i].type : Type{}, x, y, false, false);
    if (order != 0) return order;
  }
  return left->fields.size() > count ? 1 : right->fields.size() > count ? -1 : 0;
}

uint64_t HashRecord(const Type& type, const Datum& value) {
  const TypeDefinitionPtr row = RecordFields(type, value);
  uint64_t hash = 19;
  for (size_t i = 0; i < row->fields.size(); ++i) {
    hash = hash * 31 + HashDatum(row->fields[i].type, value.record_value().fields[i]);
  }
  return hash;
}

}  // namespace

void DefineAsRecord(TypeInfo* type) {
  const bool anonymous = type->oid == oid::kRecord;
  type->category = anonymous ? TypeCategory::kPseudo : TypeCategory::kComposite;
  type->type_type = anonymous ? 'p' : 'c';
  type->kind = DatumKind::kRecord;
  type->align = 'd';
  type->input = ReadRecord;
  type->output = WriteRecord;
  type->receive = ReceiveRecord;
  type->send = SendRecord;
  type->compare = CompareRecords;
  type->hash = HashRecord;
  if (anonymous) return;
  type->input_is_stable = [](const Type& row, std::string_view) { return HasStableLiterals(row); };
}

void RegisterCoreRecordType(TypeBuilder* b) {
  DefineAsRecord(&b->Add(oid::kRecord, oid::kRecordArray, "record"));
}

}  // namespace borealis::sql
