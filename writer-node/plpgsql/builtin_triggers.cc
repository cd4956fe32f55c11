#include "writer-node/plpgsql/builtin_triggers.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/sql/io.h"
#include "common/sql/search/analysis.h"
#include "common/sql/search/tsvector.h"

namespace borealis::plpgsql {
namespace {

using sql::Datum;
using sql::SqlResult;
using sql::SqlStatus;

bool IsBeforeNewRow(const executor::TriggerCall& call) {
  return call.new_row != nullptr && (call.trigger.type & catalog::kTriggerBefore) != 0;
}

SqlResult<Datum> SuppressRedundantUpdate(const executor::TriggerCall& call) {
  if (call.old_row == nullptr || !IsBeforeNewRow(call)) {
    return SqlStatus(
        "39P01", "suppress_redundant_updates_trigger: must be called before update, for each row");
  }
  bool same = true;
  for (size_t i = 0; i < call.new_row->size(); ++i) {
    same &= !call.table->columns[i].generated_sql.empty() ||
            sql::Identical((*call.old_row)[i], (*call.new_row)[i]);
  }
  return same ? Datum() : Datum::Record(nullptr, *call.new_row);
}

// Returns the position of the column that an argument of the trigger names.
SqlResult<size_t> ArgumentColumn(const executor::TriggerCall& call, size_t argument,
                                 sql::TypeOid wanted) {
  const std::string& name = call.trigger.arguments[argument];
  const catalog::ColumnDescriptor* column = call.table->FindColumn(name);
  if (column == nullptr || column->hidden)
    return SqlStatus("42703", "column \"" + name + "\" does not exist");
  const sql::TypeOid type = sql::BaseType(column->type()).oid;
  if ((type == sql::oid::kVarchar ? sql::oid::kText : type) != wanted)
    return SqlStatus("42804", "column \"" + name + "\" is not of type " + sql::FormatType(wanted));
  return static_cast<size_t>(call.table->ColumnPosition(column->id));
}

SqlResult<Datum> ConfigurationOfRow(const executor::TriggerCall& call, bool from_column) {
  const std::string& name = call.trigger.arguments[1];
  if (from_column) {
    SQL_ASSIGN_OR_RETURN(const size_t position, ArgumentColumn(call, 1, sql::oid::kRegconfig));
    if (!(*call.new_row)[position].is_null()) return (*call.new_row)[position];
    return SqlStatus("22004", "configuration column \"" + name + "\" must not be null");
  }
  if (name.find('.') != std::string::npos) return sql::TextInput({sql::oid::kRegconfig}, name);
  return SqlStatus("22023",
                   "text search configuration name \"" + name + "\" must be schema-qualified");
}

// The arguments are the vector's column, the configuration or its column, and the text columns.
SqlResult<Datum> UpdateTsVector(const executor::TriggerCall& call, bool configured_by_column) {
  if (!IsBeforeNewRow(call) || call.trigger.arguments.size() < 3) {
    return SqlStatus("XX000",
                     "tsvector_update_trigger: must be fired before insert or update, for each "
                     "row, with a vector column, a configuration and text columns as arguments");
  }
  SQL_ASSIGN_OR_RETURN(const size_t vector, ArgumentColumn(call, 0, sql::oid::kTsvector));
  SQL_ASSIGN_OR_RETURN(const Datum id, ConfigurationOfRow(call, configured_by_column));
  SQL_ASSIGN_OR_RETURN(const sql::TsConfiguration* const config,
                       sql::FindTsConfiguration(static_cast<uint32_t>(id.int_value()), false));
  sql::Row row = *call.new_row;
  const auto changed = [&](size_t position) {
    return call.old_row == nullptr || !sql::Identical((*call.old_row)[position], row[position]);
  };
  bool text_changed = false;
  std::vector<std::string_view> texts;
  for (size_t i = 2; i < call.trigger.arguments.size(); ++i) {
    SQL_ASSIGN_OR_RETURN(const size_t position, ArgumentColumn(call, i, sql::oid::kText));
    text_changed |= changed(position);
    if (!row[position].is_null()) texts.push_back(row[position].string_value());
  }
  // An UPDATE that sets only the vector keeps it. One that sets a text to itself computes it.
  if (text_changed || !changed(vector)) {
    SQL_ASSIGN_OR_RETURN(row[vector], sql::TextsToTsVector(*config, texts));
  }
  return Datum::Record(nullptr, std::move(row));
}

}  // namespace

SqlResult<Datum> FireBuiltinTrigger(const sql::Function& function,
                                    const executor::TriggerCall& call) {
  if (!function.name.starts_with("tsvector_update")) return SuppressRedundantUpdate(call);
  return UpdateTsVector(call, function.name.ends_with("_column"));
}

}  // namespace borealis::plpgsql
