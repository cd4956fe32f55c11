// Declares the conversion of the statements in ast_publication.h. Private to this module.
#pragma once

#include "writer-node/parser/ast_publication.h"
// Last: it includes PostgreSQL's headers.
#include "writer-node/parser/convert.h"

namespace borealis::parser {

// Returns null for a statement of another family.
StatementPtr ConvertPublicationStatement(Converter& c, const ::Node* node);

}  // namespace borealis::parser
