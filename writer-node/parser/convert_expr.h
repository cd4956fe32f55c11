// Conversions of expression parts that statements of several families contain. Private to this
// module.
#pragma once

#include <vector>

#include "writer-node/parser/convert.h"

namespace borealis::parser {

WindowSpec ConvertWindow(Converter& converter, const ::WindowDef* node);

// Converts the subscripts and field names after the column of an assignment (ResTarget).
std::vector<Indirection> ConvertTargetIndirection(Converter& converter, const ::List* list);

}  // namespace borealis::parser
