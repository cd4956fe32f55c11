// Binds WITH queries and the references to them.
#include <algorithm>
#include <utility>

#include "writer-node/binder/bind_modify.h"
#include "writer-node/binder/bind_query.h"

namespace borealis::binder {
namespace {

const parser::SelectStmt* SelectOfCte(const parser::CommonTable& table) {
  if (table.statement->kind != parser::StatementKind::kSelect) return nullptr;
  return static_cast<const parser::SelectStmt*>(table.statement.get());
}

std::vector<BoundColumn> ColumnsOfCte(const parser::CommonTable& table,
                                      const std::vector<OutputColumn>& outputs, size_t visible) {
  if (table.columns.size() > visible) {
    Fail("42P10",
         "WITH query \"" + table.name + "\" has " + std::to_string(visible) +
             " columns available but " + std::to_string(table.columns.size()) +
             " columns specified",
         table.location);
  }
  std::vector<BoundColumn> out;
  for (size_t i = 0; i < visible; ++i) {
    out.push_back(
        {-1, i < table.columns.size() ? table.columns[i] : outputs[i].name, outputs[i].type});
    if (out.back().type.oid == sql::oid::kUnknown) out.back().type = {sql::oid::kText, -1};
  }
  return out;
}

[[noreturn]] void FailRecursion(const CteEntry& entry, const char* place, int location) {
  Fail("42P19",
       "recursive reference to query \"" + entry.table->name + "\" must not appear " + place,
       location);
}

// Finds the reference to the working table, and refuses it where the iteration would be wrong: each
// row of the result must follow from one row of the working table.
class RecursionChecker {
 public:
  explicit RecursionChecker(const CteEntry& entry) : entry_(entry) {}

  void Check(const Query& term) {
    Walk(term, nullptr);
    if (!found_) FailRecursion(entry_, "within a subquery", entry_.self_location);
  }

 private:
  // `place` is why a reference is not allowed here, or null.
  void Walk(const Query& query, const char* place) {
    for (const CommonTable* table : query.with) {
      if (table->query != nullptr) Walk(*table->query, place);
    }
    for (const FromPtr& from : query.from) {
      if (!Walk(*from, place) || query.aggregates.empty()) continue;
      Fail("42P19", "aggregate functions are not allowed in a recursive query's recursive term",
           entry_.self_location);
    }
    if (query.op == parser::SetOp::kNone) return;
    const bool except = query.op == parser::SetOp::kExcept;
    const char* inside = except ? "within EXCEPT" : "within INTERSECT";
    const bool counts = query.all && query.op != parser::SetOp::kUnion;
    Walk(*query.left, counts ? inside : place);
    Walk(*query.right, counts || except ? inside : place);
  }

  // Returns whether the item is the reference, or a join that has it.
  bool Walk(const From& from, const char* place) {
    if (&from == entry_.self_reference) {
      if (place != nullptr) FailRecursion(entry_, place, entry_.self_location);
      found_ = true;
      return true;
    }
    if (from.query != nullptr) Walk(*from.query, place);
    if (from.kind != FromKind::kJoin) return false;
    const char* nullable = "within an outer join";
    const bool full = from.join == parser::JoinType::kFull;
    const bool left =
        Walk(*from.left, full || from.join == parser::JoinType::kRight ? nullable : place);
    return Walk(*from.right, full || from.join == parser::JoinType::kLeft ? nullable : place) ||
           left;
  }

