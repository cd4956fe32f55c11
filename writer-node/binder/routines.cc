#include "writer-node/binder/routines.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "common/sql/io.h"
#include "common/sql/missing.h"
#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/bind_routine.h"
#include "writer-node/binder/guard.h"
#include "writer-node/catalog/sql_types.h"
#include "writer-node/catalog/system_objects.h"
#include "writer-node/parser/ast_code.h"
#include "writer-node/parser/parser.h"
#include "writer-node/parser/scanner.h"

namespace borealis::binder {
namespace {

using catalog::RoutineKind;
using catalog::RoutinePtr;
using parser::TargetKind;

std::string TypeListText(const catalog::CatalogSnapshot& catalog,
                         const std::vector<catalog::Oid>& types, std::string_view separator) {
  std::string list;
  for (const catalog::Oid type : types) {
    if (!list.empty()) list += separator;
    list += sql::TypeName(catalog::FindSqlType(catalog, type).value_or(sql::Type{type}));
  }
  return "(" + list + ")";
}

bool HasSignature(const catalog::RoutineDescriptor& routine, const parser::ObjectRef& ref,
                  const std::vector<catalog::Oid>& types) {
  if (routine.InputTypes() == types) return true;
  return ref.signature.may_include_outputs && ref.kind != TargetKind::kFunction &&
         routine.kind == RoutineKind::kProcedure &&
         std::ranges::equal(routine.parameters, types, {}, &catalog::RoutineParameter::type);
}

// GRANT and COMMENT take an aggregate for a function; DROP and ALTER look for themselves.
bool IsOfKind(const catalog::RoutineDescriptor& routine, TargetKind kind) {
  if (kind == TargetKind::kFunction) return routine.kind != RoutineKind::kProcedure;
  return kind == TargetKind::kRoutine ||
         routine.kind ==
             (kind == TargetKind::kProcedure ? RoutineKind::kProcedure : RoutineKind::kAggregate);
}

std::vector<RoutinePtr> MatchingRoutines(Binder& binder, const parser::ObjectRef& ref,
                                         const std::vector<catalog::Oid>& types) {
  std::vector<RoutinePtr> found;
  for (const std::string& schema : RoutineSchemas(binder, ref.name, -1)) {
    for (const RoutinePtr& routine : binder.catalog_.FindRoutines(ref.name.back())) {
      const auto hides = [&](const RoutinePtr& earlier) {
        return earlier->InputTypes() == routine->InputTypes();
      };
      if (routine->schema != schema || std::ranges::any_of(found, hides)) continue;
      if (ref.signature.given ? HasSignature(*routine, ref, types) : IsOfKind(*routine, ref.kind))
        found.push_back(routine);
    }
  }
  return found;
}

// One function with optional arguments stands for several of PostgreSQL's.
bool Takes(const catalog::SystemObject& object, const std::vector<catalog::Oid>& types) {
  if (object.args == types) return true;
  const sql::Function* const function = sql::FindFunction(object.name, object.args);
  return function != nullptr && types.size() < object.args.size() &&
         types.size() + function->defaults >= object.args.size() &&
         std::equal(types.begin(), types.end(), object.args.begin());
}

RoutinePtr RequireRoutine(Binder& binder, const parser::ObjectRef& ref) {
  std::vector<catalog::Oid> types;
  for (const parser::TypeName& type : ref.signature.inputs)
    types.push_back(binder.ResolveType(type).oid);
  const std::vector<RoutinePtr> found = MatchingRoutines(binder, ref, types);
  const std::string word(parser::RoutineKindWord(ref.kind));
  const std::string noun = ref.kind == TargetKind::kRoutine ? "function" : word;
  const std::string name = parser::NameText(ref.name);
  const bool star = ref.kind == TargetKind::kAggregate && types.empty();
  const std::string call = name + (star ? "(*)" : TypeListText(binder.catalog_, types, ", "));
  if (found.size() > 1) {
    Fail("42725", word + " name \"" + name + "\" is not unique", -1,
         "Specify the argument list to select the " + word + " unambiguously.");
  }
  if (found.empty()) {
    const bool in_catalog = ref.name.size() == 1 || ref.name[ref.name.size() - 2] == "pg_catalog";
    if (in_catalog && sql::FindFunction(ref.name.back(), types) != nullptr)
      Unsupported("changing a built-in function");
    Fail("42883", ref.signature.given ? noun + " " + call + " does not exist"
                                      : "could not find a " + noun + " named \"" + name + "\"");
  }
  if (IsOfKind(*found[0], ref.kind)) return found[0];
  Fail("42809", ref.kind == TargetKind::kAggregate ? "function " + call + " is not an aggregate"
                                                   : call + " is not a " + word);
}

// Stands for a polymorphic type in the signature of an aggregate, by a type that nothing converts
// to.
sql::Type StandIn(const sql::Type& type) {
  if (!sql::IsPolymorphic(type.oid)) return type;
  const bool array = type.oid == sql::oid::kAnyArray || type.oid == sql::oid::kAnyCompatibleArray;
  return {array ? sql::oid::kJsonpathArray : sql::oid::kJsonpath};
}

void AddNamedRow(Binder& binder, const catalog::TableDescriptor& table, const std::string& alias,
                 bool unqualified, Scope* scope) {
  binder.AddRowRelation(std::make_shared<const catalog::TableDescriptor>(table), alias,
                        binder.NewRow(table, alias), scope, unqualified);
}

std::string SchemaOfObject(const catalog::CatalogSnapshot& catalog, catalog::Oid oid) {
  if (const auto routine = catalog.FindRoutineByOid(oid)) return routine->schema;
  if (const auto type = catalog.FindTypeByOid(oid)) return type->schema;
  if (const auto sequence = catalog.FindSequenceByOid(oid)) return sequence->schema;
  const catalog::TablePtr table = catalog.FindTableByOid(oid);
  return (table != nullptr ? table : catalog.FindTableByRowType(oid))->schema;
}

}  // namespace

const sql::Function* InternalFunctionOf(const catalog::RoutineDescriptor& routine) {
  if (routine.language != catalog::kInternalLanguageOid || routine.kind != RoutineKind::kFunction)
    return nullptr;
  const sql::Function* f = sql::FindFunction(routine.source, routine.InputTypes());
  return f != nullptr && !f->variadic && f->result == routine.result &&
                 f->returns_set == routine.returns_set
             ? f
             : nullptr;
}

std::string RoutineSignature(const catalog::CatalogSnapshot& catalog,
                             const catalog::RoutineDescriptor& routine,
                             const std::vector<std::string>& search_path) {
  const bool visible = std::ranges::count(search_path, routine.schema) > 0;
  return (visible ? "" : sql::QuoteIdentifier(routine.schema) + ".") +
         sql::QuoteIdentifier(routine.name) + TypeListText(catalog, routine.InputTypes(), ",");
}

sql::SqlResult<RoutinePtr> FindRoutine(const parser::ObjectRef& ref, const BindOptions& options) {
  BindOptions unplaced = options;
  unplaced.text = {};
  return Guard<RoutinePtr>(unplaced, [&] {
    Binder binder(unplaced);
    return RequireRoutine(binder, ref);
  });
}

sql::SqlResult<std::optional<catalog::SystemObject>> FindSystemFunction(
    const parser::ObjectRef& ref, const BindOptions& options) {
  using Found = std::optional<catalog::SystemObject>;
  std::string name = ref.name.back();
  const std::string schema = ref.name.size() > 1 ? ref.name[ref.name.size() - 2] : "pg_catalog";
  if (schema != "pg_catalog" && (schema != "information_schema" || !name.starts_with("_pg_")))
    name = schema + "." + name;
  return Guard<Found>(options, [&] {
    Binder binder(options);
    std::vector<catalog::Oid> types;
    for (const parser::TypeName& type : ref.signature.inputs)
      types.push_back(binder.ResolveType(type).oid);
    Found found;
    for (catalog::SystemObject& function : catalog::SystemFunctions()) {
      if (function.name != name || (ref.signature.given && !Takes(function, types))) continue;
      if (found) {
        Fail("42725", "function name \"" + name + "\" is not unique", -1,
             "Specify the argument list to select the function unambiguously.");
      }
      found = std::move(function);
    }
    if (!found && schema == "pg_catalog" && !sql::FunctionExists(name) &&
        sql::IsPostgresFunction(name))
      Unsupported("changing the privileges on function " + name);
    return found;
  });
}

sql::SqlResult<ResolvedSupportFunction> FindSupportFunction(const parser::QualifiedName& name,
                                                            const std::vector<sql::Type>& args,
                                                            const BindOptions& options) {
  return Guard<ResolvedSupportFunction>(options, [&] {
    Binder binder(options);
    std::vector<sql::Type> concrete;
    std::vector<catalog::Oid> declared;
    for (const sql::Type& type : args) {
      concrete.push_back(StandIn(type));
      declared.push_back(type.oid);
    }
    const std::vector<const sql::Function*> overloads = OverloadsOf(binder, name, -1);
    auto resolved = sql::ResolveAmong(name.back(), overloads, concrete);
    if (!resolved.ok())
      resolved = sql::ResolveAmong(name.back(), overloads, concrete, {{}, /*variadic=*/true});
    const std::string call =
        "function " + parser::NameText(name) + TypeListText(binder.catalog_, declared, ", ");
    if (resolved.sqlstate() == "0A000") Rethrow(resolved.status(), -1);
    if (!resolved.ok()) Fail("42883", call + " does not exist");
    if (resolved->function->returns_set) Fail("42804", call + " returns a set");
    for (size_t i = 0; i < args.size(); ++i) {
      const sql::Type& wanted = resolved->parameter_types[i];
      const sql::Type& given = sql::BaseType(concrete[i]);
      if (wanted.oid == concrete[i].oid || wanted.oid == given.oid) continue;
      if (sql::FindScalarCast(given, wanted, sql::CastContext::kImplicit).method ==
          sql::CastMethod::kRelabel)
        continue;
      Fail("42804", "function " + parser::NameText(name) +
                        TypeListText(binder.catalog_, resolved->arg_types, ", ") +
                        " requires run-time type coercion");
    }
    sql::Type result = resolved->result_type;
    if (sql::IsPolymorphic(resolved->function->result) &&
        (result.oid == sql::oid::kJsonpath || result.oid == sql::oid::kJsonpathArray)) {
      const bool compatible = std::ranges::any_of(declared, [](catalog::Oid type) {
        return sql::IsPolymorphic(type) && type >= sql::oid::kAnyCompatible;
      });
      result = {result.oid == sql::oid::kJsonpath
                    ? (compatible ? sql::oid::kAnyCompatible : sql::oid::kAnyElement)
                    : (compatible ? sql::oid::kAnyCompatibleArray : sql::oid::kAnyArray)};
    }
    return ResolvedSupportFunction{resolved->function->oid, std::move(result),
                                   resolved->function->strict};
  });
}

sql::SqlResult<sql::Type> BindTypeByOid(sql::TypeOid type, const BindOptions& options) {
  if (type < catalog::kFirstUserOid) return sql::Type{type};
  return Guard<sql::Type>(options, [&] {
    Binder binder(options);
    return TypeOfOid(binder, type);
  });
}

std::map<int, catalog::Oid> RoutinesCalledBy(const catalog::SnapshotPtr& catalog,
                                             const std::string& text,
                                             const catalog::TableDescriptor* table,
                                             sql::TypeOid value_type) {
  constexpr int kPrefixBytes =
      sizeof("SELECT ") - 1;  // that ParseExpression() puts before the text
  BindOptions options;
  options.catalog = catalog;
  std::map<int, catalog::Oid> calls;
  const auto bound = Guard<ExprPtr>(options, [&] {
    Binder binder(options);
    Scope scope(nullptr);
    if (value_type != 0)
      scope.unqualified.push_back(
          {"value", binder.NewColumn(nullptr, "value"), TypeOfOid(binder, value_type)});
    for (const std::string alias : {"", "old", "new"}) {
      if (table != nullptr) AddNamedRow(binder, *table, alias, alias.empty(), &scope);
    }
    return binder.BindCatalogExpr(text, &scope, Clause::kCheck);
  });
  if (!bound.ok()) return calls;
  sql::Visit(**bound, [&calls](const sql::Expr& e) {
    if (e.routine != nullptr && e.location >= kPrefixBytes)
      calls[e.location - kPrefixBytes] = e.routine->oid;
    return true;
  });
  return calls;
}

sql::SqlResult<StandardBody> BindStandardBody(const std::string& source, BindOptions options) {
  options.text = {};
  SQL_ASSIGN_OR_RETURN(const std::string text, parser::StatementsOfStandardBody(source));
  SQL_ASSIGN_OR_RETURN(const auto statements, parser::Parse(text));
  SQL_ASSIGN_OR_RETURN(const std::vector<parser::Token> tokens, parser::Scan(text));
  return GuardAndLock<StandardBody>(options, [&](Binder& all) {
    std::map<int, catalog::Oid> named;
    for (const parser::ParsedStatement& parsed : statements) {
      if (parsed.statement->kind > parser::StatementKind::kMerge)
        Unsupported("a utility statement in an unquoted SQL function body");
      Binder binder(options);
      binder.defining_view_ = true;  // makes it record what each name means
      binder.BindStatement(*parsed.statement);
      for (const RelationLock& lock : binder.locks_) all.NoteLock(lock.relation, lock.mode);
      named.merge(binder.named_types_);
      for (const NamedRelation& relation : binder.named_relations_)
        named[relation.location] = relation.oid;
      if (binder.out_->modify == nullptr) continue;
      const parser::RelationName& target =
          static_cast<const parser::ModifyStmt&>(*parsed.statement).table;
      named[target.location] = binder.RequireTable(target)->oid;
    }
    StandardBody out{source, {}};
    for (size_t i = tokens.size() - 1; i-- > 0;) {
      const auto found = named.find(tokens[i].begin);
      if (found == named.end() || found->second < catalog::kFirstUserOid) continue;
      if (std::ranges::count(out.references, found->second) == 0)
        out.references.push_back(found->second);
      if (tokens[i + 1].Is(".")) continue;
      out.source.insert(
          static_cast<size_t>(found->first),
          sql::QuoteIdentifier(SchemaOfObject(*options.catalog, found->second)) + ".");
    }
    return out;
  });
}

}  // namespace borealis::binder
