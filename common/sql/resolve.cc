// Chooses among the overloads of a function or operator, by the rules of chapter 10 of PostgreSQL's
// manual, and determines the types of polymorphic parameters.
#include <algorithm>
#include <optional>

#include "common/sql/coerce.h"
#include "common/sql/functions.h"
#include "common/sql/missing.h"
#include "common/sql/ranges/range.h"
#include "common/sql/types/core_types.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

using ArgTypes = std::span<const Type>;

// An overload as one call sees it.
struct Candidate {
  const Function* function = nullptr;
  std::vector<TypeOid> parameters;  // one for each argument
  std::vector<size_t> positions;    // in named notation
};
using Candidates = std::vector<Candidate>;

// The types that the two families of polymorphic parameters stand for; unknown if nothing tells.
struct Instantiation {
  Type element, compatible;
  std::optional<RangeFamily> element_range, compatible_range;
};

bool IsElementFamily(TypeOid type) {
  return type == oid::kAnyElement || type == oid::kAnyArray || type == oid::kAnyNonArray ||
         type == oid::kAnyEnum || type == oid::kAnyRange || type == oid::kAnyMultirange;
}

bool IsCompatibleFamily(TypeOid type) {
  return (type >= oid::kAnyCompatible && type <= oid::kAnyCompatibleRange) ||
         type == oid::kAnyCompatibleMultirange;
}

bool IsRangeParameter(TypeOid type) {
  return type == oid::kAnyRange || type == oid::kAnyCompatibleRange ||
         type == oid::kAnyMultirange || type == oid::kAnyCompatibleMultirange;
}

// Returns the type of the family that a range or multirange parameter takes.
const Type& RangeMember(const RangeFamily& family, TypeOid parameter) {
  const bool range = parameter == oid::kAnyRange || parameter == oid::kAnyCompatibleRange;
  return range ? family.range : family.multirange;
}

// Notes the range family of an argument, and returns its subtype; OID 0 if it does not fit.
Type BindRange(TypeOid parameter, const Type& arg, Instantiation* out) {
  const std::optional<RangeFamily> family = FindRangeFamily(arg);
  std::optional<RangeFamily>& bound =
      IsElementFamily(parameter) ? out->element_range : out->compatible_range;
  if (!family || RangeMember(*family, parameter).oid != arg.oid) return {0, -1};
  if (bound && bound->range.oid != family->range.oid) return {0, -1};
  bound = family;
  return family->subtype;
}

bool IsArrayParameter(TypeOid type) {
  return type == oid::kAnyArray || type == oid::kAnyCompatibleArray;
}

Type WithoutTypmod(Type type) {
  type.typmod = -1;
  return type;
}

Type DeclaredType(const Function& f, TypeOid type) {
  const auto found = std::ranges::find(f.user_types, type, &Type::oid);
  return found != f.user_types.end() ? *found : Type{type, -1};
}

TypeOid ArrayOver(const Function& f, TypeOid element) {
  if (IsCompatibleFamily(element)) return oid::kAnyCompatibleArray;
  const TypeInfo* info = FindType(DeclaredType(f, element));
  return info != nullptr && info->array != 0 ? info->array : oid::kAnyArray;
}

bool PlaceNamed(const Function& f, std::span<const std::string> names, Candidate* out) {
  std::vector<bool> given(f.args.size());
  for (size_t i = 0; i < names.size(); ++i) {
    const auto named = std::find(f.arg_names.begin(), f.arg_names.end(), names[i]);
    if (!names[i].empty() && named == f.arg_names.end()) return false;
    const size_t position = names[i].empty() ? i : static_cast<size_t>(named - f.arg_names.begin());
    if (position >= given.size() || given[position]) return false;
    given[position] = true;
    out->positions.push_back(position);
    out->parameters.push_back(f.args[position]);
  }
  // Without default values, only the last parameters can be left out.
  const size_t required =
      std::max(f.args.size() - f.defaults, f.default_values.empty() ? names.size() : 0);
  return std::all_of(given.begin(), given.begin() + static_cast<ptrdiff_t>(required),
                     [](bool each) { return each; });
}

