#include "common/sql/call_body.h"

#include <algorithm>
#include <string_view>

namespace borealis::sql {

// A function that is missing here only costs a switch of threads for each call with a large value.
bool IgnoresArgumentSize(const Function& function) {
  static constexpr std::string_view kNames[] = {
      "array_dims",         "array_length",        "array_lower",
      "array_ndims",        "array_upper",         "bit_length",
      "cardinality",        "generate_subscripts", "get_bit",
      "get_byte",           "jsonb_array_element", "jsonb_array_length",
      "jsonb_extract_path", "jsonb_object_field",  "jsonb_typeof",
      "octet_length"};
  return std::ranges::binary_search(kNames, function.name);
}

}  // namespace borealis::sql
