// The classes of statements that pgaudit.log and log_statement select. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "writer-node/parser/ast.h"

namespace borealis::session {

enum class AuditClass : uint8_t { kRead, kWrite, kFunction, kRole, kDdl, kMisc, kMiscSet };

class AuditClasses {
 public:
  // Reads a value of pgaudit.log, such as "all, -misc". Returns none if it names an unknown class.
  static std::optional<AuditClasses> Parse(std::string_view list);

  bool empty() const { return bits_ == 0; }
  bool Has(AuditClass one) const { return (bits_ >> static_cast<int>(one) & 1) != 0; }

 private:
  uint32_t bits_ = 0;
};

// Returns "READ", "WRITE" and so on. Entries of kMiscSet say "MISC", as pgaudit's do.
std::string_view AuditClassName(AuditClass one);
// Returns the class by the statement's kind. A query's plan may show that it also writes.
AuditClass AuditClassOf(const parser::Statement& statement);
// Returns the command tag of a statement that is not planned, such as "CREATE TABLE".
std::string UtilityCommandOf(const parser::Statement& statement);

}  // namespace borealis::session
