// Creates and changes sequences, also those of serial and identity columns.
#pragma once

#include "writer-node/ddl/context.h"

namespace borealis::ddl {

SqlStatus CreateSequence(Context& c, const parser::CreateSequenceStmt& statement);
SqlStatus AlterSequence(Context& c, const parser::AlterSequenceStmt& statement);

// Creates the sequence that `column` owns, and sets column->sequence. The options that are absent
// are those of `like`, if it is given.
SqlStatus CreateColumnSequence(Context& c, const TableDescriptor& table, ColumnDescriptor* column,
                               const parser::SequenceOptions& options,
                               const SequenceDescriptor* like = nullptr);
// Applies the options, and `type` unless it is 0, and stores the sequence.
SqlStatus ChangeSequence(Context& c, SequenceDescriptor sequence,
                         const parser::SequenceOptions& options, sql::TypeOid type = 0);
// Fails with 22023 unless an identity column may have the type.
SqlStatus CheckIdentityType(sql::TypeOid type);
// Returns whether the sequence belongs to an identity column.
bool IsIdentitySequence(const catalog::CatalogSnapshot& catalog,
                        const SequenceDescriptor& sequence);

}  // namespace borealis::ddl
