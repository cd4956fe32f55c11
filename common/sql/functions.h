// The registry of functions, operators, casts and aggregates. Built once, at first use, and
// immutable then.
#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "common/sql/aggregates.h"
#include "common/sql/datum.h"
#include "common/sql/error.h"
#include "common/sql/expr.h"

namespace borealis::sql {

enum class Volatility : uint8_t { kImmutable, kStable, kVolatile };

// What a body sees of its call.
struct CallInfo {
  EvalContext& context;
  const Function& function;
  std::span<const ExprPtr>
      args;  // the argument expressions: their types, for polymorphic functions
  const Type& result;
  const Collation* collation =
      nullptr;                  // to compare and fold text by; null: the database's default
  bool variadic_array = false;  // the call passed a VARIADIC array, which has been expanded
};

// args: `n` values, n = the number of arguments of the call. A strict function sees no null. *out
// is null on entry.
using FunctionBody = SqlStatus (*)(CallInfo& call, const Datum* args, size_t n, Datum* out);

// ---- set-returning functions
struct TableFunctionColumn {
  std::string name;
  Type type;
};
// Iterates the rows of one call.
class TableFunctionRows {
 public:
  virtual ~TableFunctionRows() = default;
  // False at the end; fills `row` (resized to the columns).
  virtual SqlResult<bool> Next(Row* row) = 0;
};
using TableFunctionRowsPtr = std::unique_ptr<TableFunctionRows>;
// Returns an iterator over rows that are known at once.
TableFunctionRowsPtr MakeFixedRows(std::vector<Row> rows);

// One call of a set-returning function. Only `context` outlives the opening.
struct TableCall {
  EvalContext& context;
  const Function& function;
  std::vector<Datum> args;  // a strict function sees no null
  std::span<const Type> arg_types;
  // What each row must have: TableFunctionColumns(), or the caller's column definition list.
  std::span<const TableFunctionColumn> columns;
  const Collation* collation = nullptr;
};
using TableFunctionBody = SqlResult<TableFunctionRowsPtr> (*)(TableCall& call);

struct OutParameter {
  std::string_view name;
  TypeOid type = 0;  // may be polymorphic
};

struct Function {
  // Unless the definition sets PostgreSQL's, a hash of the name and the argument types: it is the
  // same in every build that has the function.
  uint32_t oid = 0;
  std::string_view name;      // "lower"; of an operator: its implementing name, "int4pl"
  std::string_view op;        // "+" when it is an operator
  std::vector<TypeOid> args;  // a prefix operator has one
  TypeOid result = 0;
  bool strict = true;
  bool variadic = false;     // the last argument type repeats, one or more times
  bool returns_set = false;  // table function: see TableFunction
  uint8_t defaults = 0;      // that many trailing arguments may be left out
  Volatility volatility = Volatility::kImmutable;
  FunctionBody body = nullptr;
  // Inlined by the evaluator for speed; 0 = none. See eval.cc.
  uint8_t fast = 0;
  // The parameters' names, for calls in named notation; may be empty.
  std::vector<std::string_view> arg_names = {};
  // The values of the last parameters as literals, for a body that wants all of its arguments.
  // `defaults` is then set from it.
  std::vector<std::string_view> default_values = {};
  // OUT parameters. With several, `result` is record. A function that returns record and has none
  // needs a column definition list, which reaches it as CallInfo::result or TableCall::columns.
  std::vector<OutParameter> columns = {};
  TableFunctionBody open = nullptr;  // of a set-returning function
  // Of a user-defined function: its schema, and the definitions of the user-defined types among
  // those of `args`, `result` and `columns`. The schema of a built-in function is empty.
  std::string_view schema = {};
  std::vector<Type> user_types = {};
  bool has_user_code = false;  // the body runs SQL or PL/pgSQL, which shares the loop by itself
};

// ---- look-up, PostgreSQL's chapter 10
struct ResolvedFunction {
  const Function* function = nullptr;
  std::vector<TypeOid> arg_types;  // what each given argument must be coerced to; one each
  TypeOid result = 0;              // polymorphic ones resolved
  // The same, with the definitions of user-defined types and records.
  std::vector<Type> parameter_types = {};
  Type result_type = {};
  // Of a call in named notation: the parameter that each given argument is for.
  std::vector<size_t> positions = {};
};

// How a call spells its arguments.
struct CallNotation {
  std::span<const std::string> names = {};  // of each argument, "" if positional; or empty
  bool variadic = false;                    // the last argument is marked VARIADIC
};
SqlResult<ResolvedFunction> ResolveFunction(std::string_view name, std::span<const Type> args,
                                            const CallNotation& notation = {});
// Chooses among signatures that are not in the registry, such as those of aggregates.
SqlResult<ResolvedFunction> ResolveAmong(std::string_view name,
                                         std::span<const Function* const> candidates,
                                         std::span<const Type> args,
                                         const CallNotation& notation = {});
// `args` has one type for a prefix operator, else two.
SqlResult<ResolvedFunction> ResolveOperator(std::string_view op, std::span<const Type> args);
// Returns whether the type is anyelement or one of its relatives.
bool IsPolymorphic(TypeOid type);
// Returns what `declared` stands for in a call that gives arguments of the types `given` to
// parameters of the types `parameters`. Fails with 42804 if they do not determine it.
SqlResult<Type> InstantiateType(TypeOid declared, std::span<const TypeOid> parameters,
                                std::span<const Type> given);
// Returns the id that a function of this signature has.
uint32_t FunctionId(std::string_view name, std::span<const TypeOid> args);
const Function* FindFunction(uint32_t id);
std::span<const Function* const> FunctionsNamed(std::string_view name);
std::span<const Function* const> OperatorsNamed(std::string_view op);

// `schema` empty or "pg_catalog". An argument type kUnknown is an untyped literal or parameter.
// 42883 with PostgreSQL's message and HINT, 42725 when ambiguous.
SqlResult<ResolvedFunction> ResolveFunction(std::string_view name, std::span<const TypeOid> args);
// left 0 = prefix operator.
SqlResult<ResolvedFunction> ResolveOperator(std::string_view op, TypeOid left, TypeOid right);
// All functions and operators, for pg_proc and pg_operator.
std::span<const Function> AllFunctions();
const Function* FindFunction(std::string_view name, std::span<const TypeOid> exact_args);
bool FunctionExists(std::string_view name);
// The "=" (or "<") of a type with itself; null if it has none.
const Function* EqualityOf(TypeOid type);
const Function* LessThanOf(TypeOid type);
const Function* EqualityOf(const Type& type);
const Function* LessThanOf(const Type& type);
// A comparison operator's commuted form ("<" -> ">") and negator; empty if none.
std::string_view CommutedOperator(std::string_view op);
std::string_view NegatedOperator(std::string_view op);

// ---- casts
// Each includes those before it.
enum class CastContext : uint8_t { kImplicit, kAssignment, kExplicit };
enum class CastMethod : uint8_t { kNone, kRelabel, kFunction, kIo };
struct Cast {
  CastMethod method = CastMethod::kNone;
  const Function* function = nullptr;
};
// kNone when there is no such cast in that context. Equal types: kRelabel. Arrays: not here
// (coerce.h).
Cast FindCast(TypeOid from, TypeOid to, CastContext context);
// The same for two types that are not domains.
Cast FindScalarCast(const Type& from, const Type& to, CastContext context);
bool CanCoerce(TypeOid from, TypeOid to, CastContext context);
// Also knows domains, enums, arrays and records.
bool CanCoerce(const Type& from, const Type& to, CastContext context);
struct CastEntry {
  TypeOid from, to;
  CastContext context;
  Cast cast;
};
std::span<const CastEntry> AllCasts();  // pg_cast
const CastEntry* FindCastEntry(TypeOid from, TypeOid to);

// ---- calling set-returning functions
bool IsTableFunction(std::string_view name);
// Returns the columns of a call in FROM: the OUT parameters, or the fields of a composite result,
// or one column named after the function. Empty if the call needs a column definition list.
std::vector<TableFunctionColumn> TableFunctionColumns(const ResolvedFunction& resolved);
// Starts a call. unnest takes several arrays too: each gives its columns.
SqlResult<TableFunctionRowsPtr> OpenTableFunction(TableCall call);

}  // namespace borealis::sql
