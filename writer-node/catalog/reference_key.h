// Relates the values of a foreign key column to those of the column that it references, whose type
// may differ.
#pragma once

#include <optional>

#include "common/sql/datum.h"

namespace borealis::catalog {

// Returns whether a foreign key column of type `child` may reference one of type `parent`.
bool CanReference(const sql::Type& child, const sql::Type& parent);

// Returns a type that holds the values of both columns, and in which they are equal exactly if the
// one references the other. Requires CanReference().
sql::Type ReferenceMatchType(const sql::Type& child, const sql::Type& parent);

// Returns the value of type `to` that equals `value`, or none if there is none. Null stays null.
// Requires that CanReference(from, to) holds or that IsExactReference() holds either way.
std::optional<sql::Datum> AsKeyOf(const sql::Type& from, const sql::Datum& value,
                                  const sql::Type& to);

// Returns whether the rows that reference one parent all have the same key in an index of type
// `child`, so that such an index finds them.
bool IsExactReference(const sql::Type& child, const sql::Type& parent);

}  // namespace borealis::catalog
