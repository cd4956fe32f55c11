// How a source file adds types, functions, operators and casts.
//
// The build finds every function under common/sql that is defined, outside anonymous namespaces, as
//
//   void RegisterSomething(TypeBuilder* builder) {       or
//   void RegisterSomething(RegistryBuilder* builder) {
//
// and calls it when the tables are first used (generate_families.py). All types are registered
// before the first function, so FindType() works in the second kind, but not in the first. Names
// are not copied: they must be literals, or come from Intern().
#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/functions.h"

// A function body without captures: call, a (arguments), n, out.
#define SQL_BODY [](CallInfo & call, const Datum* a, size_t n, Datum* out) -> SqlStatus
// The same for a set-returning function: call.
#define SQL_ROWS [](TableCall & call) -> SqlResult<TableFunctionRowsPtr>

namespace borealis::sql {

// Orders values as CompareDatums() does. As TypeInfo::compare, it also makes the type indexable.
int CompareByKind(const Type& type, const Datum& a, const Datum& b);

class TypeBuilder {
 public:
  // Adds a type, of variable length and held as bytes unless the caller changes that. Its array
  // type is added too, unless `array` is 0. An empty `sql_name` means `name`.
  TypeInfo& Add(TypeOid type, TypeOid array, std::string_view name, std::string_view sql_name = {});

  std::deque<TypeInfo> types;
};

class RegistryBuilder {
 public:
  // Each returns the entry, for setting what is not the default.
  Function& Add(std::string_view name, std::vector<TypeOid> args, TypeOid result,
                FunctionBody body);
  Function& Stable(std::string_view name, std::vector<TypeOid> args, TypeOid result,
                   FunctionBody body);
  Function& Volatile(std::string_view name, std::vector<TypeOid> args, TypeOid result,
                     FunctionBody body);
  // Adds the function `name`, which is the operator `op` too.
  Function& Op(std::string_view op, std::string_view name, std::vector<TypeOid> args,
               TypeOid result, FunctionBody body, uint8_t fast = 0);
  // Adds a function that returns a set of `result`, or of rows with the given OUT parameters.
  Function& Set(std::string_view name, std::vector<TypeOid> args, TypeOid result,
                TableFunctionBody open);
  Function& Table(std::string_view name, std::vector<TypeOid> args,
                  std::vector<OutParameter> columns, TableFunctionBody open);
  // Adds a cast, and its function, which is named after the target type. Casts to and from string
  // types through text need no entry. A function that takes a second argument gets the target's
  // typmod there (push kInt4 onto its args).
  Function& AddCast(TypeOid from, TypeOid to, CastContext context, FunctionBody body);
  // Adds a cast that keeps the Datum as it is.
  void AddRelabel(TypeOid from, TypeOid to, CastContext context);
  // Adds a cast through text output and input.
  void AddIoCast(TypeOid from, TypeOid to, CastContext context);

  // Returns a copy of `name` that lives as long as the registry.
  std::string_view Intern(std::string name) { return names_.emplace_back(std::move(name)); }

  std::deque<Function> functions;
  std::vector<CastEntry> casts;  // their functions point into `functions`

 private:
  std::deque<std::string> names_;
};

// These call every Register function; they are generated.
void RegisterAll(TypeBuilder* builder);
void RegisterAll(RegistryBuilder* builder);

}  // namespace borealis::sql