  const CteEntry& entry_;
  bool found_ = false;
};

void CheckRecursiveQuery(const CteEntry& entry, const parser::SelectStmt& select,
                         const Query& query) {
  RecursionChecker(entry).Check(*query.right);
  const auto refuse = [](const char* clause, int location) {
    Fail("0A000", std::string(clause) + " in a recursive query is not implemented", location);
  };
  if (!select.order_by.empty()) refuse("ORDER BY", select.order_by[0].expr->location);
  if (select.offset != nullptr) refuse("OFFSET", select.offset->location);
  if (select.limit != nullptr) refuse("LIMIT", select.limit->location);
  if (!select.right->locking.empty()) refuse("FOR UPDATE/SHARE", -1);
  for (size_t i = 0; i < query.visible; ++i) {
    const sql::Type& first = entry.columns[i].type;
    const sql::Type& overall = query.outputs[i].type;
    if (first.oid == overall.oid && first.typmod == overall.typmod) continue;
    const ExprPtr& expr = query.left->outputs[i].expr;
    Fail("42804",
         "recursive query \"" + entry.table->name + "\" column " + std::to_string(i + 1) +
             " has type " + sql::FormatType(first) + " in non-recursive term but type " +
             sql::FormatType(overall) + " overall",
         expr == nullptr ? -1 : expr->location,
         "Cast the output of the non-recursive term to the correct type.");
  }
}

void BindCteQuery(Binder& binder, const parser::SelectStmt& select, CteEntry* entry) {
  const parser::CommonTable& table = *entry->table;
  const bool may_recurse = table.recursive && select.op == parser::SetOp::kUnion;
  QueryPtr query = BindQuery(binder, select, entry->scope, false, may_recurse ? entry : nullptr);
  if (entry->self_reference != nullptr) {
    CheckRecursiveQuery(*entry, select, *query);
    query->work_table = entry->work_table;
    AddSearchCycle(binder, *entry, query.get());
  } else if (table.search.has_value() || table.cycle.has_value()) {
    Fail("42601", "WITH query is not recursive", table.location);
  }
  entry->columns = ColumnsOfCte(table, query->outputs, query->visible);
  entry->bound->query = std::move(query);
}

void BindCte(Binder& binder, CteEntry* entry) {
  const parser::CommonTable& table = *entry->table;
  const int effects = binder.volatile_calls_ + binder.locking_clauses_;
  entry->state = CteEntry::State::kBinding;
  const size_t stack_before = ReserveStack(binder, 0);
  const size_t peak_before = std::exchange(binder.stack_peak_, stack_before);
  binder.open_ctes_.push_back(entry);
  if (const parser::SelectStmt* select = SelectOfCte(table)) {
    BindCteQuery(binder, *select, entry);
  } else {
    entry->bound->modify = BindModify(binder, *table.statement, entry->scope);
    const auto& returning = entry->bound->modify->returning;
    entry->columns = ColumnsOfCte(table, returning, returning.size());
  }
  binder.open_ctes_.pop_back();
  entry->stack_bytes = binder.stack_peak_ - stack_before;
  binder.stack_peak_ = std::max(binder.stack_peak_, peak_before);
  entry->state = CteEntry::State::kBound;
  entry->may_inline = entry->bound->modify == nullptr && entry->self_reference == nullptr &&
                      effects == binder.volatile_calls_ + binder.locking_clauses_ &&
                      table.materialized != parser::Materialized::kAlways;
}

CteEntry* FindCte(const std::string& name, Scope* scope) {
  for (Scope* s = scope; s != nullptr; s = s->parent) {
    for (size_t i = 0; i < s->cte_limit; ++i) {
      if ((*s->ctes)[i].table->name == name) return &(*s->ctes)[i];
    }
  }
  return nullptr;
}

void CheckSelfReference(const Binder& binder, const CteEntry& entry, int location) {
  const parser::CommonTable& table = *entry.table;
  for (auto open = binder.open_ctes_.rbegin(); *open != &entry; ++open) {
    if ((*open)->scope->ctes != entry.scope->ctes) continue;
    Fail("0A000", "mutual recursion between WITH items is not implemented", table.location);
  }
  const parser::SelectStmt* select = SelectOfCte(table);
  if (select == nullptr || select->op != parser::SetOp::kUnion) {
    Fail("42P19",
         "recursive query \"" + table.name + "\" " +
             (select == nullptr ? "must not contain data-modifying statements"
                                : "does not have the form non-recursive-term UNION [ALL] "
                                  "recursive-term"),
         table.location);
  }
  if (entry.state == CteEntry::State::kBinding) {
    FailRecursion(entry, "within its non-recursive term", location);
  }
  if (entry.self_reference != nullptr) FailRecursion(entry, "more than once", location);
}

// Returns the number of columns that "*" includes.
size_t ReadWorkTable(Binder& binder, CteEntry* entry, int location, From* from) {
  CheckSelfReference(binder, *entry, location);
  entry->self_reference = from;
  entry->self_location = location;
  from->kind = FromKind::kWorkTable;
  from->work_table = entry->work_table;
  from->depends_on.push_back(
      sql::MakeColumn(static_cast<uint32_t>(entry->work_table), {sql::oid::kInt8, -1}));
  from->columns = entry->columns;
  for (BoundColumn& column : SearchCycleColumns(binder, *entry)) {
    from->columns.push_back(std::move(column));
  }
  return entry->columns.size();
}

void ReadCte(Binder& binder, CteEntry* entry, int location, From* from) {
  const parser::CommonTable& table = *entry->table;
  ReserveStack(binder, entry->stack_bytes);  // it is planned and run from here
  from->columns = entry->columns;
  if (entry->bound->modify != nullptr && entry->columns.empty()) {
    Fail("0A000", "WITH query \"" + table.name + "\" does not have a RETURNING clause", location);
  }
  std::map<int, sql::Type> outer;
  if (entry->bound->query != nullptr) outer = OuterColumns(*binder.out_, entry->bound->query.get());
  // A working table must have one reader only.
  const bool reads_work_table = std::ranges::any_of(
      binder.open_ctes_, [&](const CteEntry* open) { return outer.count(open->work_table) > 0; });
  if (entry->may_inline && entry->references > 0 && !reads_work_table &&
      table.materialized == parser::Materialized::kNever) {
    from->kind = FromKind::kSubquery;
    from->query = binder.BindSelect(*SelectOfCte(table), entry->scope, false);
    return;
  }
  from->kind = FromKind::kCte;
  from->cte = entry->bound;
  for (const auto& [id, type] : outer) {
    from->depends_on.push_back(sql::MakeColumn(static_cast<uint32_t>(id), type));
  }
  ++entry->references;
  entry->reader = from;
}

}  // namespace

Scope* Binder::BindWith(const std::vector<parser::CommonTable>& with, Scope* outer) {
  std::vector<CteEntry>& entries = with_lists_.emplace_back(with.size());
  const auto scope_showing = [&](size_t count) {
    Scope& scope = with_scopes_.emplace_back(outer);
    scope.ctes = &entries;
    scope.cte_limit = count;
    return &scope;
  };
  std::set<std::string> names;
  for (size_t i = 0; i < with.size(); ++i) {
    const parser::CommonTable& table = with[i];
    if (!names.insert(table.name).second) {
      Fail("42712", "WITH query name \"" + table.name + "\" specified more than once",
           table.location);
    }
    if (outer != nullptr && SelectOfCte(table) == nullptr) {
      Fail("0A000", "WITH clause containing a data-modifying statement must be at the top level",
           table.location);
    }
    entries[i].table = &table;
    entries[i].scope = scope_showing(table.recursive ? with.size() : i);
    entries[i].bound = out_->ctes.emplace_back(std::make_unique<CommonTable>()).get();
    entries[i].bound->name = table.name;
  }
  for (CteEntry& entry : entries) {
    if (entry.state == CteEntry::State::kPending) BindCte(*this, &entry);
  }
  return scope_showing(with.size());
}

void BeginRecursiveTerm(Binder& binder, const Query& first_term, CteEntry* entry) {
  entry->columns = ColumnsOfCte(*entry->table, first_term.outputs, first_term.visible);
  entry->work_table = binder.NewColumn(nullptr, entry->table->name);
  entry->state = CteEntry::State::kRecursiveTerm;
}

FromPtr BindCteReference(Binder& binder, const parser::FromTable& item, Scope* scope,
                         Query* query) {
  CteEntry* entry = item.table.schema.empty() ? FindCte(item.table.name, scope) : nullptr;
  if (entry == nullptr) return nullptr;
  if (entry->state == CteEntry::State::kPending) BindCte(binder, entry);
  auto from = std::make_unique<From>();
  from->alias = item.alias.name.empty() ? item.table.name : item.alias.name;
  size_t starred = entry->columns.size();
  if (entry->state == CteEntry::State::kBound) {
    ReadCte(binder, entry, item.location, from.get());
  } else {
    starred = ReadWorkTable(binder, entry, item.location, from.get());
  }
  for (BoundColumn& column : from->columns) column.id = binder.NewColumn(query, column.name);
  binder.AddRelation(from.get(), item.alias, scope, query, item.location);
  for (size_t i = starred; i < from->columns.size(); ++i) {
    binder.unstarred_.insert(from->columns[i].id);
  }
  return from;
}

void InlineCommonTables(Binder& binder) {
  for (std::vector<CteEntry>& entries : binder.with_lists_) {
    for (CteEntry& entry : entries) {
      if (!entry.may_inline || entry.references != 1) continue;
      From& from = *entry.reader;
      from.kind = FromKind::kSubquery;
      from.query = std::move(entry.bound->query);
      from.cte = nullptr;
      from.depends_on.clear();
    }
  }
}

}  // namespace borealis::binder
