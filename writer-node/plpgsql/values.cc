#include "writer-node/plpgsql/values.h"

#include <algorithm>
#include <utility>

#include "common/sql/coerce.h"
#include "common/sql/functions_internal.h"

namespace borealis::plpgsql {
namespace {

// All integer types are held alike, so such a cast changes nothing.
bool WidensInteger(sql::TypeOid from, sql::TypeOid to) {
  namespace oid = sql::oid;
  return (from == oid::kInt4 && to == oid::kInt8) ||
         (from == oid::kInt2 && (to == oid::kInt4 || to == oid::kInt8));
}

SqlResult<sql::ExprPtr> MakeCast(const sql::Type& from, const sql::Type& to) {
  sql::ExprPtr value = sql::MakeColumn(0, from);
  if (from.oid != sql::oid::kUnknown && sql::CanCoerce(from, to, sql::CastContext::kAssignment)) {
    return sql::Coerce(std::move(value), to, sql::CastContext::kAssignment);
  }
  // The conversion through text passes a null on, so a domain's check comes after it.
  sql::Type base = sql::BaseType(to);
  base.typmod = -1;
  return sql::Coerce(sql::MakeUnary(sql::ExprKind::kIoCast, std::move(value), base), to,
                     sql::CastContext::kAssignment);
}

}  // namespace

SqlStatus Converter::ConvertRecord(const sql::Type& from, const sql::Type& to,
                                   sql::EvalContext& eval, Datum* value) {
  const sql::TypeDefinitionPtr given = sql::RecordFields(from, *value);
  const sql::TypeDefinitionPtr& wanted = sql::BaseType(to).definition;
  if (wanted == nullptr || wanted == given) {
    if (value->record_value().definition == nullptr)
      *value = Datum::Record(given, value->record_value().fields);
    return {};
  }
  std::vector<Datum> fields = value->record_value().fields;
  fields.resize(wanted->fields.size());
  for (size_t i = 0; i < fields.size(); ++i) {
    const sql::Type source =
        i < given->fields.size() ? given->fields[i].type : sql::Type{sql::oid::kText};
    SQL_RETURN_IF_ERROR(Convert(source, wanted->fields[i].type, eval, &fields[i]));
  }
  *value = Datum::Record(wanted, std::move(fields));
  return {};
}

SqlStatus Converter::ConvertOther(const sql::Type& from, const sql::Type& to,
                                  sql::EvalContext& eval, Datum* value) {
  if (WidensInteger(from.oid, to.oid)) return {};
  if (sql::IsRecordType(to) && (value->is_null() || value->kind() == sql::DatumKind::kRecord)) {
    if (!value->is_null()) SQL_RETURN_IF_ERROR(ConvertRecord(from, to, eval, value));
    return from.oid == to.oid ? SqlStatus() : sql::CheckDomain(to, *value, sql::IoOf(eval));
  }
  if (to.oid == sql::oid::kRecord)
    return {"42804", "cannot assign non-composite value to a record variable"};
  if (from.oid == to.oid && (to.typmod < 0 || from.typmod == to.typmod)) return {};
  // Anonymous records share one OID, so a cast from one of them cannot be kept.
  const bool anonymous = from.oid == sql::oid::kRecord || from.oid == sql::oid::kRecordArray;
  sql::ExprPtr single;
  sql::ExprPtr& cast = anonymous ? single : casts_[{from.oid, to.oid, to.typmod}];
  if (cast == nullptr) {
    sql::Type source = from;
    source.typmod = -1;
    SQL_ASSIGN_OR_RETURN(cast, MakeCast(source, to));
  }
  const Datum input = std::move(*value);
  return sql::EvalInto(*cast, eval, &input, value);
}

sql::Type ActualType(const sql::Type& declared, const Datum& value) {
  if (declared.oid != sql::oid::kRecord || value.is_null()) return declared;
  sql::TypeDefinitionPtr definition = sql::RecordFields(declared, value);
  return {definition->oid, -1, definition};
}

bool SameLayout(const sql::Type& a, const sql::Type& b) {
  if (a.oid != b.oid) return false;
  if (a.definition == b.definition) return true;
  if (a.definition == nullptr || b.definition == nullptr) return false;
  return std::ranges::equal(a.definition->fields, b.definition->fields,
                            [](const sql::RecordField& x, const sql::RecordField& y) {
                              return x.name == y.name && x.type.typmod == y.type.typmod &&
                                     SameLayout(x.type, y.type);
                            });
}

sql::Type RecordTypeOf(std::span<const planner::OutputColumn> columns) {
  std::vector<sql::RecordField> fields;
  fields.reserve(columns.size());
  for (const planner::OutputColumn& column : columns) fields.push_back({column.name, column.type});
  return sql::MakeRecordType(std::move(fields));
}

SqlStatus CheckSameFields(const std::vector<sql::RecordField>& given,
                          const std::vector<sql::RecordField>& wanted, std::string_view message) {
  const auto mismatch = [message](std::string detail) {
    return SqlStatus("42804", std::string(message)).WithDetail(std::move(detail));
  };
  for (size_t i = 0; i < std::min(given.size(), wanted.size()); ++i) {
    const sql::Type &a = given[i].type, &b = wanted[i].type;
    if (a.oid == b.oid && (b.typmod < 0 || a.typmod == b.typmod)) continue;
    return mismatch("Returned type " + sql::FormatType(a) + " does not match expected type " +
                    sql::FormatType(b) + " in column " + std::to_string(i + 1) + ".");
  }
  if (given.size() == wanted.size()) return {};
  return mismatch("Number of returned columns (" + std::to_string(given.size()) +
                  ") does not match expected column count (" + std::to_string(wanted.size()) +
                  ").");
}

}  // namespace borealis::plpgsql
