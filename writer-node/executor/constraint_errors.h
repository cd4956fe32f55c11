// Builds the errors of violated constraints. Internal to the executor.
#pragma once

#include <string>

#include "writer-node/executor/state.h"

namespace borealis::executor {

// Returns an error that names the table and the constraint in its fields.
SqlStatus ConstraintError(std::string_view sqlstate, std::string message,
                          const catalog::TableDescriptor& table, const std::string& constraint);

// Returns whether the current role may read the table. If not, a DETAIL must not show its values.
bool MayShowValues(const ExecState& state, const catalog::TableDescriptor& table);

// Returns a value as a DETAIL shows it.
std::string DetailText(const ExecState& state, const sql::Type& type, const Datum& value);

SqlStatus NotNullViolation(const ExecState& state, const catalog::TableDescriptor& table,
                           size_t column, const Row& row);
SqlStatus CheckViolation(const ExecState& state, const catalog::TableDescriptor& table,
                         const std::string& constraint, const Row& row);
// `row` is one of `named`, which is `table` or a table above it.
SqlStatus PartitionViolation(const ExecState& state, const catalog::TableDescriptor& table,
                             const catalog::TableDescriptor& named, const Row& row);
SqlStatus CheckOptionViolation(const ExecState& state, const catalog::TableDescriptor& table,
                               const std::string& view, const Row& row);
// `values` are those of the index's columns.
SqlStatus UniqueViolation(const ExecState& state, const catalog::TableDescriptor& table,
                          const catalog::IndexDescriptor& index, const Row& values);

}  // namespace borealis::executor
