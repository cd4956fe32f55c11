// Binds the references to the variables of a function. Private to this module.
#pragma once

#include <vector>

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {

// Returns null if the name is no variable, or if a column hides it. With a star, the name must be
// that of a record, which is returned whole.
ExprPtr BindVariable(Binder& binder, const parser::ColumnRef& ref, Scope* scope);
// Binds $n, or returns null if the statement belongs to no function.
ExprPtr BindNumberedVariable(Binder& binder, const parser::ParamRef& param);
// Appends the fields of "record.*". Returns false if that is no variable.
bool ExpandVariable(Binder& binder, const parser::ColumnRef& ref, Scope* scope,
                    std::vector<OutputColumn>* out);
// Returns null if the name is not that of a trigger's transition table.
FromPtr BindTransitionTable(Binder& binder, const parser::FromTable& item, Scope* scope,
                            Query* query);

}  // namespace borealis::binder
