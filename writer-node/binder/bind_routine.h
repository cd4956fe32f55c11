// Binds calls of user-defined functions, procedures and aggregates. Private to this module.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "writer-node/binder/binder_impl.h"
#include "writer-node/binder/routines.h"

namespace borealis::binder {

// Returns the schemas in which the routine of that name is looked for, in order.
std::vector<std::string> RoutineSchemas(Binder& binder, const parser::QualifiedName& name,
                                        int location);
// Returns the binder's one Function for the routine.
std::shared_ptr<const UserFunction> FunctionOf(Binder& binder, const catalog::RoutinePtr& routine);
// Returns the overloads of a name in the order of the search path, the built-in ones included.
std::vector<const sql::Function*> OverloadsOf(Binder& binder, const parser::QualifiedName& name,
                                              int location);
// Returns those that the call may mean; none if all of them are built in.
std::vector<const sql::Function*> UserOverloads(Binder& binder, const parser::FunctionCall& call);
// Records that the statement runs the function.
void NoteCall(Binder& binder, const std::shared_ptr<const sql::Function>& function);

// Resolves a call among `overloads`, and makes *args what the function takes (UserFunction).
sql::ResolvedFunction ResolveUserCall(Binder& binder, const parser::FunctionCall& call,
                                      const std::vector<const sql::Function*>& overloads,
                                      std::vector<ExprPtr>* args);
// Returns the node for a call that was resolved.
ExprPtr MakeRoutineCall(Binder& binder, const sql::ResolvedFunction& resolved,
                        std::vector<ExprPtr> args, int location);
// Binds a call that may mean a user-defined routine. Returns null if it cannot.
ExprPtr BindUserCall(Binder& binder, const parser::FunctionCall& call, Scope* scope, Clause clause);

// bind_user_aggregate.cc
// Resolves the call if it is that of a user-defined aggregate, and converts spec->args.
bool ResolveUserAggregate(Binder& binder, const parser::FunctionCall& call, AggregateSpec* spec);

// bind_set_call.cc
// Adds a resolved call of a set-returning function to the query of `scope`.
ExprPtr AddSetCall(Binder& binder, const sql::ResolvedFunction& resolved, std::vector<ExprPtr> args,
                   Scope* scope, Clause clause, int location);

// inline_function.cc
// Returns the body of a simple SQL function over the call's arguments, or the call itself.
ExprPtr InlineIfSimple(Binder& binder, ExprPtr call);

}  // namespace borealis::binder
