// Rewrites the SEARCH and CYCLE clauses of a recursive query into further columns of its terms:
//
//   clause            non-recursive term    recursive term
//   DEPTH FIRST       ARRAY[ROW(keys)]      previous || ROW(keys)
//   BREADTH FIRST     ROW(0, keys)          ROW(previous depth + 1, keys)
//   CYCLE, mark       default               CASE WHEN ROW(keys) = ANY (previous path) THEN value
//   ... CYCLE, path       ARRAY[ROW(keys)]      previous path || ROW(keys)
//
// Rows that are marked as a cycle are not followed further.
#include <algorithm>
#include <utility>

#include "writer-node/binder/bind_query.h"

namespace borealis::binder {
namespace {

std::vector<size_t> KeyPositions(const CteEntry& entry, const std::vector<std::string>& names,
                                 const std::string& clause, int location) {
  std::vector<size_t> out;
  for (const std::string& name : names) {
    const auto found = std::ranges::find(entry.columns, name, &BoundColumn::name);
    if (found == entry.columns.end()) {
      Fail("42601", clause + " column \"" + name + "\" not in WITH query column list", location);
    }
    const auto position = static_cast<size_t>(found - entry.columns.begin());
    if (std::ranges::find(out, position) != out.end()) {
      Fail("42701", clause + " column \"" + name + "\" specified more than once", location);
    }
    out.push_back(position);
  }
  return out;
}

ExprPtr ReadBound(const BoundColumn& column) {
  return sql::MakeColumn(static_cast<uint32_t>(column.id), column.type);
}

// Builds the added columns of one term.
class AddedColumns {
 public:
  // `row` is the term's own row. `previous` is what the working table has in the added columns;
  // it is empty for the non-recursive term.
  AddedColumns(Binder& binder, const CteEntry& entry, const std::vector<BoundColumn>& row,
               std::vector<BoundColumn> previous)
      : binder_(binder), entry_(entry), row_(row), previous_(std::move(previous)) {
    if (entry.table->search.has_value()) AddSearch(*entry.table->search);
    if (entry.table->cycle.has_value()) AddCycle(*entry.table->cycle);
  }

  std::vector<OutputColumn> outputs;
  ExprPtr condition;  // on the previous row

 private:
  void Add(const std::string& name, const char* what, ExprPtr value, int location) {
    const bool taken =
        std::ranges::find(entry_.columns, name, &BoundColumn::name) != entry_.columns.end() ||
        std::ranges::find(outputs, name, &OutputColumn::name) != outputs.end();
    if (taken) {
      Fail("42601",
           std::string(what) + " column name \"" + name +
               "\" already used in WITH query column list",
           location);
    }
    const sql::Type type = value->type;
    outputs.push_back({std::move(value), name, type});
  }

  ExprPtr RowOf(const std::vector<size_t>& keys, ExprPtr first = nullptr) const {
    std::vector<ExprPtr> fields;
    if (first != nullptr) fields.push_back(std::move(first));
    for (size_t key : keys) fields.push_back(ReadBound(row_[key]));
    return sql::BuildRow(std::move(fields));
  }

  // Returns the path that ends in this row, for the column that is added next.
  ExprPtr Path(const std::vector<size_t>& keys) const {
    std::vector<ExprPtr> step;
    step.push_back(RowOf(keys));
    ExprPtr path = Check(sql::BuildArray(std::move(step)), -1);
    if (previous_.empty()) return path;
    return Check(sql::BuildOperator("||", ReadBound(previous_[outputs.size()]), std::move(path)),
                 -1);
  }

  void AddSearch(const parser::SearchClause& search) {
    const auto keys = KeyPositions(entry_, search.columns, "search", search.location);
    const auto number = [](int64_t n) {
      return sql::MakeConst({sql::oid::kInt8, -1}, sql::Datum::Int(n));
    };
    ExprPtr value;
    if (!search.breadth_first) {
      value = Path(keys);
    } else if (previous_.empty()) {
      value = RowOf(keys, number(0));
    } else {
      ExprPtr depth = sql::BuildField(ReadBound(previous_[0]), 0);
      value = RowOf(keys, Check(sql::BuildOperator("+", std::move(depth), number(1)), -1));
    }
    Add(search.sequence_column, "search sequence", std::move(value), search.location);
  }

