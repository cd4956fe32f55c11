// Finds the partitions that a query has to read. The planner calls it with the constants, and the
// executor again with all values. The scans still test every condition, so it is enough never to
// leave out a partition that can have a matching row.
#include <algorithm>
#include <iterator>
#include <set>
#include <span>

#include "writer-node/planner/plan_family.h"

namespace borealis::planner {
namespace {

class Pruner {
 public:
  using Limits = std::vector<catalog::KeyLimits>;
  using Partitions = std::vector<size_t>;  // ascending

  Pruner(const catalog::PartitionMap& map, const PruneValues& values)
      : map_(map), values_(values) {}

  // `limits` has what the enclosing conjunctions say.
  sql::SqlResult<Partitions> Select(const PruneCondition& condition, Limits limits) const {
    const auto terms = condition.kind == Kind::kAll ? std::span(condition.parts)
                                                    : std::span(&condition, size_t{1});
    std::vector<const PruneCondition*> alternatives;
    for (const PruneCondition& term : terms) {
      if (term.kind == Kind::kAll || term.kind == Kind::kAny || term.kind == Kind::kInArray) {
        alternatives.push_back(&term);
        continue;
      }
      SQL_ASSIGN_OR_RETURN(const bool possible, Narrow(term, &limits[term.key]));
      if (!possible) return Partitions();
    }
    std::optional<Partitions> out;
    for (const PruneCondition* term : alternatives) {
      SQL_ASSIGN_OR_RETURN(Partitions found, SelectAny(*term, limits));
      if (out) {
        std::erase_if(found, [&](size_t i) { return !std::ranges::binary_search(*out, i); });
      }
      out = std::move(found);
    }
    return out ? *std::move(out) : map_.Select(limits);
  }

 private:
  using Kind = PruneCondition::Kind;

  // Returns false if no row meets the term.
  sql::SqlResult<bool> Narrow(const PruneCondition& term, catalog::KeyLimits* limits) const {
    if (term.kind == Kind::kIsNull) limits->equal = sql::Datum();
    if (term.kind == Kind::kNotNull) limits->not_null = true;
    if (term.value == nullptr) return true;
    limits->not_null = true;
    SQL_ASSIGN_OR_RETURN(std::optional<sql::Datum> value, values_(*term.value));
    if (!value) return true;
    if (value->is_null()) return false;
    if (term.kind == Kind::kEqual) {
      limits->equal = std::move(value);
      return true;
    }
    const bool lower = term.kind == Kind::kAbove;
    std::optional<catalog::KeyLimits::Limit>& limit = lower ? limits->lower : limits->upper;
    if (limit) {
      const int order = sql::CompareTyped(map_.key_types()[term.key], *value, limit->value);
      if (order == 0 ? term.inclusive : (order > 0) != lower) return true;
    }
    limit = {*std::move(value), term.inclusive};
    return true;
  }

  sql::SqlResult<Partitions> SelectAny(const PruneCondition& term, const Limits& limits) const {
    if (term.kind == Kind::kAll) return Select(term, limits);
    std::set<size_t> all;
    for (const PruneCondition& part : term.parts) {
      SQL_ASSIGN_OR_RETURN(const Partitions found, Select(part, limits));
      all.insert(found.begin(), found.end());
    }
    if (term.kind == Kind::kAny) return Partitions(all.begin(), all.end());

    SQL_ASSIGN_OR_RETURN(const std::optional<sql::Datum> array, values_(*term.value));
    if (!array) return map_.Select(limits);
    if (array->is_null()) return Partitions();
    Limits one = limits;
    for (const sql::Datum& element : array->array_value().elements) {
      if (element.is_null()) continue;
      one[term.key].equal = element;
      std::ranges::copy(map_.Select(one), std::inserter(all, all.end()));
    }
    return Partitions(all.begin(), all.end());
  }

  const catalog::PartitionMap& map_;
  const PruneValues& values_;
};

}  // namespace

sql::SqlResult<std::vector<size_t>> PruneFamily(const binder::Family& family,
                                                const std::vector<PruneCondition>& conditions,
                                                const PruneValues& values) {
  std::vector<size_t> out;
  if (conditions.empty()) {
    for (size_t i = 0; i < family.members.size(); ++i) {
      if (!family.members[i].table->is_partitioned()) out.push_back(i);
    }
    return out;
  }
  for (std::vector<size_t> pending = {0}; !pending.empty();) {
    const size_t at = pending.back();
    pending.pop_back();
    const binder::FamilyMember& member = family.members[at];
    if (member.router.map == nullptr) {
      out.push_back(at);
      continue;
    }
    const Pruner pruner(*member.router.map, values);
    SQL_ASSIGN_OR_RETURN(const Pruner::Partitions found,
                         pruner.Select(conditions[at], Pruner::Limits(member.router.keys.size())));
    for (auto it = found.rbegin(); it != found.rend(); ++it) {
      pending.push_back(member.partitions[*it]);
    }
  }
  return out;
}

}  // namespace borealis::planner
