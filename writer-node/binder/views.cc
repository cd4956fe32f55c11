#include "writer-node/binder/views.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "common/sql/io.h"
#include "writer-node/binder/foreign_text.h"
#include "writer-node/binder/guard.h"
#include "writer-node/catalog/view_definition.h"
#include "writer-node/catalog/virtual_tables.h"

namespace borealis::binder {
namespace {

// Returns whose privileges count for what the view reads; 0 for the current role.
catalog::Oid RoleWithin(Binder& binder, const catalog::TableDescriptor& view, uint32_t privileges) {
  if (HasViewOption(view, "security_invoker")) return 0;
  return LendsRights(binder, view, privileges) ? view.owner : binder.check_as_;
}

// Makes the binder resolve names as they were when a view or a table's policy was defined, while it
// lives. `role` becomes Binder::check_as_.
class InsideView {
 public:
  InsideView(Binder& binder, const catalog::TableDescriptor& view,
             const catalog::PinnedQuery& definition, catalog::Oid role)
      : binder_(binder),
        search_path_(std::exchange(binder.options_.search_path, definition.search_path)),
        path_(std::exchange(binder.path_, EffectivePath(definition.search_path))),
        check_as_(std::exchange(binder.check_as_, role)),
        author_(std::exchange(binder.foreign_author_, ForeignAuthorWithin(binder, view.owner))),
        view_(std::exchange(binder.view_, &definition)),
        names_(binder.out_->names.size()) {
    binder.open_views_.push_back(view.is_view() ? view.oid : 0);
  }
  InsideView(const InsideView&) = delete;
  InsideView& operator=(const InsideView&) = delete;
  ~InsideView() {
    binder_.options_.search_path = std::move(search_path_);
    binder_.path_ = std::move(path_);
    binder_.check_as_ = check_as_;
    binder_.foreign_author_ = author_;
    binder_.view_ = view_;
    binder_.open_views_.pop_back();
    // The plan cache would look these up along the reader's path.
    binder_.out_->names.resize(names_);
  }

