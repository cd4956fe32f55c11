// Changes to jsonb values. Each function returns a new value.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "common/sql/json/jsonb.h"

namespace borealis::sql {

// Keys and array indexes, as text. None stands for SQL NULL.
using JsonSteps = std::vector<std::optional<std::string>>;

enum class JsonbEdit : uint8_t {
  kReplace,       // an existing value only
  kCreate,        // replaces, or adds the last step
  kAssign,        // replaces, or adds all missing steps and pads arrays with nulls
  kInsertBefore,  // an array element, or a new key
  kInsertAfter,
  kDelete,
};

// Reads an array index from a path step; none unless all of it is a 32-bit integer.
std::optional<int32_t> ParseJsonIndex(std::string_view step);

// Applies `edit` with `value` at the end of `path`. A path that leads nowhere changes nothing.
// 22004 for a null step, 22P02 for an array index that is none, 22023.
SqlResult<Bytes> EditJsonb(Jsonb target, const JsonSteps& path, JsonbEdit edit, Jsonb value);
// Implements a || b.
SqlResult<Bytes> ConcatJsonb(Jsonb a, Jsonb b);
// Removes the members with these keys, or the string elements with these values. 22023.
SqlResult<Bytes> DeleteJsonbKeys(Jsonb target, const JsonSteps& keys);
// Removes the members whose value is null, at all levels.
SqlResult<Bytes> StripJsonbNulls(Jsonb target);

}  // namespace borealis::sql
