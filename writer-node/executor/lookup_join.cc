// Joins by look-ups in an index, and by a hash table of the whole table once those prove too many.
#include <algorithm>
#include <utility>

#include "writer-node/executor/batched_input.h"
#include "writer-node/executor/index_lookups.h"
#include "writer-node/executor/join_table.h"
#include "writer-node/executor/operator_input.h"
#include "writer-node/executor/operators.h"
#include "writer-node/executor/range_scan.h"
#include "writer-node/planner/explain.h"

namespace borealis::executor {
namespace {

// Returns whether a scan of the table, with the filter, finds what look-ups would find.
bool MayHashTable(ExecState* state, const planner::LookupJoin& node,
                  const catalog::IndexCodec& index) {
  // Reading the whole table would make the transaction conflict with changes of any row.
  if (state->certify_reads || state->txn().RecordsReads()) return false;
  if (!state->allows_batches() || state->probing || state->plan.acts) return false;
  if (node.filter != nullptr && !sql::IsRepeatable(*node.filter)) return false;
  const bool partial = std::ranges::any_of(node.table->secondary, [&](const auto& described) {
    return described.id == node.index && !described.predicate_sql.empty();
  });
  return !partial && std::ranges::none_of(std::span(index.positions()).first(node.keys.size()),
                                          [](int position) { return position < 0; });
}

class LookupJoinOp final : public PairJoin {
 public:
  LookupJoinOp(ExecState* state, const planner::LookupJoin& node)
      : PairJoin(state, node, nullptr, node.table->columns.size()),
        node_(node),
        left_(state, *node.left),
        keys_(sql::BatchProjection::ColumnsOf(node.keys), &state->eval, PaceOf(state)),
        lookups_(state, node) {
    if (node.hash_after_rows <= 0 || node.filter == nullptr) return;
    sql::Visit(*node.filter, [this](const sql::Expr& expr) {
      if (expr.kind == sql::ExprKind::kParam) params_.push_back(static_cast<int>(expr.slot) + 1);
      return true;
    });
  }

  SqlStatus Open() override {
    Restart();
    unprobed_ = {};
    gathered_max_ = first_gathered_max_;
    counted_as_hashed_ = false;
    // Left rows count over all openings for which one table would serve.
    if (!params_.empty() && filter_params_.Changed(*state_, params_)) {
      if (table_) table_->Clear();
      hashed_ = tried_hashing_ = false;
      left_rows_ = 0;
    }
    return left_.Open();
  }

  void ExpectRows(size_t rows) override {
    first_gathered_max_ = std::clamp<size_t>(rows, 1, sql::kBatchRowsMax);
    left_.source().ExpectRows(rows);
  }

  bool OfferFilter(const PushedFilter& filter) override {
    if (const auto left = FilterForLeft(filter)) return left_.source().OfferFilter(*left);
    const auto right = FilterForRight(filter);
    if (right) lookups_.filters().Add(*right);
    return right.has_value();
  }

 private:
  SqlResult<sql::RowBatch> NextLeft(bool many) override {
    if (unprobed_.empty()) {
      const bool gathers = !many && lookups_.by_points();
      SQL_ASSIGN_OR_RETURN(unprobed_, gathers ? left_.Gather(gathered_max_) : left_.Read(many));
      gathered_max_ = std::min(gathered_max_ * 4, sql::kBatchRowsMax);
      if (unprobed_.empty()) return unprobed_;
    }
    if (node_.hash_after_rows > 0 && left_rows_ >= node_.hash_after_rows &&
        !std::exchange(tried_hashing_, true)) {
      SQL_RETURN_IF_ERROR(TryHashing());
    }
    const sql::RowBatch rows = unprobed_;
    SQL_ASSIGN_OR_RETURN(const sql::RowBatch keys, keys_.Apply(&unprobed_));
    left_rows_ += static_cast<double>(keys.size());
    set_narrow_right(hashed_);
    if (!hashed_) {
      SQL_RETURN_IF_ERROR(lookups_.Start(keys, many));
      return rows.first(keys.size());
    }
    table_->Probe(keys);
    if (!std::exchange(counted_as_hashed_, true) && state_->context.profile != nullptr) {
      ++state_->context.profile->nodes[&node_].hashed_loops;
    }
    return rows.first(keys.size());
  }

