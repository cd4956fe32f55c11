#include "writer-node/binder/bind_variables.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/sql/coerce.h"
#include "common/sql/routine_runner.h"
#include "common/sql/session_context.h"
#include "common/sql/user_types.h"
#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/bind_expr_internal.h"
#include "writer-node/binder/variables.h"

namespace borealis::binder {
namespace {

// A view, a default or a check sees no variables, whoever uses it.
Variables* VisibleVariables(const Binder& binder) {
  return binder.view_ == nullptr && binder.stored_expressions_ == 0 ? binder.options_.variables
                                                                    : nullptr;
}

ExprPtr ReadVariable(Binder& binder, const Variables::Match& match, int location) {
  if (binder.param_types_.size() <= match.slot)
    binder.param_types_.resize(match.slot + 1, sql::oid::kUnknown);
  binder.param_types_[match.slot] = match.type.oid;
  binder.NoteType(match.type.oid);
  PrepareType(binder, match.type);
  ExprPtr out = sql::MakeParam(match.slot, match.type);
  out->location = location;
  return out;
}

bool NamesColumnOrRow(Binder& binder, const parser::ColumnRef& ref, Scope* scope) {
  const parser::QualifiedName& name = ref.name;
  if (name.size() == 1 && !ref.star &&
      binder.FindUnqualified(name[0], scope, ref.location).column != nullptr)
    return true;
  if (name.size() == 1) return binder.FindRelation("", name[0], scope) != nullptr;
  if (ref.star) return binder.FindRelation(name[name.size() - 2], name.back(), scope) != nullptr;
  const ScopeRelation* relation = binder.FindRelation(name.size() > 2 ? name[name.size() - 3] : "",
                                                      name[name.size() - 2], scope);
  return relation != nullptr &&
         std::ranges::count(relation->columns, name.back(), &ScopeColumn::name) > 0;
}

[[noreturn]] void FailUnassigned(const std::string& record) {
  Fail("55000", "record \"" + record + "\" is not assigned yet", -1, "",
       "The tuple structure of a not-yet-assigned record is indeterminate.");
}

const sql::Function& TransitionFunction() {
  static const sql::Function* const function = [] {
    auto* made = new sql::Function();
    made->name = "transition_table";
    made->args = {sql::oid::kBool};
    made->result = sql::oid::kRecord;
    made->returns_set = true;
    made->volatility = sql::Volatility::kStable;
    made->open = [](sql::TableCall& call) {
      return call.context.session->Routines()->TransitionRows(call.args[0].bool_value());
    };
    return made;
  }();
  return *function;
}

}  // namespace

ExprPtr BindVariable(Binder& binder, const parser::ColumnRef& ref, Scope* scope) {
  Variables* variables = VisibleVariables(binder);
  if (variables == nullptr || ref.name.empty()) return nullptr;
  const std::optional<Variables::Match> match = variables->Find(ref.name);
  if (!match) return nullptr;
  const size_t fields = ref.name.size() - match->parts;
  if (fields + (ref.star ? 1 : 0) > (sql::IsRecordType(match->type) ? 1U : 0U)) return nullptr;
  const std::optional<size_t> field =
      fields > 0 ? FieldPosition(match->type, ref.name.back()) : std::nullopt;

  if (variables->conflict() != Variables::Conflict::kUseVariable &&
      NamesColumnOrRow(binder, ref, scope)) {
    if (variables->conflict() == Variables::Conflict::kUseColumn || (fields > 0 && !field))
      return nullptr;
    Fail("42702",
         "column reference \"" + parser::NameText(ref.name) + (ref.star ? ".*" : "") +
             "\" is ambiguous",
         ref.location, "", "It could refer to either a PL/pgSQL variable or a table column.");
  }
  if (fields == 0) return ReadVariable(binder, *match, ref.location);
  if (field) return sql::BuildField(ReadVariable(binder, *match, ref.location), *field);
  if (!variables->is_procedural()) return nullptr;
  const std::string& record = ref.name[match->parts - 1];
  if (match->unassigned) FailUnassigned(record);
  Fail("42703", "record \"" + record + "\" has no field \"" + ref.name.back() + "\"");
}

ExprPtr BindNumberedVariable(Binder& binder, const parser::ParamRef& param) {
  Variables* variables = VisibleVariables(binder);
  if (variables == nullptr) return nullptr;
  const std::string name = "$" + std::to_string(param.number);
  const std::optional<Variables::Match> match = variables->Find({name});
  if (!match) Fail("42P02", "there is no parameter " + name, param.location);
  return ReadVariable(binder, *match, param.location);
}

bool ExpandVariable(Binder& binder, const parser::ColumnRef& ref, Scope* scope,
                    std::vector<OutputColumn>* out) {
  const ExprPtr record = BindVariable(binder, ref, scope);
  if (record == nullptr) return false;
  const std::vector<sql::RecordField>* fields = sql::FieldsOf(record->type);
  if (fields == nullptr) FailUnassigned(ref.name.back());
  for (size_t i = 0; i < fields->size(); ++i) {
    out->push_back({sql::BuildField(sql::Clone(*record), i), (*fields)[i].name, (*fields)[i].type});
  }
  return true;
}

FromPtr BindTransitionTable(Binder& binder, const parser::FromTable& item, Scope* scope,
                            Query* query) {
  Variables* variables = VisibleVariables(binder);
  if (variables == nullptr || !item.table.schema.empty()) return nullptr;
  const std::optional<Variables::TransitionTable> found = variables->FindTable(item.table.name);
  if (!found) return nullptr;
  binder.NoteTable(found->table);
  auto from = std::make_unique<From>();
  from->kind = FromKind::kFunction;
  from->alias = item.alias.name.empty() ? item.table.name : item.alias.name;
  SetCall& call = from->calls.emplace_back();
  call.function = &TransitionFunction();
  call.args.push_back(sql::MakeBool(found->is_new));
  for (const catalog::ColumnDescriptor& column : found->table->columns) {
    if (column.hidden) continue;
    call.columns.push_back({column.name, column.type()});
    from->columns.push_back({binder.NewColumn(query, column.name), column.name, column.type()});
  }
  binder.AddRelation(from.get(), item.alias, scope, query, item.location);
  return from;
}

}  // namespace borealis::binder
