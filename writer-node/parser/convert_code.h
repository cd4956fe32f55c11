// Declares the conversion of the statements in ast_code.h. Private to this module.
#pragma once

#include <string_view>

#include "writer-node/parser/ast_code.h"
#include "writer-node/parser/scanner.h"
// Last: it includes PostgreSQL's headers.
#include "writer-node/parser/convert.h"

namespace borealis::parser {

// Each returns null for a statement of another family.
StatementPtr ConvertRoutineStatement(Converter& c, const ::Node* node);
// Also converts the statements on routines.
StatementPtr ConvertCodeStatement(Converter& c, const ::Node* node);

// Returns no signature for the name of anything but a routine.
Signature ConvertSignature(const ::Node* object);

// Fills in the parts of a statement that are stored as they are written. `text` is its own text.
void AttachSourceText(std::string_view text, Statement* statement);

}  // namespace borealis::parser
