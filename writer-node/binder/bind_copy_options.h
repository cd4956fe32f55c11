// Checks the options of COPY. Private to this module.
#pragma once

#include <string>
#include <vector>

#include "writer-node/binder/copy_options.h"
#include "writer-node/catalog/descriptors.h"
#include "writer-node/parser/ast.h"

namespace borealis::binder {

// `columns` are the names of the fields; `table` is null for COPY (query). Throws BindFailure.
CopyFileOptions BindCopyOptions(const parser::CopyStmt& copy, std::vector<std::string> columns,
                                const catalog::TableDescriptor* table);

}  // namespace borealis::binder
