// Binds ctid, xmin and TABLESAMPLE, which all rest on the identity of a stored row.
#pragma once

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {

ExprPtr BindCtid(Binder& binder, const ScopeRelation& relation, int location);
ExprPtr BindXmin(Binder& binder, const ScopeRelation& relation, int location);
// Returns whether the item has the further column that xmin is read from.
bool ReadsStamps(const From& from);

bool IsSampled(const From& from);
// Makes the sample the item's filter. What that held were hints from policies, which hold anyway.
void BindTableSample(Binder& binder, const parser::TableSample& sample, Scope* scope, From* from);

}  // namespace borealis::binder
