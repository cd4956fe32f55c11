// What information_schema reports about a type and its modifier. A fact that does not apply to the
// type is empty.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/sql/types.h"

namespace borealis::sql {

struct TypeFacts {
  std::optional<int64_t> character_maximum_length;
  std::optional<int64_t> character_octet_length;
  std::optional<int64_t> numeric_precision;
  std::optional<int64_t> numeric_precision_radix;
  std::optional<int64_t> numeric_scale;
  std::optional<int64_t> datetime_precision;
  std::optional<std::string> interval_type;  // "DAY TO SECOND"
};

TypeFacts FactsOfType(TypeOid type, int32_t typmod);

}  // namespace borealis::sql
