// Names of columns, types and relations.
#include <algorithm>

#include "common/sql/io.h"
#include "writer-node/binder/bind_expr_internal.h"
#include "writer-node/binder/bind_variables.h"
#include "writer-node/binder/system_calls.h"
#include "writer-node/binder/system_columns.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/parser/parser.h"

namespace borealis::binder {
namespace {

bool IsSystemColumn(const std::string& name) {
  return name == "tableoid" || name == "ctid" || name == "xmin" || name == "xmax" ||
         name == "cmin" || name == "cmax";
}

// Returns the table whose system column an unqualified name means; null if there is none.
const ScopeRelation* OnlyTable(const Scope* scope, const parser::ColumnRef& ref) {
  const ScopeRelation* found = nullptr;
  for (; scope != nullptr && found == nullptr; scope = scope->parent) {
    for (const ScopeRelation& relation : scope->relations) {
      if (relation.table == nullptr || relation.table->is_view()) continue;
      if (found != nullptr) {
        Fail("42702", "column reference \"" + ref.name[0] + "\" is ambiguous", ref.location);
      }
      found = &relation;
    }
  }
  return found;
}

const ScopeRelation& RequireRelation(Binder& binder, const std::string& schema,
                                     const std::string& alias, Scope* scope, int location) {
  if (const ScopeRelation* relation = binder.FindRelation(schema, alias, scope)) return *relation;
  for (const Scope* s = scope; s != nullptr; s = s->parent) {
    for (const ScopeRelation& relation : s->relations) {
      if (relation.table == nullptr || relation.table->name != alias || relation.alias == alias)
        continue;
      Fail("42P01", "invalid reference to FROM-clause entry for table \"" + alias + "\"", location,
           "Perhaps you meant to reference the table alias \"" + relation.alias + "\".");
    }
  }
  Fail("42P01", "missing FROM-clause entry for table \"" + alias + "\"", location);
}

}  // namespace

FoundColumn Binder::FindUnqualified(const std::string& name, Scope* scope, int location) {
  for (Scope* s = scope; s != nullptr; s = s->parent) {
    FoundColumn found;
    for (const ScopeColumn& column : s->unqualified) {
      if (column.name != name) continue;
      if (found.column != nullptr) {
        Fail("42702", "column reference \"" + name + "\" is ambiguous", location);
      }
      found = {&column, s};
    }
    if (found.column != nullptr) return found;
  }
  return {};
}

const ScopeRelation* Binder::FindRelation(const std::string& schema, const std::string& alias,
                                          Scope* scope) {
  for (Scope* s = scope; s != nullptr; s = s->parent) {
    for (const ScopeRelation& relation : s->relations) {
      if (relation.alias == alias && (schema.empty() || relation.schema == schema)) {
        return &relation;
      }
    }
  }
  return nullptr;
}

ExprPtr Binder::BindSystemColumn(const ScopeRelation& relation, const std::string& name,
                                 int location) {
  if (name != "tableoid" && catalog::RelationKindOf(*relation.table) == 'v')
    Fail("42703", "column \"" + name + "\" does not exist", location);
  const bool of_row =
      (name == "ctid" || name == "xmin") && open_policies_.empty() && !options_.defines_policy;
  if (name != "tableoid" && !of_row) Unsupported("the system column \"" + name + "\"", location);
  if (relation.table != nullptr && view_ == nullptr && stored_expressions_ == 0 &&
      table_oids_read_.insert(relation.table->oid).second) {
    // Its partition says something about each column of a row.
    RequiredPrivilege all{relation.table->oid, check_as_, kNeedsSelect};
    for (const catalog::ColumnDescriptor& column : relation.table->columns)
      all.columns.push_back(column.id);
    out_->privileges.push_back(std::move(all));
  }
  if (of_row) return (name == "ctid" ? BindCtid : BindXmin)(*this, relation, location);
  if (relation.table_oid >= 0)
    return ReadColumn({name, relation.table_oid, {sql::oid::kOid, -1}}, location);
  return sql::MakeConst({sql::oid::kOid, -1}, sql::Datum::Int(relation.table->oid));
}

ExprPtr Binder::ReadColumn(const ScopeColumn& column, int location) {
  ExprPtr out = sql::MakeColumn(static_cast<uint32_t>(column.id), column.type);
  if (sql::FindType(column.type) == nullptr)
    out->type = TypeOfOid(*this, column.type.oid, column.type.typmod);
  out->location = location;
  if (column.read_as == 0 || column.read_as == column.type.oid) return out;
  return Check(
      sql::Coerce(std::move(out), TypeOfOid(*this, column.read_as), sql::CastContext::kImplicit),
      location);
}

ExprPtr Binder::BindColumnRef(const parser::ColumnRef& ref, Scope* scope) {
  if (ExprPtr variable = BindVariable(*this, ref, scope)) return variable;
  if (ref.star) {
    if (ref.name.empty()) Fail("42601", "improper use of \"*\"", ref.location);
    const std::string schema = ref.name.size() > 1 ? ref.name[ref.name.size() - 2] : "";
    return BindWholeRow(*this, RequireRelation(*this, schema, ref.name.back(), scope, ref.location),
                        ref.location);
  }
  const std::string& name = ref.name.back();
  if (ref.name.size() == 1) {
    const FoundColumn found = FindUnqualified(name, scope, ref.location);
    if (found.column != nullptr) return ReadColumn(*found.column, ref.location);
    if (const ScopeRelation* owner = IsSystemColumn(name) ? OnlyTable(scope, ref) : nullptr) {
      return BindSystemColumn(*owner, name, ref.location);
    }
    if (const ScopeRelation* relation = FindRelation("", name, scope)) {
      return BindWholeRow(*this, *relation, ref.location);
    }
    Fail("42703", "column \"" + name + "\" does not exist", ref.location);
  }
  if (ref.name.size() > 4 || (ref.name.size() == 4 && ref.name[0] != catalog_.database().name)) {
    Fail("42601", "improper qualified name (too many dotted names): " + parser::NameText(ref.name),
         ref.location);
  }
  const std::string schema = ref.name.size() >= 3 ? ref.name[ref.name.size() - 3] : "";
  const std::string& alias = ref.name[ref.name.size() - 2];
  const ScopeRelation* relation = &RequireRelation(*this, schema, alias, scope, ref.location);
  const ScopeColumn* match = nullptr;
  for (const ScopeColumn& column : relation->columns) {
    if (column.name != name) continue;
    if (match != nullptr) {
      Fail("42702", "column reference \"" + name + "\" is ambiguous", ref.location);
    }
    match = &column;
  }
  if (match == nullptr) {
    if (IsSystemColumn(name) && relation->table != nullptr) {
      return BindSystemColumn(*relation, name, ref.location);
    }
    Fail("42703", "column " + alias + "." + name + " does not exist", ref.location);
  }
  return ReadColumn(*match, ref.location);
}

void Binder::ExpandStar(const parser::ColumnRef& ref, Scope* scope,
                        std::vector<OutputColumn>* out) {
  if (ExpandVariable(*this, ref, scope, out)) return;
  const std::vector<ScopeColumn>* columns = &scope->unqualified;
  if (!ref.name.empty()) {
    const std::string schema = ref.name.size() > 1 ? ref.name[ref.name.size() - 2] : "";
    columns = &RequireRelation(*this, schema, ref.name.back(), scope, ref.location).columns;
  } else if (scope->relations.empty()) {
    Fail("42601", "SELECT * with no tables specified is not valid", ref.location);
  }
  for (const ScopeColumn& column : *columns) {
    OutputColumn output;
    output.expr = ReadColumn(column, ref.location);
    output.name = column.name;
    output.type = output.expr->type;
    if (output.expr->kind == sql::ExprKind::kColumn) {
      output.table_oid = column.table_oid;
      output.attnum = column.attnum;
    }
    out->push_back(std::move(output));
  }
}

void Binder::CheckCatalogName(const parser::RelationName& name) {
  if (!name.catalog.empty() && name.catalog != catalog_.database().name) {
    Fail("0A000",
         "cross-database references are not implemented: \"" + name.catalog + "." + name.schema +
             "." + name.name + "\"",
         name.location);
  }
}

catalog::TablePtr Binder::FindTable(const parser::RelationName& name) {
  CheckCatalogName(name);
  if (name.schema == "pg_temp") return catalog_.FindTable(options_.temp_schema, name.name);
  if (!name.schema.empty()) return catalog_.FindTable(name.schema, name.name);
  for (const std::string& schema : path_) {
    if (auto table = catalog_.FindTable(schema, name.name)) return table;
  }
  return nullptr;
}

catalog::TablePtr Binder::RequireTable(const parser::RelationName& name) {
  CheckTemporarySchema(*this, name.schema, name.location);
  RequireSystemSchema(*this, name.schema, name.location);
  if (auto table = FindTable(name)) {
    if (table->persistence == catalog::Persistence::kTemporary && table->has_storage() &&
        table->schema != options_.temp_schema) {
      Fail("0A000", "cannot access temporary tables of other sessions");
    }
    return table;
  }
  // The plan checks this for a table that exists.
  if (const catalog::SchemaDescriptor* schema = catalog_.FindSchema(name.schema)) {
    sql::SqlStatus usable = catalog::RoleAccess(catalog_, options_.role)
                                .RequireOnSchema(schema->oid, catalog::kUsagePrivilege);
    if (!usable.ok()) Rethrow(std::move(usable), name.location);
  }
  const std::string text = name.schema.empty() ? name.name : name.schema + "." + name.name;
  const std::vector<std::string> schemas =
      name.schema.empty() ? path_ : std::vector<std::string>{name.schema};
  for (const std::string& schema : schemas) {
    if (catalog_.FindSequence(schema, name.name)) {
      Unsupported("reading a sequence (\"" + text + "\") as a table", name.location);
    }
    if (catalog_.FindIndex(schema, name.name)) {
      Fail("42809", "\"" + name.name + "\" is an index", name.location);
    }
  }
  Fail("42P01", "relation \"" + text + "\" does not exist", name.location);
}

std::string Binder::TargetSchema(const parser::RelationName& name) {
  CheckCatalogName(name);
  if (!name.schema.empty()) {
    if (catalog_.FindSchema(name.schema) == nullptr) {
      Fail("3F000", "schema \"" + name.schema + "\" does not exist", name.location);
    }
    return name.schema;
  }
  for (const std::string& schema : options_.search_path) {
    if (catalog_.FindSchema(schema) != nullptr) return schema;
  }
  Fail("3F000", "no schema has been selected to create in", name.location);
}

int Binder::NewColumn(const Query* owner, std::string text) {
  origins_.push_back({owner, std::move(text)});
  return out_->next_column_id++;
}

void Binder::NoteTable(const catalog::TablePtr& table) {
  if (table->is_virtual || !noted_tables_.insert(table->id).second) return;
  out_->tables.push_back(table);
  for (const catalog::ColumnDescriptor& column : table->columns) PrepareType(*this, column.type());
}

}  // namespace borealis::binder
