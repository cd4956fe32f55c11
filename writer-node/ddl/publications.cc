// Runs CREATE, ALTER and DROP PUBLICATION.
#include "writer-node/ddl/publications.h"

#include <algorithm>
#include <cctype>
#include <sstream>

namespace borealis::ddl {
namespace {

using PublicationAction = parser::PublicationStmt::Action;

SqlResult<uint32_t> ParsePublishedActions(const std::string& list) {
  constexpr std::pair<std::string_view, uint32_t> kActions[] = {
      {"insert", catalog::kPublishInsert},
      {"update", catalog::kPublishUpdate},
      {"delete", catalog::kPublishDelete},
      {"truncate", catalog::kPublishTruncate}};
  uint32_t actions = 0;
  if (list.find_first_not_of(" \t\n") == std::string::npos) return actions;
  std::istringstream items(list + ",");
  for (std::string item; std::getline(items, item, ',');) {
    std::string word, rest;
    std::istringstream(item) >> word >> rest;
    if (word.empty() || !rest.empty()) {
      return SqlStatus("42601", "invalid list syntax in parameter \"publish\"");
    }
    for (char& c : word) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    const auto* found =
        std::ranges::find(kActions, word, &std::pair<std::string_view, uint32_t>::first);
    if (found == std::end(kActions)) {
      return SqlStatus("42601",
                       "unrecognized value for publication option \"publish\": " + Quoted(word));
    }
    actions |= found->second;
  }
  return actions;
}

SqlStatus ApplyPublicationOptions(const parser::PublicationStmt& statement,
                                  PublicationDescriptor* publication) {
  publication->via_root = statement.via_root.value_or(publication->via_root);
  if (!statement.publish) return {};
  SQL_ASSIGN_OR_RETURN(publication->actions, ParsePublishedActions(*statement.publish));
  return {};
}

SqlResult<std::vector<const SchemaDescriptor*>> ListedSchemas(
    const Context& c, const std::vector<std::string>& names) {
  std::vector<const SchemaDescriptor*> schemas;
  for (const std::string& name : names) {
    const SchemaDescriptor* schema = c.catalog().FindSchema(name);
    for (const std::string& candidate : c.options().search_path) {
      if (name.empty() && schema == nullptr) schema = c.catalog().FindSchema(candidate);
    }
    if (schema == nullptr) {
      return SqlStatus("3F000", name.empty() ? "no schema has been selected for CURRENT_SCHEMA"
                                             : "schema " + Quoted(name) + " does not exist");
    }
    if (std::ranges::count(schemas, schema) == 0) schemas.push_back(schema);
  }
  return schemas;
}

SqlStatus AddPublishedSchemas(const Context& c, const std::vector<std::string>& names,
                              PublicationDescriptor* publication) {
  SQL_ASSIGN_OR_RETURN(const auto schemas, ListedSchemas(c, names));
  for (const SchemaDescriptor* schema : schemas) {
    if (schema->oid == catalog::kPgCatalogSchemaOid || schema->temporary_of) {
      return SqlStatus("22023", "cannot add schema " + Quoted(schema->name) + " to publication")
          .WithDetail(schema->temporary_of ? "Temporary schemas cannot be replicated."
                                           : "This operation is not supported for system schemas.");
    }
    if (std::ranges::count(publication->schemas, schema->oid, &catalog::PublishedSchema::schema) >
        0) {
      return {"42710", "schema " + Quoted(schema->name) + " is already member of publication " +
                           Quoted(publication->name)};
    }
    publication->schemas.push_back({0, schema->oid});
  }
  return {};
}

SqlStatus AddPublishedObjects(Context& c, const parser::PublicationStmt& statement,
                              PublicationDescriptor* publication, PublicationMembers* members) {
  const auto has_list = [](const auto& entry) { return !entry.second.columns.empty(); };
  if (!statement.schemas.empty() && std::ranges::any_of(*members, has_list)) {
    return SqlStatus("22023", "cannot add schema to publication " + Quoted(publication->name))
        .WithDetail(
            "Schemas cannot be added if any tables that specify a column list are already part of "
            "the publication.");
  }
  SQL_RETURN_IF_ERROR(AddPublishedSchemas(c, statement.schemas, publication));
  SQL_ASSIGN_OR_RETURN(const PublicationMembers added,
                       DefineMembers(c, *publication, statement.tables));
  for (const auto& [id, member] : added) {
    if (members->emplace(id, member).second) continue;
    return {"42710", "relation " + Quoted(c.catalog().FindTable(id)->name) +
                         " is already member of publication " + Quoted(publication->name)};
  }
  return {};
}

// What stays as it is keeps its OID, so that its table need not be locked.
SqlStatus SetPublishedObjects(Context& c, const parser::PublicationStmt& statement,
                              PublicationDescriptor* publication, PublicationMembers* members) {
  const PublicationMembers before = std::exchange(*members, {});
  publication->schemas.clear();
  SQL_RETURN_IF_ERROR(AddPublishedObjects(c, statement, publication, members));
  for (auto& [id, member] : *members) {
    const auto old = before.find(id);
    if (old != before.end() && old->second.filter_sql == member.filter_sql &&
        old->second.columns == member.columns) {
      member = old->second;
    }
  }
  return {};
}

SqlStatus DropPublishedObjects(Context& c, const parser::PublicationStmt& statement,
                               PublicationDescriptor* publication, PublicationMembers* members) {
  for (const parser::PublicationTableDef& listed : statement.tables) {
    SQL_ASSIGN_OR_RETURN(const std::vector<TablePtr> tables, ListedTables(c, listed));
    if (!listed.columns.empty()) {
      return {"42601", "column list must not be specified in ALTER PUBLICATION ... DROP"};
    }
    for (const TablePtr& table : tables) {
      if (members->erase(table->id) > 0) continue;
      return {"42704", "relation " + Quoted(table->name) + " is not part of the publication"};
    }
    if (listed.filter != nullptr) {
      return {"42601", "cannot use a WHERE clause when removing a table from a publication"};
    }
  }
  SQL_ASSIGN_OR_RETURN(const auto schemas, ListedSchemas(c, statement.schemas));
  for (const SchemaDescriptor* schema : schemas) {
    const auto is_it = [&](const catalog::PublishedSchema& s) { return s.schema == schema->oid; };
    if (std::erase_if(publication->schemas, is_it) > 0) continue;
    return {"42704",
            "tables from schema " + Quoted(schema->name) + " are not part of the publication"};
  }
  return {};
}

SqlStatus ChangePublishedObjects(Context& c, const parser::PublicationStmt& statement,
                                 PublicationDescriptor* publication, PublicationMembers* members) {
  const bool drop = statement.action == PublicationAction::kDropObjects;
  if (!drop && !statement.schemas.empty() && !c.access().superuser()) {
    return {"42501", "must be superuser to add or set schemas"};
  }
  if (publication->all_tables) {
    return SqlStatus("55000",
                     "publication " + Quoted(publication->name) + " is defined as FOR ALL TABLES")
        .WithDetail(std::string(statement.schemas.empty() ? "Tables" : "Schemas") +
                    " cannot be added to or dropped from FOR ALL TABLES publications.");
  }
  if (drop) return DropPublishedObjects(c, statement, publication, members);
  return statement.action == PublicationAction::kAddObjects
             ? AddPublishedObjects(c, statement, publication, members)
             : SetPublishedObjects(c, statement, publication, members);
}

// The row filter or column list of a partitioned table applies only to changes under its own name.
SqlStatus CheckRootIsNotNeeded(const Context& c, const PublicationDescriptor& publication,
                               const PublicationMembers& members) {
  for (const auto& [id, member] : members) {
    const TablePtr table = c.catalog().FindTable(id);
    if (!table->is_partitioned() || (member.filter_sql.empty() && member.columns.empty())) continue;
    return SqlStatus("22023",
                     "cannot set parameter \"publish_via_partition_root\" to false for "
                     "publication " +
                         Quoted(publication.name))
        .WithDetail(std::string("The publication contains a ") +
                    (member.filter_sql.empty() ? "column list" : "WHERE clause") +
                    " for partitioned table " + Quoted(table->name) +
                    ", which is not allowed when \"publish_via_partition_root\" is false.");
  }
  return {};
}

SqlStatus RequireFreePublicationName(const Context& c, const std::string& name) {
  if (c.catalog().FindPublication(name) == nullptr) return {};
  return {"42710", "publication " + Quoted(name) + " already exists"};
}

SqlResult<PublicationDescriptor> OpenPublication(Context& c, const std::string& name) {
  const catalog::PublicationPtr found = c.catalog().FindPublication(name);
  if (found == nullptr)
    return SqlStatus("42704", "publication " + Quoted(name) + " does not exist");
  SQL_RETURN_IF_ERROR(c.access().RequireOwner(found->owner, "publication", name));
  SQL_RETURN_IF_ERROR(c.Translate(c.store().LockToChange(found.get())));
  return *found;
}

SqlStatus CreatePublication(Context& c, const parser::PublicationStmt& statement) {
  SQL_RETURN_IF_ERROR(c.access().RequireOnDatabase(catalog::kCreatePrivilege));
  if ((statement.all_tables || !statement.schemas.empty()) && !c.access().superuser()) {
    return {"42501", std::string("must be superuser to create ") +
                         (statement.all_tables ? "FOR ALL TABLES" : "FOR TABLES IN SCHEMA") +
                         " publication"};
  }
  SQL_RETURN_IF_ERROR(RequireFreePublicationName(c, statement.names[0]));
  PublicationDescriptor publication{0, c.database(), statement.names[0], c.role(),
                                    statement.all_tables};
  SQL_RETURN_IF_ERROR(ApplyPublicationOptions(statement, &publication));
  SQL_ASSIGN_OR_RETURN(publication.oid, c.Translate(c.store().NewOid()));
  PublicationMembers members;
  SQL_RETURN_IF_ERROR(AddPublishedObjects(c, statement, &publication, &members));
  return StorePublication(c, &publication, members);
}

SqlStatus AlterPublication(Context& c, const parser::PublicationStmt& statement) {
  SQL_ASSIGN_OR_RETURN(PublicationDescriptor publication, OpenPublication(c, statement.names[0]));
  PublicationMembers members = MembersOf(c.catalog(), publication.oid);
  if (statement.action == PublicationAction::kRename) {
    SQL_RETURN_IF_ERROR(RequireFreePublicationName(c, statement.new_name));
    publication.name = statement.new_name;
  } else if (statement.action == PublicationAction::kSetOptions) {
    SQL_RETURN_IF_ERROR(ApplyPublicationOptions(statement, &publication));
    if (!publication.via_root) SQL_RETURN_IF_ERROR(CheckRootIsNotNeeded(c, publication, members));
  } else {
    SQL_RETURN_IF_ERROR(ChangePublishedObjects(c, statement, &publication, &members));
  }
  return StorePublication(c, &publication, members);
}

SqlStatus DropPublications(Context& c, const parser::PublicationStmt& statement) {
  std::vector<Oid> oids;
  for (const std::string& name : statement.names) {
    const SqlResult<PublicationDescriptor> found = OpenPublication(c, name);
    if (statement.if_exists && found.sqlstate() == "42704") {
      c.Notice("00000", found.status().message() + ", skipping");
      continue;
    }
    SQL_RETURN_IF_ERROR(found.status());
    if (std::ranges::count(oids, found->oid) == 0) oids.push_back(found->oid);
  }
  for (const Oid oid : oids) SQL_RETURN_IF_ERROR(RemovePublication(c, oid));
  return {};
}

}  // namespace

SqlStatus RunPublicationStatement(Context& c, const parser::PublicationStmt& statement) {
  if (statement.action == PublicationAction::kCreate) return CreatePublication(c, statement);
  if (statement.action == PublicationAction::kDrop) return DropPublications(c, statement);
  return AlterPublication(c, statement);
}

std::string PublicationCommandTag(const parser::PublicationStmt& statement) {
  return statement.action == PublicationAction::kCreate ? "CREATE PUBLICATION"
         : statement.action == PublicationAction::kDrop ? "DROP PUBLICATION"
                                                        : "ALTER PUBLICATION";
}

}  // namespace borealis::ddl