// Fills *out, unless the function cannot take that many arguments in that notation.
bool Place(const Function& f, size_t count, const CallNotation& notation, Candidate* out) {
  out->function = &f;
  if (count + f.defaults < f.args.size()) return false;
  if (count > f.args.size() && (!f.variadic || notation.variadic)) return false;
  if (notation.names.empty()) {
    for (size_t i = 0; i < count; ++i)
      out->parameters.push_back(f.args[std::min(i, f.args.size() - 1)]);
  } else if (!PlaceNamed(f, notation.names, out)) {
    return false;
  } else if (f.variadic && !f.schema.empty() && !notation.variadic) {
    return std::ranges::count(out->positions, f.args.size() - 1) == 0;
  }
  if (notation.variadic && f.variadic && out->parameters.back() != oid::kAny) {
    out->parameters.back() = ArrayOver(f, out->parameters.back());
  }
  return true;
}

// Returns false if the polymorphic arguments do not agree.
bool Instantiate(const Candidate& candidate, ArgTypes args, Instantiation* out) {
  std::vector<Type> compatible;
  for (size_t i = 0; i < args.size(); ++i) {
    const TypeOid parameter = candidate.parameters[i];
    if (!IsElementFamily(parameter) && !IsCompatibleFamily(parameter)) continue;
    // The elements of an anyarray column have no static type that another argument could share.
    if (args[i].oid == oid::kAnyArray) {
      const auto& all = candidate.parameters;
      if (parameter != oid::kAnyArray || std::count_if(all.begin(), all.end(), IsElementFamily) > 1)
        return false;
      continue;
    }
    if (args[i].oid == oid::kUnknown) continue;
    const Type& base = BaseType(args[i]);
    const Type type = IsArrayParameter(parameter)   ? ElementType(args[i])
                      : IsRangeParameter(parameter) ? BindRange(parameter, base, out)
                      : parameter == oid::kAnyEnum  ? base
                                                    : args[i];
    if (type.oid == 0) return false;
    if (parameter == oid::kAnyEnum && (base.definition == nullptr || !base.definition->is_enum())) {
      return false;
    }
    const bool scalar = parameter == oid::kAnyNonArray || parameter == oid::kAnyCompatibleNonArray;
    if (scalar && IsArrayType(type)) return false;
    if (IsCompatibleFamily(parameter)) {
      compatible.push_back(type);
    } else if (out->element.oid == oid::kUnknown) {
      out->element = WithoutTypmod(type);
    } else if (out->element.oid != type.oid) {
      return false;
    }
  }
  const auto& parameters = candidate.parameters;
  if (out->element.oid == oid::kUnknown &&
      std::find(parameters.begin(), parameters.end(), oid::kAnyEnum) != parameters.end()) {
    return false;
  }
  SqlResult<Type> common = CommonType(compatible, "");
  if (!common.ok()) return false;
  out->compatible = WithoutTypmod(std::move(common).value());
  return !out->compatible_range || out->compatible_range->subtype.oid == out->compatible.oid;
}

bool IsApplicable(const Candidate& candidate, ArgTypes args) {
  bool polymorphic = false;
  for (size_t i = 0; i < args.size(); ++i) {
    const TypeOid parameter = candidate.parameters[i];
    if (IsElementFamily(parameter) || IsCompatibleFamily(parameter)) {
      polymorphic = true;
    } else if (!CanCoerce(args[i], DeclaredType(*candidate.function, parameter),
                          CastContext::kImplicit)) {
      return false;
    }
  }
  Instantiation types;
  return !polymorphic || Instantiate(candidate, args, &types);
}

// Keeps the candidates for which `counts(parameter, argument)` holds most often.
template <typename Counts>
void KeepBest(Candidates* candidates, ArgTypes args, const Counts& counts) {
  const auto score = [&](const Candidate& candidate) {
    int total = 0;
    for (size_t i = 0; i < args.size(); ++i) {
      total += args[i].oid != oid::kUnknown && counts(candidate.parameters[i], BaseType(args[i]));
    }
    return total;
  };
  int best = 0;
  for (const Candidate& candidate : *candidates) best = std::max(best, score(candidate));
  std::erase_if(*candidates, [&](const Candidate& candidate) { return score(candidate) < best; });
}

