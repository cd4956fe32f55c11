// Declares what DDL needs of its session in order to run code.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "common/sql/error.h"
#include "writer-node/catalog/code_descriptors.h"
#include "writer-node/executor/code_host.h"
#include "writer-node/parser/ast.h"

namespace borealis::ddl {

class CodeServices : public executor::CodeHost {
 public:
  // The tables whose rows pg_dump includes, with the condition for each.
  using ConfigTables = std::map<catalog::Oid, std::string>;

  // Checks the SET clause of a routine, and returns the value that it gives.
  virtual sql::SqlResult<std::string> ValueOfSetClause(const parser::SetStmt& clause) = 0;
  // Does the work with the role and settings that a call of the routine has.
  virtual sql::SqlStatus AsRoutine(const catalog::RoutineDescriptor& routine,
                                   const std::function<sql::SqlStatus()>& work) = 0;
  // Runs an extension's script within the current statement, as if it were the body of
  // `environment`.
  virtual sql::SqlResult<ConfigTables> RunExtensionScript(
      const std::string& text, const catalog::RoutineDescriptor& environment) = 0;
};

}  // namespace borealis::ddl
