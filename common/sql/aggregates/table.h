// How the files of this directory define aggregates.
#pragma once

#include <memory>
#include <vector>

#include "common/sql/aggregates.h"
#include "common/sql/functions.h"

namespace borealis::sql {

class AggregateTable {
 public:
  // Adds an aggregate whose states are State(setup, kArgs...), or State(kArgs...). Returns the
  // entry, valid until the next call, for setting what is not the default.
  template <typename State, auto... kArgs>
  Aggregate& Add(std::string_view name, std::vector<TypeOid> args, TypeOid result) {
    Aggregate& aggregate = aggregates.emplace_back();
    aggregate.oid = FunctionId(name, args);
    aggregate.name = name;
    aggregate.args = std::move(args);
    aggregate.result = result;
    aggregate.make = [](const AggregateSetup& setup) -> std::unique_ptr<AggregateState> {
      if constexpr (std::is_constructible_v<State, decltype(kArgs)...>) {
        return std::make_unique<State>(kArgs...);
      } else {
        return std::make_unique<State>(setup, kArgs...);
      }
    };
    aggregate.add_rows = AddRows<State>;
    return aggregate;
  }

  std::vector<Aggregate> aggregates;

 private:
  template <typename State>
  static SqlStatus AddRows(AggregateState* const* states, const Datum* const* rows, size_t offset,
                           size_t count) {
    for (size_t i = 0; i < count; ++i) {
      SQL_RETURN_IF_ERROR(static_cast<State*>(states[i])->Add(rows[i] + offset));
    }
    return {};
  }
};

void AddGeneralAggregates(AggregateTable* table);      // general.cc
void AddSummingAggregates(AggregateTable* table);      // sums.cc
void AddStatisticalAggregates(AggregateTable* table);  // statistics.cc
void AddCollectingAggregates(AggregateTable* table);   // collections.cc
void AddOrderedSetAggregates(AggregateTable* table);   // ordered_set.cc
void AddRangeAggregates(AggregateTable* table);        // ranges/range_functions.cc

// Returns the argument of Merge() as the class of the state that it is merged into.
template <typename State>
const State& SameState(const State*, const AggregateState& other) {
  return static_cast<const State&>(other);
}

// Returns the fields of a saved state, which must be a count followed by `numerics` numerics.
SqlResult<const Datum*> SavedSums(const Datum& saved, size_t numerics);

// Applies the built-in operator on exactly these types, which must exist, to two values.
SqlResult<Datum> ApplyBuiltinOperator(std::string_view op, TypeOid left_type, const Datum& left,
                                      TypeOid right_type, const Datum& right);

inline SqlStatus MalformedState() {
  return InternalError("the saved state of an aggregate is malformed");
}

}  // namespace borealis::sql
