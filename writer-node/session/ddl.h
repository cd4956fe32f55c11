// Connects the ddl module to a session.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "writer-node/session/statement_context.h"

namespace borealis::session {

// Runs a statement for which binder::IsDdl() holds. A failure leaves nothing of it behind.
sql::SqlStatus ExecuteDdl(StatementContext& context, const parser::Statement& statement,
                          std::string_view text, std::string* tag);

// Drops relations, sequences, types, collations and schemas of the session's database, given by
// OID, without checking ownership. Requires BeginCatalogChange().
sql::SqlStatus DropObjects(StatementContext& context, const std::vector<catalog::Oid>& objects,
                           bool cascade);

// Returns the name of the session's temporary schema, or "" if it never asked for one. The schema
// may be absent from a snapshot: its creation is part of a transaction.
const std::string& TemporarySchemaName(StatementContext& context);

}  // namespace borealis::session
