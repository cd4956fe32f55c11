#include "writer-node/binder/system_calls.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "common/sql/catalog_lookup.h"
#include "common/sql/extensions/extension_types.h"
#include "common/sql/functions.h"
#include "common/sql/session_context.h"
#include "writer-node/binder/foreign_text.h"
#include "writer-node/binder/routines.h"
#include "writer-node/catalog/system_objects.h"

namespace borealis::binder {
namespace {

// BETWEEN becomes AND, over comparisons, over conversions of the operands.
constexpr int kLevelsOfOneNode = 3;

// Without a session, as in constant folding, the function cannot be called.
sql::SqlStatus CallIfPermitted(sql::CallInfo& call, const sql::Datum* args, size_t n,
                               sql::Datum* out) {
  const sql::Function& function = *sql::FindFunction(call.function.oid);
  sql::SessionContext* const session = call.context.session;
  sql::CatalogLookup* const lookup = session != nullptr ? session->Catalog() : nullptr;
  if (lookup == nullptr ||
      lookup->HasPrivilege(session->CurrentRoleOid(), sql::ObjectClass::kFunction, function.oid, 0,
                           'X', false) != true) {
    return catalog::PermissionDenied("function", function.name);
  }
  sql::CallInfo permitted{call.context, function,       call.args,
                          call.result,  call.collation, call.variadic_array};
  return function.body(permitted, args, n, out);
}

// Expressions compare their functions by address, so each has one guarded form.
const sql::Function* Guarded(const sql::Function& function) {
  static const auto* const kGuarded = [] {
    auto* guarded = new std::map<catalog::Oid, sql::Function>;
    for (sql::Function each : sql::AllFunctions()) {
      each.body = CallIfPermitted;
      each.fast = 0;
      guarded->emplace(each.oid, std::move(each));
    }
    return guarded;
  }();
  return &kGuarded->at(function.oid);
}

// Returns the function unless PUBLIC may call it.
std::optional<catalog::SystemObject> IfRevoked(const Binder& binder, catalog::Oid oid) {
  std::optional<catalog::SystemObject> function = catalog::SystemFunction(oid);
  if (function && catalog::RoleAccess(binder.catalog_, 0).RequireUseOf(*function).ok())
    function.reset();
  return function;
}

// The check cannot wait until the plan runs, because the planner computes constant calls.
void RequireNow(Binder& binder, catalog::Oid oid, const catalog::SystemObject& function,
                int location) {
  const bool foreign = !binder.catalog_.database().enforce_privileges && IsInForeignText(binder);
  const catalog::RoleAccess access(binder.catalog_,
                                   foreign ? binder.foreign_author_ : binder.options_.role);
  if (sql::SqlStatus allowed = access.RequireUseOf(function); !allowed.ok())
    Rethrow(std::move(allowed), location);
  binder.out_->code.policies_catalog = binder.catalog_.number();
  std::vector<RequiredPrivilege>& listed = binder.out_->privileges;
  if (std::ranges::count(listed, oid, &RequiredPrivilege::object) == 0)
    listed.push_back({oid, 0, kNeedsExecute});
}

void RequireCallsIn(Binder& binder, sql::Expr* expr, int levels) {
  if (!expr->value.is_null()) return;  // a constant, or a key word such as CURRENT_DATE
  if (levels > 1) {
    for (const ExprPtr& arg : expr->args) RequireCallsIn(binder, arg.get(), levels - 1);
  }
  if (expr->function == nullptr || expr->routine != nullptr) return;
  const std::optional<catalog::SystemObject> function = IfRevoked(binder, expr->function->oid);
  if (!function) return;
  const bool stored = binder.stored_expressions_ > 0 || binder.to_be_stored_;
  // The guard asks only for the function's own privilege.
  const bool own = catalog::RoleAccess(binder.catalog_, 0).On(*function) == 0;
  if (stored && own && binder.catalog_.database().enforce_privileges &&
      expr->function->body != nullptr) {
    expr->function = Guarded(*expr->function);
  } else if (!binder.defining_view_) {
    RequireNow(binder, expr->function->oid, *function, expr->location);
  }
}

// An extension's operator is built in, but has the privileges of the function that implements it.
void RequireExtensionOperator(Binder& binder, const sql::Function& op) {
  const std::string_view extension = sql::ExtensionOfFunction(op.name);
  if (extension.empty() || binder.stored_expressions_ > 0) return;
  for (const catalog::RoutinePtr& routine :
       binder.catalog_.FindRoutines(op.name.substr(extension.size() + 1))) {
    if (routine->acl && InternalFunctionOf(*routine) == &op)
      binder.out_->privileges.push_back({routine->oid, 0, kNeedsExecute});
  }
}

}  // namespace

void RequireSystemFunction(Binder& binder, catalog::Oid oid, int location) {
  if (binder.catalog_.database().system_acls.empty() || binder.defining_view_) return;
  if (const auto function = IfRevoked(binder, oid)) RequireNow(binder, oid, *function, location);
}

void RequireSystemCalls(Binder& binder, sql::Expr* expr) {
  if (expr->function != nullptr && !expr->function->op.empty())
    RequireExtensionOperator(binder, *expr->function);
  if (!binder.catalog_.database().system_acls.empty())
    RequireCallsIn(binder, expr, kLevelsOfOneNode);
}

void RequireSystemSchema(Binder& binder, const std::string& name, int location) {
  if (binder.catalog_.database().system_acls.empty() || binder.view_ != nullptr ||
      binder.in_stored_text_ || binder.options_.stored_text) {
    return;
  }
  const catalog::SchemaDescriptor* const schema = binder.catalog_.FindSchema(name);
  if (schema == nullptr || !catalog::IsSystemSchema(schema->oid)) return;
  binder.out_->privileges.push_back({.object = schema->oid});
  sql::SqlStatus usable = catalog::RoleAccess(binder.catalog_, binder.options_.role)
                              .RequireOnSchema(schema->oid, catalog::kUsagePrivilege);
  if (!usable.ok()) Rethrow(std::move(usable), location);
}

}  // namespace borealis::binder