 private:
  Binder& binder_;
  std::vector<std::string> search_path_;
  std::vector<std::string> path_;
  catalog::Oid check_as_;
  catalog::Oid author_;
  const catalog::PinnedQuery* view_;
  size_t names_;
};

// The grammar turns CREATE RECURSIVE VIEW v (columns) AS q into a WITH RECURSIVE query whose own
// parts have no location. Returns the text before and after q.
std::pair<std::string, std::string> RecursiveViewFrame(const parser::SelectStmt& query) {
  if (query.with.size() != 1 || query.with[0].location >= 0) return {};
  std::string list;
  for (const std::string& column : query.with[0].columns) {
    list += (list.empty() ? "" : ", ") + catalog::QuoteIdentifier(column);
  }
  const std::string name = catalog::QuoteIdentifier(query.with[0].name);
  return {"WITH RECURSIVE " + name + "(" + list + ") AS (", ") SELECT " + list + " FROM " + name};
}

catalog::PinnedRelation PinRelation(const NamedRelation& named, const std::set<int>& used) {
  catalog::PinnedRelation out;
  out.oid = named.oid;
  out.name = named.name;
  out.aliased = named.aliased;
  for (size_t i = 0; i < named.column_ids.size(); ++i) {
    const catalog::ColumnDescriptor& column = named.table->columns[i];
    if (column.hidden) continue;
    out.columns.push_back({column.id, column.name, used.count(named.column_ids[i]) > 0});
  }
  return out;
}

std::vector<ViewDependency> DependenciesOf(const catalog::PinnedQuery& definition,
                                           const std::vector<NamedObject>& literals) {
  std::map<catalog::Oid, std::set<ColumnId>> relations;
  for (const catalog::PinnedRelation& relation : definition.relations) {
    std::set<ColumnId>& columns = relations[relation.oid];
    for (const catalog::PinnedColumn& column : relation.columns) {
      if (column.used) columns.insert(column.id);
    }
  }
  for (const NamedObject& literal : literals) {
    if (literal.type == sql::oid::kRegclass) relations.try_emplace(literal.oid);
  }
  std::vector<ViewDependency> out;
  for (const auto& [oid, columns] : relations) {
    if (oid >= catalog::kFirstUserOid) out.push_back({oid, {columns.begin(), columns.end()}});
  }
  return out;
}

}  // namespace

bool HasViewOption(const catalog::TableDescriptor& view, std::string_view name) {
  return std::ranges::any_of(view.options, [&](const catalog::NamedValue& option) {
    if (option.name != name) return false;
    const auto value = sql::TextInput({sql::oid::kBool, -1}, option.value);
    return value.ok() && value->is_true();
  });
}

void CheckPinnedColumns(const Binder& binder, const catalog::TableDescriptor& table,
                        const catalog::PinnedRelation& pinned) {
  const catalog::Present* const present = binder.catalog_.present();
  const catalog::TablePtr today = present ? present->catalog->FindTable(table.id) : nullptr;
  if (today == nullptr) return;
  for (const catalog::PinnedColumn& column : pinned.columns) {
    const catalog::ColumnDescriptor* const now = today->FindColumn(column.id);
    const catalog::ColumnDescriptor* const then = table.FindColumn(column.id);
    if (!column.used || now == nullptr || (then != nullptr && then->type_oid == now->type_oid))
      continue;
    Fail("55000", "cannot apply today's views and policies to the past of \"" + table.name + "\"",
         -1, "", "They use column \"" + now->name + "\", which was missing or had another type.");
  }
}

DefinedView DefineView(Binder& binder, const parser::SelectStmt& query, int name_location) {
  const std::string_view text = binder.options_.text;
  const std::string_view body =
      catalog::FindViewQuery(text, static_cast<size_t>(std::max(name_location, 0)));
  if (body.empty()) Fail("XX000", "the text of the view's query is missing");
  binder.defining_view_ = true;
  const QueryPtr bound = binder.BindSelect(query, nullptr, false);
  for (const auto& table : binder.out_->ctes) {
    if (table->modify == nullptr) continue;
    Fail("0A000", "views must not contain data-modifying statements in WITH");
  }
  if (!binder.param_types_.empty()) Fail("42P02", "there is no parameter $1");

  catalog::PinnedQuery definition;
  const auto [before, after] = RecursiveViewFrame(query);
  definition.sql = before + std::string(body) + after;
  definition.search_path = binder.options_.search_path;
  const ptrdiff_t shift = std::ssize(before) - (body.data() - text.data());
  std::set<int> used;
  CollectColumns(*binder.out_, bound.get(), &used);
  std::map<int, catalog::PinnedRelation> relations;  // a part of the text may be bound twice
  for (const NamedRelation& named : binder.named_relations_) {
    relations.try_emplace(named.location, PinRelation(named, used));
  }
  for (auto& [location, relation] : relations) {
    relation.offset = static_cast<uint32_t>(location + shift);
    definition.relations.push_back(std::move(relation));
  }
  for (const auto& [location, oid] : binder.named_types_) {
    definition.types.push_back({static_cast<uint32_t>(location + shift), oid});
  }
  DefinedView out;
  for (size_t i = 0; i < bound->visible; ++i) {
    out.columns.push_back({-1, bound->outputs[i].name, bound->outputs[i].type});
    definition.output_names.push_back(bound->outputs[i].name);
  }
  out.relations = DependenciesOf(definition, binder.out_->names);
  out.types = binder.out_->types;
  out.definition = catalog::EncodeViewDefinition(definition);
  return out;
}

QueryPtr ExpandView(Binder& binder, const catalog::TableDescriptor& view, uint32_t privileges) {
  const auto& open = binder.open_views_;
  if (std::find(open.begin(), open.end(), view.oid) != open.end()) {
    Fail("42P17", "infinite recursion detected in rules for relation \"" + view.name + "\"");
  }
  const auto definition = catalog::DecodeViewDefinition(view.view.sql);
  if (!definition.has_value()) {
    Fail("XX001", "the definition of view \"" + view.name + "\" cannot be read");
  }
  const auto parsed = Check(parser::Parse(definition->sql), -1);
  if (parsed.size() != 1 || parsed[0].statement->kind != parser::StatementKind::kSelect) {
    Fail("XX001", "the definition of view \"" + view.name + "\" is not a query");
  }
  const InsideView inside(binder, view, *definition, RoleWithin(binder, view, privileges));
  try {
    QueryPtr query = binder.BindSelect(static_cast<const parser::SelectStmt&>(*parsed[0].statement),
                                       nullptr, false);
    query->barrier = HasViewOption(view, "security_barrier");
    // A function's row type may have gained columns since "*" was expanded.
    const std::vector<std::string>& names = definition->output_names;
    if (query->visible > names.size() && !query->distinct && query->op == parser::SetOp::kNone &&
        std::ranges::equal(names, std::span(query->outputs).first(names.size()), {}, {},
                           &OutputColumn::name)) {
      query->visible = names.size();
    }
    return query;
  } catch (BindFailure& failure) {
    failure.location = -1;  // it is an offset in the view's text
    throw;
  }
}

ExprPtr BindStoredCondition(Binder& binder, const std::string& stored,
                            const catalog::TablePtr& table, const std::vector<BoundColumn>& row,
                            catalog::Oid role) {
  const auto definition = catalog::DecodeViewDefinition(stored);
  if (!definition || definition->relations.empty())
    Fail("XX001", "a policy of table \"" + table->name + "\" cannot be read");
  const auto parsed = Check(parser::Parse(definition->sql), -1);

  // The table comes first in the text. It and its columns have the names that they had then.
  const catalog::PinnedRelation& pinned = definition->relations[0];
  CheckPinnedColumns(binder, *table, pinned);
  Scope scope(nullptr);
  ScopeRelation& relation = scope.relations.emplace_back();
  relation.alias = pinned.name;
  relation.schema = table->schema;
  relation.table = table;
  for (const catalog::PinnedColumn& column : pinned.columns) {
    const int position = table->ColumnPosition(column.id);
    if (position < 0) continue;
    const BoundColumn& bound = row[static_cast<size_t>(position)];
    relation.columns.push_back(
        {column.name, bound.id, bound.type, table->oid, table->AttNum(column.id)});
  }
  scope.unqualified = relation.columns;

  const InsideView inside(binder, *table, *definition, role);
  try {
    return binder.BindPredicate(*static_cast<const parser::SelectStmt&>(*parsed[0].statement).where,
                                &scope, Clause::kWhere);
  } catch (BindFailure& failure) {
    failure.location = -1;
    throw;
  }
}

sql::SqlResult<std::unique_ptr<Statement>> BindViewQuery(const catalog::TableDescriptor& view,
                                                         const BindOptions& options) {
  return Guard<std::unique_ptr<Statement>>(options, [&] {
    Binder binder(options);
    binder.out_->select = ExpandView(binder, view);
    return binder.Finish();
  });
}

}  // namespace borealis::binder