  SqlResult<size_t> FindPairs(size_t from, size_t pairs_max,
                              std::vector<JoinPair>* pairs) override {
    if (hashed_) return table_->FindPairs(from, pairs_max, yields_left_only(), pairs);
    return lookups_.FindPairs(from, pairs);
  }

  // The filter may fail for a row that no look-up would meet. So any error but an interruption only
  // ends the attempt: if it concerns the join, the look-ups raise it again.
  SqlStatus TryHashing() {
    const catalog::IndexCodec& index = lookups_.index();
    if (!MayHashTable(state_, node_, index)) return {};
    std::vector<sql::Type> types;
    for (size_t i = 0; i < node_.keys.size(); ++i) types.push_back(index.columns()[i].type);
    if (!table_) table_.emplace(state_, types, kept_right_slots(), needs_one_pair());
    const SqlResult<bool> fits = LoadTable();
    hashed_ = fits.ok() && *fits;
    if (!hashed_) table_->Clear();
    return fits.status().sqlstate().starts_with("57") ? fits.status() : SqlStatus();
  }

  // Returns false if the table is too large.
  SqlResult<bool> LoadTable() {
    const auto positions = std::span(lookups_.index().positions()).first(node_.keys.size());
    planner::TableAccess access;
    access.table = node_.table;
    access.needed = node_.needed;
    for (const int position : positions) {
      if (!access.needed.empty()) access.needed[static_cast<size_t>(position)] = true;
    }
    const RowReader reader(state_, access, &node_);
    // Entries are shorter than rows, but not every key can be read back from them.
    const auto is_decodable = [](const sql::KeyColumn& key) {
      return sql::IsKeyDecodable(key.type);
    };
    const bool by_entries =
        node_.index_only && std::ranges::all_of(lookups_.index().columns(), is_decodable);
    const catalog::IndexCodec& index = by_entries ? lookups_.index() : reader.codec().primary();
    reader.usage().Begin(by_entries ? node_.index : IndexId());
    RangeScan scan(node_, &reader, &index, by_entries, node_.filter.get());
    const Bytes prefix(index.prefix());
    scan.Start({{prefix, wire::PrefixEnd(prefix)}}, false);
    Row key(positions.size()), stored(table_->stored_width());
    for (;;) {
      SQL_ASSIGN_OR_RETURN(const sql::RowBatch rows, scan.NextBatch());
      if (rows.empty()) break;
      for (const Datum* row : rows) {
        for (size_t i = 0; i < key.size(); ++i) key[i].Alias(row[positions[i]]);
        const std::optional<uint64_t> hash = table_->HashOf(key.data());
        if (!hash) continue;
        table_->Narrow(row, key.data(), stored.data());
        table_->Add(hash, stored.data());
      }
      SQL_RETURN_IF_ERROR(table_->Charge());
      const size_t allowance = std::min(kHashMemoryFactor * state_->work_memory(),
                                        (state_->free_memory() + table_->bytes()) / 4);
      if (table_->bytes() > allowance || state_->ShouldSpill(table_->bytes(), allowance)) {
        return false;
      }
    }
    SQL_RETURN_IF_ERROR(table_->Finish());
    return true;
  }

  const planner::LookupJoin& node_;
  OperatorInput left_;
  sql::BatchProjection keys_;
  IndexLookups lookups_;
  sql::RowBatch unprobed_;
  size_t first_gathered_max_ = sql::kBatchRowsMax, gathered_max_ = 0;

  std::vector<int> params_;  // those that the filter reads
  ChangeDetector filter_params_;
  double left_rows_ = 0;
  bool tried_hashing_ = false, hashed_ = false, counted_as_hashed_ = false;
  std::optional<JoinTable> table_;
};

}  // namespace

OperatorPtr MakeOperator(ExecState* state, const planner::LookupJoin& node) {
  return std::make_unique<LookupJoinOp>(state, node);
}

}  // namespace borealis::executor
