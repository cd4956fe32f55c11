// The abstract syntax of one SQL statement, as the rest of the writer sees it.
//
// PostgreSQL 15's grammar makes a raw C tree; parser.cc turns it into these types, so that nothing
// else depends on libpg_query or on PostgreSQL's headers. Names are as the grammar left them:
// folded to lower case unless quoted, never resolved. Every node is owned by its parent; the tree
// is immutable once Parse has returned it and may then be read by several threads.
//
// `location` is the byte offset of the construct in the text that was given to Parse (the whole
// string, also when it holds several statements), or -1 where the grammar keeps none.
//
// The height of a tree is bounded by kMaxDepth (parser.h): recursion over it is safe.
#pragma once

#include "writer-node/parser/ast_base.h"
#include "writer-node/parser/ast_ddl.h"
#include "writer-node/parser/ast_dml.h"
#include "writer-node/parser/ast_expr.h"
#include "writer-node/parser/ast_query.h"
#include "writer-node/parser/ast_utility.h"
