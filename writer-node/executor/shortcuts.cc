#include "writer-node/executor/shortcuts.h"

#include "writer-node/executor/dml.h"

namespace borealis::executor {
namespace {

using planner::NodeKind;

// Beyond so many rows a round costs less than the risk of running the statement twice.
constexpr size_t kShortcutRowsMax = 256;

// These operators open their input when they are opened, and a PointGet then looks at all its keys.
bool ReadsOnceWhenOpened(const planner::PlanNode& node) {
  if (node.kind == NodeKind::kPointGet) return true;
  return (node.kind == NodeKind::kProject || node.kind == NodeKind::kLimit) &&
         ReadsOnceWhenOpened(*static_cast<const planner::UnaryNode&>(node).child);
}

bool GetsOneRow(const planner::PlanNode& node) {
  if (node.kind != NodeKind::kPointGet) return false;
  const auto& get = static_cast<const planner::PointGet&>(node);
  return get.keys.size() == 1 && get.array_column < 0;
}

bool LocksWhatItReads(const planner::Plan& plan) {
  const planner::DmlNode* dml = MainDmlNode(plan);
  if (dml == nullptr || dml != plan.root.get()) return false;
  const planner::PlanNode& input = *dml->child;
  if (dml->kind == NodeKind::kInsert) {
    return input.kind == NodeKind::kResult ||
           (input.kind == NodeKind::kValues &&
            static_cast<const planner::Values&>(input).rows_exprs.size() <= kShortcutRowsMax);
  }
  // A DELETE has to scan for the rows that refer to its own.
  const bool by_key =
      dml->kind == NodeKind::kUpdate || (dml->kind == NodeKind::kDelete && plan.inbound == 0);
  return by_key && !plan.calls_volatile && input.kind == NodeKind::kPointGet &&
         static_cast<const planner::PointGet&>(input).table->id == dml->table->id;
}

// Returns the table of a SELECT ... FOR UPDATE that waits for one row by its key; else null.
const catalog::TableDescriptor* TableOfPointLock(const planner::PlanNode& node) {
  if (node.kind == NodeKind::kProject || node.kind == NodeKind::kLimit) {
    return TableOfPointLock(*static_cast<const planner::UnaryNode&>(node).child);
  }
  if (node.kind != NodeKind::kLockRows) return nullptr;
  const auto& lock = static_cast<const planner::LockRows&>(node);
  const planner::PlanNode* input = lock.child.get();
  if (input->kind == NodeKind::kProject)
    input = static_cast<const planner::UnaryNode*>(input)->child.get();
  const bool fits = lock.targets.size() == 1 && lock.targets[0].wait == parser::LockWait::kBlock &&
                    GetsOneRow(*input);
  return fits ? lock.targets[0].table.get() : nullptr;
}

// Where this writer grants the locks, there is no trip that a round could share.
bool OverlapsRound(const planner::Plan& plan, const txn::Txn& txn) {
  if (plan.acts) return false;
  if (LocksWhatItReads(plan)) return txn.LocksAtLeader(MainDmlNode(plan)->table->id);
  const catalog::TableDescriptor* table = TableOfPointLock(*plan.root);
  return table != nullptr && !plan.calls_volatile && txn.LocksAtLeader(table->id);
}

}  // namespace

bool MayShareCommit(const planner::Plan& plan) {
  return plan.root->kind == NodeKind::kUpdate && plan.point_access_only && !plan.acts &&
         !plan.code.runs && !plan.modifying_ctes && plan.subplans.empty() &&
         LocksWhatItReads(plan) && GetsOneRow(*MainDmlNode(plan)->child);
}

txn::Shortcut ShortcutFor(const planner::Plan& plan, const ExecContext& context) {
  if (context.auto_commit || !plan.point_access_only || plan.code.runs || plan.modifying_ctes ||
      plan.reads_virtual_tables || !plan.subplans.empty()) {
    return txn::Shortcut::kNone;
  }
  if (!plan.read_only) {
    const bool takes =
        plan.visible > 0 ? OverlapsRound(plan, *context.txn) : LocksWhatItReads(plan);
    return takes ? txn::Shortcut::kLockedRows : txn::Shortcut::kNone;
  }
  const bool may_be_own =
      context.txn->has_writes() && !plan.calls_volatile && ReadsOnceWhenOpened(*plan.root);
  return may_be_own ? txn::Shortcut::kOwnRows : txn::Shortcut::kNone;
}

IndexId FollowedIndex(const planner::Plan& plan, uint64_t rows_affected) {
  if (plan.visible > 0) return {};
  const planner::PlanNode& input = *MainDmlNode(plan)->child;
  if (input.kind != NodeKind::kPointGet) return {};
  const auto& get = static_cast<const planner::PointGet&>(input);
  const bool followed = get.index != get.table->primary.id && get.keys.size() == rows_affected;
  return followed ? get.index : IndexId();
}

}  // namespace borealis::executor
