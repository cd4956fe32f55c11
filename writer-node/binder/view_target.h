// Redirects INSERT, UPDATE and DELETE from a view to the table under it. Private to this module.
//
// The statement is bound against rows of the view. Each column of such a row stands for an
// expression over a row of the table, which replaces it when the statement is finished. The table's
// row has the same column numbers before and after the change; the layout that an expression is
// lowered onto decides which one it reads.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {

class ViewTarget {
 public:
  // Expands the view, and sets the table, the old and new columns and the checks of `modify`. Fails
  // with 55000 if the view is not simple enough.
  ViewTarget(Binder& binder, catalog::TablePtr view, BoundModify* modify);

  const catalog::TablePtr& view() const { return view_; }
  // Returns the role whose privileges and policies count for the table; 0 for the current one.
  catalog::Oid table_role() const { return levels_.front().role; }
  FromPtr TakeTable() { return std::move(table_); }

  // Returns the position in the table of a column of the view: 0A000 if it is computed.
  size_t TablePosition(size_t view_position, bool inserts) const;
  // Returns the outermost view column over that column of the table that has a default, or null.
  const catalog::ColumnDescriptor* DefaultFor(size_t table_position) const;
  // Notes a privilege on the view and, for the owner of each view, on the relation under it.
  void RequirePrivilege(uint32_t privilege, const std::vector<size_t>& view_positions) const;

  // Notes SELECT on the view's columns that show these columns of the table.
  void RequireSelectOf(const std::vector<ColumnId>& table_columns);

  // Makes a row of the view visible in `scope` that stands for the table's row `table_row`.
  void AddRow(const std::string& alias, const std::vector<BoundColumn>& table_row, Scope* scope);
  // Replaces the columns of the view's rows by what they stand for.
  void Substitute(ExprPtr* expr) const;
  // Substitutes throughout the statement, and restricts it to the rows that the view shows.
  // Returns the conditions that are left to ApplyBarriers(), from the innermost view on.
  std::vector<ExprPtr> Finish(BoundModify* modify);

 private:
  // A column of one of the nested views, or of the table.
  struct Column {
    ExprPtr value;
    int position = -1;               // in the table; -1 if it is computed
    std::vector<ColumnId> ids = {};  // in the table, and in each view from the innermost on
    std::string origin = {};         // if it is computed: column "c" of view "v"
  };
  struct Level {
    catalog::Oid relation = 0;
    catalog::Oid role = 0;
  };

  std::vector<Column> Unfold(const catalog::TableDescriptor& view, Query* query, bool check_all,
                             BoundModify* modify);
  std::vector<Column> TakeBase(FromPtr table, BoundModify* modify);
  ExprPtr Over(const sql::Expr& value, const std::vector<BoundColumn>& table_row) const;

  Binder& binder_;
  const catalog::TablePtr view_;
  FromPtr table_;
  std::vector<BoundColumn> table_row_;
  std::vector<Column> columns_;
  std::vector<Level> levels_;  // parallel to Column::ids
  // What the views' owners need if the statement reads any column: all that their queries read.
  std::vector<RequiredPrivilege> owners_reads_;
  std::vector<ColumnId> arbiters_;  // the view's columns that ON CONFLICT reads
  // The name of each view that has a WHERE, with that condition, from the innermost on.
  std::vector<std::pair<std::string, ExprPtr>> filters_;
  size_t barrier_filters_ = 0;  // so many of them belong to a security barrier, or lie below one
  std::map<size_t, const catalog::ColumnDescriptor*> defaults_;  // by position in the table
  std::map<int, ExprPtr> stands_for_;                            // by column number
  std::map<int, size_t> shown_;  // column numbers of AddRow(), with their positions in the view
};

}  // namespace borealis::binder
