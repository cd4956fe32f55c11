// Converts the statements that define and call functions, procedures and aggregates.
#include <cstdlib>
#include <memory>
#include <set>
#include <string>
#include <utility>

// Last: they include PostgreSQL's headers.
#include "writer-node/parser/convert_access.h"
#include "writer-node/parser/convert_code.h"
#include "writer-node/parser/convert_schema.h"

namespace borealis::parser {
namespace {

// Unlike other types, these may be written with SETOF and %TYPE. The caller looks at SETOF.
TypeName SignatureType(const ::TypeName* node) {
  ::TypeName plain = *node;
  plain.setof = plain.pct_type = false;
  TypeName out = Converter().ConvertType(&plain);
  out.of_column = node->pct_type;
  return out;
}

bool IsRoutineObject(::ObjectType type) {
  return type == OBJECT_FUNCTION || type == OBJECT_PROCEDURE || type == OBJECT_ROUTINE ||
         type == OBJECT_AGGREGATE;
}

std::vector<RoutineParameterDef> ConvertParameters(Converter& c, const ::List* list,
                                                   TargetKind what) {
  std::vector<RoutineParameterDef> out;
  ForEach<::FunctionParameter>(list, [&](const ::FunctionParameter* parameter) {
    if (parameter->argType->setof)
      Fail("42P13", std::string(RoutineKindWord(what)) + "s cannot accept set arguments");
    const char mode =
        parameter->mode == FUNC_PARAM_DEFAULT ? 'i' : static_cast<char>(parameter->mode);
    out.push_back({Text(parameter->name), SignatureType(parameter->argType), mode,
                   c.OptionalExpression(parameter->defexpr)});
  });
  return out;
}

char ParallelLetter(const std::string& word) {
  if (word == "safe" || word == "restricted" || word == "unsafe") return word[0];
  Fail("42601", "parameter \"parallel\" must be SAFE, RESTRICTED, or UNSAFE");
}

void ReadRoutineOption(const ::DefElem* option, RoutineOptions* out) {
  const std::string name = Text(option->defname);
  if (name == "set") {
    ConvertSetInto(As<::VariableSetStmt>(option->arg),
                   out->settings.emplace_back(std::make_unique<SetStmt>()).get());
  } else if (name == "volatility") {
    out->volatility = ValueText(option->arg)->front();
  } else if (name == "parallel") {
    out->parallel = ParallelLetter(*ValueText(option->arg));
  } else if (name == "strict" || name == "security" || name == "leakproof") {
    (name == "strict"     ? out->strict
     : name == "security" ? out->security_definer
                          : out->leakproof) = BooleanOption(option);
  } else if (name == "cost" || name == "rows") {
    (name == "cost" ? out->cost : out->rows) =
        std::strtod(ValueText(option->arg)->c_str(), nullptr);
  } else {
    Unsupported("the function attribute " + name, option->location);
  }
}

// Calls `read` for each option, none of which but SET may be repeated.
template <typename Read>
void ForEachRoutineOption(const ::List* options, bool of_procedure, const Read& read) {
  std::set<std::string> seen;
  ForEach<::DefElem>(options, [&](const ::DefElem* option) {
    const std::string name = Text(option->defname);
    if (name != "set" && !seen.insert(name).second)
      Fail("42601", "conflicting or redundant options", option->location);
    if (of_procedure && name != "as" && name != "language" && name != "security" && name != "set") {
      Fail("42P13", "invalid attribute in procedure definition", option->location);
    }
    read(name, option);
  });
}

StatementPtr ConvertCreateFunction(Converter& c, const ::CreateFunctionStmt* node) {
  auto out = std::make_unique<CreateRoutineStmt>();
  out->what = node->is_procedure ? TargetKind::kProcedure : TargetKind::kFunction;
  out->replace = node->replace;
  out->name = ConvertObjectName(node->funcname);
  out->parameters = ConvertParameters(c, node->parameters, out->what);
  if (node->returnType != nullptr) {
    out->result = SignatureType(node->returnType);
    out->returns_set = node->returnType->setof;
  }
  size_t sources = 0;
  ForEachRoutineOption(
      node->options, node->is_procedure, [&](const std::string& name, const ::DefElem* option) {
        if (name == "as") {
          const std::vector<std::string> texts = ConvertStrings(As<::List>(option->arg));
          out->source = texts.front();
          sources = texts.size();
        } else if (name == "language") {
          out->language = *ValueText(option->arg);
        } else {
          ReadRoutineOption(option, &out->options);
        }
      });
  if (sources > 1 && (out->language == "sql" || out->language == "plpgsql")) {
    Fail("42P13", "only one AS item needed for language \"" + out->language + "\"");
  }
  out->standard_body = node->sql_body != nullptr;
  if (out->standard_body && out->source) Fail("42P13", "duplicate function body specified");
  return out;
}

// The grammar reads a bare word in a definition as the name of a type.
TypeName DefinitionType(const ::DefElem* element) {
  if (element->arg == nullptr) Fail("42601", Text(element->defname) + " requires a parameter");
  if (Tag(element->arg) == T_TypeName) return SignatureType(As<::TypeName>(element->arg));
  TypeName named;
  named.names = {ValueText(element->arg).value_or("")};
  return named;
}

void ReadAggregateOption(const ::DefElem* element, bool old_style, CreateRoutineStmt* out) {
  const std::string name = Text(element->defname);
  AggregateOptions& aggregate = out->aggregate;
  if (name == "sfunc" || name == "sfunc1") {
    aggregate.transition = DefinitionType(element).names;
  } else if (name == "finalfunc" || name == "combinefunc") {
    (name == "finalfunc" ? aggregate.final : aggregate.combine) = DefinitionType(element).names;
  } else if (name == "stype" || name == "stype1") {
    aggregate.state_type = DefinitionType(element);
  } else if (name == "initcond" || name == "initcond1") {
    aggregate.initial = ValueText(element->arg);
  } else if (name == "finalfunc_extra") {
    aggregate.final_extra = BooleanOption(element);
  } else if (name == "parallel") {
    out->options.parallel = ParallelLetter(ValueText(element->arg).value_or(""));
  } else if (name == "basetype") {
    if (!old_style) Fail("42P13", "basetype is redundant with aggregate input type specification");
    const TypeName type = DefinitionType(element);
    if (type.names.back() != "any" && type.names.back() != "ANY")
      out->parameters.push_back({"", type});
  } else {
    Unsupported("the aggregate attribute " + name, element->location);
  }
}

StatementPtr ConvertCreateAggregate(Converter& c, const ::DefineStmt* node) {
  auto out = std::make_unique<CreateRoutineStmt>();
  out->what = TargetKind::kAggregate;
  out->replace = node->replace;
  out->name = ConvertObjectName(node->defnames);
  if (!node->oldstyle) {
    // The parameters, and how many of them are direct: -1 for a plain aggregate.
    if (As<::Integer>(node->args->elements[1].ptr_value)->ival >= 0)
      Unsupported("a user-defined ordered-set aggregate");
    out->parameters =
        ConvertParameters(c, As<::List>(node->args->elements[0].ptr_value), out->what);
  }
  ForEach<::DefElem>(node->definition, [&](const ::DefElem* element) {
    ReadAggregateOption(element, node->oldstyle, out.get());
  });
  return out;
}

std::unique_ptr<AlterRoutineStmt> AlterRoutineOf(::ObjectType type, const void* object) {
  auto out = std::make_unique<AlterRoutineStmt>();
  out->routine = ConvertObjectRef(type, As<::Node>(object), "ALTER");
  return out;
}

StatementPtr ConvertDropRoutines(const ::DropStmt* node) {
  auto out = std::make_unique<DropRoutinesStmt>();
  ForEach<::Node>(node->objects, [&](const ::Node* object) {
    out->routines.push_back(ConvertObjectRef(node->removeType, object, "DROP"));
  });
  out->if_exists = node->missing_ok;
  out->cascade = node->behavior == DROP_CASCADE;
  return out;
}

StatementPtr ConvertDo(const ::DoStmt* node) {
  auto out = std::make_unique<DoStmt>();
  bool has_source = false;
  ForEachRoutineOption(node->args, false, [&](const std::string& name, const ::DefElem* option) {
    (name == "as" ? out->source : out->language) = *ValueText(option->arg);
    has_source |= name == "as";
  });
  if (!has_source) Fail("42601", "no inline code specified");
  return out;
}

StatementPtr ConvertCall(Converter& c, const ::CallStmt* node) {
  auto select = std::make_unique<SelectStmt>();
  ExprPtr& call = select->targets.emplace_back().expr = c.ConvertFunction(node->funccall);
  static_cast<FunctionCall&>(*call).procedure = true;
  auto out = std::make_unique<CallStmt>();
  out->select = std::move(select);
  return out;
}

}  // namespace

std::string_view RoutineKindWord(TargetKind kind) {
  if (kind == TargetKind::kFunction) return "function";
  if (kind == TargetKind::kProcedure) return "procedure";
  if (kind == TargetKind::kAggregate) return "aggregate";
  return kind == TargetKind::kRoutine ? "routine" : "";
}

Signature ConvertSignature(const ::Node* object) {
  Signature out;
  if (Tag(object) != T_ObjectWithArgs) return out;
  const auto* routine = As<::ObjectWithArgs>(object);
  out.given = !routine->args_unspecified;
  ForEach<::TypeName>(routine->objargs, [&](const ::TypeName* type) {
    if (type != nullptr) out.inputs.push_back(SignatureType(type));
  });
  out.may_include_outputs = true;
  ForEach<::FunctionParameter>(routine->objfuncargs, [&](const ::FunctionParameter* parameter) {
    out.may_include_outputs &= parameter->mode == FUNC_PARAM_DEFAULT;
  });
  return out;
}

StatementPtr ConvertRoutineStatement(Converter& c, const ::Node* node) {
  switch (Tag(node)) {
    case T_CreateFunctionStmt:
      return ConvertCreateFunction(c, As<::CreateFunctionStmt>(node));
    case T_DefineStmt:
      if (As<::DefineStmt>(node)->kind != OBJECT_AGGREGATE) return nullptr;
      return ConvertCreateAggregate(c, As<::DefineStmt>(node));
    case T_AlterFunctionStmt: {
      const auto* alter = As<::AlterFunctionStmt>(node);
      auto out = AlterRoutineOf(alter->objtype, alter->func);
      ForEachRoutineOption(alter->actions, alter->objtype == OBJECT_PROCEDURE,
                           [&](const std::string&, const ::DefElem* option) {
                             ReadRoutineOption(option, &out->options);
                           });
      return out;
    }
    case T_RenameStmt: {
      const auto* rename = As<::RenameStmt>(node);
      if (!IsRoutineObject(rename->renameType)) return nullptr;
      auto out = AlterRoutineOf(rename->renameType, rename->object);
      out->new_name = Text(rename->newname);
      return out;
    }
    case T_AlterObjectSchemaStmt: {
      const auto* move = As<::AlterObjectSchemaStmt>(node);
      if (!IsRoutineObject(move->objectType)) return nullptr;
      auto out = AlterRoutineOf(move->objectType, move->object);
      out->new_schema = Text(move->newschema);
      return out;
    }
    case T_DropStmt:
      if (!IsRoutineObject(As<::DropStmt>(node)->removeType)) return nullptr;
      return ConvertDropRoutines(As<::DropStmt>(node));
    case T_DoStmt:
      return ConvertDo(As<::DoStmt>(node));
    case T_CallStmt:
      return ConvertCall(c, As<::CallStmt>(node));
    default:
      return nullptr;
  }
}

}  // namespace borealis::parser