  void AddCycle(const parser::CycleClause& cycle) {
    const auto keys = KeyPositions(entry_, cycle.columns, "cycle", cycle.location);
    Scope empty(nullptr);
    ExprPtr marked = binder_.BindExpr(*cycle.mark_value, &empty, Clause::kValues);
    ExprPtr mark = binder_.BindExpr(*cycle.mark_default, &empty, Clause::kValues);
    const sql::Type both[] = {marked->type, mark->type};
    const sql::Type type = Check(sql::CommonType(both, "CYCLE"), cycle.mark_default->location);
    RequireEquality(type, cycle.location);
    marked = CoerceImplicitly(std::move(marked), type);
    mark = CoerceImplicitly(std::move(mark), type);
    if (!previous_.empty()) {
      const size_t at = outputs.size();
      condition =
          Check(sql::BuildOperator("<>", ReadBound(previous_[at]), sql::Clone(*marked)), -1);
      std::vector<std::pair<ExprPtr, ExprPtr>> whens;
      whens.emplace_back(
          Check(sql::BuildAnyAll("=", RowOf(keys), ReadBound(previous_[at + 1]), false), -1),
          std::move(marked));
      mark = Check(sql::BuildCase(nullptr, std::move(whens), std::move(mark)), -1);
    }
    Add(cycle.mark_column, "cycle mark", std::move(mark), cycle.location);
    Add(cycle.path_column, "cycle path", Path(keys), cycle.location);
  }

  Binder& binder_;
  const CteEntry& entry_;
  const std::vector<BoundColumn>& row_;
  const std::vector<BoundColumn> previous_;
};

bool Contains(const From& from, const From* item) {
  return &from == item ||
         (from.left != nullptr && (Contains(*from.left, item) || Contains(*from.right, item)));
}

// Makes the recursive term pass the added columns of the working table on.
void PassAddedColumns(const CteEntry& entry, Query* term) {
  const bool reads_directly = std::ranges::any_of(
      term->from, [&](const FromPtr& from) { return Contains(*from, entry.self_reference); });
  if (!reads_directly || term->aggregated || term->outputs.size() > term->visible) {
    Fail("0A000", "with a SEARCH or CYCLE clause, the recursive reference to WITH query \"" +
                      entry.table->name + "\" must be at the top level of its right-hand SELECT");
  }
  const std::vector<BoundColumn>& columns = entry.self_reference->columns;
  for (size_t i = term->visible; i < columns.size(); ++i) {
    term->outputs.push_back({ReadBound(columns[i]), columns[i].name, columns[i].type});
  }
  term->visible = term->outputs.size();
}

void AddToTerm(Binder& binder, const CteEntry& entry, Query* term) {
  const size_t own = entry.columns.size();
  WrapQuery(binder, term);
  const std::vector<BoundColumn>& row = term->from[0]->columns;
  AddedColumns added(binder, entry, row, {row.begin() + static_cast<ptrdiff_t>(own), row.end()});
  term->outputs.resize(own);
  for (OutputColumn& output : added.outputs) term->outputs.push_back(std::move(output));
  term->visible = term->outputs.size();
  term->where = std::move(added.condition);
}

}  // namespace

std::vector<BoundColumn> SearchCycleColumns(Binder& binder, const CteEntry& entry) {
  const AddedColumns added(binder, entry, entry.columns, {});
  std::vector<BoundColumn> out;
  for (const OutputColumn& output : added.outputs) out.push_back({-1, output.name, output.type});
  return out;
}

void AddSearchCycle(Binder& binder, const CteEntry& entry, Query* query) {
  if (!entry.table->search.has_value() && !entry.table->cycle.has_value()) return;
  for (const Query* term : {query->left.get(), query->right.get()}) {
    if (term->op == parser::SetOp::kNone) continue;
    const bool left = term == query->left.get();
    Fail(left ? "0A000" : "42601", std::string("with a SEARCH or CYCLE clause, the ") +
                                       (left ? "left" : "right") +
                                       " side of the UNION must be a SELECT");
  }
  PassAddedColumns(entry, query->right.get());
  AddToTerm(binder, entry, query->left.get());
  AddToTerm(binder, entry, query->right.get());
  for (; query->visible < query->left->visible; ++query->visible) {
    const OutputColumn& added = query->left->outputs[query->visible];
    query->outputs.push_back({nullptr, added.name, added.type});
  }
}

}  // namespace borealis::binder
