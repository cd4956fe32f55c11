// Binds and runs user-defined aggregates, whose steps are calls of other functions.
#include <algorithm>
#include <memory>
#include <utility>

#include "common/sql/aggregates.h"
#include "common/sql/coerce.h"
#include "common/sql/functions_internal.h"
#include "common/sql/io.h"
#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/bind_routine.h"
#include "writer-node/binder/foreign_text.h"

namespace borealis::binder {
namespace {

// Made for one call, as its types may be polymorphic.
struct UserAggregate : sql::Aggregate {
  catalog::RoutinePtr descriptor;
  sql::Type state_type;
  // Both are evaluated over a row of the state and the arguments.
  ExprPtr transition;
  ExprPtr final;  // may be null
};

class UserAggregateState final : public sql::AggregateState {
 public:
  UserAggregateState(const UserAggregate& aggregate, sql::EvalContext* context)
      : aggregate_(aggregate), context_(context), row_(aggregate.args.size() + 1) {}

  sql::SqlStatus Add(const sql::Datum* args) override {
    SQL_RETURN_IF_ERROR(Start());
    std::copy(args, args + aggregate_.args.size(), row_.begin() + 1);
    if (aggregate_.transition->function->strict) {
      if (std::any_of(row_.begin() + 1, row_.end(),
                      [](const sql::Datum& arg) { return arg.is_null(); }))
        return {};
      // Without an initial value, a strict function starts from the first argument.
      if (!std::exchange(has_state_, true)) {
        row_[0] = row_[1];
        return {};
      }
    }
    SQL_ASSIGN_OR_RETURN(row_[0], sql::Eval(*aggregate_.transition, *context_, row_));
    return {};
  }

  sql::SqlResult<sql::Datum> Finish() override {
    SQL_RETURN_IF_ERROR(Start());
    std::fill(row_.begin() + 1, row_.end(), sql::Datum());
    if (aggregate_.final == nullptr) return row_[0];
    return sql::Eval(*aggregate_.final, *context_, row_);
  }

  size_t memory_bytes() const override { return sizeof(*this) + row_[0].memory_bytes(); }

 private:
  sql::SqlStatus Start() {
    const std::optional<std::string>& initial = aggregate_.descriptor->aggregate.initial;
    if (has_state_ || !initial) return {};
    has_state_ = true;
    SQL_ASSIGN_OR_RETURN(row_[0],
                         sql::TextInput(aggregate_.state_type, *initial, sql::IoOf(*context_)));
    return {};
  }

  const UserAggregate& aggregate_;
  sql::EvalContext* const context_;
  sql::Row row_;
  bool has_state_ = false;
};

// Returns a call of the function over the first columns of a row of these types.
ExprPtr BindStep(Binder& binder, catalog::Oid oid, std::span<const sql::Type> types) {
  const catalog::RoutinePtr routine = binder.catalog_.FindRoutineByOid(oid);
  const sql::Function* function =
      routine != nullptr ? FunctionOf(binder, routine).get() : sql::FindFunction(oid);
  if (function == nullptr) Fail("XX000", "a function of an aggregate is missing");
  if (routine == nullptr && !binder.catalog_.database().system_acls.empty())
    binder.out_->privileges.push_back({oid, 0, kNeedsExecute});
  std::vector<ExprPtr> args;
  for (const sql::Type& type : types)
    args.push_back(sql::MakeColumn(static_cast<uint32_t>(args.size()), type));
  parser::FunctionCall call(-1);
  call.name = {std::string(function->name)};
  call.variadic = routine != nullptr && function->variadic;
  const sql::ResolvedFunction resolved = ResolveUserCall(binder, call, {function}, &args);
  return MakeRoutineCall(binder, resolved, std::move(args), -1);
}

}  // namespace

bool ResolveUserAggregate(Binder& binder, const parser::FunctionCall& call, AggregateSpec* spec) {
  const std::vector<const sql::Function*> overloads = UserOverloads(binder, call);
  if (overloads.empty()) return false;
  const std::vector<sql::Type> given = sql::TypesOf(spec->args);
  if (sql::IsAggregate(call.name.back()) &&
      (call.within_group || sql::ResolveAggregate(call.name.back(), call.star, given).ok())) {
    const auto exact = [&](const sql::Function* f) {
      return std::ranges::equal(f->args, given, {}, {}, &sql::Type::oid);
    };
    if (call.within_group || std::ranges::none_of(overloads, exact)) return false;
  }
  const sql::ResolvedFunction resolved = ResolveUserCall(binder, call, overloads, &spec->args);
  const catalog::RoutinePtr routine = binder.catalog_.FindRoutineByOid(resolved.function->oid);
  if (routine == nullptr || routine->kind != catalog::RoutineKind::kAggregate ||
      call.within_group) {
    Fail("42809",
         std::string(call.within_group ? "WITHIN GROUP" : "OVER") + " specified, but " +
             call.name.back() +
             (call.within_group ? " is not an ordered-set aggregate"
                                : " is not a window function nor an aggregate function"),
         call.location);
  }
  if (spec->args.empty() && !call.star) {
    Fail("42809", call.name.back() + "(*) must be used to call a parameterless aggregate function",
         call.location);
  }
  const catalog::AggregateDefinition& definition = routine->aggregate;
  std::vector<sql::Type> row = sql::TypesOf(spec->args);
  auto aggregate = std::make_shared<UserAggregate>();
  aggregate->descriptor = routine;
  aggregate->oid = routine->oid;
  aggregate->name = routine->name;
  aggregate->args = routine->InputTypes();
  aggregate->result = resolved.result;
  aggregate->mergeable = false;
  aggregate->keeps_values = aggregate->shows_order = true;
  aggregate->make = [](const sql::AggregateSetup& setup) -> std::unique_ptr<sql::AggregateState> {
    return std::make_unique<UserAggregateState>(static_cast<const UserAggregate&>(*setup.aggregate),
                                                setup.context);
  };
  aggregate->state_type =
      sql::IsPolymorphic(definition.state_type)
          ? Check(sql::InstantiateType(definition.state_type, aggregate->args, row), call.location)
          : TypeOfOid(binder, definition.state_type);
  row.insert(row.begin(), aggregate->state_type);
  // The aggregate's owner has chosen the steps, and is the one who must be allowed to call them.
  const catalog::Oid author =
      std::exchange(binder.foreign_author_, ForeignAuthorWithin(binder, routine->owner));
  const size_t required = binder.out_->privileges.size();
  aggregate->transition = BindStep(binder, definition.transition, row);
  if (definition.final != 0) {
    aggregate->final = BindStep(binder, definition.final,
                                std::span(row).first(definition.final_extra ? row.size() : 1));
  }
  for (RequiredPrivilege& step : std::span(binder.out_->privileges).subspan(required))
    step.role = routine->owner;
  binder.foreign_author_ = author;
  spec->aggregate = aggregate.get();
  spec->type = resolved.result_type;
  binder.out_->code.routines.push_back(std::move(aggregate));
  return true;
}

}  // namespace borealis::binder
