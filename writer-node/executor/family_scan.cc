#include "writer-node/executor/family_scan.h"

#include <algorithm>
#include <map>
#include <optional>

#include "common/env/loop_lock.h"
#include "writer-node/catalog/definition_fence.h"
#include "writer-node/executor/sort.h"

namespace borealis::executor {
namespace {

class FamilyScanOp final : public Operator {
 public:
  FamilyScanOp(ExecState* state, const planner::FamilyScan& node)
      : state_(state),
        node_(node),
        less_(node.order, TypesOf(node.columns)),
        widened_(node.columns.size()) {}

  SqlStatus Open() override {
    SQL_RETURN_IF_ERROR(state_->Bind(node_.bindings, nullptr));
    const auto value_of = [this](const sql::Expr& e) -> SqlResult<std::optional<Datum>> {
      SQL_ASSIGN_OR_RETURN(Datum value, state_->Eval(e));
      return std::optional(std::move(value));
    };
    SQL_ASSIGN_OR_RETURN(members_, planner::PruneFamily(*node_.family, node_.pruning, value_of));
    std::erase_if(members_, [this](size_t member) { return node_.scans[member] == nullptr; });
    for (const size_t member : members_) SQL_RETURN_IF_ERROR(Reach(member));
    opened_ = 0;
    current_ = nullptr;
    heads_.clear();
    return {};
  }

  SqlResult<bool> Next(Row* row) override {
    if (!node_.order.empty()) return NextInOrder(row);
    for (;;) {
      if (current_ != nullptr) {
        SQL_ASSIGN_OR_RETURN(const bool more, Read(current_, members_[opened_ - 1], row));
        if (more) return true;
        CloseCurrent();
      }
      if (opened_ == members_.size()) return false;
      SQL_ASSIGN_OR_RETURN(current_, OpenNext());
    }
  }

  bool YieldsBatches() const override {
    return state_->allows_batches() && node_.order.empty() && !node_.keeps_rows;
  }

  SqlResult<sql::RowBatch> NextBatch() override {
    for (;;) {
      if (current_ != nullptr) {
        SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, ReadBatch());
        if (!rows.empty()) return Widen(rows);
        CloseCurrent();
      }
      if (opened_ == members_.size()) return sql::RowBatch();
      SQL_ASSIGN_OR_RETURN(current_, OpenNext());
    }
  }

  void OfferGroupSink(PartialGroupSink* sink) override { sink_ = sink; }
  void ExpectRows(size_t rows) override { expected_rows_ = rows; }

  bool OfferFilter(const PushedFilter& filter) override {
    const bool is_column = filter.slot < node_.family->members[0].positions.size();
    if (is_column) filters_.push_back(filter);
    return is_column;
  }

 private:
  static constexpr size_t kKeptScansMax = 8;

  struct Head {
    Row row;
    size_t member = 0;
  };

  // Rows are kept to be changed or locked, and then the members are locked like their root.
  wire::LockKind MemberLockMode() const {
    if (!node_.keeps_rows) return wire::LockKind::kAccessShare;
    const TableId root = node_.family->members[0].table->id;
    const auto& locks = state_->plan.locks;
    const auto named =
        std::ranges::find_if(locks, [root](const auto& lock) { return lock.relation->id == root; });
    return named == locks.end() ? wire::LockKind::kRowShare : named->mode;
  }

  // Does for a member what the session and Execution do for the tables that a statement names.
  SqlStatus Reach(size_t member) {
    if (!scans_.try_emplace(member).second) return {};
    env::HoldLoopLock();
    txn::Txn& txn = state_->txn();
    const TableId table = node_.family->members[member].table->id;
    SQL_RETURN_IF_ERROR(state_->TxnError(txn.LockReachedTable(table, MemberLockMode())));
    if (state_->plan.read_only) return {};
    return state_->TxnError(
        catalog::UseDefinition(&txn, *node_.family->members[member].table, /*may_change=*/false));
  }

  SqlResult<Operator*> OpenNext() {
    SQL_RETURN_IF_ERROR(state_->CheckCancel());
    const size_t member = members_[opened_++];
    OperatorPtr& scan = scans_[member];
    if (scan == nullptr) {
      scan = Build(state_, *node_.scans[member]);
      if (sink_ != nullptr && scan->YieldsBatches()) scan->OfferGroupSink(sink_);
      for (const PushedFilter& filter : filters_) {
        const int position = node_.family->members[member].positions[filter.slot];
        if (position >= 0) scan->OfferFilter(filter.At(static_cast<size_t>(position)));
      }
    }
    if (expected_rows_) scan->ExpectRows(*expected_rows_);
    SQL_RETURN_IF_ERROR(scan->Open());
    return scan.get();
  }

