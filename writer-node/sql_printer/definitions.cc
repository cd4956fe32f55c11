#include "writer-node/sql_printer/definitions.h"

#include <charconv>
#include <set>

#include "common/sql/collation.h"
#include "common/sql/io.h"
#include "common/sql/session_context.h"
#include "common/sql/system/display_names.h"
#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/guard.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/sql_printer/print_expr.h"

namespace borealis::binder {
namespace {

using catalog::TreeForm;

// A stored expression, bound. A column's slot is its position in the table.
struct BoundTree {
  TreeForm form = TreeForm::kCondition;
  std::string source;
  std::vector<ExprPtr> expressions;
};

void AddTreeColumns(Binder& binder, const catalog::TableDescriptor& table, Scope* scope) {
  ScopeRelation& relation = scope->relations.emplace_back();
  relation.alias = table.name;
  for (const catalog::ColumnDescriptor& column : catalog::VisibleColumns(table)) {
    ScopeColumn& added = relation.columns.emplace_back();
    added.name = column.name;
    added.id = binder.NewColumn(nullptr, column.name);
    added.type = TypeOfOid(binder, column.type_oid, column.typmod);
  }
  scope->unqualified = relation.columns;
}

sql::SqlResult<BoundTree> BindTree(const catalog::SnapshotPtr& catalog, std::string_view tree,
                                   const catalog::TableDescriptor* table) {
  const size_t close = tree.find('}');
  sql::TypeOid type = 0;
  if (!tree.starts_with('{') || close == std::string_view::npos || close < 3 ||
      std::from_chars(tree.data() + 2, tree.data() + close, type).ec != std::errc()) {
    return sql::SqlStatus("22023", "input is not a stored expression");
  }
  BoundTree bound;
  bound.form = static_cast<TreeForm>(tree[1]);
  bound.source = tree.substr(close + 1);
  if (bound.form == TreeForm::kList) bound.source = "ROW(" + bound.source + ")";
  SQL_ASSIGN_OR_RETURN(const parser::ExprPtr parsed, parser::ParseExpression(bound.source));
  bound.source.insert(0, "SELECT ");  // locations count from the statement that the parser made
  BindOptions options;
  options.catalog = catalog;
  return Guard<BoundTree>(options, [&] {
    Binder binder(options);
    Scope scope(nullptr);
    if (bound.form == TreeForm::kDomainCheck) {
      ScopeColumn& value = scope.unqualified.emplace_back();
      value.name = "value";
      value.id = binder.NewColumn(nullptr, value.name);
      value.type = TypeOfOid(binder, type);
    } else if (table != nullptr) {
      AddTreeColumns(binder, *table, &scope);
    }
    ExprPtr expr = binder.BindExpr(*parsed, &scope, Clause::kCheck);
    if (bound.form == TreeForm::kValue && expr->type.oid == sql::oid::kUnknown) {
      sql::Type target = sql::BaseType(TypeOfOid(binder, type));
      target.typmod = -1;
      expr = Check(sql::Coerce(std::move(expr), target, sql::CastContext::kAssignment), -1);
    }
    if (bound.form == TreeForm::kList) {
      bound.expressions = std::move(expr->args);
    } else {
      bound.expressions.push_back(std::move(expr));
    }
    return std::move(bound);
  });
}

class TreePrinter final : public ExprPrinter {
 public:
  TreePrinter(sql::SessionContext* session, const BoundTree& tree,
              const catalog::TableDescriptor* table, bool pretty)
      : ExprPrinter(session, tree.source, pretty), tree_(tree), table_(table) {}

  std::string Text() {
    for (const ExprPtr& expr : tree_.expressions) {
      if (!out_.empty()) out_ += ", ";
      Print(*expr, false);
    }
    return Take();
  }

 private:
  void PrintColumn(const sql::Expr& column) override {
    out_ += tree_.form == TreeForm::kDomainCheck
                ? "VALUE"
                : sql::QuoteIdentifier(table_->columns[column.slot].name);
  }
  void PrintSubquery(const sql::Expr& subplan) override {}  // the binder has refused it

