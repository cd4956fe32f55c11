// Binds the calls inside expressions that a query computes apart from them. Private to this module.
#pragma once

#include <string>
#include <string_view>

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {

// Returns true for row_number and the like, which Binder::BindAggregate handles as well.
bool IsWindowFunction(std::string_view name);

// Adds a call of a set-returning function to the scope's query, and returns its value.
ExprPtr BindSetReturningCall(Binder& binder, const parser::FunctionCall& call,
                             const std::string& name, Scope* scope, Clause clause);

}  // namespace borealis::binder
