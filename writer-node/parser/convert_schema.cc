// Converts the statements that define schemas, views, types and collations.
#include <algorithm>
#include <set>
#include <string>

// After the C++ headers: it includes PostgreSQL's.
#include "writer-node/parser/convert_schema.h"

namespace borealis::parser {
namespace {

// Returns the name of the relation that an element of CREATE SCHEMA defines or indexes.
RelationName* ElementName(Statement* element) {
  const StatementKind kind = element->kind;
  if (kind == StatementKind::kCreateTable) return &static_cast<CreateTableStmt*>(element)->table;
  if (kind == StatementKind::kCreateIndex) return &static_cast<CreateIndexStmt*>(element)->table;
  if (kind == StatementKind::kCreateView) return &static_cast<CreateViewStmt*>(element)->name;
  if (kind != StatementKind::kCreateSequence) Unsupported("GRANT within CREATE SCHEMA");
  return &static_cast<CreateSequenceStmt*>(element)->name;
}

StatementPtr ConvertCreateSchema(Converter& c, const ::CreateSchemaStmt* node) {
  auto out = std::make_unique<CreateSchemaStmt>();
  out->owner = ConvertOwner(node->authrole);
  out->name = node->schemaname != nullptr ? node->schemaname : out->owner;
  out->if_not_exists = node->if_not_exists;
  ForEach<::Node>(node->schemaElts, [&](const ::Node* raw) {
    StatementPtr element = c.Convert(raw);
    const RelationName* name = ElementName(element.get());
    if (!name->schema.empty() && name->schema != out->name) {
      Fail("42P15", "CREATE specifies a schema (" + name->schema +
                        ") different from the one being created (" + out->name + ")");
    }
    if (name->temporary) Fail("42P16", "cannot create temporary relation in non-temporary schema");
    if (!out->elements.empty() && out->elements.back()->kind == StatementKind::kCreateView) {
      static_cast<CreateViewStmt&>(*out->elements.back()).next_element_location = name->location;
    }
    out->elements.push_back(std::move(element));
  });
  // The elements run in this order, so that each finds what it refers to.
  static constexpr StatementKind kOrder[] = {
      StatementKind::kCreateSequence, StatementKind::kCreateTable, StatementKind::kCreateView,
      StatementKind::kCreateIndex};
  std::ranges::stable_sort(out->elements, {}, [](const StatementPtr& element) {
    return std::ranges::find(kOrder, element->kind) - std::begin(kOrder);
  });
  return out;
}

StatementPtr ConvertView(Converter& c, const ::ViewStmt* node) {
  auto out = std::make_unique<CreateViewStmt>();
  out->name = ConvertRelation(node->view);
  out->columns = ConvertStrings(node->aliases);
  if (As<::SelectStmt>(node->query)->intoClause != nullptr) {
    Fail("0A000", "views must not contain SELECT INTO");
  }
  out->query = c.SelectOf(node->query);
  out->replace = node->replace;
  out->options = c.ConvertOptions(node->options);
  if (node->withCheckOption != NO_CHECK_OPTION) {
    Option option;
    option.name = "check_option";
    option.value = node->withCheckOption == LOCAL_CHECK_OPTION ? "local" : "cascaded";
    out->options.push_back(std::move(option));
  }
  return out;
}

std::unique_ptr<CreateTableAsStmt> ConvertInto(Converter& c, const ::IntoClause* into) {
  auto out = std::make_unique<CreateTableAsStmt>();
  out->name = ConvertRelation(into->rel);
  out->columns = ConvertStrings(into->colNames);
  out->with_data = !into->skipData;
  out->on_commit = ConvertOnCommit(into->onCommit);
  out->options = c.ConvertOptions(into->options);
  CheckTablespace(into->tableSpaceName);
  if (into->accessMethod != nullptr && Text(into->accessMethod) != "heap") {
    Unsupported("USING " + Text(into->accessMethod));
  }
  return out;
}

StatementPtr ConvertTableAs(Converter& c, const ::CreateTableAsStmt* node) {
  if (Tag(node->query) != T_SelectStmt) Unsupported("CREATE TABLE AS EXECUTE");
  auto out = ConvertInto(c, node->into);
  out->query = c.SelectOf(node->query);
  out->materialized = node->objtype == OBJECT_MATVIEW;
  out->if_not_exists = node->if_not_exists;
  return out;
}

StatementPtr ConvertSelectInto(Converter& c, const ::SelectStmt* node) {
  const ::SelectStmt* leftmost = node;
  while (leftmost->op != SETOP_NONE) leftmost = leftmost->larg;
  if (leftmost->intoClause == nullptr) return nullptr;
  auto out = ConvertInto(c, leftmost->intoClause);
  out->query = c.ConvertSelect(node);
  return out;
}

StatementPtr ConvertRefresh(const ::RefreshMatViewStmt* node) {
  auto out = std::make_unique<RefreshViewStmt>();
  out->name = ConvertRelation(node->relation);
  out->with_data = !node->skipData;
  out->concurrently = node->concurrent;
  return out;
}

StatementPtr ConvertCreateEnum(const ::CreateEnumStmt* node) {
  auto out = std::make_unique<CreateEnumStmt>();
  out->name = ConvertObjectName(node->typeName);
  out->labels = ConvertStrings(node->vals);
  return out;
}

StatementPtr ConvertCreateRange(Converter& c, const ::CreateRangeStmt* node) {
  auto out = std::make_unique<CreateRangeStmt>();
  out->name = ConvertObjectName(node->typeName);
  std::set<std::string> given;
  ForEach<::DefElem>(node->params, [&](const ::DefElem* option) {
    const std::string name = Text(option->defname);
    if (!given.insert(name).second)
      Fail("42601", "conflicting or redundant options", option->location);
    if (option->arg == nullptr || Tag(option->arg) != T_TypeName)
      Fail("42601", "argument of " + name + " must be a name", option->location);
    const auto* value = As<::TypeName>(option->arg);
    if (name == "subtype") {
      out->subtype.type = c.ConvertType(value);
    } else if (name == "collation") {
      out->subtype.collation = ConvertName(value->names);
    } else if (name == "subtype_diff") {
      out->subtype_diff = ConvertName(value->names);
    } else if (name == "multirange_type_name") {
      out->multirange = ConvertObjectName(value->names);
    } else if (name == "canonical" || name == "subtype_opclass") {
      Unsupported("the range attribute " + name, option->location);
    } else {
      Fail("42601", "type attribute \"" + name + "\" not recognized");
    }
  });
  if (!given.contains("subtype")) Fail("42601", "type attribute \"subtype\" is required");
  return out;
}

StatementPtr ConvertAlterEnum(const ::AlterEnumStmt* node) {
  auto out = std::make_unique<AlterEnumStmt>();
  out->name = ConvertObjectName(node->typeName);
  out->label = Text(node->newVal);
  if (node->oldVal != nullptr) out->old_label = node->oldVal;
  if (node->newValNeighbor != nullptr) out->neighbor = node->newValNeighbor;
  out->after = node->newValIsAfter;
  out->if_not_exists = node->skipIfNewValExists;
  return out;
}

StatementPtr ConvertCreateDomain(Converter& c, const ::CreateDomainStmt* node) {
  auto out = std::make_unique<CreateDomainStmt>();
  out->name = ConvertObjectName(node->domainname);
  out->definition.type = c.ConvertType(node->typeName);
  if (node->collClause != nullptr) {
    out->definition.collation = ConvertName(node->collClause->collname);
  }
  ForEach<::Constraint>(node->constraints, [&](const ::Constraint* constraint) {
    if (constraint->contype >= CONSTR_ATTR_DEFERRABLE) {
      Fail("0A000", "specifying constraint deferrability not supported for domains");
    }
    out->definition.constraints.push_back(c.ConvertConstraint(constraint));
  });
  return out;
}

StatementPtr ConvertAlterDomain(Converter& c, const ::AlterDomainStmt* node) {
  auto out = std::make_unique<AlterDomainStmt>();
  out->name = ConvertObjectName(node->typeName);
  AlterCommand& command = out->command;
  command.name = Text(node->name);
  command.if_exists = node->missing_ok;
  switch (node->subtype) {
    case 'T':
      command.action = node->def != nullptr ? AlterAction::kSetDefault : AlterAction::kDropDefault;
      command.expr = c.OptionalExpression(node->def);
      break;
    case 'N':
      command.action = AlterAction::kDropNotNull;
      break;
    case 'O':
      command.action = AlterAction::kSetNotNull;
      break;
    case 'C':
      command.action = AlterAction::kAddConstraint;
      command.constraint = c.ConvertConstraint(As<::Constraint>(node->def));
      break;
    case 'X':
      command.action = AlterAction::kDropConstraint;
      break;
    default:
      command.action = AlterAction::kValidateConstraint;
  }
  return out;
}

StatementPtr ConvertComposite(Converter& c, const ::CompositeTypeStmt* node) {
  auto out = std::make_unique<CreateCompositeStmt>();
  out->name = ConvertRelation(node->typevar);
  ForEach<::ColumnDef>(node->coldeflist, [&](const ::ColumnDef* column) {
    out->columns.push_back(c.ConvertColumn(column));
  });
  return out;
}

StatementPtr ConvertCollation(const ::DefineStmt* node) {
  auto out = std::make_unique<CreateCollationStmt>();
  out->name = ConvertObjectName(node->defnames);
  out->if_not_exists = node->if_not_exists;
  ForEach<::DefElem>(node->definition, [&](const ::DefElem* element) {
    Option option;
    option.name = Text(element->defname);
    option.location = element->location;
    const ::Node* value = element->arg;
    // The grammar reads a bare word as the name of a type.
    QualifiedName word;
    if (value != nullptr && Tag(value) == T_TypeName) {
      word = ConvertName(As<::TypeName>(value)->names);
    } else if (value != nullptr && Tag(value) == T_List) {
      word = ConvertName(As<::List>(value));
    } else if (const auto text = ValueText(value)) {
      word = {*text};
    }
    if (option.name == "from") out->from = word;
    if (!word.empty()) option.value = word.back();
    out->options.push_back(std::move(option));
  });
  return out;
}

StatementPtr ConvertReindex(const ::ReindexStmt* node) {
  auto out = std::make_unique<ReindexStmt>();
  if (node->kind == REINDEX_OBJECT_SYSTEM) Unsupported("REINDEX SYSTEM");
  if (node->kind == REINDEX_OBJECT_INDEX) out->object = ObjectKind::kIndex;
  if (node->kind == REINDEX_OBJECT_TABLE) out->object = ObjectKind::kTable;
  if (node->kind == REINDEX_OBJECT_SCHEMA) out->object = ObjectKind::kSchema;
  out->name.name = Text(node->name);
  if (node->relation != nullptr) out->name = ConvertRelation(node->relation);
  ForEach<::DefElem>(node->params, [&](const ::DefElem* option) {
    const std::string name = Text(option->defname);
    if (name != "concurrently") Unsupported("the REINDEX option " + name, option->location);
    out->concurrently = BooleanOption(option);
  });
  return out;
}

}  // namespace

OnCommitAction ConvertOnCommit(::OnCommitAction action) {
  if (action == ONCOMMIT_PRESERVE_ROWS) return OnCommitAction::kPreserveRows;
  if (action == ONCOMMIT_DELETE_ROWS) return OnCommitAction::kDeleteRows;
  return action == ONCOMMIT_DROP ? OnCommitAction::kDrop : OnCommitAction::kNone;
}

StatementPtr ConvertSchemaStatement(Converter& converter, const ::Node* node) {
  switch (Tag(node)) {
    case T_CreateSchemaStmt:
      return ConvertCreateSchema(converter, As<::CreateSchemaStmt>(node));
    case T_AlterObjectSchemaStmt:
      return ConvertSetSchema(As<::AlterObjectSchemaStmt>(node));
    case T_ViewStmt:
      return ConvertView(converter, As<::ViewStmt>(node));
    case T_CreateTableAsStmt:
      return ConvertTableAs(converter, As<::CreateTableAsStmt>(node));
    case T_SelectStmt:
      return ConvertSelectInto(converter, As<::SelectStmt>(node));
    case T_RefreshMatViewStmt:
      return ConvertRefresh(As<::RefreshMatViewStmt>(node));
    case T_CreateRangeStmt:
      return ConvertCreateRange(converter, As<::CreateRangeStmt>(node));
    case T_CreateEnumStmt:
      return ConvertCreateEnum(As<::CreateEnumStmt>(node));
    case T_AlterEnumStmt:
      return ConvertAlterEnum(As<::AlterEnumStmt>(node));
    case T_CreateDomainStmt:
      return ConvertCreateDomain(converter, As<::CreateDomainStmt>(node));
    case T_AlterDomainStmt:
      return ConvertAlterDomain(converter, As<::AlterDomainStmt>(node));
    case T_CompositeTypeStmt:
      return ConvertComposite(converter, As<::CompositeTypeStmt>(node));
    case T_DefineStmt:
      if (As<::DefineStmt>(node)->kind != OBJECT_COLLATION) return nullptr;
      return ConvertCollation(As<::DefineStmt>(node));
    case T_ReindexStmt:
      return ConvertReindex(As<::ReindexStmt>(node));
    default:
      return nullptr;
  }
}

}  // namespace borealis::parser
