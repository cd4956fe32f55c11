// Makes the operator for each kind of plan node. Internal to the executor.
#pragma once

#include "writer-node/executor/state.h"
#include "writer-node/planner/plan_query.h"

namespace borealis::executor {

// leaf.cc
OperatorPtr MakeOperator(ExecState* state, const planner::Result& node);
OperatorPtr MakeOperator(ExecState* state, const planner::Values& node);
OperatorPtr MakeOperator(ExecState* state, const planner::VirtualScan& node);
OperatorPtr MakeOperator(ExecState* state, const planner::SequenceScan& node);

// set_calls.cc
OperatorPtr MakeOperator(ExecState* state, const planner::FunctionScan& node);
OperatorPtr MakeOperator(ExecState* state, const planner::ProjectSet& node);

// unary.cc
OperatorPtr MakeOperator(ExecState* state, const planner::Filter& node);
OperatorPtr MakeOperator(ExecState* state, const planner::Project& node);
OperatorPtr MakeOperator(ExecState* state, const planner::Limit& node);
OperatorPtr MakeOperator(ExecState* state, const planner::Distinct& node);
OperatorPtr MakeOperator(ExecState* state, const planner::LockRows& node);
// Wraps an operator with the node's columns, so that it yields each row once.
OperatorPtr WithoutDuplicates(ExecState* state, OperatorPtr inner, const planner::PlanNode& node);

// sort.cc, incremental_sort.cc
OperatorPtr MakeOperator(ExecState* state, const planner::Sort& node);
OperatorPtr MakeIncrementalSort(ExecState* state, const planner::Sort& node);

// join.cc, lookup_join.cc, hash_join.cc, merge_join.cc
OperatorPtr MakeOperator(ExecState* state, const planner::NestedLoop& node);
OperatorPtr MakeOperator(ExecState* state, const planner::LookupJoin& node);
OperatorPtr MakeOperator(ExecState* state, const planner::HashJoin& node);
OperatorPtr MakeOperator(ExecState* state, const planner::MergeJoin& node);

// aggregate.cc, sorted_aggregate.cc
OperatorPtr MakeOperator(ExecState* state, const planner::Aggregate& node);
OperatorPtr MakeSortedAggregate(ExecState* state, const planner::Aggregate& node);

// window.cc
OperatorPtr MakeOperator(ExecState* state, const planner::WindowAgg& node);

// set_op.cc, merge_append.cc
OperatorPtr MakeOperator(ExecState* state, const planner::SetOp& node);
OperatorPtr MakeMergeAppend(ExecState* state, const planner::SetOp& node);

// fallback.cc
OperatorPtr MakeOperator(ExecState* state, const planner::Fallback& node);

// memoize.cc
// Builds the right side of a loop. If that reduces many rows to few, its results are kept by the
// values of its parameters. With `first_only`, no row after the first is asked for.
OperatorPtr BuildRightSide(ExecState* state, const planner::NestedLoop& loop, bool first_only);

// hash_index.cc
OperatorPtr MakeOperator(ExecState* state, const planner::HashIndex& node);

// kept_rows.cc
OperatorPtr MakeOperator(ExecState* state, const planner::Materialize& node);
OperatorPtr MakeOperator(ExecState* state, const planner::CteScan& node);
OperatorPtr MakeOperator(ExecState* state, const planner::FinishWith& node);
OperatorPtr MakeOperator(ExecState* state, const planner::RecursiveUnion& node);
OperatorPtr MakeOperator(ExecState* state, const planner::WorkTableScan& node);
// Wraps an operator whose changed rows do not count for the command tag.
OperatorPtr WithoutRowCount(ExecState* state, OperatorPtr inner);

}  // namespace borealis::executor
