#include "writer-node/executor/constraint_errors.h"

#include "common/sql/catalog_lookup.h"
#include "common/sql/io.h"
#include "writer-node/catalog/index_entries.h"
#include "writer-node/catalog/inheritance.h"

namespace borealis::executor {
namespace {

// As in PostgreSQL, each value is cut to 64 bytes, at the start of a character.
void AddFailingRow(const ExecState& state, const catalog::TableDescriptor& table, const Row& row,
                   SqlStatus* error) {
  constexpr size_t kBytesShown = 64;
  if (!MayShowValues(state, table)) return;
  std::string out = "Failing row contains (";
  for (size_t i = 0; i < table.columns.size() && !table.columns[i].hidden; i++) {
    if (i > 0) out += ", ";
    const std::string text = DetailText(state, table.columns[i].type(), row[i]);
    size_t size = std::min(text.size(), kBytesShown);
    while (size < text.size() && (static_cast<unsigned char>(text[size]) & 0xC0) == 0x80) --size;
    out.append(text, 0, size);
    if (size < text.size()) out += "...";
  }
  error->set_detail(out + ").");
}

}  // namespace

SqlStatus ConstraintError(std::string_view sqlstate, std::string message,
                          const catalog::TableDescriptor& table, const std::string& constraint) {
  SqlStatus error(sqlstate, std::move(message));
  error.mutable_error().schema_name = table.schema;
  error.mutable_error().table_name = table.name;
  error.mutable_error().constraint_name = constraint;
  return error;
}

bool MayShowValues(const ExecState& state, const catalog::TableDescriptor& table) {
  sql::SessionContext* session = state.context.session;
  if (session == nullptr || session->Catalog() == nullptr) return true;
  // The row may have come through a table above, whose privileges or policies hide some of it.
  for (const catalog::TablePtr& above : catalog::AncestorsOf(*state.context.snapshot, table)) {
    if (above->id == state.plan.changed && !MayShowValues(state, *above)) return false;
    if (above->row_security &&
        session->Catalog()->IsSubjectToPolicies(session->CurrentRoleOid(), above->oid))
      return false;
  }
  if (table.row_security &&
      session->Catalog()->IsSubjectToPolicies(session->CurrentRoleOid(), table.oid))
    return false;
  return session->Catalog()
      ->HasPrivilege(session->CurrentRoleOid(), sql::ObjectClass::kRelation, table.oid, 0, 'r',
                     false)
      .value_or(true);
}

std::string DetailText(const ExecState& state, const sql::Type& type, const Datum& value) {
  if (value.is_null()) return "null";
  sql::IoContext io;
  io.session = state.context.session;
  io.extra_float_digits = state.context.extra_float_digits;
  return sql::ToText(type, value, io);
}

SqlStatus NotNullViolation(const ExecState& state, const catalog::TableDescriptor& table,
                           size_t column, const Row& row) {
  const std::string& name = table.columns[column].name;
  SqlStatus error = ConstraintError("23502",
                                    "null value in column \"" + name + "\" of relation \"" +
                                        table.name + "\" violates not-null constraint",
                                    table, "");
  error.mutable_error().column_name = name;
  AddFailingRow(state, table, row, &error);
  return error;
}

SqlStatus CheckViolation(const ExecState& state, const catalog::TableDescriptor& table,
                         const std::string& constraint, const Row& row) {
  SqlStatus error = ConstraintError("23514",
                                    "new row for relation \"" + table.name +
                                        "\" violates check constraint \"" + constraint + "\"",
                                    table, constraint);
  AddFailingRow(state, table, row, &error);
  return error;
}

SqlStatus PartitionViolation(const ExecState& state, const catalog::TableDescriptor& table,
                             const catalog::TableDescriptor& named, const Row& row) {
  SqlStatus error = ConstraintError(
      "23514", "new row for relation \"" + table.name + "\" violates partition constraint", table,
      "");
  AddFailingRow(state, named, row, &error);
  return error;
}

SqlStatus CheckOptionViolation(const ExecState& state, const catalog::TableDescriptor& table,
                               const std::string& view, const Row& row) {
  SqlStatus error("44000", "new row violates check option for view \"" + view + "\"");
  AddFailingRow(state, table, row, &error);
  return error;
}

SqlStatus UniqueViolation(const ExecState& state, const catalog::TableDescriptor& table,
                          const catalog::IndexDescriptor& index, const Row& values) {
  SqlStatus error = ConstraintError(
      "23505", "duplicate key value violates unique constraint \"" + index.name + "\"", table,
      index.name);
  if (MayShowValues(state, table)) {
    error.set_detail(catalog::DescribeIndexValues(table, index, values, state.eval) +
                     " already exists.");
  }
  return error;
}

}  // namespace borealis::executor