  const BoundTree& tree_;
  const catalog::TableDescriptor* const table_;
};

std::string ColumnNames(const catalog::TableDescriptor& table, const std::vector<ColumnId>& ids) {
  std::string names;
  for (const ColumnId id : ids) {
    names += (names.empty() ? "" : ", ") + sql::QuoteIdentifier(table.FindColumn(id)->name);
  }
  return "(" + names + ")";
}

std::string StorageParameters(const std::vector<catalog::NamedValue>& options) {
  std::string text;
  for (const auto& [name, value] : options) {
    text += (text.empty() ? "" : ", ") + name + "=";
    text += sql::QuoteIdentifier(value) == value ? value : sql::QuoteLiteral(value);
  }
  return text.empty() ? "" : " WITH (" + text + ")";
}

}  // namespace

std::string Definitions::NameOf(sql::ObjectClass kind, uint32_t oid) const {
  const auto name = session_->Catalog()->NameOf(kind, oid);
  return name ? sql::DisplayName(*name) : std::to_string(oid);
}

sql::SqlResult<std::string> Definitions::Expression(std::string_view tree,
                                                    const catalog::TableDescriptor* table) const {
  SQL_ASSIGN_OR_RETURN(const BoundTree bound, BindTree(catalog_, tree, table));
  return TreePrinter(session_, bound, table, pretty_).Text();
}

sql::SqlResult<std::vector<sql::ObjectAddress>> Definitions::References(
    std::string_view tree, const catalog::TableDescriptor* table) const {
  SQL_ASSIGN_OR_RETURN(const BoundTree bound, BindTree(catalog_, tree, table));
  std::set<sql::ObjectAddress> found;
  const auto note = [&](const sql::Expr& e) {
    if (e.kind == sql::ExprKind::kColumn) {
      if (bound.form == TreeForm::kDomainCheck) return true;
      found.insert(
          {sql::ObjectClass::kRelation, table->oid, table->AttNum(table->columns[e.slot].id)});
      return true;
    }
    if (e.routine != nullptr) found.insert({sql::ObjectClass::kFunction, e.routine->oid});
    if (e.type.oid >= catalog::kFirstUserOid) found.insert({sql::ObjectClass::kType, e.type.oid});
    if (e.kind == sql::ExprKind::kConst && e.type.oid == sql::oid::kRegclass &&
        !e.value.is_null()) {
      found.insert({sql::ObjectClass::kRelation, static_cast<uint32_t>(e.value.int_value())});
    }
    return true;
  };
  for (const ExprPtr& expr : bound.expressions) sql::Visit(*expr, note);
  return std::vector<sql::ObjectAddress>(found.begin(), found.end());
}

sql::SqlResult<std::string> Definitions::IndexKey(const catalog::TableDescriptor& table,
                                                  const catalog::IndexColumn& key) const {
  if (key.column) return sql::QuoteIdentifier(table.FindColumn(key.column)->name);
  SQL_ASSIGN_OR_RETURN(
      const BoundTree bound,
      BindTree(catalog_, catalog::MakeTree(TreeForm::kCondition, 0, key.expression_sql), &table));
  const std::string text = TreePrinter(session_, bound, &table, pretty_).Text();
  return LooksLikeCall(*bound.expressions[0]) ? text : "(" + text + ")";
}

std::string Definitions::IndexKeyOptions(const catalog::TableDescriptor& table,
                                         const catalog::IndexDescriptor& index,
                                         const catalog::IndexColumn& key) const {
  catalog::IndexColumn plain = key;
  plain.collation = 0;
  const catalog::ColumnDescriptor column = catalog::IndexedColumn(table, plain);
  std::string text;
  if (key.collation != 0 && key.collation != catalog::ColumnCollation(*catalog_, column)) {
    text += " COLLATE " + NameOf(sql::ObjectClass::kCollation, key.collation);
  }
  const auto* standard =
      catalog::FindOperatorClassEntry(*catalog_, index.method, "", column.type_oid);
  if (!key.opclass.empty() && (standard == nullptr || standard->name != key.opclass)) {
    const bool trigram = key.opclass.ends_with("_trgm_ops");
    text += " " + (trigram ? session_->Catalog()->QualifierOfExtension("pg_trgm") : "") +
            sql::QuoteIdentifier(key.opclass);
  }
  if (key.descending) text += " DESC";
  if (key.descending != key.nulls_first) text += key.nulls_first ? " NULLS FIRST" : " NULLS LAST";
  return text;
}

sql::SqlResult<std::string> Definitions::Index(const catalog::TableDescriptor& table,
                                               const catalog::IndexDescriptor& index,
                                               int column) const {
  if (column != 0) {
    const size_t at = static_cast<size_t>(column) - 1;
    if (at < index.columns.size()) return IndexKey(table, index.columns[at]);
    if (at - index.columns.size() >= index.included.size()) return std::string();
    return IndexKey(table, {index.included[at - index.columns.size()]});
  }
  const bool temporary = table.persistence == catalog::Persistence::kTemporary;
  const std::string target =
      pretty_ ? NameOf(sql::ObjectClass::kRelation, table.oid)
              : sql::DisplayName({temporary ? "pg_temp" : table.schema, table.name, false});
  SQL_ASSIGN_OR_RETURN(const std::string body, IndexBody(table, index, false));
  return std::string(index.unique ? "CREATE UNIQUE INDEX " : "CREATE INDEX ") +
         sql::QuoteIdentifier(index.name) + (table.is_partitioned() ? " ON ONLY " : " ON ") +
         target + " " + body;
}

sql::SqlResult<std::string> Definitions::IndexBody(const catalog::TableDescriptor& table,
                                                   const catalog::IndexDescriptor& index,
                                                   bool exclusion) const {
  std::string text = "USING " + index.method + " (";
  for (const catalog::IndexColumn& key : index.columns) {
    SQL_ASSIGN_OR_RETURN(const std::string name, IndexKey(table, key));
    if (&key != index.columns.data()) text += ", ";
    text += name + IndexKeyOptions(table, index, key);
    if (exclusion) text += " WITH " + key.excludes_with;
  }
  text += ")";
  if (!index.included.empty()) text += " INCLUDE " + ColumnNames(table, index.included);
  if (index.nulls_not_distinct) text += " NULLS NOT DISTINCT";
  text += StorageParameters(index.options);
  if (index.predicate_sql.empty()) return text;
  SQL_ASSIGN_OR_RETURN(
      const std::string predicate,
      Expression(catalog::MakeTree(TreeForm::kCondition, 0, index.predicate_sql), &table));
  return text + " WHERE " + (exclusion ? "(" + predicate + ")" : predicate);
}

std::string Definitions::ForeignKey(const catalog::TableDescriptor& table,
                                    const catalog::ConstraintDescriptor& key) const {
  const catalog::TablePtr parent = catalog_->FindTable(key.ref_table);
  std::string text = "FOREIGN KEY " + ColumnNames(table, key.columns) + " REFERENCES " +
                     NameOf(sql::ObjectClass::kRelation, parent->oid) +
                     ColumnNames(*parent, key.ref_columns);
  if (key.match_full) text += " MATCH FULL";
  if (key.on_update != catalog::ForeignKeyAction::kNoAction) {
    text += " ON UPDATE " + std::string(catalog::ForeignKeyActionName(key.on_update));
  }
  if (key.on_delete != catalog::ForeignKeyAction::kNoAction) {
    text += " ON DELETE " + std::string(catalog::ForeignKeyActionName(key.on_delete));
  }
  if (!key.delete_set_columns.empty()) text += " " + ColumnNames(table, key.delete_set_columns);
  return text;
}

sql::SqlResult<std::string> Definitions::Constraint(
    const catalog::TableDescriptor& table, const catalog::ConstraintDescriptor& constraint) const {
  std::string text;
  if (constraint.type == catalog::ConstraintType::kCheck) {
    SQL_ASSIGN_OR_RETURN(
        text, Expression(catalog::MakeTree(TreeForm::kCondition, 0, constraint.check_sql), &table));
    text = "CHECK (" + text + (constraint.no_inherit ? ") NO INHERIT" : ")");
  } else if (constraint.type == catalog::ConstraintType::kForeignKey) {
    text = ForeignKey(table, constraint);
  } else if (constraint.type == catalog::ConstraintType::kExclusion) {
    SQL_ASSIGN_OR_RETURN(text, IndexBody(table, *table.FindIndex(constraint.index), true));
    text.insert(0, "EXCLUDE ");
  } else if (constraint.type == catalog::ConstraintType::kTrigger) {
    text = "TRIGGER";
  } else {
    const catalog::IndexDescriptor& index = *table.FindIndex(constraint.index);
    text = constraint.type == catalog::ConstraintType::kPrimaryKey ? "PRIMARY KEY " : "UNIQUE ";
    if (index.nulls_not_distinct) text += "NULLS NOT DISTINCT ";
    text += ColumnNames(table, constraint.columns);
    if (!index.included.empty()) text += " INCLUDE " + ColumnNames(table, index.included);
  }
  if (constraint.deferrable) text += " DEFERRABLE";
  if (constraint.initially_deferred) text += " INITIALLY DEFERRED";
  return constraint.validated ? text : text + " NOT VALID";
}

sql::SqlResult<std::string> Definitions::PartitionKey(const catalog::TableDescriptor& table) const {
  using enum catalog::PartitionStrategy;
  catalog::IndexDescriptor as_index;
  if (table.partition_strategy == kHash) as_index.method = "hash";
  std::string text;
  for (const catalog::PartitionColumn& part : table.partition_key) {
    const catalog::IndexColumn key{part.column,   false,       false,        part.expression_sql,
                                   part.type_oid, part.typmod, part.opclass, part.collation};
    SQL_ASSIGN_OR_RETURN(const std::string name, IndexKey(table, key));
    text += (text.empty() ? "" : ", ") + name + IndexKeyOptions(table, as_index, key);
  }
  const catalog::PartitionStrategy strategy = table.partition_strategy;
  return (strategy == kHash ? "HASH (" : (strategy == kList ? "LIST (" : "RANGE (")) + text + ")";
}

sql::SqlResult<std::string> Definitions::DomainCheck(const catalog::TypeDescriptor& domain,
                                                     const catalog::DomainCheck& check) const {
  SQL_ASSIGN_OR_RETURN(
      const std::string condition,
      Expression(catalog::MakeTree(TreeForm::kDomainCheck, domain.base_type_oid, check.check_sql),
                 nullptr));
  return "CHECK (" + condition + (check.validated ? ")" : ") NOT VALID");
}

}  // namespace borealis::binder
