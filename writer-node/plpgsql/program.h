// Declares the parsed form of a routine's body. It depends on the text and the parameters' names
// alone: types and tables are looked up when it runs. Immutable once it is parsed.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "common/sql/error.h"
#include "writer-node/binder/variables.h"
#include "writer-node/parser/ast.h"

namespace borealis::plpgsql {

// An entry in the chain of visible names. Labels divide the chain into levels.
struct Name {
  std::string text;
  int variable = -1;  // -1: this is a label, which may be empty
  int previous = -1;
};

// An expression or a statement of SQL within the body.
struct Sql {
  size_t id = 0;       // counts those of the program from 0
  std::string text;    // as it was written
  std::string source;  // what was parsed: an expression has SELECT before it
  std::shared_ptr<const parser::Statement> statement;
  sql::SqlStatus refusal;  // why there is no `statement`; reported only if it is reached
  bool is_expression = false;
  int names = -1;  // the last name that it sees
};
using SqlPtr = std::unique_ptr<const Sql>;

struct Variable {
  std::string name = {};
  int line = 0;
  // Its type is `type` if that is set, else a named one, else that of another variable or its
  // field. The types of parameters come from the call.
  sql::TypeOid type = 0;
  std::optional<parser::TypeName> type_name = {};
  int type_of = -1;
  std::string type_of_field = {};
  parser::QualifiedName collation = {};
  bool constant = false;
  bool not_null = false;
  SqlPtr initial = {};
  // Of a cursor that was declared with a query.
  SqlPtr cursor_query = {};
  std::vector<int> cursor_parameters = {};
  std::optional<bool> scroll = {};
};

struct Subscript {
  bool is_slice = false;
  SqlPtr lower = {};
  SqlPtr upper = {};
};

// A step into a value: a field, or else a run of subscripts.
struct Step {
  std::string field = {};
  std::vector<Subscript> subscripts = {};
};

struct Target {
  int variable = -1;
  std::vector<Step> path = {};
};

// A statement of SQL, or the expression that gives its text with the values of USING.
struct Command {
  SqlPtr sql;
  bool dynamic = false;
  std::vector<SqlPtr> parameters;
};

struct Statement;
using Body = std::vector<Statement>;

struct Handler {
  std::vector<std::string> conditions;  // SQLSTATEs; "" is OTHERS
  Body body;
};

// Blocks and loops have an `id`, by which EXIT and CONTINUE name them.
struct Block {
  int id = 0;
  std::vector<int> variables;
  Body body;
  std::vector<Handler> handlers;
  int sqlstate_variable = -1;  // SQLERRM is the next one
};

struct Assign {
  Target target;
  SqlPtr value;
};

struct Branch {
  SqlPtr condition;  // null for ELSE
  Body body;
};

// IF and CASE.
struct Choice {
  SqlPtr subject;  // of CASE x: stored as the one field of `subject_variable`
  int subject_variable = -1;
  std::vector<Branch> branches;
  bool is_case = false;
};

// LOOP and WHILE.
struct Loop {
  int id = 0;
  SqlPtr condition;  // may be null
  Body body;
};

struct ForRange {
  int id = 0;
  int variable = -1;
  SqlPtr first, last, step;
  bool reverse = false;
  Body body;
};

struct Open {
  int cursor = -1;
  std::vector<SqlPtr> arguments;  // parallel to Variable::cursor_parameters
  Command command;                // of a cursor that has no query of its own
  std::optional<bool> scroll;
};

// A loop over the rows of a command, or else of a cursor.
struct ForRows {
  int id = 0;
  std::vector<Target> targets;
  Command command;
  std::optional<Open> cursor;
  Body body;
};

struct ForEach {
  int id = 0;
  std::vector<Target> targets;
  size_t slice = 0;
  SqlPtr array;
  Body body;
};

// EXIT and CONTINUE.
struct Jump {
  bool exits = true;
  int to = 0;
  SqlPtr condition;  // may be null
};

// RETURN and RETURN NEXT.
struct Return {
  bool next = false;
  SqlPtr value;  // may be null
};

struct ReturnQuery {
  Command command;
};

struct Raise {
  std::string level = "exception";
  std::string sqlstate;   // empty: not given
  std::string condition;  // as it was written
  std::optional<std::string> format;
  std::vector<SqlPtr> arguments;
  std::vector<std::pair<std::string, SqlPtr>> options;
  bool again = false;  // a bare RAISE
};

struct Assert {
  SqlPtr condition;
  SqlPtr message;  // may be null
};

// A statement of SQL, PERFORM and EXECUTE.
struct Execute {
  Command command;
  std::vector<Target> into;
  bool strict = false;
  bool discards_rows = false;
};

struct Diagnostics {
  bool stacked = false;
  std::vector<std::pair<Target, std::string>> items;
};

// FETCH and MOVE.
struct Fetch {
  int cursor = -1;
  parser::FetchDirection direction = parser::FetchDirection::kForward;
  int64_t count = 1;
  SqlPtr count_value;        // replaces `count`
  std::vector<Target> into;  // empty for MOVE
};

struct Close {
  int cursor = -1;
};

// COMMIT and ROLLBACK.
struct EndTransaction {
  bool commit = true;
  bool chain = false;
};

struct Statement {
  int line = 0;
  const char* description = "";  // for the context of an error: "assignment"
  std::variant<Block, Assign, Choice, Loop, ForRange, ForRows, ForEach, Jump, Return, ReturnQuery,
               Raise, Assert, Execute, Diagnostics, Open, Fetch, Close, EndTransaction>
      node;
};

// The variables of a trigger function, counted from Program::trigger_variables.
enum TriggerVariable : uint8_t {
  kNew,
  kOld,
  kTgName,
  kTgWhen,
  kTgLevel,
  kTgOp,
  kTgRelid,
  kTgRelname,
  kTgTableName,
  kTgTableSchema,
  kTgNargs,
  kTgArgv
};

struct Program {
  // The routine's parameters come first, in their order.
  std::vector<Variable> variables;
  std::vector<Name> names;
  size_t sql_count = 0;
  binder::Variables::Conflict conflict = binder::Variables::Conflict::kError;
  bool print_strict_params = false;
  // Whether anything in it may read or write a table, and the names that stand before a
  // parenthesis.
  bool has_queries = false;
  std::set<std::string> called_names;
  int found_variable = -1;
  int trigger_variables = -1;
  Body body;                       // of PL/pgSQL: one block
  std::vector<SqlPtr> statements;  // of a function in SQL
};

struct FoundName {
  int variable = -1;
  size_t parts = 0;  // 2 if a label qualifies it
};
// Finds the variable that a dotted name begins with, among the names from `last` backwards.
std::optional<FoundName> FindVariable(const Program& program, int last,
                                      const parser::QualifiedName& name);

}  // namespace borealis::plpgsql
