// The binder: from the parser's tree to bound statements.
//
// Resolves names against one CatalogSnapshot, finds types, functions, operators and casts, infers
// the types of parameters, and checks what can be checked without data. Pure: no I/O, no clock;
// safe to call from several threads. Errors carry PostgreSQL's SQLSTATE, message text, hint and
// position.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/error.h"
#include "writer-node/binder/bound.h"
#include "writer-node/catalog/snapshot.h"
#include "writer-node/parser/ast.h"

namespace borealis::binder {

class Variables;  // variables.h

struct BindOptions {
  catalog::SnapshotPtr catalog;
  // Schemas for unqualified names, in order, without "$user"; pg_catalog is searched first unless
  // it is named here.
  std::vector<std::string> search_path = {"public"};
  // $1..: the types a client gave; 0 for "infer". Longer than needed is fine.
  std::vector<uint32_t> param_types;
  // The text given to Parse, for error positions (a statement's locations are offsets in it).
  std::string_view text;
  // The current role, and the name of the session's temporary schema ("": it has none).
  catalog::Oid role = catalog::kBootstrapRoleOid;
  std::string temp_schema = {};
  // The text comes from the catalog. The right to use its names was checked when it was stored.
  bool stored_text = false;
  bool defines_policy = false;
  // The variables of the function whose statement this is; may be null.
  Variables* variables = nullptr;
  // Replaces calls of simple SQL functions by their bodies. Not for what is printed or stored.
  bool inline_functions = false;
  // Adds the hidden outputs that WHERE CURRENT OF needs.
  bool of_cursor = false;
  // The tables, with their partitions, whose old rows the statement puts back; null for any other
  // statement. It may then update identity columns, and foreign keys check but take no action.
  const std::vector<TableId>* restored_tables = nullptr;
  // Called for each expression. It may yield, and its error ends the binding. May be empty.
  std::function<sql::SqlStatus()> check_cancel = {};
  // Gets the relations that a query has used before its result, or its error, is returned. Only
  // what neither runs nor stores the query may leave it empty.
  LockRelations lock_relations = {};
};

// SELECT, VALUES, INSERT, UPDATE, DELETE, MERGE. Parameters that nothing gives a type get text.
// Requires: statement.kind is one of those.
sql::SqlResult<std::unique_ptr<Statement>> Bind(const parser::Statement& statement,
                                                const BindOptions& options);

// What a regclass, regnamespace or regrole constant names there; nothing if there is no such thing.
std::optional<uint32_t> FindNamedObject(const catalog::CatalogSnapshot& catalog,
                                        const std::vector<std::string>& search_path,
                                        sql::TypeOid type, std::string_view text);

// Returns true for CREATE TABLE and its like.
bool IsDdl(const parser::Statement& statement);

// An expression without columns or parameters, e.g. an argument of EXECUTE; cast to `target` by
// assignment rules when it is given (oid 0: the expression's own type, text for an unknown
// literal).
sql::SqlResult<ExprPtr> BindConstant(const parser::Expr& expr, const sql::Type& target,
                                     const BindOptions& options);

// The types of PREPARE name (types): OIDs.
sql::SqlResult<std::vector<uint32_t>> BindTypeNames(const std::vector<parser::TypeName>& types,
                                                    const BindOptions& options);

}  // namespace borealis::binder
