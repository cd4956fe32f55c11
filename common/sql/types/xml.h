// The type xml, whose values are held as the text that was given.
#pragma once

#include "common/sql/types.h"

namespace borealis::sql::oid {

inline constexpr TypeOid kXml = 142, kXmlArray = 143;

}  // namespace borealis::sql::oid