TypeCategory CategoryOf(const Type& type) {
  const TypeInfo* info = FindType(type);
  return info != nullptr ? info->category : TypeCategory::kUser;
}

bool IsPreferredIn(TypeOid type, TypeCategory category) {
  const TypeInfo* info = FindType(type);
  return info != nullptr && info->preferred && info->category == category;
}

// Keeps the candidates that take, for each untyped argument, a string or else the one category that
// all of them take there, and its preferred type if any does.
void NarrowUnknowns(ArgTypes args, Candidates* candidates) {
  Candidates kept = *candidates;
  for (size_t i = 0; i < args.size(); ++i) {
    if (args[i].oid != oid::kUnknown) continue;
    const auto category_of = [i](const Candidate& c) {
      return CategoryOf(DeclaredType(*c.function, c.parameters[i]));
    };
    const auto any = [candidates](const auto& holds) {
      return std::any_of(candidates->begin(), candidates->end(), holds);
    };
    TypeCategory category = category_of(candidates->front());
    if (any([&](const Candidate& c) { return category_of(c) == TypeCategory::kString; })) {
      category = TypeCategory::kString;
    } else if (any([&](const Candidate& c) { return category_of(c) != category; })) {
      return;
    }
    const auto prefers = [&](const Candidate& c) {
      return IsPreferredIn(c.parameters[i], category);
    };
    const bool preferred = any(prefers);
    std::erase_if(kept, [&](const Candidate& c) {
      return category_of(c) != category || (preferred && !prefers(c));
    });
  }
  if (!kept.empty()) *candidates = std::move(kept);
}

// Of user-defined overloads that look alike to this call, one in an earlier schema of the search
// path hides the others, and within a schema one that is not variadic does. Requires that the
// candidates are in the order of the path.
void DropHidden(Candidates* candidates) {
  Candidates kept;
  for (const Candidate& c : *candidates) {
    const auto hides = [&c](const Candidate& other) {
      if (other.parameters != c.parameters) return false;
      if (other.function->schema != c.function->schema) return &other < &c;
      return !c.function->schema.empty() && c.function->variadic && !other.function->variadic;
    };
    if (std::ranges::none_of(*candidates, hides)) kept.push_back(c);
  }
  *candidates = std::move(kept);
}

// Leaves the best candidates: none if no overload fits, several if the call is ambiguous.
void SelectCandidates(ArgTypes args, Candidates* candidates) {
  std::erase_if(*candidates, [&](const Candidate& c) { return !IsApplicable(c, args); });
  const auto is_user_defined = [](const Candidate& c) { return !c.function->schema.empty(); };
  if (std::ranges::any_of(*candidates, is_user_defined)) {
    DropHidden(candidates);
    // Only such a function can take a domain, and the rules below see base types.
    const auto inexact = [args](const Candidate& c) {
      return !std::ranges::equal(c.parameters, args, {}, {}, &Type::oid);
    };
    if (!std::ranges::all_of(*candidates, inexact)) std::erase_if(*candidates, inexact);
  }
  if (candidates->size() <= 1) return;
  KeepBest(candidates, args,
           [](TypeOid parameter, const Type& arg) { return parameter == arg.oid; });
  KeepBest(candidates, args, [](TypeOid parameter, const Type& arg) {
    return parameter == arg.oid || IsPreferredIn(parameter, CategoryOf(arg));
  });
  if (candidates->size() > 1) NarrowUnknowns(args, candidates);
  if (candidates->size() == 1) return;
  // If all typed arguments are of one type, take the untyped ones to be of it too.
  const Type* known = nullptr;
  for (const Type& arg : args) {
    if (arg.oid == oid::kUnknown) continue;
    if (known != nullptr && known->oid != BaseType(arg).oid) return;
    known = &BaseType(arg);
  }
  Candidates fitting = *candidates;
  if (known != nullptr) {
    const std::vector<Type> same(args.size(), *known);
    std::erase_if(fitting, [&](const Candidate& c) { return !IsApplicable(c, same); });
  }
  // Of overloads that look alike to this call, one that is not variadic wins.
  const std::vector<TypeOid> first =
      fitting.empty() ? std::vector<TypeOid>() : fitting[0].parameters;
  const auto alike = [&first](const Candidate& c) { return c.parameters == first; };
  if (fitting.empty() || !std::all_of(fitting.begin(), fitting.end(), alike)) return;
  if (fitting.size() > 1 && is_user_defined(fitting[0])) return;
  const auto rank = [&](const Candidate& c) {
    return std::pair(c.function->variadic, c.function->args.size());
  };
  *candidates = {
      *std::min_element(fitting.begin(), fitting.end(),
                        [&](const auto& a, const auto& b) { return rank(a) < rank(b); })};
}

