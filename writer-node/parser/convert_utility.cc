#include <algorithm>
#include <cctype>
#include <cstdint>
#include <limits>

// Last: it includes PostgreSQL's headers.
#include "writer-node/parser/convert_access.h"

namespace borealis::parser {
namespace {

std::string Lower(std::string text) {
  std::transform(text.begin(), text.end(), text.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return text;
}

Isolation IsolationOf(const std::string& name, int location) {
  if (name == "read uncommitted") return Isolation::kReadUncommitted;
  if (name == "read committed") return Isolation::kReadCommitted;
  if (name == "repeatable read") return Isolation::kRepeatableRead;
  if (name == "serializable") return Isolation::kSerializable;
  Fail("22023", "invalid value for parameter \"transaction_isolation\": \"" + name + "\"",
       location);
}

// SET TIME ZONE INTERVAL '-08:00' HOUR TO MINUTE is the only value that has a type.
std::string SetValueText(const ::Node* value) {
  if (Tag(value) != T_TypeCast) return ValueText(value).value_or("");
  const auto* cast = As<::TypeCast>(value);
  std::string text = ValueText(cast->arg).value_or("");
  const bool bare_number = text.find_first_not_of("+-0123456789 ") == std::string::npos;
  if (bare_number && cast->typeName->typmods != nullptr) text += " hours";
  return "INTERVAL '" + text + "'";
}

StatementPtr ConvertLock(const ::LockStmt* node) {
  auto out = std::make_unique<LockStmt>();
  ForEach<::RangeVar>(node->relations, [&](const ::RangeVar* relation) {
    out->tables.push_back(ConvertRelation(relation));
  });
  out->mode = node->mode;
  out->nowait = node->nowait;
  return out;
}

StatementPtr ConvertNotify(NotifyKind what, const char* channel, const char* payload = nullptr) {
  auto out = std::make_unique<NotifyStmt>();
  out->what = what;
  out->channel = Text(channel);
  out->payload = Text(payload);
  return out;
}

StatementPtr ConvertDiscard(const ::DiscardStmt* node) {
  auto out = std::make_unique<DiscardStmt>();
  switch (node->target) {
    case DISCARD_ALL:
      out->what = DiscardKind::kAll;
      break;
    case DISCARD_PLANS:
      out->what = DiscardKind::kPlans;
      break;
    case DISCARD_SEQUENCES:
      out->what = DiscardKind::kSequences;
      break;
    case DISCARD_TEMP:
      out->what = DiscardKind::kTemporary;
      break;
  }
  return out;
}

}  // namespace

std::optional<std::string> ValueText(const ::Node* node) {
  if (node == nullptr) return std::nullopt;
  switch (Tag(node)) {
    case T_Integer:
      return std::to_string(As<::Integer>(node)->ival);
    case T_Float:
      return Text(As<::Float>(node)->fval);
    case T_Boolean:
      return std::string(As<::Boolean>(node)->boolval ? "true" : "false");
    case T_String:
      return Text(As<::String>(node)->sval);
    case T_TypeName:
      return NameText(ConvertName(As<::TypeName>(node)->names));
    case T_A_Const: {
      auto* constant = As<::A_Const>(node);
      if (constant->isnull) return std::nullopt;
      return ValueText(&constant->val.node);
    }
    default:
      Unsupported("this kind of value");
  }
}

bool BooleanOption(const ::DefElem* option) {
  const std::optional<std::string> text = ValueText(option->arg);
  if (!text.has_value()) return true;
  const std::string value = Lower(*text);
  if (value == "true" || value == "on" || value == "1") return true;
  if (value == "false" || value == "off" || value == "0") return false;
  Fail("42601", Text(option->defname) + " requires a Boolean value", option->location);
}

TransactionModes ConvertModes(const ::List* list) {
  TransactionModes out;
  ForEach<::DefElem>(list, [&](const ::DefElem* mode) {
    const std::string name = Text(mode->defname);
    const std::string value = ValueText(mode->arg).value_or("");
    if (name == "transaction_isolation") {
      out.isolation = IsolationOf(value, mode->location);
    } else if (name == "transaction_read_only") {
      out.read_only = value == "1" || value == "true";
    } else if (name == "transaction_deferrable") {
      out.deferrable = value == "1" || value == "true";
    } else {
      Unsupported("the transaction mode " + name, mode->location);
    }
  });
  return out;
}

StatementPtr Converter::ConvertTransaction(const ::TransactionStmt* node) {
  auto out = std::make_unique<TransactionStmt>();
  switch (node->kind) {
    case TRANS_STMT_START:
      out->start = true;
      [[fallthrough]];
    case TRANS_STMT_BEGIN:
      out->what = TransactionKind::kBegin;
      out->modes = ConvertModes(node->options);
      break;
    case TRANS_STMT_COMMIT:
      out->what = TransactionKind::kCommit;
      break;
    case TRANS_STMT_ROLLBACK:
      out->what = TransactionKind::kRollback;
      break;
    case TRANS_STMT_SAVEPOINT:
      out->what = TransactionKind::kSavepoint;
      break;
    case TRANS_STMT_RELEASE:
      out->what = TransactionKind::kRelease;
      break;
    case TRANS_STMT_ROLLBACK_TO:
      out->what = TransactionKind::kRollbackTo;
      break;
    default:
      Unsupported("a prepared (two-phase) transaction");
  }
  out->chain = node->chain;
  out->savepoint = Text(node->savepoint_name);
  return out;
}

void ConvertSetInto(const ::VariableSetStmt* node, SetStmt* out) {
  out->local = node->is_local;
  out->name = Lower(Text(node->name));
  switch (node->kind) {
    case VAR_SET_VALUE:
      out->what = SetKind::kValue;
      ForEach<::Node>(node->args,
                      [&](const ::Node* arg) { out->values.push_back(SetValueText(arg)); });
      break;
    case VAR_SET_DEFAULT:
      out->what = SetKind::kDefault;
      break;
    case VAR_SET_CURRENT:
      out->what = SetKind::kCurrent;
      break;
    case VAR_SET_MULTI:
      if (Text(node->name) == "TRANSACTION") {
        out->what = SetKind::kTransaction;
      } else if (Text(node->name) == "SESSION CHARACTERISTICS") {
        out->what = SetKind::kSessionDefaults;
      } else {
        Unsupported("SET " + Text(node->name));
      }
      out->modes = ConvertModes(node->args);
      break;
    case VAR_RESET:
      out->what = SetKind::kReset;
      break;
    case VAR_RESET_ALL:
      out->what = SetKind::kResetAll;
      break;
  }
}

StatementPtr Converter::ConvertSet(const ::VariableSetStmt* node) {
  auto out = std::make_unique<SetStmt>();
  if (node->kind == VAR_SET_MULTI && Text(node->name) == "TRANSACTION SNAPSHOT") {
    if (node->is_local) Unsupported("SET LOCAL TRANSACTION SNAPSHOT");
    out->what = SetKind::kSnapshot;
    ForEach<::Node>(node->args,
                    [&](const ::Node* arg) { out->values.push_back(SetValueText(arg)); });
    return out;
  }
  ConvertSetInto(node, out.get());
  return out;
}

StatementPtr Converter::ConvertPrepare(const ::PrepareStmt* node) {
  auto out = std::make_unique<PrepareStmt>();
  out->name = Text(node->name);
  ForEach<::TypeName>(node->argtypes,
                      [&](const ::TypeName* type) { out->types.push_back(ConvertType(type)); });
  out->statement = Convert(node->query);
  return out;
}

StatementPtr Converter::ConvertCursor(const ::DeclareCursorStmt* node) {
  auto out = std::make_unique<DeclareCursorStmt>();
  out->name = Text(node->portalname);
  out->binary = (node->options & CURSOR_OPT_BINARY) != 0;
  out->hold = (node->options & CURSOR_OPT_HOLD) != 0;
  out->scroll = (node->options & CURSOR_OPT_SCROLL) != 0;
  out->no_scroll = (node->options & CURSOR_OPT_NO_SCROLL) != 0;
  if (out->scroll && out->no_scroll) Fail("42P11", "cannot specify both SCROLL and NO SCROLL");
  out->select = Convert(node->query);
  if (out->select->kind != StatementKind::kSelect) {
    Fail("42601", "SELECT ... INTO is not allowed here");
  }
  return out;
}

StatementPtr Converter::ConvertFetch(const ::FetchStmt* node) {
  auto out = std::make_unique<FetchStmt>();
  out->cursor = Text(node->portalname);
  out->move = node->ismove;
  // FETCH_ALL is LONG_MAX.
  out->count = node->howMany;
  switch (node->direction) {
    case FETCH_FORWARD:
      out->direction = FetchDirection::kForward;
      break;
    case FETCH_BACKWARD:
      out->direction = FetchDirection::kBackward;
      break;
    case FETCH_ABSOLUTE:
      out->direction = FetchDirection::kAbsolute;
      break;
    case FETCH_RELATIVE:
      out->direction = FetchDirection::kRelative;
      break;
  }
  return out;
}

StatementPtr Converter::ConvertVacuum(const ::VacuumStmt* node) {
  auto out = std::make_unique<VacuumStmt>();
  out->vacuum = node->is_vacuumcmd;
  out->options = ConvertOptions(node->options);
  ForEach<::VacuumRelation>(node->rels, [&](const ::VacuumRelation* rel) {
    out->tables.push_back(ConvertRelation(rel->relation));
    out->columns.push_back(ConvertStrings(rel->va_cols));
  });
  return out;
}

StatementPtr Converter::ConvertUtility(const ::Node* node) {
  switch (Tag(node)) {
    case T_TransactionStmt:
      return ConvertTransaction(As<::TransactionStmt>(node));
    case T_VariableSetStmt:
      return ConvertSet(As<::VariableSetStmt>(node));
    case T_VariableShowStmt: {
      auto out = std::make_unique<ShowStmt>();
      out->name = Lower(Text(As<::VariableShowStmt>(node)->name));
      return out;
    }
    case T_PrepareStmt:
      return ConvertPrepare(As<::PrepareStmt>(node));
    case T_ExecuteStmt: {
      auto out = std::make_unique<ExecuteStmt>();
      out->name = Text(As<::ExecuteStmt>(node)->name);
      out->args = Expressions(As<::ExecuteStmt>(node)->params);
      return out;
    }
    case T_DeallocateStmt: {
      auto out = std::make_unique<DeallocateStmt>();
      out->name = Text(As<::DeallocateStmt>(node)->name);
      return out;
    }
    case T_DeclareCursorStmt:
      return ConvertCursor(As<::DeclareCursorStmt>(node));
    case T_FetchStmt:
      return ConvertFetch(As<::FetchStmt>(node));
    case T_ClosePortalStmt: {
      auto out = std::make_unique<CloseCursorStmt>();
      out->name = Text(As<::ClosePortalStmt>(node)->portalname);
      return out;
    }
    case T_DiscardStmt:
      return ConvertDiscard(As<::DiscardStmt>(node));
    case T_LockStmt:
      return ConvertLock(As<::LockStmt>(node));
    case T_ListenStmt:
      return ConvertNotify(NotifyKind::kListen, As<::ListenStmt>(node)->conditionname);
    case T_UnlistenStmt:
      return ConvertNotify(NotifyKind::kUnlisten, As<::UnlistenStmt>(node)->conditionname);
    case T_NotifyStmt:
      return ConvertNotify(NotifyKind::kNotify, As<::NotifyStmt>(node)->conditionname,
                           As<::NotifyStmt>(node)->payload);
    case T_VacuumStmt:
      return ConvertVacuum(As<::VacuumStmt>(node));
    case T_CheckPointStmt:
      return std::make_unique<CheckpointStmt>();
    case T_LoadStmt: {
      auto load = std::make_unique<LoadStmt>();
      load->library = As<::LoadStmt>(node)->filename;
      return load;
    }
    case T_ExplainStmt:
      return ConvertExplain(As<::ExplainStmt>(node));
    default:
      if (StatementPtr out = ConvertAccessStatement(node)) return out;
      Unsupported(UnsupportedStatementName(node));
  }
}

}  // namespace borealis::parser
