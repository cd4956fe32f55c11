// Declares what a statement and its plan record about the user-defined code that they use.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace borealis::binder {

inline constexpr std::string_view kNextValName = "nextval";

struct CodeUse {
  // It calls user-defined functions or fires triggers, which may run statements of their own.
  bool runs = false;
  bool draws = false;        // it calls nextval()
  bool has_effects = false;  // it calls another function that leaves a trace, such as a lock
  // It names a built-in function, which the role may have lost the right to call.
  bool names_function = false;
  std::vector<uint32_t> volatile_routines;  // the OIDs of those of the functions that may write
  // Of the catalog that it was bound against. Any new or changed routine can change its meaning.
  uint64_t routines_digest = 0;
  // Owns the user-defined functions and aggregates that it points to.
  std::vector<std::shared_ptr<const void>> routines;
  // Not 0 if it follows from the rights of roles, as the choice of policies does. It then stands
  // only for the catalog of this number.
  uint64_t policies_catalog = 0;
  std::string restricted_table;  // the name of a table whose policies it applies
};

}  // namespace borealis::binder
