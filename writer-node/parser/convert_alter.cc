// Converts the ALTER and DROP statements of schema objects.
#include <optional>
#include <string>

// After the C++ headers: it includes PostgreSQL's.
#include "writer-node/parser/convert_schema.h"

namespace borealis::parser {
namespace {

ObjectKind ConvertObjectKind(::ObjectType type, const char* verb) {
  switch (type) {
    case OBJECT_TABLE:
      return ObjectKind::kTable;
    case OBJECT_INDEX:
      return ObjectKind::kIndex;
    case OBJECT_SEQUENCE:
      return ObjectKind::kSequence;
    case OBJECT_VIEW:
      return ObjectKind::kView;
    case OBJECT_MATVIEW:
      return ObjectKind::kMaterializedView;
    case OBJECT_TYPE:
      return ObjectKind::kType;
    case OBJECT_DOMAIN:
      return ObjectKind::kDomain;
    case OBJECT_COLLATION:
      return ObjectKind::kCollation;
    case OBJECT_SCHEMA:
      return ObjectKind::kSchema;
    default:
      Unsupported(std::string(verb) + " " + ObjectTypeName(type));
  }
}

// Converts the name of an object, which the grammar gives in one of three forms.
RelationName NameOfObject(const ::Node* node) {
  if (Tag(node) == T_TypeName) return ConvertObjectName(As<::TypeName>(node)->names);
  if (Tag(node) == T_List) return ConvertObjectName(As<::List>(node));
  RelationName out;
  out.name = ValueText(node).value_or("");
  return out;
}

struct PlainAction {
  ::AlterTableType subtype;
  AlterAction action;
  int number = 0;
};

// The commands that have no argument but a name.
constexpr PlainAction kPlainActions[] = {
    {AT_DropColumn, AlterAction::kDropColumn},
    {AT_DropConstraint, AlterAction::kDropConstraint},
    {AT_ValidateConstraint, AlterAction::kValidateConstraint},
    {AT_SetNotNull, AlterAction::kSetNotNull},
    {AT_DropNotNull, AlterAction::kDropNotNull},
    {AT_DropIdentity, AlterAction::kDropIdentity},
    {AT_DropExpression, AlterAction::kDropExpression},
    {AT_SetLogged, AlterAction::kSetLogged},
    {AT_SetUnLogged, AlterAction::kSetUnlogged},
    {AT_ClusterOn, AlterAction::kCluster},
    {AT_DropCluster, AlterAction::kCluster},
    {AT_DropOids, AlterAction::kAlreadySo},
    {AT_DisableRowSecurity, AlterAction::kRowSecurity},
    {AT_EnableRowSecurity, AlterAction::kRowSecurity, 1},
    {AT_NoForceRowSecurity, AlterAction::kForceRowSecurity},
    {AT_ForceRowSecurity, AlterAction::kForceRowSecurity, 1},
    // The number is pg_trigger.tgenabled.
    {AT_EnableTrig, AlterAction::kTriggerState, 'O'},
    {AT_EnableTrigAll, AlterAction::kTriggerState, 'O'},
    {AT_EnableTrigUser, AlterAction::kTriggerState, 'O'},
    {AT_EnableAlwaysTrig, AlterAction::kTriggerState, 'A'},
    {AT_EnableReplicaTrig, AlterAction::kTriggerState, 'R'},
    {AT_DisableTrig, AlterAction::kTriggerState, 'D'},
    {AT_DisableTrigAll, AlterAction::kTriggerState, 'D'},
    {AT_DisableTrigUser, AlterAction::kTriggerState, 'D'},
};

const char* UnsupportedCommandName(::AlterTableType subtype) {
  switch (subtype) {
    case AT_AddOf:
    case AT_DropOf:
      return "a typed table";
    case AT_SetCompression:
      return "SET COMPRESSION";
    case AT_SetAccessMethod:
      return "SET ACCESS METHOD";
    default:
      return "this form of ALTER TABLE";
  }
}

// Returns false if the command is not one that changes a column.
bool ConvertColumnCommand(Converter& c, const ::AlterTableCmd* node, AlterCommand* out) {
  switch (node->subtype) {
    case AT_ColumnDefault:
      out->action = node->def == nullptr ? AlterAction::kDropDefault : AlterAction::kSetDefault;
      out->expr = c.OptionalExpression(node->def);
      return true;
    case AT_AlterColumnType: {
      const auto* column = As<::ColumnDef>(node->def);
      out->action = AlterAction::kAlterType;
      out->column = c.ConvertColumn(column);
      out->column.name = out->name;
      out->expr = c.OptionalExpression(column->raw_default);
      return true;
    }
    case AT_AddIdentity:
      out->action = AlterAction::kAddIdentity;
      out->constraint = c.ConvertConstraint(As<::Constraint>(node->def));
      return true;
    case AT_SetIdentity:
      out->action = AlterAction::kSetIdentity;
      out->constraint.sequence = c.ConvertSequenceOptions(As<::List>(node->def));
      ForEach<::DefElem>(As<::List>(node->def), [&](const ::DefElem* option) {
        if (Text(option->defname) != "generated") return;
        out->identity_always = As<::Integer>(option->arg)->ival == ATTRIBUTE_IDENTITY_ALWAYS;
      });
      return true;
    case AT_SetStatistics:
      if (node->name == nullptr) Unsupported("SET STATISTICS of a column given by number");
      out->action = AlterAction::kSetStatistics;
      out->number = As<::Integer>(node->def)->ival;
      return true;
    case AT_SetOptions:
    case AT_ResetOptions:
      out->action = node->subtype == AT_SetOptions ? AlterAction::kSetColumnOptions
                                                   : AlterAction::kResetColumnOptions;
      out->options = c.ConvertOptions(As<::List>(node->def));
      return true;
    case AT_SetStorage:
      out->action = AlterAction::kSetStorage;
      out->storage = ValueText(node->def).value_or("");
      return true;
    default:
      return false;
  }
}

}  // namespace

RelationName ConvertObjectName(const ::List* list) {
  const QualifiedName parts = ConvertName(list);
  if (parts.size() > 3) {
    Fail("42601", "improper qualified name (too many dotted names): " + NameText(parts));
  }
  RelationName out;
  out.name = parts.back();
  if (parts.size() > 1) out.schema = parts[parts.size() - 2];
  if (parts.size() > 2) out.catalog = parts[0];
  return out;
}

std::string ConvertOwner(const ::RoleSpec* role) {
  if (role == nullptr) return "";
  if (role->roletype == ROLESPEC_PUBLIC) Fail("42704", "role \"public\" does not exist");
  if (role->roletype == ROLESPEC_SESSION_USER) Unsupported("SESSION_USER as an owner");
  return Text(role->rolename);
}

void CheckTablespace(const char* name) {
  if (name != nullptr && Text(name) != "pg_default") Unsupported("TABLESPACE");
}

StatementPtr Converter::ConvertDrop(const ::DropStmt* node) {
  auto out = std::make_unique<DropStmt>();
  out->object = ConvertObjectKind(node->removeType, "DROP");
  ForEach<::Node>(node->objects,
                  [&](const ::Node* name) { out->names.push_back(NameOfObject(name)); });
  out->if_exists = node->missing_ok;
  out->cascade = node->behavior == DROP_CASCADE;
  out->concurrently = node->concurrent;
  return out;
}

StatementPtr Converter::ConvertAlterTable(const ::AlterTableStmt* node) {
  auto out = std::make_unique<AlterTableStmt>();
  out->object = ConvertObjectKind(node->objtype, "ALTER");
  out->table = ConvertRelation(node->relation);
  out->if_exists = node->missing_ok;
  ForEach<::AlterTableCmd>(node->cmds, [&](const ::AlterTableCmd* command) {
    out->commands.push_back(ConvertAlterCommand(command));
    out->commands.back().only = out->table.only;
  });
  return out;
}

AlterCommand Converter::ConvertAlterCommand(const ::AlterTableCmd* node) {
  AlterCommand out;
  out.name = Text(node->name);
  out.cascade = node->behavior == DROP_CASCADE;
  out.if_exists = node->missing_ok;
  for (const PlainAction& plain : kPlainActions) {
    if (plain.subtype != node->subtype) continue;
    out.action = plain.action;
    out.number = plain.number;
    out.cascade |= node->subtype == AT_DisableTrigAll;
    return out;
  }
  if (ConvertColumnCommand(*this, node, &out) || ConvertInheritanceCommand(node, &out)) return out;
  switch (node->subtype) {
    case AT_AddColumn:
      out.action = AlterAction::kAddColumn;
      out.column = ConvertColumn(As<::ColumnDef>(node->def));
      out.if_not_exists = node->missing_ok;
      break;
    case AT_AddConstraint:
      out.action = AlterAction::kAddConstraint;
      out.constraint = ConvertConstraint(As<::Constraint>(node->def));
      break;
    case AT_AlterConstraint:
      out.action = AlterAction::kAlterConstraint;
      out.name = Text(As<::Constraint>(node->def)->conname);
      out.constraint.deferrable = As<::Constraint>(node->def)->deferrable;
      out.constraint.initially_deferred = As<::Constraint>(node->def)->initdeferred;
      break;
    case AT_SetRelOptions:
    case AT_ResetRelOptions:
      out.action =
          node->subtype == AT_SetRelOptions ? AlterAction::kSetOptions : AlterAction::kResetOptions;
      out.options = ConvertOptions(As<::List>(node->def));
      break;
    case AT_ChangeOwner:
      out.action = AlterAction::kOwner;
      out.owner = ConvertOwner(node->newowner);
      break;
    case AT_SetTableSpace:
      CheckTablespace(node->name);
      out.action = AlterAction::kAlreadySo;
      break;
    case AT_ReplicaIdentity:
      out.action = AlterAction::kReplicaIdentity;
      out.number = static_cast<unsigned char>(As<::ReplicaIdentityStmt>(node->def)->identity_type);
      out.name = Text(As<::ReplicaIdentityStmt>(node->def)->name);
      break;
    default:
      Unsupported(UnsupportedCommandName(node->subtype));
  }
  return out;
}

StatementPtr Converter::ConvertRename(const ::RenameStmt* node) {
  const ::ObjectType type = node->renameType;
  if (type == OBJECT_ROLE || type == OBJECT_DATABASE) return nullptr;
  auto out = std::make_unique<RenameStmt>();
  if (type == OBJECT_COLUMN || type == OBJECT_ATTRIBUTE) {
    out->what = RenameKind::kColumn;
    out->object = ConvertObjectKind(node->relationType, "ALTER");
  } else if (type == OBJECT_TABCONSTRAINT || type == OBJECT_DOMCONSTRAINT) {
    out->what = RenameKind::kConstraint;
    out->object = type == OBJECT_TABCONSTRAINT ? ObjectKind::kTable : ObjectKind::kDomain;
  } else {
    out->object = ConvertObjectKind(type, "ALTER");
  }
  out->old_name = Text(node->subname);
  if (type == OBJECT_SCHEMA) {
    out->table.name = out->old_name;
  } else {
    out->table =
        node->relation != nullptr ? ConvertRelation(node->relation) : NameOfObject(node->object);
  }
  out->new_name = Text(node->newname);
  out->if_exists = node->missing_ok;
  return out;
}

StatementPtr ConvertSetSchema(const ::AlterObjectSchemaStmt* node) {
  auto out = std::make_unique<SetSchemaStmt>();
  out->object = ConvertObjectKind(node->objectType, "ALTER");
  out->name =
      node->relation != nullptr ? ConvertRelation(node->relation) : NameOfObject(node->object);
  out->schema = Text(node->newschema);
  out->if_exists = node->missing_ok;
  return out;
}

}  // namespace borealis::parser
