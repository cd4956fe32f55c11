// Binds window definitions and calls of window functions.
#include <algorithm>
#include <utility>

#include "writer-node/binder/bind_query.h"
#include "writer-node/binder/query_exprs.h"

namespace borealis::binder {
namespace {

struct WindowSignature {
  std::string_view name;
  WindowFunction function;
  size_t args_min;
  size_t args_max;
  sql::TypeOid result;  // 0: the type of the first argument
};

constexpr WindowSignature kWindowFunctions[] = {
    {"row_number", WindowFunction::kRowNumber, 0, 0, sql::oid::kInt8},
    {"rank", WindowFunction::kRank, 0, 0, sql::oid::kInt8},
    {"dense_rank", WindowFunction::kDenseRank, 0, 0, sql::oid::kInt8},
    {"percent_rank", WindowFunction::kPercentRank, 0, 0, sql::oid::kFloat8},
    {"cume_dist", WindowFunction::kCumeDist, 0, 0, sql::oid::kFloat8},
    {"ntile", WindowFunction::kNtile, 1, 1, sql::oid::kInt4},
    {"lag", WindowFunction::kLag, 1, 3, 0},
    {"lead", WindowFunction::kLead, 1, 3, 0},
    {"first_value", WindowFunction::kFirstValue, 1, 1, 0},
    {"last_value", WindowFunction::kLastValue, 1, 1, 0},
    {"nth_value", WindowFunction::kNthValue, 2, 2, 0},
};

const WindowSignature* FindWindowFunction(std::string_view name) {
  for (const WindowSignature& signature : kWindowFunctions) {
    if (signature.name == name) return &signature;
  }
  return nullptr;
}

[[noreturn]] void FailWindowSignature(const std::string& name, const std::vector<sql::Type>& types,
                                      int location) {
  std::string list;
  for (const sql::Type& type : types) list += (list.empty() ? "" : ", ") + sql::TypeName(type);
  Fail("42883", "function " + name + "(" + list + ") does not exist", location,
       "No function matches the given name and argument types. You might need to add explicit "
       "type casts.");
}

void ResolveWindowFunction(Binder& binder, const WindowSignature& signature, int location,
                           AggregateSpec* spec) {
  const std::string name(signature.name);
  std::vector<ExprPtr>& args = spec->args;
  const std::vector<sql::Type> given = sql::TypesOf(args);
  if (args.size() < signature.args_min || args.size() > signature.args_max) {
    FailWindowSignature(name, given, location);
  }
  const sql::Type int4{sql::oid::kInt4, -1};
  const size_t count = signature.result == 0 ? 1 : 0;  // position of the integer argument
  if (count < args.size()) {
    if (!sql::CanCoerce(given[count], int4, sql::CastContext::kImplicit)) {
      FailWindowSignature(name, given, location);
    }
    args[count] = CoerceImplicitly(std::move(args[count]), int4);
  }
  if (signature.result != 0) {
    spec->type = {signature.result, -1};
    return;
  }
  if (args.size() == 3) {
    const sql::Type both[] = {given[0], given[2]};
    const auto common = sql::CommonType(both, name);
    if (!common.ok()) FailWindowSignature(name, given, location);
    args[0] = CoerceImplicitly(std::move(args[0]), *common);
    args[2] = CoerceImplicitly(std::move(args[2]), *common);
  }
  args[0] = binder.ResolveUnknown(std::move(args[0]));
  spec->type = args[0]->type;
  spec->type.typmod = -1;
}

const NamedWindow& RequireWindow(const Scope& scope, const std::string& name, int location) {
  for (const NamedWindow& named : scope.windows) {
    if (named.spec->name == name) return named;
  }
  Fail("42704", "window \"" + name + "\" does not exist", location);
}

// Copies PARTITION BY and ORDER BY.
Window CopyKeys(const Window& window) {
  Window out;
  for (const ExprPtr& key : window.partition_by) out.partition_by.push_back(sql::Clone(*key));
  for (const auto& [key, sort] : window.order_by) out.order_by.emplace_back(sql::Clone(*key), sort);
  return out;
}

Window InheritWindow(const parser::WindowSpec& spec, const Scope& scope) {
  const NamedWindow& base = RequireWindow(scope, spec.base_name, spec.location);
  const std::string name = "window \"" + spec.base_name + "\"";
  if (!spec.partition_by.empty()) {
    Fail("42P20", "cannot override PARTITION BY clause of " + name, spec.location);
  }
  if (!spec.order_by.empty() && !base.window->order_by.empty()) {
    Fail("42P20", "cannot override ORDER BY clause of " + name, spec.location);
  }
  if (base.spec->has_frame) {
    const bool bare = spec.name.empty() && spec.order_by.empty() && !spec.has_frame;
    Fail("42P20", "cannot copy " + name + " because it has a frame clause", spec.location,
         bare ? "Omit the parentheses in this OVER clause." : "");
  }
  return CopyKeys(*base.window);
}

Window BindWindowSpec(Binder& binder, const parser::WindowSpec& spec, Scope* scope) {
  Window out = spec.base_name.empty() ? Window() : InheritWindow(spec, *scope);
  const auto bind = [&](const parser::Expr& key) {
    return binder.ResolveUnknown(binder.BindExpr(key, scope, Clause::kWindowDefinition));
  };
  for (const parser::ExprPtr& key : spec.partition_by) {
    out.partition_by.push_back(bind(*key));
    RequireEquality(out.partition_by.back()->type, key->location);
  }
  for (const parser::SortItem& item : spec.order_by) {
    ExprPtr key = bind(*item.expr);
    const SortSpec sort = SortSpecOf(item, static_cast<int>(out.order_by.size()), key->type);
    out.order_by.emplace_back(std::move(key), sort);
  }
  BindFrame(binder, spec, scope, &out);
  return out;
}

bool SameEdge(const FrameEdge& a, const FrameEdge& b) {
  return a.kind == b.kind && (a.offset == nullptr || sql::Equal(*a.offset, *b.offset));
}

bool SameWindow(const Window& a, const Window& b) {
  const auto same = [](const ExprPtr& x, const ExprPtr& y) { return sql::Equal(*x, *y); };
  const auto same_order = [&](const auto& x, const auto& y) {
    return same(x.first, y.first) && x.second == y.second;
  };
  return std::ranges::equal(a.partition_by, b.partition_by, same) &&
         std::ranges::equal(a.order_by, b.order_by, same_order) && a.frame.mode == b.frame.mode &&
         a.frame.exclusion == b.frame.exclusion && SameEdge(a.frame.start, b.frame.start) &&
         SameEdge(a.frame.end, b.frame.end);
}

Window& WindowOfCall(Binder& binder, const parser::WindowSpec& over, Scope* scope) {
  Window window;
  if (over.name.empty()) {
    window = BindWindowSpec(binder, over, scope);
  } else {
    const Window& named = *RequireWindow(*scope, over.name, over.location).window;
    window = CopyKeys(named);
    window.frame = CloneFrame(named.frame);
  }
  for (Window& known : scope->query->windows) {
    if (SameWindow(known, window)) return known;
  }
  return scope->query->windows.emplace_back(std::move(window));
}

void CheckWindowCall(const parser::FunctionCall& call, const std::string& name, const Scope& scope,
                     Clause clause) {
  const int location = call.location;
  const bool aggregate = !IsWindowFunction(name);
  if (aggregate && !sql::IsAggregate(name) && sql::FunctionExists(name)) {
    Fail("42809",
         "OVER specified, but " + name + " is not a window function nor an aggregate function",
         location);
  }
  if (call.within_group) {
    Fail("0A000", "OVER is not supported for ordered-set aggregate " + name, location);
  }
  if (call.distinct) Fail("0A000", "DISTINCT is not implemented for window functions", location);
  if (!call.order_by.empty()) {
    Fail("0A000", "aggregate ORDER BY is not implemented for window functions", location);
  }
  if (call.filter != nullptr && !aggregate) {
    Fail("0A000", "FILTER is not implemented for non-aggregate window functions", location);
  }
  if (clause == Clause::kWindowArgs) {
    Fail("42P20", "window function calls cannot be nested", location);
  }
  if (clause == Clause::kAggregateArgs) {
    Fail("42803", "aggregate function calls cannot contain window function calls", location);
  }
  if (scope.query == nullptr || (clause != Clause::kSelect && clause != Clause::kOrderBy)) {
    FailInClause("42P20", "window functions", clause, location);
  }
}

bool SameWindowCall(const WindowCall& a, const WindowCall& b) {
  const auto same = [](const ExprPtr& x, const ExprPtr& y) {
    return sql::Equal(*x, *y) && !sql::IsVolatile(*x);
  };
  return a.function == b.function && a.spec.aggregate == b.spec.aggregate &&
         a.spec.filter == nullptr && b.spec.filter == nullptr &&
         std::ranges::equal(a.spec.args, b.spec.args, same);
}

}  // namespace

bool IsWindowFunction(std::string_view name) {
  return FindWindowFunction(name) != nullptr;
}

void BindWindowClause(Binder& binder, const parser::SelectStmt& select, Scope* scope) {
  for (const parser::WindowSpec& spec : select.windows) {
    if (binder.options_.check_cancel) {
      if (sql::SqlStatus status = binder.options_.check_cancel(); !status.ok())
        Rethrow(std::move(status), -1);
    }
    for (const NamedWindow& known : scope->windows) {
      if (known.spec->name != spec.name) continue;
      Fail("42P20", "window \"" + spec.name + "\" is already defined", spec.location);
    }
    auto window = std::make_shared<Window>(BindWindowSpec(binder, spec, scope));
    scope->windows.push_back({&spec, std::move(window)});
  }
}

ExprPtr BindWindowCall(Binder& binder, const parser::FunctionCall& call, const std::string& name,
                       Scope* scope, Clause clause) {
  CheckWindowCall(call, name, *scope, clause);
  WindowCall bound;
  bound.spec.args = binder.BindExprs(call.args, scope, Clause::kWindowArgs);
  if (const WindowSignature* signature = FindWindowFunction(name)) {
    bound.function = signature->function;
    ResolveWindowFunction(binder, *signature, call.location, &bound.spec);
  } else {
    ResolveAggregateCall(binder, call, name, &bound.spec);
  }
  if (call.filter != nullptr) {
    bound.spec.filter = binder.BindPredicate(*call.filter, scope, Clause::kFilter);
  }
  Window& window = WindowOfCall(binder, *call.over, scope);
  ExprPtr out =
      ComputedColumn(binder, scope->query, ColumnRole::kWindow, bound.spec.type, call.location);
  out->explicit_collation = sql::IsCollatable(bound.spec.type) &&
                            std::ranges::any_of(bound.spec.args, &sql::Expr::explicit_collation);
  for (const WindowCall& known : window.calls) {
    if (!SameWindowCall(known, bound)) continue;
    out->slot = static_cast<uint32_t>(known.spec.id);
    return out;
  }
  bound.spec.id = static_cast<int>(out->slot);
  bound.name = name;
  window.calls.push_back(std::move(bound));
  return out;
}

}  // namespace borealis::binder
