// Converts the statements on triggers, policies and extensions.
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

// Last: they include PostgreSQL's headers.
#include "writer-node/parser/convert_access.h"
#include "writer-node/parser/convert_code.h"
#include "writer-node/parser/convert_schema.h"

namespace borealis::parser {
namespace {

StatementPtr ConvertCreateTrigger(Converter& c, const ::CreateTrigStmt* node) {
  auto out = std::make_unique<CreateTriggerStmt>();
  out->replace = node->replace;
  out->name = Text(node->trigname);
  out->table = ConvertRelation(node->relation);
  out->type = static_cast<uint32_t>(node->timing | node->events | (node->row ? 1 : 0));
  out->columns = ConvertStrings(node->columns);
  out->when = c.OptionalExpression(node->whenClause);
  ForEach<::TriggerTransition>(node->transitionRels, [&](const ::TriggerTransition* transition) {
    if (!transition->isTable) {
      Fail("0A000", "ROW variable naming in the REFERENCING clause is not supported", -1,
           "Use OLD TABLE or NEW TABLE for naming transition tables.");
    }
    out->transition_tables.push_back({Text(transition->name), transition->isNew});
  });
  out->function = ConvertName(node->funcname);
  out->arguments = ConvertStrings(node->args);
  out->constraint = node->isconstraint;
  out->deferrable = node->deferrable;
  out->initially_deferred = node->initdeferred;
  if (node->constrrel != nullptr) out->referenced = ConvertRelation(node->constrrel);
  return out;
}

// The conditions are kept as text (AttachSourceText), but what is not supported in them is refused
// here.
template <typename RawPolicy>
std::unique_ptr<PolicyStmt> ConvertPolicy(Converter& c, const RawPolicy* node) {
  auto out = std::make_unique<PolicyStmt>();
  out->name = Text(node->policy_name);
  out->table = ConvertRelation(node->table);
  out->roles = ConvertRoleRefs(node->roles);
  c.OptionalExpression(node->qual);
  c.OptionalExpression(node->with_check);
  return out;
}

char PolicyCommandLetter(const std::string& command) {
  if (command == "all") return '*';
  return command == "select" ? 'r' : command == "insert" ? 'a' : command == "update" ? 'w' : 'd';
}

std::unique_ptr<AlterTablePartStmt> TablePartOf(::ObjectType type) {
  if (type != OBJECT_TRIGGER && type != OBJECT_POLICY) return nullptr;
  auto out = std::make_unique<AlterTablePartStmt>();
  out->what = type == OBJECT_TRIGGER ? TargetKind::kTrigger : TargetKind::kPolicy;
  return out;
}

std::unique_ptr<ExtensionStmt> ExtensionAction(ExtensionStmt::Action action,
                                               std::vector<std::string> names,
                                               const ::List* options = nullptr) {
  auto out = std::make_unique<ExtensionStmt>();
  out->action = action;
  out->names = std::move(names);
  std::set<std::string> seen;
  ForEach<::DefElem>(options, [&](const ::DefElem* option) {
    const std::string name = Text(option->defname);
    if (!seen.insert(name).second)
      Fail("42601", "conflicting or redundant options", option->location);
    if (name == "cascade") {
      out->cascade = true;
    } else {
      (name == "schema" ? out->schema : out->version) = ValueText(option->arg).value_or("");
    }
  });
  return out;
}

StatementPtr ConvertDropOfCode(const ::DropStmt* node) {
  if (node->removeType == OBJECT_EXTENSION) {
    auto out = ExtensionAction(ExtensionStmt::Action::kDrop, ConvertStrings(node->objects));
    out->if_exists = node->missing_ok;
    out->cascade = node->behavior == DROP_CASCADE;
    return out;
  }
  auto out = TablePartOf(node->removeType);
  if (out == nullptr) return nullptr;
  // The name of the table, followed by that of its part.
  ::List table = *As<::List>(node->objects->elements[0].ptr_value);
  out->name = ConvertName(&table).back();
  --table.length;
  out->table = ConvertObjectName(&table);
  out->if_exists = node->missing_ok;
  return out;
}

StatementPtr ConvertExtensionStatement(const ::Node* node) {
  using Action = ExtensionStmt::Action;
  switch (Tag(node)) {
    case T_CreateExtensionStmt: {
      const auto* create = As<::CreateExtensionStmt>(node);
      auto out = ExtensionAction(Action::kCreate, {Text(create->extname)}, create->options);
      out->if_exists = create->if_not_exists;
      return out;
    }
    case T_AlterExtensionStmt: {
      const auto* alter = As<::AlterExtensionStmt>(node);
      return ExtensionAction(Action::kUpdate, {Text(alter->extname)}, alter->options);
    }
    case T_AlterExtensionContentsStmt: {
      const auto* alter = As<::AlterExtensionContentsStmt>(node);
      auto out = ExtensionAction(alter->action > 0 ? Action::kAddMember : Action::kRemoveMember,
                                 {Text(alter->extname)});
      out->member = ConvertObjectRef(alter->objtype, alter->object, "ALTER EXTENSION on");
      return out;
    }
    case T_AlterObjectSchemaStmt: {
      const auto* move = As<::AlterObjectSchemaStmt>(node);
      if (move->objectType != OBJECT_EXTENSION) return nullptr;
      auto out = ExtensionAction(Action::kSetSchema, {ValueText(move->object).value_or("")});
      out->schema = Text(move->newschema);
      return out;
    }
    default:
      return nullptr;
  }
}

// Returns the positions of the tokens that are in no parentheses. Those of the outermost pairs
// count.
std::vector<size_t> OutermostTokens(const std::vector<Token>& tokens) {
  std::vector<size_t> outermost;
  int depth = 0;
  for (size_t i = 0; i < tokens.size(); ++i) {
    depth -= tokens[i].Is(")") ? 1 : 0;
    if (depth == 0) outermost.push_back(i);
    depth += tokens[i].Is("(") ? 1 : 0;
  }
  return outermost;
}

}  // namespace

StatementPtr ConvertCodeStatement(Converter& c, const ::Node* node) {
  if (StatementPtr routine = ConvertRoutineStatement(c, node)) return routine;
  switch (Tag(node)) {
    case T_CreateTrigStmt:
      return ConvertCreateTrigger(c, As<::CreateTrigStmt>(node));
    case T_CreatePolicyStmt: {
      const auto* create = As<::CreatePolicyStmt>(node);
      auto out = ConvertPolicy(c, create);
      out->command = PolicyCommandLetter(Text(create->cmd_name));
      out->permissive = create->permissive;
      return out;
    }
    case T_AlterPolicyStmt: {
      auto out = ConvertPolicy(c, As<::AlterPolicyStmt>(node));
      out->create = false;
      return out;
    }
    case T_DropStmt:
      return ConvertDropOfCode(As<::DropStmt>(node));
    case T_RenameStmt: {
      const auto* rename = As<::RenameStmt>(node);
      auto out = TablePartOf(rename->renameType);
      if (out == nullptr) return nullptr;
      out->table = ConvertRelation(rename->relation);
      out->name = Text(rename->subname);
      out->new_name = Text(rename->newname);
      out->if_exists = rename->missing_ok;
      return out;
    }
    default:
      return ConvertExtensionStatement(node);
  }
}

void AttachSourceText(std::string_view text, Statement* statement) {
  auto* policy =
      statement->kind == StatementKind::kPolicy ? static_cast<PolicyStmt*>(statement) : nullptr;
  auto* routine = statement->kind == StatementKind::kCreateRoutine
                      ? static_cast<CreateRoutineStmt*>(statement)
                      : nullptr;
  if (policy == nullptr && (routine == nullptr || !routine->standard_body)) return;
  const auto scanned = Scan(text);
  if (!scanned.ok()) Fail("42601", scanned.status().message());
  const std::vector<Token>& tokens = *scanned;
  const auto between = [&](size_t first, size_t last) {
    return std::string(text.substr(static_cast<size_t>(tokens[first].begin),
                                   static_cast<size_t>(tokens[last].end - tokens[first].begin)));
  };
  const std::vector<size_t> outer = OutermostTokens(tokens);
  bool after_parameters = false;
  for (size_t i = 0; i + 1 < outer.size(); ++i) {
    const Token& token = tokens[outer[i]];
    const Token& next = tokens[outer[i + 1]];
    after_parameters |= token.Is(")");
    if (policy != nullptr && (token.Is("using") || token.Is("check")) && next.Is("(")) {
      (token.Is("using") ? policy->using_sql : policy->check_sql) =
          between(outer[i + 1], outer[i + 2]);
    } else if (routine != nullptr && after_parameters &&
               (token.Is("return") || (token.Is("begin") && next.Is("atomic")))) {
      routine->source = between(outer[i], tokens.size() - 2);
      return;
    }
  }
}

}  // namespace borealis::parser
