// Converts the statements that create tables, indexes and sequences.
#include <algorithm>
#include <charconv>
#include <set>

// After the C++ headers: it includes PostgreSQL's.
#include "writer-node/parser/convert_schema.h"

namespace borealis::parser {
namespace {

ForeignAction ConvertAction(char action) {
  switch (action) {
    case FKCONSTR_ACTION_RESTRICT:
      return ForeignAction::kRestrict;
    case FKCONSTR_ACTION_CASCADE:
      return ForeignAction::kCascade;
    case FKCONSTR_ACTION_SETNULL:
      return ForeignAction::kSetNull;
    case FKCONSTR_ACTION_SETDEFAULT:
      return ForeignAction::kSetDefault;
    default:
      return ForeignAction::kNoAction;
  }
}

int64_t IntegerOption(const ::DefElem* option) {
  const std::optional<std::string> text = ValueText(option->arg);
  int64_t value = 0;
  if (text.has_value()) {
    const char* end = text->data() + text->size();
    auto [stop, error] = std::from_chars(text->data(), end, value);
    if (error == std::errc() && stop == end) return value;
    if (error == std::errc::result_out_of_range) {
      Fail("22003", "value \"" + *text + "\" is out of range for type bigint", option->location);
    }
  }
  Fail("42601", std::string(option->defname) + " requires an integer value", option->location);
}

NullsOrder ConvertNulls(::SortByNulls nulls) {
  return nulls == SORTBY_NULLS_FIRST
             ? NullsOrder::kFirst
             : (nulls == SORTBY_NULLS_LAST ? NullsOrder::kLast : NullsOrder::kDefault);
}

// Applies DEFERRABLE and its like, which the grammar lists as constraints of their own.
void ApplyAttribute(const ::Constraint* attribute, std::vector<ConstraintDef>* constraints) {
  const ::ConstrType type = attribute->contype;
  const ConstraintKind kind =
      constraints->empty() ? ConstraintKind::kNull : constraints->back().kind;
  if (kind != ConstraintKind::kPrimaryKey && kind != ConstraintKind::kUnique &&
      kind != ConstraintKind::kForeignKey) {
    const char* clause = type == CONSTR_ATTR_DEFERRABLE       ? "DEFERRABLE"
                         : type == CONSTR_ATTR_NOT_DEFERRABLE ? "NOT DEFERRABLE"
                         : type == CONSTR_ATTR_DEFERRED       ? "INITIALLY DEFERRED"
                                                              : "INITIALLY IMMEDIATE";
    Fail("42601", std::string("misplaced ") + clause + " clause", attribute->location);
  }
  ConstraintDef& last = constraints->back();
  if (type == CONSTR_ATTR_DEFERRED) last.initially_deferred = true;
  if (type == CONSTR_ATTR_DEFERRED || type == CONSTR_ATTR_DEFERRABLE) last.deferrable = true;
}

bool IsAttribute(const ::Constraint* node) {
  return node->contype == CONSTR_ATTR_DEFERRABLE || node->contype == CONSTR_ATTR_NOT_DEFERRABLE ||
         node->contype == CONSTR_ATTR_DEFERRED || node->contype == CONSTR_ATTR_IMMEDIATE;
}

LikeClause ConvertLike(const ::TableLikeClause* node, size_t position) {
  LikeClause out;
  out.table = ConvertRelation(node->relation);
  out.position = position;
  out.comments = (node->options & CREATE_TABLE_LIKE_COMMENTS) != 0;
  out.constraints = (node->options & CREATE_TABLE_LIKE_CONSTRAINTS) != 0;
  out.defaults = (node->options & CREATE_TABLE_LIKE_DEFAULTS) != 0;
  out.generated = (node->options & CREATE_TABLE_LIKE_GENERATED) != 0;
  out.identity = (node->options & CREATE_TABLE_LIKE_IDENTITY) != 0;
  out.indexes = (node->options & CREATE_TABLE_LIKE_INDEXES) != 0;
  return out;
}

}  // namespace

std::vector<Option> Converter::ConvertOptions(const ::List* list) {
  std::vector<Option> out;
  ForEach<::DefElem>(list, [&](const ::DefElem* element) {
    Option option;
    option.name = Text(element->defname);
    option.location = element->location;
    if (element->defnamespace != nullptr) {
      option.name = Text(element->defnamespace) + "." + option.name;
    }
    if (element->arg != nullptr && Tag(element->arg) == T_List) {
      option.list = ConvertStrings(As<::List>(element->arg));
    } else if (element->arg != nullptr && Tag(element->arg) == T_A_Star) {
      option.list = {"*"};
    } else {
      option.value = ValueText(element->arg);
    }
    out.push_back(std::move(option));
  });
  return out;
}

SequenceOptions Converter::ConvertSequenceOptions(const ::List* options) {
  SequenceOptions out;
  std::set<std::string> seen;
  ForEach<::DefElem>(options, [&](const ::DefElem* option) {
    const std::string name = Text(option->defname);
    if (!seen.insert(name).second) {
      Fail("42601", "conflicting or redundant options", option->location);
    }
    if (name == "start") {
      out.start = IntegerOption(option);
    } else if (name == "increment") {
      out.increment = IntegerOption(option);
    } else if (name == "minvalue") {
      option->arg == nullptr ? void(out.no_min = true)
                             : void(out.min_value = IntegerOption(option));
    } else if (name == "maxvalue") {
      option->arg == nullptr ? void(out.no_max = true)
                             : void(out.max_value = IntegerOption(option));
    } else if (name == "cache") {
      out.cache = IntegerOption(option);
    } else if (name == "cycle") {
      out.cycle = BooleanOption(option);
    } else if (name == "restart") {
      option->arg == nullptr ? void(out.restart_bare = true)
                             : void(out.restart = IntegerOption(option));
    } else if (name == "as") {
      out.type = ConvertType(As<::TypeName>(option->arg));
    } else if (name == "owned_by") {
      out.owned_by = ConvertName(As<::List>(option->arg));
    } else if (name == "sequence_name") {
      out.name = ConvertObjectName(As<::List>(option->arg));
    } else if (name != "generated") {  // read by ALTER COLUMN ... SET GENERATED
      Unsupported("the sequence option " + name, option->location);
    }
  });
  return out;
}

ConstraintDef Converter::ConvertConstraint(const ::Constraint* node) {
  ConstraintDef out;
  out.name = Text(node->conname);
  out.location = node->location;
  out.deferrable = node->deferrable;
  out.initially_deferred = node->initdeferred;
  out.not_valid = node->skip_validation;
  out.expr = OptionalExpression(node->raw_expr);
  out.no_inherit = node->is_no_inherit;
  out.columns = ConvertStrings(node->keys);
  out.including = ConvertStrings(node->including);
  out.using_index = Text(node->indexname);
  out.nulls_not_distinct = node->nulls_not_distinct;
  CheckTablespace(node->indexspace);
  switch (node->contype) {
    case CONSTR_NULL:
      out.kind = ConstraintKind::kNull;
      break;
    case CONSTR_NOTNULL:
      out.kind = ConstraintKind::kNotNull;
      break;
    case CONSTR_DEFAULT:
      out.kind = ConstraintKind::kDefault;
      break;
    case CONSTR_IDENTITY:
      out.kind = ConstraintKind::kIdentity;
      out.identity_always = node->generated_when == ATTRIBUTE_IDENTITY_ALWAYS;
      out.sequence = ConvertSequenceOptions(node->options);
      break;
    case CONSTR_GENERATED:
      out.kind = ConstraintKind::kGenerated;
      break;
    case CONSTR_CHECK:
      out.kind = ConstraintKind::kCheck;
      break;
    case CONSTR_PRIMARY:
      out.kind = ConstraintKind::kPrimaryKey;
      out.options = ConvertOptions(node->options);
      break;
    case CONSTR_UNIQUE:
      out.kind = ConstraintKind::kUnique;
      out.options = ConvertOptions(node->options);
      break;
    case CONSTR_FOREIGN:
      ConvertForeignKey(node, &out);
      break;
    case CONSTR_EXCLUSION:
      ConvertExclusion(node, &out);
      break;
    default:
      Unsupported("this kind of constraint", node->location);
  }
  return out;
}

void Converter::ConvertForeignKey(const ::Constraint* node, ConstraintDef* out) {
  out->kind = ConstraintKind::kForeignKey;
  out->columns = ConvertStrings(node->fk_attrs);
  out->references = ConvertRelation(node->pktable);
  out->ref_columns = ConvertStrings(node->pk_attrs);
  out->on_delete = ConvertAction(node->fk_del_action);
  out->on_update = ConvertAction(node->fk_upd_action);
  out->match_full = node->fk_matchtype == FKCONSTR_MATCH_FULL;
  if (node->fk_matchtype == FKCONSTR_MATCH_PARTIAL) Unsupported("MATCH PARTIAL", node->location);
  out->delete_set_columns = ConvertStrings(node->fk_del_set_cols);
}

ColumnDef Converter::ConvertColumn(const ::ColumnDef* node) {
  ColumnDef out;
  out.name = Text(node->colname);
  out.location = node->location;
  if (node->typeName != nullptr) out.type = ConvertType(node->typeName);
  if (node->compression != nullptr) Unsupported("COMPRESSION", node->location);
  if (node->fdwoptions != nullptr) Unsupported("OPTIONS of a column", node->location);
  if (node->collClause != nullptr) out.collation = ConvertName(node->collClause->collname);
  ForEach<::Constraint>(node->constraints, [&](const ::Constraint* constraint) {
    if (IsAttribute(constraint)) {
      ApplyAttribute(constraint, &out.constraints);
    } else {
      out.constraints.push_back(ConvertConstraint(constraint));
    }
  });
  return out;
}

StatementPtr Converter::ConvertCreateTable(const ::CreateStmt* node) {
  auto out = std::make_unique<CreateTableStmt>();
  out->table = ConvertRelation(node->relation);
  out->if_not_exists = node->if_not_exists;
  if (node->partspec != nullptr) out->partition_by = ConvertPartitionSpec(node->partspec);
  if (node->partbound != nullptr) out->bound = ConvertPartitionBound(node->partbound);
  ForEach<::RangeVar>(node->inhRelations, [&](const ::RangeVar* parent) {
    out->parents.push_back(ConvertRelation(parent));
  });
  if (node->ofTypename != nullptr) Unsupported("CREATE TABLE ... OF", out->table.location);
  out->on_commit = ConvertOnCommit(node->oncommit);
  CheckTablespace(node->tablespacename);
  if (node->accessMethod != nullptr && Text(node->accessMethod) != "heap") {
    Unsupported("USING " + Text(node->accessMethod), out->table.location);
  }
  ForEach<::Node>(node->tableElts, [&](const ::Node* element) {
    switch (Tag(element)) {
      case T_ColumnDef:
        out->columns.push_back(ConvertColumn(As<::ColumnDef>(element)));
        break;
      case T_Constraint:
        out->constraints.push_back(ConvertConstraint(As<::Constraint>(element)));
        break;
      default:
        out->likes.push_back(ConvertLike(As<::TableLikeClause>(element), out->columns.size()));
    }
  });
  out->options = ConvertOptions(node->options);
  return out;
}

IndexElement Converter::ConvertIndexElement(const ::IndexElem* element) {
  IndexElement e;
  e.column = Text(element->name);
  e.expr = OptionalExpression(element->expr);
  e.descending = element->ordering == SORTBY_DESC;
  e.nulls = ConvertNulls(element->nulls_ordering);
  if (element->opclassopts != nullptr) Unsupported("a parameter of an operator class");
  e.opclass = ConvertName(element->opclass);
  e.collation = ConvertName(element->collation);
  return e;
}

void Converter::ConvertExclusion(const ::Constraint* node, ConstraintDef* out) {
  auto index = std::make_shared<CreateIndexStmt>();
  index->method = node->access_method != nullptr ? Text(node->access_method) : "btree";
  ForEach<::List>(node->exclusions, [&](const ::List* pair) {
    index->elements.push_back(ConvertIndexElement(static_cast<const ::IndexElem*>(linitial(pair))));
    out->exclusion_operators.push_back(
        ConvertStrings(static_cast<const ::List*>(lsecond(pair))).back());
  });
  index->including = out->including;
  index->where = OptionalExpression(node->where_clause);
  index->options = ConvertOptions(node->options);
  out->kind = ConstraintKind::kExclusion;
  out->exclusion = std::move(index);
}

StatementPtr Converter::ConvertIndex(const ::IndexStmt* node) {
  auto out = std::make_unique<CreateIndexStmt>();
  out->name = Text(node->idxname);
  out->table = ConvertRelation(node->relation);
  out->method = Text(node->accessMethod);
  CheckTablespace(node->tableSpace);
  ForEach<::IndexElem>(node->indexParams, [&](const ::IndexElem* element) {
    out->elements.push_back(ConvertIndexElement(element));
  });
  ForEach<::IndexElem>(node->indexIncludingParams, [&](const ::IndexElem* element) {
    if (element->expr != nullptr) {
      Fail("0A000", "expressions are not supported in included columns", out->table.location);
    }
    out->including.push_back(Text(element->name));
  });
  out->where = OptionalExpression(node->whereClause);
  out->unique = node->unique;
  out->nulls_not_distinct = node->nulls_not_distinct;
  out->if_not_exists = node->if_not_exists;
  out->concurrently = node->concurrent;
  out->options = ConvertOptions(node->options);
  return out;
}

StatementPtr Converter::ConvertCreateSequence(const ::CreateSeqStmt* node) {
  auto out = std::make_unique<CreateSequenceStmt>();
  out->name = ConvertRelation(node->sequence);
  out->if_not_exists = node->if_not_exists;
  out->options = ConvertSequenceOptions(node->options);
  return out;
}

StatementPtr Converter::ConvertAlterSequence(const ::AlterSeqStmt* node) {
  auto out = std::make_unique<AlterSequenceStmt>();
  out->name = ConvertRelation(node->sequence);
  out->if_exists = node->missing_ok;
  out->options = ConvertSequenceOptions(node->options);
  return out;
}

StatementPtr Converter::ConvertTruncate(const ::TruncateStmt* node) {
  auto out = std::make_unique<TruncateStmt>();
  ForEach<::RangeVar>(node->relations, [&](const ::RangeVar* table) {
    out->tables.push_back(ConvertRelation(table));
  });
  out->restart_identity = node->restart_seqs;
  out->cascade = node->behavior == DROP_CASCADE;
  return out;
}

StatementPtr Converter::ConvertDdl(const ::Node* node) {
  switch (Tag(node)) {
    case T_CreateStmt:
      return ConvertCreateTable(As<::CreateStmt>(node));
    case T_DropStmt:
      return ConvertDrop(As<::DropStmt>(node));
    case T_AlterTableStmt:
      return ConvertAlterTable(As<::AlterTableStmt>(node));
    case T_RenameStmt:
      return ConvertRename(As<::RenameStmt>(node));
    case T_IndexStmt:
      return ConvertIndex(As<::IndexStmt>(node));
    case T_CreateSeqStmt:
      return ConvertCreateSequence(As<::CreateSeqStmt>(node));
    case T_AlterSeqStmt:
      return ConvertAlterSequence(As<::AlterSeqStmt>(node));
    case T_TruncateStmt:
      return ConvertTruncate(As<::TruncateStmt>(node));
    default:
      return ConvertSchemaStatement(*this, node);
  }
}

}  // namespace borealis::parser
