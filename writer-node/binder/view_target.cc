#include "writer-node/binder/view_target.h"

#include <algorithm>
#include <set>

#include "writer-node/binder/bind_triggers.h"
#include "writer-node/binder/system_columns.h"
#include "writer-node/binder/views.h"

namespace borealis::binder {
namespace {

// Returns what keeps the view's rows from corresponding to those of one table; empty if nothing.
std::string WhyNotUpdatable(const Query& query) {
  if (query.distinct) return "containing DISTINCT";
  if (!query.group_by.empty() || !query.grouping_sets.empty()) return "containing GROUP BY";
  if (query.having != nullptr) return "containing HAVING";
  if (query.op != parser::SetOp::kNone) return "containing UNION, INTERSECT, or EXCEPT";
  if (!query.with.empty()) return "containing WITH";
  if (query.limit != nullptr || query.offset != nullptr) return "containing LIMIT or OFFSET";
  if (query.aggregated) return "that return aggregate functions";
  if (!query.windows.empty()) return "that return window functions";
  if (!query.set_columns.empty()) return "that return set-returning functions";
  const From* only = query.from.size() == 1 ? query.from[0].get() : nullptr;
  const bool table = only != nullptr && only->kind == FromKind::kTable &&
                     only->table->kind == catalog::RelationKind::kTable && !only->table->is_virtual;
  if (table && IsSampled(*only)) return "containing TABLESAMPLE";
  if (table || (only != nullptr && only->view != nullptr)) return "";
  return "that do not select from a single table or view";
}

std::string_view CheckOptionOf(const catalog::TableDescriptor& view) {
  for (const catalog::NamedValue& option : view.options) {
    if (option.name == "check_option") return option.value;
  }
  return "";
}

}  // namespace

ViewTarget::ViewTarget(Binder& binder, catalog::TablePtr view, BoundModify* modify)
    : binder_(binder), view_(std::move(view)) {
  const uint32_t changes = modify->kind == ModifyKind::kInsert   ? kNeedsInsert
                           : modify->kind == ModifyKind::kUpdate ? kNeedsUpdate
                                                                 : kNeedsDelete;
  const QueryPtr query = ExpandView(binder, *view_, kNeedsSelect | changes);
  columns_ = Unfold(*view_, query.get(), false, modify);
  levels_.push_back({view_->oid, binder.check_as_});
}

std::vector<ViewTarget::Column> ViewTarget::TakeBase(FromPtr table, BoundModify* modify) {
  if (ReadsStamps(*table)) Unsupported("changing rows through a view that reads xmin");
  table_ = std::move(table);
  table_row_ = table_->columns;
  modify->table = table_->view != nullptr ? table_->view : table_->table;
  modify->old_columns = table_row_;
  modify->new_columns = table_row_;
  if (table_->family != nullptr) modify->table_oid = table_->system_columns[0].id;
  std::vector<Column> out;
  for (size_t i = 0; i < table_row_.size(); ++i) {
    out.push_back({sql::MakeColumn(static_cast<uint32_t>(table_row_[i].id), table_row_[i].type),
                   static_cast<int>(i),
                   {modify->table->columns[i].id}});
  }
  return out;
}

// `check_all`: a view above has a cascaded check option.
std::vector<ViewTarget::Column> ViewTarget::Unfold(const catalog::TableDescriptor& view,
                                                   Query* query, bool check_all,
                                                   BoundModify* modify) {
  if (const std::string why = WhyNotUpdatable(*query); !why.empty()) {
    const char* verb = modify->kind == ModifyKind::kInsert   ? "insert into"
                       : modify->kind == ModifyKind::kUpdate ? "update"
                                                             : "delete from";
    Fail("55000", std::string("cannot ") + verb + " view \"" + view.name + "\"", -1, "",
         "Views " + why + " are not automatically updatable.");
  }
  const std::string_view check = CheckOptionOf(view);
  FromPtr& item = query->from[0];
  const catalog::Oid role = item->check_as;
  const std::vector<BoundColumn> shown = item->columns;
  const catalog::TablePtr under = item->view != nullptr ? item->view : item->table;
  std::set<int> used;
  CollectColumns(*binder_.statement(), query, &used);
  owners_reads_.push_back({under->oid, role, kNeedsSelect});
  for (size_t i = 0; i < shown.size(); ++i) {
    if (used.contains(shown[i].id)) owners_reads_.back().columns.push_back(under->columns[i].id);
  }
  // A view whose triggers make the change counts as a table.
  const bool unfolds = under->is_view() && !HasInsteadTrigger(*under, modify->kind);
  const std::vector<Column> lower =
      unfolds ? Unfold(*under, item->query.get(), check_all || check == "cascaded", modify)
              : TakeBase(std::move(item), modify);
  levels_.push_back({under->oid, role});
  for (size_t i = 0; unfolds && i < shown.size(); ++i) {
    stands_for_[shown[i].id] = sql::Clone(*lower[i].value);
  }
  if (query->where != nullptr) {
    Substitute(&query->where);
    if (modify->kind != ModifyKind::kDelete && (check_all || !check.empty())) {
      modify->view_checks.emplace_back(view.name, sql::Clone(*query->where));
    }
    filters_.emplace_back(view.name, std::move(query->where));
  }
  if (query->barrier) barrier_filters_ = filters_.size();
  std::vector<Column> out(query->visible);
  for (size_t i = 0; i < out.size(); ++i) {
    ExprPtr& value = query->outputs[i].expr;
    const auto same = std::find_if(shown.begin(), shown.end(), [&value](const BoundColumn& column) {
      return value->kind == sql::ExprKind::kColumn && column.id == static_cast<int>(value->slot);
    });
    out[i].origin = "column \"" + view.columns[i].name + "\" of view \"" + view.name + "\"";
    if (same != shown.end()) {
      const Column& source = lower[static_cast<size_t>(same - shown.begin())];
      out[i] = {nullptr, source.position, source.ids, source.origin};
      out[i].ids.push_back(view.columns[i].id);
    }
    if (out[i].position >= 0 && !view.columns[i].default_sql.empty()) {
      defaults_[static_cast<size_t>(out[i].position)] = &view.columns[i];
    }
    Substitute(&value);
    out[i].value = std::move(value);
  }
  return out;
}

size_t ViewTarget::TablePosition(size_t view_position, bool inserts) const {
  const Column& column = columns_[view_position];
  if (column.position >= 0) return static_cast<size_t>(column.position);
  Fail("0A000", (inserts ? "cannot insert into " : "cannot update ") + column.origin, -1, "",
       "View columns that are not columns of their base relation are not updatable.");
}

const catalog::ColumnDescriptor* ViewTarget::DefaultFor(size_t table_position) const {
  const auto found = defaults_.find(table_position);
  return found == defaults_.end() ? nullptr : found->second;
}

void ViewTarget::RequirePrivilege(uint32_t privilege,
                                  const std::vector<size_t>& view_positions) const {
  for (size_t level = 0; level < levels_.size(); ++level) {
    RequiredPrivilege needed{levels_[level].relation, levels_[level].role, privilege};
    for (const size_t i : view_positions) needed.columns.push_back(columns_[i].ids[level]);
    binder_.statement()->privileges.push_back(std::move(needed));
  }
}

void ViewTarget::RequireSelectOf(const std::vector<ColumnId>& table_columns) {
  for (const Column& column : columns_) {
    if (column.position >= 0 && std::ranges::count(table_columns, column.ids.front()) > 0)
      arbiters_.push_back(column.ids.back());
  }
}

void ViewTarget::AddRow(const std::string& alias, const std::vector<BoundColumn>& table_row,
                        Scope* scope) {
  const std::vector<BoundColumn> row = binder_.NewRow(*view_, alias);
  binder_.AddRowRelation(view_, alias, row, scope, true);
  for (size_t i = 0; i < row.size(); ++i) {
    shown_[row[i].id] = i;
    stands_for_[row[i].id] = Over(*columns_[i].value, table_row);
  }
}

// Returns null for a value with a sub-select over another row: sub-selects cannot be copied.
ExprPtr ViewTarget::Over(const sql::Expr& value, const std::vector<BoundColumn>& table_row) const {
  ExprPtr out = sql::Clone(value);
  const int shift = table_row[0].id - table_row_[0].id;  // both are numbered consecutively
  if (shift == 0) return out;
  if (sql::HasSubplans(value)) return nullptr;
  sql::Rewrite(&out, [shift](ExprPtr* e) {
    if ((*e)->kind == sql::ExprKind::kColumn) (*e)->slot += static_cast<uint32_t>(shift);
  });
  return out;
}

void ViewTarget::Substitute(ExprPtr* expr) const {
  sql::Rewrite(expr, [this](ExprPtr* e) {
    if ((*e)->kind != sql::ExprKind::kColumn) return;
    const auto found = stands_for_.find(static_cast<int>((*e)->slot));
    if (found == stands_for_.end()) return;
    if (found->second == nullptr) {
      Unsupported("a column of EXCLUDED that the view computes by a sub-select", (*e)->location);
    }
    *e = sql::Clone(*found->second);
  });
}

std::vector<ExprPtr> ViewTarget::Finish(BoundModify* modify) {
  Statement& statement = *binder_.statement();
  std::set<int> used;
  ForEachExpr(modify, [&](ExprPtr* e) {
    if (*e != nullptr) CollectColumns(statement, **e, &used);
  });
  RequiredPrivilege reads{view_->oid, binder_.check_as_, kNeedsSelect, arbiters_};
  for (const auto& [id, position] : shown_) {
    if (used.contains(id)) reads.columns.push_back(view_->columns[position].id);
  }
  if (!reads.columns.empty()) {
    statement.privileges.push_back(std::move(reads));
    statement.privileges.insert(statement.privileges.end(), owners_reads_.begin(),
                                owners_reads_.end());
  }
  const auto substitute = [this](ExprPtr* e) {
    if (*e != nullptr) Substitute(e);
  };
  ForEachExpr(modify, substitute);
  for (Subquery& subquery : statement.subqueries) ForEachExpr(subquery.query.get(), substitute);
  if (modify->kind == ModifyKind::kInsert) {
    if (modify->on_conflict == ConflictAction::kUpdate)
      modify->conflict_view_checks = std::move(filters_);
    return {};
  }
  std::vector<ExprPtr> barriers, others;
  for (size_t i = 0; i < filters_.size(); ++i)
    (i < barrier_filters_ ? barriers : others).push_back(std::move(filters_[i].second));
  if (modify->where != nullptr) others.push_back(std::move(modify->where));
  if (!others.empty()) modify->where = sql::MakeAnd(std::move(others));
  return barriers;
}

}  // namespace borealis::binder
