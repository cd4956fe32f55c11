// Binds COPY.
#pragma once

#include <memory>
#include <vector>

#include "writer-node/binder/binder.h"
#include "writer-node/binder/copy_options.h"

namespace borealis::binder {

struct BoundCopyStmt {
  catalog::Oid relation = 0;  // 0 for a query
  CopyFileOptions options;
  std::vector<sql::Type> field_types;  // COPY FROM
  // COPY FROM: an INSERT whose source columns are the fields. COPY TO: what yields the rows.
  std::unique_ptr<Statement> statement;
};

sql::SqlResult<BoundCopyStmt> BindCopyStmt(const parser::CopyStmt& copy,
                                           const BindOptions& options);

}  // namespace borealis::binder
