// Aggregate functions: their definitions, how a call is resolved, and their running states.
// DISTINCT, FILTER, ORDER BY and the sorting for WITHIN GROUP are the executor's.
#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include "common/sql/datum.h"
#include "common/sql/error.h"

namespace borealis::sql {

struct EvalContext;
struct AggregateSetup;

// The state of one aggregate call over one group or window frame. Not thread-safe.
class AggregateState {
 public:
  virtual ~AggregateState() = default;
  // Gives an ordered-set aggregate its direct arguments. Required before its first Add().
  virtual SqlStatus SetDirectArgs(const Datum* args) { return {}; }
  // Adds one row, nulls included. An ordered-set aggregate gets only the WITHIN GROUP values, in
  // sorted order.
  virtual SqlStatus Add(const Datum* args) = 0;
  // Adds all rows of `later`, a state of the same call, as if they came after this one's.
  // Requires Aggregate::mergeable.
  virtual SqlStatus Merge(const AggregateState& later) {
    return InternalError("aggregate states cannot be merged");
  }
  // Returns the state as one value, for MergeSaved() in another process. Its form is part of the
  // fragment format (docs/formats/fragments.md). Both require Aggregate::partial.
  virtual SqlResult<Datum> Save() { return Finish(); }
  // Does what Merge() does with a state that was saved.
  virtual SqlStatus MergeSaved(const Datum& saved) { return Add(&saved); }
  // Returns the result for the rows so far. The state is unchanged: more rows may follow.
  virtual SqlResult<Datum> Finish() = 0;
  virtual size_t memory_bytes() const { return 64; }
};

// pg_aggregate.aggkind.
enum class AggregateForm : char { kPlain = 'n', kOrderedSet = 'o', kHypothetical = 'h' };

struct Aggregate {
  uint32_t oid = 0;
  std::string_view name;
  std::vector<TypeOid> args;  // direct arguments first; a hypothetical-set one takes any
  TypeOid result = 0;
  std::unique_ptr<AggregateState> (*make)(const AggregateSetup& setup) = nullptr;
  AggregateForm form = AggregateForm::kPlain;
  uint8_t direct_args = 0;
  bool mergeable = true;
  bool keeps_values = false;  // memory_bytes() grows with the input
  bool shows_order = false;   // the result depends on the order of the input
  // pg_aggregate.aggsortop: "<" if the result is the first non-null value in ascending order (min),
  // ">" if in descending order (max), else empty.
  std::string_view sort_operator = {};
  // States can be saved, and merging them gives the result of adding all rows to one, apart from
  // the rounding of floating-point sums.
  bool partial = false;
  // Calls states[i]->Add(rows[i] + offset) for each i below `count`, without virtual calls. May be
  // null.
  SqlStatus (*add_rows)(AggregateState* const* states, const Datum* const* rows, size_t offset,
                        size_t count) = nullptr;
};

struct ResolvedAggregate {
  const Aggregate* aggregate = nullptr;
  std::vector<TypeOid> arg_types;  // what each argument, direct ones first, must be coerced to
  TypeOid result = 0;
  // The same, with the definitions of user-defined types and records.
  std::vector<Type> parameter_types = {};
  Type result_type = {};
};

// True for ordered-set aggregates too, and so for rank, which is also a window function.
bool IsAggregate(std::string_view name);
// Resolves a call without WITHIN GROUP; `star` is count(*). 42883, 42725, 42809.
SqlResult<ResolvedAggregate> ResolveAggregate(std::string_view name, bool star,
                                              std::span<const TypeOid> args);
SqlResult<ResolvedAggregate> ResolveAggregate(std::string_view name, bool star,
                                              std::span<const Type> args);
// Resolves name(direct) WITHIN GROUP (ORDER BY ordered). 42883, 42725, 42809, 42804.
SqlResult<ResolvedAggregate> ResolveOrderedAggregate(std::string_view name,
                                                     std::span<const Type> direct,
                                                     std::span<const Type> ordered);
std::span<const Aggregate> AllAggregates();

// One key of WITHIN GROUP (ORDER BY ...).
struct AggregateOrder {
  bool descending = false;
  bool nulls_first = false;
};

// Describes one call. The spans are borrowed during MakeAggregateState() only.
struct AggregateSetup {
  std::span<const Type> args = {};  // after coercion, direct arguments first
  Type result = {};
  std::span<const AggregateOrder> order = {};  // one for each WITHIN GROUP value
  EvalContext* context = nullptr;              // must outlive the state; null: no session
  const Aggregate* aggregate = nullptr;        // set by MakeAggregateState()
};

std::unique_ptr<AggregateState> MakeAggregateState(const Aggregate& aggregate,
                                                   const AggregateSetup& setup);
// As above, for built-in argument types and without a session.
std::unique_ptr<AggregateState> MakeAggregateState(const Aggregate& aggregate,
                                                   std::span<const TypeOid> arg_types);

}  // namespace borealis::sql
