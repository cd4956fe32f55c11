// Binds the items of FROM: tables, views, sequences and sub-selects.
#include <algorithm>
#include <span>
#include <utility>

#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/bind_family.h"
#include "writer-node/binder/bind_query.h"
#include "writer-node/binder/bind_variables.h"
#include "writer-node/binder/policies.h"
#include "writer-node/binder/system_columns.h"
#include "writer-node/binder/views.h"
#include "writer-node/catalog/past.h"
#include "writer-node/catalog/view_definition.h"
#include "writer-node/catalog/virtual_tables.h"

namespace borealis::binder {
namespace {

// Returns what the name at `location` meant when the view that is being expanded was defined.
const catalog::PinnedRelation* FindPin(const Binder& binder, int location) {
  if (binder.view_ == nullptr) return nullptr;
  for (const catalog::PinnedRelation& relation : binder.view_->relations) {
    if (static_cast<int>(relation.offset) == location) return &relation;
  }
  return nullptr;
}

ScopeColumn ScopeColumnOf(const From& from, const catalog::TableDescriptor* table, size_t i) {
  const BoundColumn& column = from.columns[i];
  ScopeColumn out{column.name, column.id, column.type, 0, 0};
  if (table != nullptr) {
    out.table_oid = table->oid;
    out.attnum = table->AttNum(table->columns[i].id);
  } else if (from.query != nullptr) {
    out.table_oid = from.query->outputs[i].table_oid;
    out.attnum = from.query->outputs[i].attnum;
  }
  return out;
}

ScopeRelation RelationOf(From& from, const parser::Alias& alias) {
  ScopeRelation relation;
  relation.alias = from.alias;
  if (from.kind == FromKind::kTable) {
    relation.from = &from;
    relation.first_column = from.columns[0].id;
  }
  relation.table = from.table != nullptr ? from.table : from.view;
  const catalog::TableDescriptor* table = relation.table.get();
  if (table != nullptr && alias.name.empty()) relation.schema = table->schema;
  for (size_t i = 0; i < from.columns.size(); ++i) {
    if (table != nullptr && table->columns[i].hidden) continue;
    relation.columns.push_back(ScopeColumnOf(from, table, i));
  }
  return relation;
}

// Shows a view's query the columns that the relation had when the view was defined.
void PinColumns(Binder& binder, const From& from, const catalog::PinnedRelation& pinned,
                ScopeRelation* relation) {
  CheckPinnedColumns(binder, *relation->table, pinned);
  relation->columns.clear();
  for (const catalog::PinnedColumn& column : pinned.columns) {
    const int position = relation->table->ColumnPosition(column.id);
    ScopeColumn shown;
    if (position >= 0) {
      shown = ScopeColumnOf(from, relation->table.get(), static_cast<size_t>(position));
    } else {
      // It was dropped, so the view does not read it; column aliases still count it.
      shown.id = binder.NewColumn(nullptr, column.name);
    }
    shown.name = column.name;
    relation->columns.push_back(std::move(shown));
  }
}

void NoteRead(Binder& binder, const catalog::TablePtr& table, const From& from) {
  binder.NoteTable(table);
  binder.NoteLock(table, wire::LockKind::kAccessShare);
  // The view's owner would see the rows in the functions that it passes them to.
  if (binder.foreign_author_ != 0 && binder.check_as_ == 0 && table->is_virtual)
    binder.out_->privileges.push_back({table->oid, binder.foreign_author_, kNeedsSelect});
  if (!binder.open_policies_.empty() && table->has_storage() &&
      !catalog::IsStoredAsToday(binder.catalog_, *table)) {
    Fail("55000", "cannot apply today's policies to the past", -1, "",
         "They read table \"" + table->name + "\", which has been altered or truncated since.");
  }
  RelationRead& read = binder.reads_.emplace_back();
  read.table = table;
  read.role = binder.check_as_;
  for (const BoundColumn& column : from.columns) read.column_ids.push_back(column.id);
}

FromPtr ViewFrom(Binder& binder, const catalog::TablePtr& view, const std::string& alias,
                 const Query* owner) {
  FromPtr from = SubqueryFrom(binder, ExpandView(binder, *view), alias, owner);
  if (from->columns.size() != view->visible_columns()) {
    // In the past, a function's row type may have had other columns.
    Fail(binder.catalog_.present() != nullptr ? "55000" : "XX001",
         "the query of view \"" + view->name + "\" does not match its columns");
  }
  for (size_t i = 0; i < from->columns.size(); ++i) from->columns[i].name = view->columns[i].name;
  from->view = view;
  from->check_as = binder.check_as_;
  NoteRead(binder, view, *from);
  return from;
}

catalog::SequencePtr SequenceNamed(Binder& binder, const parser::RelationName& name) {
  binder.CheckCatalogName(name);
  if (!name.schema.empty()) {
    CheckTemporarySchema(binder, name.schema, name.location);
    return binder.catalog_.FindSequence(
        name.schema == "pg_temp" ? binder.options_.temp_schema : name.schema, name.name);
  }
  for (const std::string& schema : binder.path()) {
    if (binder.catalog_.FindTable(schema, name.name) != nullptr) break;
    if (auto sequence = binder.catalog_.FindSequence(schema, name.name)) return sequence;
  }
  return nullptr;
}

FromPtr SequenceFrom(Binder& binder, const catalog::SequencePtr& sequence,
                     const parser::RelationName& name, const Query* owner) {
  auto from = std::make_unique<From>();
  from->kind = FromKind::kSequence;
  from->sequence = sequence;
  from->columns = {{-1, "last_value", {sql::oid::kInt8, -1}},
                   {-1, "log_cnt", {sql::oid::kInt8, -1}},
                   {-1, "is_called", {sql::oid::kBool, -1}}};
  for (BoundColumn& column : from->columns) column.id = binder.NewColumn(owner, column.name);
  const std::string schema = name.schema.empty() ? "" : catalog::QuoteIdentifier(name.schema) + ".";
  binder.out_->names.push_back(
      {sql::oid::kRegclass, schema + catalog::QuoteIdentifier(name.name), sequence->oid});
  binder.out_->privileges.push_back({sequence->oid, binder.check_as_, kNeedsSelect});
  return from;
}

void RecordName(Binder& binder, const parser::FromTable& item, const From& from) {
  if (!binder.defining_view_ || binder.view_ != nullptr) return;
  NamedRelation named;
  named.location = item.table.location;
  named.name = item.table.name;
  named.aliased = !item.alias.name.empty();
  named.table = from.table != nullptr ? from.table : from.view;
  named.oid = named.table != nullptr ? named.table->oid : from.sequence->oid;
  for (const BoundColumn& column : from.columns) {
    if (named.table != nullptr) named.column_ids.push_back(column.id);
  }
  binder.named_relations_.push_back(std::move(named));
}

FromPtr BindFromTable(Binder& binder, const parser::FromTable& item, Scope* scope, Query* query) {
  if (FromPtr cte = BindCteReference(binder, item, scope, query)) return cte;
  if (FromPtr rows = BindTransitionTable(binder, item, scope, query)) return rows;
  const catalog::PinnedRelation* pinned = FindPin(binder, item.table.location);
  const std::string& alias = item.alias.name.empty() ? item.table.name : item.alias.name;
  const catalog::SequencePtr sequence = pinned != nullptr
                                            ? binder.catalog_.FindSequenceByOid(pinned->oid)
                                            : SequenceNamed(binder, item.table);
  FromPtr from;
  if (sequence != nullptr) {
    from = SequenceFrom(binder, sequence, item.table, query);
    from->alias = alias;
  } else {
    const catalog::TablePtr table = pinned != nullptr ? binder.catalog_.FindTableByOid(pinned->oid)
                                                      : binder.RequireTable(item.table);
    if (table == nullptr) Fail("42P01", "relation \"" + item.table.name + "\" does not exist");
    binder.NoteLock(table, wire::LockKind::kAccessShare);
    if (table->kind == catalog::RelationKind::kComposite) {
      Fail("42809", "\"" + table->name + "\" is a composite type", item.location);
    }
    if (!table->view.populated && !binder.defining_view_) {
      Fail("55000", "materialized view \"" + table->name + "\" has not been populated", -1,
           "Use the REFRESH MATERIALIZED VIEW command.");
    }
    from = table->kind == catalog::RelationKind::kView
               ? ViewFrom(binder, table, alias, query)
               : binder.TableFrom(table, alias, nullptr, query);
    binder.reads_.back().in_from = true;
    if (from->kind == FromKind::kTable) RestrictRows(binder, from.get(), 'r', /*reads=*/false);
  }
  RecordName(binder, item, *from);
  ScopeRelation relation = RelationOf(*from, item.alias);
  relation.table_oid = IncludeDescendants(binder, item.table, from.get(), query);
  if (pinned != nullptr && sequence == nullptr) PinColumns(binder, *from, *pinned, &relation);
  if (item.alias.name.empty() && !item.table.schema.empty() && item.table.schema != "pg_temp") {
    relation.schema = item.table.schema;
  }
  ShowRelation(binder, std::move(relation), item.alias, scope, query, item.location);
  return from;
}

FromPtr BindFromSubquery(Binder& binder, const parser::FromSubquery& item, Scope* scope,
                         Query* query) {
  if (item.alias.name.empty()) {
    Fail("42601",
         item.select->values.empty() ? "subquery in FROM must have an alias"
                                     : "VALUES in FROM must have an alias",
         item.location, "For example, FROM (SELECT ...) [AS] foo.");
  }
  // Without LATERAL it does not see the other items of FROM.
  Scope hidden(scope->parent);
  hidden.ctes = scope->ctes;
  hidden.cte_limit = scope->cte_limit;
  QueryPtr subquery = binder.BindSelect(*item.select, item.lateral ? scope : &hidden, false);
  FromPtr from = SubqueryFrom(binder, std::move(subquery), item.alias.name, query);
  binder.AddRelation(from.get(), item.alias, scope, query, item.location);
  return from;
}

}  // namespace

FromPtr ViewAsFrom(Binder& binder, const catalog::TablePtr& view, const std::string& alias) {
  return ViewFrom(binder, view, alias, nullptr);
}

void ShowRelation(Binder& binder, ScopeRelation relation, const parser::Alias& alias, Scope* scope,
                  const Query* owner, int location) {
  if (alias.columns.size() > relation.columns.size()) {
    Fail("42P10", "table \"" + relation.alias + "\" has " +
                      std::to_string(relation.columns.size()) + " columns available but " +
                      std::to_string(alias.columns.size()) + " columns specified");
  }
  for (const ScopeRelation& other : std::span(scope->relations).subspan(scope->names_begin)) {
    if (other.alias == relation.alias && !relation.alias.empty() &&
        (other.schema == relation.schema || relation.schema.empty() || other.schema.empty())) {
      Fail("42712", "table name \"" + relation.alias + "\" specified more than once", location);
    }
  }
  for (size_t i = 0; i < relation.columns.size(); ++i) {
    ScopeColumn& column = relation.columns[i];
    if (i < alias.columns.size()) column.name = alias.columns[i];
    binder.origins_[static_cast<size_t>(column.id)] = {owner, relation.alias + "." + column.name};
    scope->unqualified.push_back(column);
  }
  scope->relations.push_back(std::move(relation));
}

FromPtr SubqueryFrom(Binder& binder, QueryPtr subquery, std::string alias, const Query* owner) {
  auto from = std::make_unique<From>();
  from->kind = FromKind::kSubquery;
  from->alias = std::move(alias);
  for (size_t i = 0; i < subquery->visible; ++i) {
    const OutputColumn& output = subquery->outputs[i];
    from->columns.push_back({binder.NewColumn(owner, output.name), output.name, output.type});
  }
  from->query = std::move(subquery);
  return from;
}

void Binder::AddRelation(From* from, const parser::Alias& alias, Scope* scope, const Query* owner,
                         int location) {
  ShowRelation(*this, RelationOf(*from, alias), alias, scope, owner, location);
}

FromPtr Binder::TableFrom(const catalog::TablePtr& table, const std::string& alias, Scope* scope,
                          const Query* owner) {
  auto from = std::make_unique<From>();
  from->kind = FromKind::kTable;
  from->table = table;
  from->check_as = check_as_;
  from->alias = alias.empty() ? table->name : alias;
  for (const catalog::ColumnDescriptor& column : table->columns) {
    from->columns.push_back(
        {NewColumn(owner, from->alias + "." + column.name), column.name, column.type()});
  }
  NoteRead(*this, table, *from);
  if (scope != nullptr) AddRelation(from.get(), {alias, {}}, scope, owner, -1);
  return from;
}

void Binder::BindFromList(const std::vector<parser::FromPtr>& list, Scope* scope, Query* query,
                          std::vector<FromPtr>* out) {
  for (const parser::FromPtr& item : list) out->push_back(BindFrom(*item, scope, query));
}

FromPtr Binder::BindFrom(const parser::FromItem& item, Scope* scope, Query* query) {
  switch (item.kind) {
    case parser::FromKind::kTable: {
      const auto& table = static_cast<const parser::FromTable&>(item);
      FromPtr from = BindFromTable(*this, table, scope, query);
      if (table.sample) BindTableSample(*this, *table.sample, scope, from.get());
      return from;
    }
    case parser::FromKind::kSubquery:
      return BindFromSubquery(*this, static_cast<const parser::FromSubquery&>(item), scope, query);
    case parser::FromKind::kFunction:
      return BindFromFunction(*this, static_cast<const parser::FromFunction&>(item), scope, query);
    case parser::FromKind::kJoin:
      return BindFromJoin(*this, static_cast<const parser::FromJoin&>(item), scope, query);
  }
  Unsupported("this kind of FROM item", item.location);
}

}  // namespace borealis::binder
