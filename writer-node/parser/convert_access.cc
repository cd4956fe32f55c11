#include <memory>
#include <set>
#include <string>
#include <utility>

// Last: it includes PostgreSQL's headers.
#include "writer-node/parser/convert_access.h"
#include "writer-node/parser/convert_code.h"

namespace borealis::parser {
namespace {

RoleRef ToRoleRef(const ::RoleSpec* role) {
  switch (role->roletype) {
    case ROLESPEC_CSTRING:
      return {RoleRef::Kind::kName, Text(role->rolename)};
    case ROLESPEC_CURRENT_ROLE:
    case ROLESPEC_CURRENT_USER:
      return {RoleRef::Kind::kCurrentUser, ""};
    case ROLESPEC_SESSION_USER:
      return {RoleRef::Kind::kSessionUser, ""};
    case ROLESPEC_PUBLIC:
      break;
  }
  return {RoleRef::Kind::kPublic, "public"};
}

std::vector<RoleRef> ToRoleRefs(const void* list) {
  std::vector<RoleRef> roles;
  ForEach<::RoleSpec>(As<::List>(list),
                      [&](const ::RoleSpec* role) { roles.push_back(ToRoleRef(role)); });
  return roles;
}

void RefuseRepeatedOptions(const ::List* options) {
  std::set<std::string> seen;
  ForEach<::DefElem>(options, [&](const ::DefElem* option) {
    if (!seen.insert(Text(option->defname)).second) {
      Fail("42601", "conflicting or redundant options", option->location);
    }
  });
}

void ReadRoleOption(const ::DefElem* option, RoleStmt* out) {
  const std::pair<std::string_view, std::optional<bool>*> flags[] = {
      {"superuser", &out->superuser},    {"inherit", &out->inherit},
      {"createrole", &out->create_role}, {"createdb", &out->create_db},
      {"canlogin", &out->login},         {"isreplication", &out->replication},
      {"bypassrls", &out->bypass_rls}};
  const std::string name = Text(option->defname);
  for (const auto& [flag, field] : flags) {
    if (flag != name) continue;
    *field = BooleanOption(option);
    return;
  }
  if (name == "password") {
    out->password = ValueText(option->arg);
    out->password_null = !out->password;
  } else if (name == "connectionlimit") {
    out->connection_limit = As<::Integer>(option->arg)->ival;
  } else if (name == "validUntil") {
    out->valid_until = ValueText(option->arg);
  } else if (name == "addroleto") {
    out->in_roles = ToRoleRefs(option->arg);
  } else if (name == "rolemembers") {
    out->members = ToRoleRefs(option->arg);
  } else if (name == "adminmembers") {
    out->admins = ToRoleRefs(option->arg);
  } else {
    Unsupported("the role option " + name, option->location);
  }
}

std::unique_ptr<RoleStmt> ToRoleStmt(StatementKind kind, RoleRef role, const ::List* options) {
  auto out = std::make_unique<RoleStmt>(kind);
  out->role = std::move(role);
  RefuseRepeatedOptions(options);
  ForEach<::DefElem>(options, [&](const ::DefElem* option) { ReadRoleOption(option, out.get()); });
  return out;
}

std::unique_ptr<DatabaseStmt> ToDatabaseStmt(StatementKind kind, const char* name,
                                             const ::List* options) {
  auto out = std::make_unique<DatabaseStmt>(kind);
  out->name = Text(name);
  RefuseRepeatedOptions(options);
  ForEach<::DefElem>(options, [&](const ::DefElem* option) {
    out->options.push_back({Text(option->defname), ValueText(option->arg), {}, option->location});
  });
  return out;
}

TargetKind ToTargetKind(::ObjectType type, std::string_view command) {
  constexpr std::pair<::ObjectType, TargetKind> kKinds[] = {
      {OBJECT_TABLE, TargetKind::kTable},
      {OBJECT_VIEW, TargetKind::kView},
      {OBJECT_MATVIEW, TargetKind::kMaterializedView},
      {OBJECT_SEQUENCE, TargetKind::kSequence},
      {OBJECT_INDEX, TargetKind::kIndex},
      {OBJECT_COLUMN, TargetKind::kColumn},
      {OBJECT_TABCONSTRAINT, TargetKind::kConstraint},
      {OBJECT_DOMCONSTRAINT, TargetKind::kDomainConstraint},
      {OBJECT_SCHEMA, TargetKind::kSchema},
      {OBJECT_DATABASE, TargetKind::kDatabase},
      {OBJECT_ROLE, TargetKind::kRole},
      {OBJECT_TYPE, TargetKind::kType},
      {OBJECT_DOMAIN, TargetKind::kDomain},
      {OBJECT_COLLATION, TargetKind::kCollation},
      {OBJECT_EXTENSION, TargetKind::kExtension},
      {OBJECT_FUNCTION, TargetKind::kFunction},
      {OBJECT_PROCEDURE, TargetKind::kProcedure},
      {OBJECT_ROUTINE, TargetKind::kRoutine},
      {OBJECT_AGGREGATE, TargetKind::kAggregate},
      {OBJECT_TRIGGER, TargetKind::kTrigger},
      {OBJECT_PUBLICATION, TargetKind::kPublication},
      {OBJECT_POLICY, TargetKind::kPolicy}};
  for (const auto& [theirs, ours] : kKinds) {
    if (theirs == type) return ours;
  }
  Unsupported(std::string(command) + " this kind of object");
}

// The grammar spells the name of an object in several ways, depending on its kind.
QualifiedName ToObjectName(const void* node, std::string_view command) {
  if (Tag(node) == T_String) return {Text(As<::String>(node)->sval)};
  if (Tag(node) == T_List) return ConvertName(As<::List>(node));
  if (Tag(node) == T_TypeName) return ConvertName(As<::TypeName>(node)->names);
  if (Tag(node) == T_ObjectWithArgs) return ConvertName(As<::ObjectWithArgs>(node)->objname);
  if (Tag(node) != T_RangeVar) Unsupported(std::string(command) + " this kind of object");
  const auto* relation = As<::RangeVar>(node);
  QualifiedName name;
  for (const char* part : {relation->catalogname, relation->schemaname, relation->relname}) {
    if (part != nullptr) name.emplace_back(part);
  }
  return name;
}

ObjectRef ToObjectRef(::ObjectType type, const ::Node* node, std::string_view command) {
  ObjectRef out;
  out.kind = ToTargetKind(type, command);
  if (out.kind == TargetKind::kDomainConstraint) {
    const auto* pair = As<::List>(node);
    out.name = ToObjectName(pair->elements[0].ptr_value, command);
    out.member = Text(As<::String>(pair->elements[1].ptr_value)->sval);
    return out;
  }
  out.name = ToObjectName(node, command);
  out.signature = ConvertSignature(node);
  if (out.kind == TargetKind::kColumn || out.kind == TargetKind::kConstraint ||
      out.kind == TargetKind::kTrigger || out.kind == TargetKind::kPolicy) {
    if (out.name.size() < 2) Fail("42601", "column name must be qualified");
    out.member = std::move(out.name.back());
    out.name.pop_back();
  }
  return out;
}

PrivilegeChange ToPrivilegeChange(const ::GrantStmt* node) {
  PrivilegeChange out;
  out.grant = node->is_grant;
  out.target = node->objtype == OBJECT_LANGUAGE ? TargetKind::kLanguage
                                                : ToTargetKind(node->objtype, "GRANT or REVOKE on");
  ForEach<::AccessPriv>(node->privileges, [&](const ::AccessPriv* privilege) {
    out.privileges.push_back({Text(privilege->priv_name), ConvertStrings(privilege->cols)});
  });
  if (out.privileges.empty()) out.privileges.emplace_back();
  out.grantees = ToRoleRefs(node->grantees);
  out.grant_option = node->grant_option;
  out.cascade = node->behavior == DROP_CASCADE;
  return out;
}

StatementPtr ToGrant(const ::GrantStmt* node) {
  auto out = std::make_unique<GrantStmt>();
  out->change = ToPrivilegeChange(node);
  out->all_in_schema = node->targtype == ACL_TARGET_ALL_IN_SCHEMA;
  ForEach<::Node>(node->objects, [&](const ::Node* object) {
    out->objects.push_back(ToObjectName(object, "GRANT or REVOKE on"));
    out->signatures.push_back(ConvertSignature(object));
  });
  if (node->grantor != nullptr) out->grantor = ToRoleRef(node->grantor);
  return out;
}

StatementPtr ToGrantRole(const ::GrantRoleStmt* node) {
  auto out = std::make_unique<GrantRoleStmt>();
  out->grant = node->is_grant;
  ForEach<::AccessPriv>(node->granted_roles, [&](const ::AccessPriv* role) {
    if (role->priv_name == nullptr || role->cols != nullptr) {
      Fail("0LP01", "column names cannot be included in GRANT/REVOKE ROLE");
    }
    out->roles.push_back(Text(role->priv_name));
  });
  out->members = ToRoleRefs(node->grantee_roles);
  out->admin_option = node->admin_opt;
  if (node->grantor != nullptr) out->grantor = ToRoleRef(node->grantor);
  return out;
}

StatementPtr ToDefaultPrivileges(const ::AlterDefaultPrivilegesStmt* node) {
  auto out = std::make_unique<AlterDefaultPrivilegesStmt>();
  RefuseRepeatedOptions(node->options);
  ForEach<::DefElem>(node->options, [&](const ::DefElem* option) {
    if (Text(option->defname) == "schemas") {
      out->schemas = ConvertStrings(As<::List>(option->arg));
    } else {
      out->roles = ToRoleRefs(option->arg);
    }
  });
  out->change = ToPrivilegeChange(node->action);
  return out;
}

StatementPtr ToAlterSettings(bool of_role, const ::RoleSpec* role, const char* database,
                             const ::VariableSetStmt* set) {
  auto out = std::make_unique<AlterSettingsStmt>();
  out->of_role = of_role;
  if (role != nullptr) out->role = ToRoleRef(role);
  out->database = Text(database);
  ConvertSetInto(set, &out->set);
  return out;
}

StatementPtr ToSharedRename(const ::RenameStmt* node) {
  if (node->renameType == OBJECT_DATABASE) {
    auto out = ToDatabaseStmt(StatementKind::kAlterDatabase, node->subname, nullptr);
    out->new_name = Text(node->newname);
    return out;
  }
  if (node->renameType != OBJECT_ROLE) return nullptr;
  auto out =
      ToRoleStmt(StatementKind::kAlterRole, {RoleRef::Kind::kName, Text(node->subname)}, nullptr);
  out->new_name = Text(node->newname);
  return out;
}

std::unique_ptr<RoleListStmt> ToRoleList(StatementKind kind, const ::List* roles) {
  auto out = std::make_unique<RoleListStmt>(kind);
  out->roles = ToRoleRefs(roles);
  return out;
}

StatementPtr ToRoleStatement(const ::Node* node) {
  switch (Tag(node)) {
    case T_CreateRoleStmt: {
      const auto* create = As<::CreateRoleStmt>(node);
      auto out = ToRoleStmt(StatementKind::kCreateRole, {RoleRef::Kind::kName, Text(create->role)},
                            create->options);
      out->user = create->stmt_type == ROLESTMT_USER;
      return out;
    }
    case T_AlterRoleStmt: {
      const auto* alter = As<::AlterRoleStmt>(node);
      auto out = ToRoleStmt(StatementKind::kAlterRole, ToRoleRef(alter->role), alter->options);
      out->drop_members = alter->action < 0;
      return out;
    }
    case T_AlterRoleSetStmt: {
      const auto* alter = As<::AlterRoleSetStmt>(node);
      return ToAlterSettings(true, alter->role, alter->database, alter->setstmt);
    }
    case T_DropRoleStmt: {
      auto out = ToRoleList(StatementKind::kDropRole, As<::DropRoleStmt>(node)->roles);
      out->if_exists = As<::DropRoleStmt>(node)->missing_ok;
      return out;
    }
    case T_DropOwnedStmt: {
      auto out = ToRoleList(StatementKind::kDropOwned, As<::DropOwnedStmt>(node)->roles);
      out->cascade = As<::DropOwnedStmt>(node)->behavior == DROP_CASCADE;
      return out;
    }
    case T_ReassignOwnedStmt: {
      auto out = ToRoleList(StatementKind::kReassignOwned, As<::ReassignOwnedStmt>(node)->roles);
      out->new_owner = ToRoleRef(As<::ReassignOwnedStmt>(node)->newrole);
      return out;
    }
    case T_GrantRoleStmt:
      return ToGrantRole(As<::GrantRoleStmt>(node));
    default:
      return nullptr;
  }
}

}  // namespace

ObjectRef ConvertObjectRef(::ObjectType type, const ::Node* node, std::string_view command) {
  return ToObjectRef(type, node, command);
}

std::vector<RoleRef> ConvertRoleRefs(const ::List* list) {
  return ToRoleRefs(list);
}

StatementPtr ConvertAccessStatement(const ::Node* node) {
  switch (Tag(node)) {
    case T_CreatedbStmt:
      return ToDatabaseStmt(StatementKind::kCreateDatabase, As<::CreatedbStmt>(node)->dbname,
                            As<::CreatedbStmt>(node)->options);
    case T_AlterDatabaseStmt:
      return ToDatabaseStmt(StatementKind::kAlterDatabase, As<::AlterDatabaseStmt>(node)->dbname,
                            As<::AlterDatabaseStmt>(node)->options);
    case T_DropdbStmt: {
      const auto* drop = As<::DropdbStmt>(node);
      auto out = ToDatabaseStmt(StatementKind::kDropDatabase, drop->dbname, drop->options);
      out->if_exists = drop->missing_ok;
      return out;
    }
    case T_AlterDatabaseSetStmt: {
      const auto* alter = As<::AlterDatabaseSetStmt>(node);
      return ToAlterSettings(false, nullptr, alter->dbname, alter->setstmt);
    }
    case T_RenameStmt:
      return ToSharedRename(As<::RenameStmt>(node));
    case T_GrantStmt:
      return ToGrant(As<::GrantStmt>(node));
    case T_AlterDefaultPrivilegesStmt:
      return ToDefaultPrivileges(As<::AlterDefaultPrivilegesStmt>(node));
    case T_AlterOwnerStmt: {
      const auto* alter = As<::AlterOwnerStmt>(node);
      auto out = std::make_unique<AlterOwnerStmt>();
      out->object = ToObjectRef(alter->objectType, alter->object, "changing the owner of");
      out->owner = ToRoleRef(alter->newowner);
      return out;
    }
    case T_CommentStmt: {
      const auto* comment = As<::CommentStmt>(node);
      auto out = std::make_unique<CommentStmt>();
      out->object = ToObjectRef(comment->objtype, comment->object, "COMMENT on");
      out->text = Text(comment->comment);
      return out;
    }
    default:
      return ToRoleStatement(node);
  }
}

}  // namespace borealis::parser
