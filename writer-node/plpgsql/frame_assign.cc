// Assigns to variables and to their parts.
//
// An array or record that only its variable holds is changed in place. Otherwise a loop that fills
// an array would take time in the square of its length.
#include <algorithm>
#include <utility>

#include "common/sql/arrays.h"
#include "common/sql/functions_internal.h"
#include "common/sql/geometry/shapes.h"
#include "common/sql/long_work.h"
#include "writer-node/plpgsql/frame.h"

namespace borealis::plpgsql {
namespace {

// Returns the place of an element that is there, or comes next, in an unshared array of one
// dimension; null in all other cases.
Datum* PlaceInArray(Datum* array, int64_t subscript) {
  sql::ArrayValue* value = array->unshared_array();
  if (value == nullptr || value->rank() != 1) return nullptr;
  const int64_t at = subscript - value->dimension(0).lower;
  if (at < 0 || at > std::ssize(value->elements)) return nullptr;
  if (at < std::ssize(value->elements)) return &value->elements[static_cast<size_t>(at)];
  if (value->elements.size() >= sql::kArrayElementsMax || subscript >= INT32_MAX) return nullptr;
  if (!value->shape.empty()) ++value->shape[0].length;
  return &value->elements.emplace_back();
}

SqlStatus NullSubscript() {
  return {"22004", "array subscript in assignment must not be null"};
}

}  // namespace

SqlStatus Frame::Store(const Target& target, Datum value, const sql::Type& type) {
  const auto slot = static_cast<size_t>(target.variable);
  const Variable& variable = program_.variables[slot];
  const sql::Type& declared = instance_.types[slot];
  if (target.path.empty()) {
    SQL_RETURN_IF_ERROR(instance_.converter.Convert(type, declared, eval_, &value));
    if (variable.not_null && value.is_null())
      return {"22004", "null value cannot be assigned to variable \"" + variable.name +
                           "\" declared NOT NULL"};
    values_[slot] = std::move(value);
    return {};
  }
  return StorePart(target.path, variable.name, ActualType(declared, values_[slot]),
                   {std::move(value), type}, &values_[slot]);
}

// Leaves *container as it is if it fails, since a handler may go on with the variable.
SqlStatus Frame::StorePart(std::span<const Step> path, const std::string& name,
                           const sql::Type& type, Value value, Datum* container) {
  if (path.empty()) {
    SQL_RETURN_IF_ERROR(instance_.converter.Convert(value.type, type, eval_, &value.datum));
    *container = std::move(value.datum);
    return {};
  }
  if (type.definition != nullptr && type.definition->is_domain()) {
    Datum changed = *container;
    SQL_RETURN_IF_ERROR(StorePart(path, name, sql::BaseType(type), std::move(value), &changed));
    SQL_RETURN_IF_ERROR(sql::CheckDomain(type, changed, sql::IoOf(eval_)));
    *container = std::move(changed);
    return {};
  }
  if (path[0].subscripts.empty()) return StoreField(path, name, type, std::move(value), container);
  const bool slices = std::ranges::any_of(path[0].subscripts, &Subscript::is_slice);
  if (sql::IsArrayType(type) && !slices)
    return StoreElement(path, type, std::move(value), container);
  if (path.size() > 1)
    return sql::FeatureNotSupported("an assignment to a field after such a subscript");
  if (sql::IsArrayType(type)) return StoreSlice(path[0], type, std::move(value), container);
  if (sql::FindType(type)->assign_subscript != nullptr && !slices)
    return StoreByKeys(path[0], type, std::move(value), container);
  return {"42804", "cannot subscript type " + sql::TypeName(type) +
                       " because it does not support subscripting"};
}

SqlStatus Frame::StoreField(std::span<const Step> path, const std::string& name,
                            const sql::Type& type, Value value, Datum* record) {
  const std::string& field = path[0].field;
  if (!sql::IsRecordType(type)) {
    return {"42804", "cannot assign to field \"" + field + "\" of column \"" + name +
                         "\" because its type " + sql::TypeName(type) + " is not a composite type"};
  }
  const std::vector<sql::RecordField>* fields = sql::FieldsOf(type);
  if (fields == nullptr) {
    return SqlStatus("55000", "record \"" + name + "\" is not assigned yet")
        .WithDetail("The tuple structure of a not-yet-assigned record is indeterminate.");
  }
  const auto found = std::ranges::find(*fields, field, &sql::RecordField::name);
  if (found == fields->end())
    return {"42703", "record \"" + name + "\" has no field \"" + field + "\""};
  const auto position = static_cast<size_t>(found - fields->begin());
  // A longer path has subscripts to evaluate, which may read the record.
  sql::RecordValue* own =
      path.size() == 1 && !record->is_null() ? record->unshared_record() : nullptr;
  if (own != nullptr && own->definition == type.definition && position < own->fields.size()) {
    return StorePart({}, field, found->type, std::move(value), &own->fields[position]);
  }
  std::vector<Datum> changed =
      record->is_null() ? std::vector<Datum>() : record->record_value().fields;
  changed.resize(fields->size());
  SQL_RETURN_IF_ERROR(
      StorePart(path.subspan(1), field, found->type, std::move(value), &changed[position]));
  *record = Datum::Record(type.definition, std::move(changed));
  return {};
}

SqlStatus Frame::StoreElement(std::span<const Step> path, const sql::Type& type, Value value,
                              Datum* array) {
  if (path[0].subscripts.size() > sql::kArrayDimensionsMax)
    return {"54000", "number of array dimensions exceeds the maximum allowed (6)"};
  std::vector<Datum> subscripts;
  for (const Subscript& subscript : path[0].subscripts) {
    SQL_ASSIGN_OR_RETURN(subscripts.emplace_back(),
                         EvaluateAs(*subscript.upper, {sql::oid::kInt4}));
    if (subscripts.back().is_null()) return NullSubscript();
  }
  const sql::Type element_type = sql::ElementType(type);
  Datum element = path.size() > 1 && !array->is_null()
                      ? sql::ArrayElement(array->array_value(), subscripts)
                      : Datum();
  SQL_RETURN_IF_ERROR(StorePart(path.subspan(1), "", element_type, std::move(value), &element));
  if (Datum* place = subscripts.size() == 1 && !array->is_null()
                         ? PlaceInArray(array, subscripts[0].int_value())
                         : nullptr) {
    *place = std::move(element);
    return {};
  }
  const Datum old = array->is_null() ? Datum::Array(element_type.oid, {}) : *array;
  const auto set = [&] { return sql::SetArrayElement(old.array_value(), subscripts, element); };
  SQL_ASSIGN_OR_RETURN(*array, sql::ComputeLong(0, set));
  return {};
}

SqlStatus Frame::StoreSlice(const Step& step, const sql::Type& type, Value value, Datum* array) {
  if (step.subscripts.size() > sql::kArrayDimensionsMax)
    return {"54000", "number of array dimensions exceeds the maximum allowed (6)"};
  std::vector<sql::SliceBounds> bounds;
  for (const Subscript& subscript : step.subscripts) {
    sql::SliceBounds& each = bounds.emplace_back();
    if (!subscript.is_slice) each.lower = 1;
    for (const auto& [given, bound] : {std::pair(subscript.lower.get(), &each.lower),
                                       std::pair(subscript.upper.get(), &each.upper)}) {
      if (given == nullptr) continue;
      SQL_ASSIGN_OR_RETURN(const Datum number, EvaluateAs(*given, {sql::oid::kInt4}));
      if (number.is_null()) return NullSubscript();
      *bound = number.int_value();
    }
  }
  SQL_RETURN_IF_ERROR(instance_.converter.Convert(value.type, type, eval_, &value.datum));
  if (value.datum.is_null()) return {};
  const Datum old = array->is_null() ? Datum::Array(sql::ElementType(type).oid, {}) : *array;
  const auto set = [&] {
    return sql::SetArraySlice(old.array_value(), bounds, value.datum.array_value());
  };
  SQL_ASSIGN_OR_RETURN(*array, sql::ComputeLong(0, set));
  return {};
}

SqlStatus Frame::StoreByKeys(const Step& step, const sql::Type& type, Value value,
                             Datum* container) {
  const sql::TypeOid part = sql::geometry::PartType(type.oid);
  std::vector<Datum> keys;
  for (const Subscript& subscript : step.subscripts) {
    SQL_ASSIGN_OR_RETURN(Value key, Evaluate(*subscript.upper));
    const bool counts =
        part != 0 || sql::CanCoerce(key.type, {sql::oid::kInt4}, sql::CastContext::kImplicit);
    SQL_RETURN_IF_ERROR(instance_.converter.Convert(
        key.type, {counts ? sql::oid::kInt4 : sql::oid::kText}, eval_, &key.datum));
    keys.push_back(std::move(key.datum));
  }
  SQL_RETURN_IF_ERROR(instance_.converter.Convert(value.type, part != 0 ? sql::Type{part} : type,
                                                  eval_, &value.datum));
  Datum changed;
  SQL_RETURN_IF_ERROR(sql::RunLong(0, [&] {
    return sql::FindType(type)->assign_subscript(*container, keys, value.datum, &changed);
  }));
  *container = std::move(changed);
  return {};
}

SqlResult<bool> Frame::AppendInPlace(const Assign& assign) {
  const auto slot = static_cast<size_t>(assign.target.variable);
  SQL_ASSIGN_OR_RETURN(const Prepared* const prepared, Plan(*assign.value));
  const sql::Expr* call = prepared->simple;
  const sql::Type& type = instance_.types[slot];
  const bool appends = call != nullptr && call->kind == sql::ExprKind::kCall &&
                       !prepared->plan->code.runs && call->function->name == "array_append" &&
                       call->args[0]->kind == sql::ExprKind::kParam &&
                       call->args[0]->slot == slot && call->type.oid == type.oid && type.typmod < 0;
  if (!appends || values_[slot].array_value().rank() != 1) return false;
  SQL_ASSIGN_OR_RETURN(Datum element, sql::Eval(*call->args[1], eval_, nullptr));
  if (prepared->plan->calls_volatile) RefreshEpoch();
  const Datum subscript = Datum::Int(values_[slot].array_value().dimension(0).upper() + 1);
  if (Datum* place = PlaceInArray(&values_[slot], subscript.int_value())) {
    *place = std::move(element);
  } else {
    SQL_ASSIGN_OR_RETURN(values_[slot], sql::SetArrayElement(values_[slot].array_value(),
                                                             {&subscript, 1}, std::move(element)));
  }
  return true;
}

SqlStatus Frame::StoreRow(const std::vector<Target>& targets, sql::Row row,
                          const sql::Type& row_type) {
  const std::vector<sql::RecordField>& fields = row_type.definition->fields;
  row.resize(fields.size());
  if (targets.size() == 1 && targets[0].path.empty() &&
      sql::IsRecordType(instance_.types[static_cast<size_t>(targets[0].variable)])) {
    return Store(targets[0], Datum::Record(row_type.definition, std::move(row)), row_type);
  }
  for (size_t i = 0; i < targets.size(); ++i) {
    SQL_RETURN_IF_ERROR(i < row.size() ? Store(targets[i], std::move(row[i]), fields[i].type)
                                       : Store(targets[i], Datum(), {sql::oid::kText}));
  }
  return {};
}

}  // namespace borealis::plpgsql
