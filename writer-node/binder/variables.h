// Declares how the statements of a function see its variables.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/sql/error.h"
#include "common/sql/types.h"
#include "writer-node/catalog/snapshot.h"
#include "writer-node/parser/ast_base.h"

namespace borealis::binder {

// A variable is bound as the parameter whose slot is its number.
class Variables {
 public:
  // What a name means that is both a variable and a column.
  enum class Conflict : uint8_t { kError, kUseVariable, kUseColumn };

  struct Match {
    uint32_t slot = 0;
    sql::Type type = {};
    size_t parts = 1;         // of the dotted name; another one may follow, which is a field
    bool unassigned = false;  // a record variable that has no fields yet
  };

  struct TransitionTable {
    catalog::TablePtr table;  // has its columns
    bool is_new = false;
  };

  virtual ~Variables() = default;

  // Returns the variable that the name begins with. "$1" names the first parameter.
  virtual std::optional<Match> Find(const parser::QualifiedName& name) = 0;
  virtual Conflict conflict() const = 0;
  // Returns whether a missing field of a record is reported as PL/pgSQL does.
  virtual bool is_procedural() const { return false; }
  virtual std::optional<TransitionTable> FindTable(const std::string& name) { return std::nullopt; }
};

}  // namespace borealis::binder
