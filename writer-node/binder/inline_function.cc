// Replaces calls of simple SQL functions by their bodies, so that the planner sees their
// conditions and constants, and no call is made for each row.
#include <algorithm>
#include <string>
#include <utility>

#include "common/sql/coerce.h"
#include "writer-node/binder/bind_routine.h"
#include "writer-node/binder/foreign_text.h"
#include "writer-node/binder/variables.h"
#include "writer-node/catalog/past.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/parser/parser.h"
#include "writer-node/parser/scanner.h"

namespace borealis::binder {
namespace {

// Each level of inlining can multiply the size of an expression.
constexpr size_t kInlineDepthMax = 4;
constexpr size_t kInlineSourceBytesMax = 2000;

class InlinedParameters final : public Variables {
 public:
  InlinedParameters(const sql::Function& function, const std::vector<ExprPtr>& args)
      : function_(function), args_(args) {}

  std::optional<Match> Find(const parser::QualifiedName& name) override {
    const size_t parts = name.size() > 1 && name[0] == function_.name ? 2 : 1;
    for (uint32_t i = 0; i < args_.size(); ++i) {
      if (name[parts - 1] != function_.arg_names[i] && name[0] != "$" + std::to_string(i + 1))
        continue;
      return Match{i, args_[i]->type, parts};
    }
    return std::nullopt;
  }
  Conflict conflict() const override { return Conflict::kUseColumn; }

 private:
  const sql::Function& function_;
  const std::vector<ExprPtr>& args_;
};

bool MayInline(Binder& binder, const catalog::RoutineDescriptor& routine, const sql::Expr& call) {
  // Only a call can be confined, and the plans of PL/pgSQL's expressions leave all checks to it.
  if (ForeignAuthorWithin(binder, routine.owner) != 0 ||
      !catalog::IsCurrent(binder.catalog_, routine))
    return false;
  const bool open_to_all =
      (catalog::RoleAccess(binder.catalog_, 0).On(routine) & catalog::kExecutePrivilege) != 0;
  return binder.options_.inline_functions && binder.stored_expressions_ == 0 && open_to_all &&
         routine.language == catalog::kSqlLanguageOid &&
         routine.kind == catalog::RoutineKind::kFunction && !routine.security_definer &&
         routine.settings.empty() && !sql::IsRecordType(call.type) &&
         call.type.oid != sql::oid::kVoid && routine.source.size() <= kInlineSourceBytesMax &&
         binder.open_routines_.size() < kInlineDepthMax &&
         std::ranges::count(binder.open_routines_, routine.oid) == 0;
}

// Returns the function's one expression over its parameters; null if it does more than compute one.
ExprPtr BindSimpleBody(Binder& binder, const catalog::RoutineDescriptor& routine,
                       const sql::Expr& call) {
  const auto text =
      routine.standard_body ? parser::StatementsOfStandardBody(routine.source) : routine.source;
  const auto parsed = text.ok() ? parser::Parse(*text) : text.status();
  if (!parsed.ok() || parsed->size() != 1 ||
      parsed->front().statement->kind != parser::StatementKind::kSelect)
    return nullptr;
  InlinedParameters parameters(*call.function, call.args);
  BindOptions options = binder.options_;
  options.variables = &parameters;
  options.param_types.clear();
  if (routine.standard_body) options.search_path = {"public"};
  Binder inner(options);
  inner.open_routines_ = binder.open_routines_;
  inner.open_routines_.push_back(routine.oid);
  inner.open_policies_ = binder.open_policies_;
  try {
    inner.BindStatement(*parsed->front().statement);
    const Query& query = *inner.out_->select;
    const bool plain = query.from.empty() && query.where == nullptr && !query.aggregated &&
                       query.having == nullptr && query.windows.empty() &&
                       query.set_columns.empty() && query.values.empty() &&
                       query.op == parser::SetOp::kNone && query.limit == nullptr &&
                       query.offset == nullptr && query.outputs.size() == 1;
    if (!plain || !inner.out_->subqueries.empty() || !inner.out_->ctes.empty() ||
        !inner.out_->names.empty())
      return nullptr;
    ExprPtr body = Check(
        sql::Coerce(sql::Clone(*query.outputs[0].expr), call.type, sql::CastContext::kAssignment),
        -1);
    for (const sql::TypeOid type : inner.out_->types) binder.NoteType(type);
    for (const RequiredPrivilege& required : inner.out_->privileges) {
      if (required.privileges == kNeedsExecute) binder.out_->privileges.push_back(required);
    }
    if (inner.out_->code.policies_catalog != 0)
      binder.out_->code.policies_catalog = inner.out_->code.policies_catalog;
    return body;
  } catch (const BindFailure&) {
    return nullptr;  // the call reports it, with its context
  }
}

// Returns whether a null anywhere in the expression makes it null.
bool IsStrictThroughout(const sql::Expr& e) {
  using enum sql::ExprKind;
  const bool strict = e.kind == kConst || e.kind == kParam || e.kind == kRelabel ||
                      e.kind == kTypmod || e.kind == kIoCast || e.kind == kNot ||
                      e.kind == kField || (e.kind == kCall && e.function->strict);
  return strict &&
         std::ranges::all_of(e.args, [](const ExprPtr& arg) { return IsStrictThroughout(*arg); });
}

// Looks at the tables that the statement has named so far: FROM is bound before its conditions.
bool MayBeIndexed(const Binder& binder, const catalog::RoutineDescriptor& routine) {
  const auto names_it = [&](const std::string& text) {
    return text.find(routine.name) != std::string::npos;
  };
  for (const catalog::TablePtr& table : binder.out_->tables) {
    for (const catalog::IndexDescriptor& index : table->secondary) {
      if (names_it(index.predicate_sql) ||
          std::ranges::any_of(index.columns, names_it, &catalog::IndexColumn::expression_sql))
        return true;
    }
  }
  return false;
}

bool KeepsMeaning(const sql::Expr& body, const sql::Expr& call) {
  const sql::Function& f = *call.function;
  bool more_volatile = false;
  std::vector<int> uses(call.args.size());
  sql::Visit(body, [&](const sql::Expr& e) {
    more_volatile |= e.function != nullptr && e.function->volatility > f.volatility;
    if (e.kind == sql::ExprKind::kParam) ++uses[e.slot];
    return true;
  });
  if (more_volatile) return false;
  for (size_t i = 0; i < uses.size(); ++i) {
    const sql::Expr& arg = *call.args[i];
    if (sql::IsVolatile(arg) || sql::HasSubplans(arg) || (uses[i] == 0 && f.strict) ||
        (uses[i] > 1 && !arg.args.empty()))
      return false;
  }
  return !f.strict || IsStrictThroughout(body);
}

}  // namespace

ExprPtr InlineIfSimple(Binder& binder, ExprPtr call) {
  const catalog::RoutineDescriptor& routine =
      *static_cast<const UserFunction&>(*call->routine).descriptor;
  ExprPtr body =
      MayInline(binder, routine, *call) ? BindSimpleBody(binder, routine, *call) : nullptr;
  if (body == nullptr || !KeepsMeaning(*body, *call)) return call;
  // An index on the call would no longer match it.
  if (MayBeIndexed(binder, routine)) return call;
  sql::Rewrite(&body, [&](ExprPtr* e) {
    if ((*e)->routine != nullptr) NoteCall(binder, (*e)->routine);
    (*e)->location = call->location;
    if ((*e)->kind == sql::ExprKind::kParam) *e = sql::Clone(*call->args[(*e)->slot]);
  });
  return body;
}

}  // namespace borealis::binder