// Returns the type that a parameter or result declared as `declared` has in this call. `given` is
// the argument's type, or unknown.
SqlResult<Type> ConcreteType(TypeOid declared, const Type& given, const Instantiation& types) {
  const bool typed = given.oid != oid::kUnknown;
  if (declared == oid::kAny) return typed ? WithoutTypmod(given) : Type{oid::kText, -1};
  if (typed && (declared == oid::kRecord || declared == oid::kRecordArray)) return BaseType(given);
  if (!IsElementFamily(declared) && !IsCompatibleFamily(declared)) return Type{declared, -1};
  if (given.oid == oid::kAnyArray && IsArrayParameter(declared)) return given;
  const Type& type = IsElementFamily(declared) ? types.element : types.compatible;
  const std::optional<RangeFamily>& range =
      IsElementFamily(declared) ? types.element_range : types.compatible_range;
  if (type.oid == oid::kUnknown || (IsRangeParameter(declared) && !range)) {
    return SqlStatus("42804",
                     "could not determine polymorphic type because input has type unknown");
  }
  if (IsArrayParameter(declared)) return ArrayType(type);
  if (IsRangeParameter(declared)) return RangeMember(*range, declared);
  return type;
}

SqlResult<ResolvedFunction> Resolved(const Candidate& candidate, ArgTypes args) {
  const Function& f = *candidate.function;
  Instantiation types;
  Instantiate(candidate, args, &types);
  ResolvedFunction out;
  out.function = &f;
  out.positions = candidate.positions;
  const auto concrete = [&](TypeOid declared, const Type& given) -> SqlResult<Type> {
    Type type = DeclaredType(f, declared);
    if (type.definition != nullptr) return type;
    return ConcreteType(declared, given, types);
  };
  for (size_t i = 0; i < args.size(); ++i) {
    SQL_ASSIGN_OR_RETURN(Type type, concrete(candidate.parameters[i], args[i]));
    out.arg_types.push_back(type.oid);
    out.parameter_types.push_back(std::move(type));
  }
  SQL_ASSIGN_OR_RETURN(out.result_type, concrete(f.result, Type{}));
  if (f.columns.size() > 1) {
    std::vector<RecordField> fields;
    for (const OutParameter& column : f.columns) {
      SQL_ASSIGN_OR_RETURN(Type type, concrete(column.type, Type{}));
      fields.push_back({std::string(column.name), std::move(type)});
    }
    out.result_type = MakeRecordType(std::move(fields));
  }
  out.result = out.result_type.oid;
  return out;
}

std::vector<Type> PlainTypes(std::span<const TypeOid> oids) {
  std::vector<Type> types;
  for (TypeOid type : oids) types.push_back({type, -1});
  return types;
}

// Returns the operator that takes exactly these types, where an untyped side counts as having the
// other side's.
const Function* ExactOperator(std::span<const Function* const> overloads, ArgTypes args) {
  TypeOid first = BaseType(args.front()).oid, last = BaseType(args.back()).oid;
  if (first == oid::kUnknown) first = last;
  if (last == oid::kUnknown) last = first;
  // The general rules would choose text for these, and they are too frequent to go through them.
  const auto is_text = [](TypeOid type) {
    return type == oid::kText || type == oid::kVarchar || type == oid::kUnknown;
  };
  if (args.size() == 2 && is_text(first) && is_text(last)) first = last = oid::kText;
  for (const Function* f : overloads) {
    if (f->args.size() == args.size() && f->args.front() == first && f->args.back() == last)
      return f;
  }
  return nullptr;
}

}  // namespace

