// Decides whether a stored value is one that its type can have. Pure.
#pragma once

#include <string>

#include "common/sql/datum.h"

namespace borealis::session {

// Returns why the value is not of the type, or nothing if it is. It ignores the constraints of
// domains. The elements of arrays and the fields of records count.
std::string WhyValueDoesNotFit(const sql::Type& type, const sql::Datum& value);

}  // namespace borealis::session