  // A scan holds a page of rows. Few are kept, for a loop that opens this node again.
  void CloseCurrent() {
    if (members_.size() > kKeptScansMax) scans_[members_[opened_ - 1]] = nullptr;
    current_ = nullptr;
  }

  SqlResult<sql::RowBatch> ReadBatch() {
    if (current_->YieldsBatches()) return current_->NextBatch();
    SQL_ASSIGN_OR_RETURN(const bool more, current_->Next(&own_));
    own_values_ = own_.data();
    return sql::RowBatch(&own_values_, more ? 1 : 0);
  }

  // Returns rows of the current member as rows of the family, which borrow from them.
  sql::RowBatch Widen(sql::RowBatch rows) {
    const binder::FamilyMember& member = node_.family->members[members_[opened_ - 1]];
    const size_t width = member.positions.size();
    widened_.Reserve(rows.size());
    for (size_t r = 0; r < rows.size(); ++r) {
      Datum* const row = widened_.row(r);
      for (size_t i = 0; i < width; ++i) {
        if (member.positions[i] < 0) {
          row[i].SetNull();
        } else {
          row[i].Alias(rows[r][member.positions[i]]);
        }
      }
      row[width].SetInt(member.table->oid);
    }
    return widened_.First(rows.size());
  }

  SqlResult<bool> Read(Operator* scan, size_t position, Row* row) {
    SQL_ASSIGN_OR_RETURN(const bool more, scan->Next(&own_));
    if (!more) return false;
    const binder::FamilyMember& member = node_.family->members[position];
    const size_t width = member.positions.size();
    row->resize(width + 2);
    for (size_t i = 0; i < width; ++i) {
      (*row)[i] =
          member.positions[i] < 0 ? Datum() : own_[static_cast<size_t>(member.positions[i])];
    }
    (*row)[width] = Datum::Int(member.table->oid);
    (*row)[width + 1] = node_.keeps_rows ? Datum::Record(nullptr, own_) : Datum();
    return true;
  }

  // The heap has the next row of each member, but for that whose row was returned last.
  SqlResult<bool> NextInOrder(Row* row) {
    const auto later = [this](const Head& a, const Head& b) { return less_(b.row, a.row); };
    const auto advance = [&](Operator* scan, size_t member) -> SqlStatus {
      Head head{{}, member};
      SQL_ASSIGN_OR_RETURN(const bool more, Read(scan, member, &head.row));
      if (!more) return {};
      heads_.push_back(std::move(head));
      std::push_heap(heads_.begin(), heads_.end(), later);
      return {};
    };
    if (current_ != nullptr) SQL_RETURN_IF_ERROR(advance(std::exchange(current_, nullptr), last_));
    while (opened_ < members_.size()) {
      SQL_ASSIGN_OR_RETURN(Operator* const scan, OpenNext());
      SQL_RETURN_IF_ERROR(advance(scan, members_[opened_ - 1]));
    }
    if (heads_.empty()) return false;
    std::pop_heap(heads_.begin(), heads_.end(), later);
    *row = std::move(heads_.back().row);
    last_ = heads_.back().member;
    current_ = scans_[last_].get();
    heads_.pop_back();
    return true;
  }

  ExecState* const state_;
  const planner::FamilyScan& node_;
  const RowLess less_;
  std::map<size_t, OperatorPtr> scans_;  // has an entry for each member that was reached
  std::vector<size_t> members_;          // those to read since the last Open()
  size_t opened_ = 0;                    // so many of them
  Operator* current_ = nullptr;
  size_t last_ = 0;
  std::vector<Head> heads_;
  Row own_;
  const Datum* own_values_ = nullptr;  // own_ as a batch
  sql::BatchBuffer widened_;
  PartialGroupSink* sink_ = nullptr;
  std::optional<size_t> expected_rows_;
  std::vector<PushedFilter> filters_;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::FamilyScan& node) {
  return std::make_unique<FamilyScanOp>(state, node);
}

}  // namespace borealis::executor
