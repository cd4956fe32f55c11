// The table of aggregates, and the resolution of calls against it.
#include "common/sql/aggregates.h"

#include <map>

#include "common/sql/aggregates/table.h"
#include "common/sql/coerce.h"

namespace borealis::sql {
namespace {

struct AggregateIndex {
  std::vector<Aggregate> aggregates;
  std::vector<Function> signatures;  // parallel to `aggregates`, for ResolveAmong()
  std::map<std::string_view, std::vector<const Function*>> by_name;

  const Aggregate& Of(const Function* signature) const {
    return aggregates[static_cast<size_t>(signature - signatures.data())];
  }
};

const AggregateIndex* BuildAggregateIndex() {
  AggregateTable table;
  AddGeneralAggregates(&table);
  AddSummingAggregates(&table);
  AddStatisticalAggregates(&table);
  AddCollectingAggregates(&table);
  AddOrderedSetAggregates(&table);
  AddRangeAggregates(&table);
  auto* index = new AggregateIndex;
  index->aggregates = std::move(table.aggregates);
  index->signatures.reserve(index->aggregates.size());
  for (const Aggregate& aggregate : index->aggregates) {
    Function& signature = index->signatures.emplace_back();
    signature.name = aggregate.name;
    signature.args = aggregate.args;
    signature.result = aggregate.result;
    signature.variadic = aggregate.form == AggregateForm::kHypothetical;
    index->by_name[aggregate.name].push_back(&signature);
  }
  return index;
}

const AggregateIndex& Aggregates() {
  static const AggregateIndex* const index = BuildAggregateIndex();
  return *index;
}

void SetParameterTypes(std::vector<Type> types, ResolvedAggregate* resolved) {
  resolved->arg_types.clear();
  for (Type& type : types) {
    if (type.oid == oid::kUnknown) type = Type{oid::kText};
    resolved->arg_types.push_back(type.oid);
  }
  resolved->parameter_types = std::move(types);
}

SqlResult<ResolvedAggregate> ResolveSignature(std::string_view name, std::span<const Type> args) {
  const AggregateIndex& index = Aggregates();
  std::span<const Function* const> candidates;
  if (const auto it = index.by_name.find(name); it != index.by_name.end()) candidates = it->second;
  SQL_ASSIGN_OR_RETURN(ResolvedFunction function, ResolveAmong(name, candidates, args));
  ResolvedAggregate resolved;
  resolved.aggregate = &index.Of(function.function);
  resolved.result = function.result;
  resolved.result_type = std::move(function.result_type);
  SetParameterTypes(std::move(function.parameter_types), &resolved);
  if (!resolved.aggregate->sort_operator.empty() && !IsOrdered(resolved.result_type)) {
    return SqlStatus("42883", "could not identify a comparison function for type " +
                                  TypeName(ElementType(resolved.result_type)));
  }
  return resolved;
}

SqlStatus WrongDirectArguments(std::string_view name, std::span<const Type> args,
                               std::string hint) {
  std::string list;
  for (const Type& type : args) list += (list.empty() ? "" : ", ") + TypeName(type);
  return SqlStatus("42883", "function " + std::string(name) + "(" + list + ") does not exist")
      .WithHint(std::move(hint));
}

std::vector<Type> BuiltinTypes(std::span<const TypeOid> oids) {
  std::vector<Type> types;
  for (const TypeOid type : oids) types.push_back(Type{type});
  return types;
}

}  // namespace

bool IsAggregate(std::string_view name) {
  return Aggregates().by_name.contains(name);
}

SqlResult<ResolvedAggregate> ResolveAggregate(std::string_view name, bool star,
                                              std::span<const Type> args) {
  SQL_ASSIGN_OR_RETURN(ResolvedAggregate resolved, ResolveSignature(name, args));
  if (resolved.aggregate->form != AggregateForm::kPlain) {
    return SqlStatus("42809",
                     "WITHIN GROUP is required for ordered-set aggregate " + std::string(name));
  }
  if (args.empty() && !star) {
    return SqlStatus(
        "42809", std::string(name) + "(*) must be used to call a parameterless aggregate function");
  }
  return resolved;
}

SqlResult<ResolvedAggregate> ResolveAggregate(std::string_view name, bool star,
                                              std::span<const TypeOid> args) {
  return ResolveAggregate(name, star, BuiltinTypes(args));
}

SqlResult<ResolvedAggregate> ResolveOrderedAggregate(std::string_view name,
                                                     std::span<const Type> direct,
                                                     std::span<const Type> ordered) {
  std::vector<Type> args(direct.begin(), direct.end());
  args.insert(args.end(), ordered.begin(), ordered.end());
  SQL_ASSIGN_OR_RETURN(ResolvedAggregate resolved, ResolveSignature(name, args));
  const Aggregate& aggregate = *resolved.aggregate;
  const std::string shown(name), given = std::to_string(direct.size());
  if (aggregate.form == AggregateForm::kPlain) {
    return SqlStatus("42809",
                     shown + " is not an ordered-set aggregate, so it cannot have WITHIN GROUP");
  }
  if (aggregate.form == AggregateForm::kOrderedSet) {
    if (direct.size() == aggregate.direct_args) return resolved;
    return WrongDirectArguments(name, args,
                                "There is an ordered-set aggregate " + shown +
                                    ", but it requires " + std::to_string(aggregate.direct_args) +
                                    " direct argument" + (aggregate.direct_args == 1 ? "" : "s") +
                                    ", not " + given + ".");
  }
  if (direct.size() != ordered.size()) {
    return WrongDirectArguments(name, args,
                                "To use the hypothetical-set aggregate " + shown +
                                    ", the number of hypothetical direct arguments (here " + given +
                                    ") must match the number of ordering columns (here " +
                                    std::to_string(ordered.size()) + ").");
  }
  for (size_t i = 0; i < direct.size(); ++i) {
    const Type pair[] = {ordered[i], direct[i]};
    SQL_ASSIGN_OR_RETURN(args[i], CommonType(std::span<const Type>(pair), "WITHIN GROUP"));
    args[direct.size() + i] = args[i];
  }
  SetParameterTypes(std::move(args), &resolved);
  return resolved;
}

std::span<const Aggregate> AllAggregates() {
  return Aggregates().aggregates;
}

std::unique_ptr<AggregateState> MakeAggregateState(const Aggregate& aggregate,
                                                   const AggregateSetup& setup) {
  AggregateSetup complete = setup;
  complete.aggregate = &aggregate;
  return aggregate.make(complete);
}

std::unique_ptr<AggregateState> MakeAggregateState(const Aggregate& aggregate,
                                                   std::span<const TypeOid> arg_types) {
  const std::vector<Type> types = BuiltinTypes(arg_types);
  return aggregate.make({.args = types, .result = Type{aggregate.result}});
}

SqlResult<Datum> ApplyBuiltinOperator(std::string_view op, TypeOid left_type, const Datum& left,
                                      TypeOid right_type, const Datum& right) {
  for (const Function* function : OperatorsNamed(op)) {
    const std::vector<TypeOid>& types = function->args;
    if (types.size() != 2 || types[0] != left_type || types[1] != right_type) continue;
    EvalContext context;
    const Type result_type{function->result};
    CallInfo call{context, *function, {}, result_type};
    const Datum args[] = {left, right};
    Datum result;
    SQL_RETURN_IF_ERROR(function->body(call, args, 2, &result));
    return result;
  }
  return InternalError("no operator " + std::string(op) + " for " + FormatType(left_type));
}

}  // namespace borealis::sql