bool IsPolymorphic(TypeOid type) {
  return IsElementFamily(type) || IsCompatibleFamily(type);
}

SqlResult<Type> InstantiateType(TypeOid declared, std::span<const TypeOid> parameters,
                                ArgTypes given) {
  Instantiation types;
  if (!Instantiate({nullptr, {parameters.begin(), parameters.end()}, {}}, given, &types)) {
    return SqlStatus("42804", "arguments of polymorphic parameters are not all alike");
  }
  return ConcreteType(declared, Type{}, types);
}

SqlResult<ResolvedFunction> ResolveAmong(std::string_view name,
                                         std::span<const Function* const> overloads, ArgTypes args,
                                         const CallNotation& notation) {
  Candidates candidates;
  for (const Function* f : overloads) {
    if (!Place(*f, args.size(), notation, &candidates.emplace_back())) candidates.pop_back();
  }
  SelectCandidates(args, &candidates);
  if (candidates.size() == 1) return Resolved(candidates[0], args);
  std::string signature = std::string(name) + "(";
  for (size_t i = 0; i < args.size(); ++i) {
    if (i > 0) signature += ", ";
    if (!notation.names.empty() && !notation.names[i].empty())
      signature += notation.names[i] + " => ";
    signature += TypeName(args[i]);
  }
  signature += ")";
  if (!candidates.empty()) {
    return SqlStatus("42725", "function " + signature + " is not unique")
        .WithHint(
            "Could not choose a best candidate function. You might need to add explicit type "
            "casts.");
  }
  if (overloads.empty() ? IsPostgresFunction(name) : IsMissingOverload(signature)) {
    return FeatureNotSupported("function " + signature);
  }
  return SqlStatus("42883", "function " + signature + " does not exist")
      .WithHint(
          "No function matches the given name and argument types. You might need to add explicit "
          "type casts.");
}

SqlResult<ResolvedFunction> ResolveFunction(std::string_view name, ArgTypes args,
                                            const CallNotation& notation) {
  return ResolveAmong(name, FunctionsNamed(name), args, notation);
}

SqlResult<ResolvedFunction> ResolveFunction(std::string_view name, std::span<const TypeOid> args) {
  return ResolveFunction(name, PlainTypes(args));
}

SqlResult<ResolvedFunction> ResolveOperator(std::string_view op, ArgTypes args) {
  if (op == "!=") op = "<>";
  const auto overloads = OperatorsNamed(op);
  if (const Function* exact = ExactOperator(overloads, args)) {
    return Resolved({exact, exact->args, {}}, args);
  }
  Candidates candidates;
  for (const Function* f : overloads) {
    if (f->args.size() == args.size()) candidates.push_back({f, f->args, {}});
  }
  SelectCandidates(args, &candidates);
  if (candidates.size() == 1) return Resolved(candidates[0], args);
  const bool prefix = args.size() == 1;
  const std::string text =
      (prefix ? "" : TypeName(args[0]) + " ") + std::string(op) + " " + TypeName(args.back());
  if (!candidates.empty()) {
    return SqlStatus("42725", "operator is not unique: " + text)
        .WithHint(
            "Could not choose a best candidate operator. You might need to add explicit type "
            "casts.");
  }
  if (overloads.empty() ? IsPostgresOperator(op) : IsMissingOverload(text)) {
    return FeatureNotSupported("operator " + text);
  }
  return SqlStatus("42883", "operator does not exist: " + text)
      .WithHint(prefix ? "No operator matches the given name and argument type. You might need to "
                         "add an explicit type cast."
                       : "No operator matches the given name and argument types. You might need to "
                         "add explicit type casts.");
}

SqlResult<ResolvedFunction> ResolveOperator(std::string_view op, TypeOid left, TypeOid right) {
  const Type both[] = {{left, -1}, {right, -1}};
  return ResolveOperator(op, ArgTypes(both).subspan(left == 0 ? 1 : 0));
}

}  // namespace borealis::sql
