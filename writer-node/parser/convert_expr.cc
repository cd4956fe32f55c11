#include "writer-node/parser/convert_expr.h"

#include "writer-node/parser/parser.h"

namespace borealis::parser {

void Fail(const char* sqlstate, std::string message, int location, std::string hint) {
  throw ParseFailure{sqlstate, std::move(message), std::move(hint), location};
}

void Unsupported(std::string_view feature, int location) {
  Fail("0A000", std::string(feature) + " is not supported", location);
}

Converter::Enter::Enter(Converter* c, int weight) : converter_(c), weight_(weight) {
  c->depth_ += weight;
  if (c->depth_ <= kMaxDepth) return;
  c->depth_ -= weight;
  Fail("54001", "statement too complex: it is nested more than " + std::to_string(kMaxDepth) +
                    " levels deep");
}

QualifiedName ConvertName(const ::List* list) {
  return ConvertStrings(list);
}

std::vector<std::string> ConvertStrings(const ::List* list) {
  std::vector<std::string> out;
  out.reserve(Length(list));
  ForEach<::Node>(list, [&](const ::Node* node) {
    if (node == nullptr || Tag(node) != T_String) Unsupported("this form of a name");
    out.push_back(Text(As<::String>(node)->sval));
  });
  return out;
}

ExprPtr Converter::OptionalExpression(const void* node) {
  return node == nullptr ? nullptr : Expression(node);
}

std::vector<ExprPtr> Converter::Expressions(const ::List* list) {
  std::vector<ExprPtr> out;
  out.reserve(Length(list));
  ForEach<::Node>(list, [&](const ::Node* node) { out.push_back(Expression(node)); });
  return out;
}

ExprPtr Converter::Expression(const void* node) {
  Enter enter(this);
  switch (Tag(node)) {
    case T_ColumnRef:
      return ConvertColumnRef(As<::ColumnRef>(node));
    case T_ParamRef: {
      auto* p = As<::ParamRef>(node);
      if (p->number < 1 || p->number > 65535) {
        Fail("42P02", "there is no parameter $" + std::to_string(p->number), p->location);
      }
      auto out = std::make_unique<ParamRef>(p->location);
      out->number = p->number;
      return out;
    }
    case T_A_Const:
      return ConvertConstant(As<::A_Const>(node));
    case T_TypeCast: {
      auto* cast = As<::TypeCast>(node);
      auto out = std::make_unique<CastExpr>(cast->location);
      out->arg = Expression(cast->arg);
      out->type = ConvertType(cast->typeName);
      return out;
    }
    case T_A_Expr:
      return ConvertAExpr(As<::A_Expr>(node));
    case T_BoolExpr:
      return ConvertBool(As<::BoolExpr>(node));
    case T_FuncCall:
      return ConvertFunction(As<::FuncCall>(node));
    case T_SubLink:
      return ConvertSubLink(As<::SubLink>(node));
    case T_CaseExpr:
      return ConvertCase(As<::CaseExpr>(node));
    case T_A_Indirection:
      return ConvertIndirection(As<::A_Indirection>(node));
    default:
      return ConvertRare(As<::Node>(node));
  }
}

ExprPtr Converter::ConvertColumnRef(const ::ColumnRef* node) {
  auto out = std::make_unique<ColumnRef>(node->location);
  ForEach<::Node>(node->fields, [&](const ::Node* field) {
    if (Tag(field) == T_A_Star) {
      out->star = true;
    } else {
      out->name.push_back(Text(As<::String>(field)->sval));
    }
  });
  return out;
}

ExprPtr Converter::ConvertConstant(const ::A_Const* node) {
  auto out = std::make_unique<Constant>(node->location);
  if (node->isnull) return out;
  switch (node->val.node.type) {
    case T_Integer:
      out->constant_kind = ConstantKind::kInteger;
      out->integer = node->val.ival.ival;
      break;
    case T_Float:
      out->constant_kind = ConstantKind::kNumeric;
      out->text = Text(node->val.fval.fval);
      break;
    case T_Boolean:
      out->constant_kind = ConstantKind::kBoolean;
      out->integer = node->val.boolval.boolval ? 1 : 0;
      break;
    case T_String:
      out->constant_kind = ConstantKind::kString;
      out->text = Text(node->val.sval.sval);
      break;
    case T_BitString:
      out->constant_kind = ConstantKind::kBitString;
      out->text = Text(node->val.bsval.bsval);
      break;
    default:
      Unsupported("this kind of constant", node->location);
  }
  return out;
}

ExprPtr Converter::ConvertBool(const ::BoolExpr* node) {
  auto out = std::make_unique<BoolExpr>(node->location);
  out->op = node->boolop == AND_EXPR ? BoolOp::kAnd
                                     : (node->boolop == OR_EXPR ? BoolOp::kOr : BoolOp::kNot);
  out->args = Expressions(node->args);
  return out;
}

ExprPtr Converter::ConvertAExpr(const ::A_Expr* node) {
  const int loc = node->location;
  switch (node->kind) {
    case AEXPR_OP:
    case AEXPR_LIKE:
    case AEXPR_ILIKE:
    case AEXPR_SIMILAR: {
      auto out = std::make_unique<OperatorExpr>(loc);
      out->name = ConvertName(node->name);
      out->left = OptionalExpression(node->lexpr);
      if (node->rexpr == nullptr) Unsupported("a postfix operator", loc);
      out->right = Expression(node->rexpr);
      return out;
    }
    case AEXPR_OP_ANY:
    case AEXPR_OP_ALL: {
      auto out = std::make_unique<AnyAllExpr>(loc);
      out->op = ConvertName(node->name);
      out->all = node->kind == AEXPR_OP_ALL;
      out->left = Expression(node->lexpr);
      out->array = Expression(node->rexpr);
      return out;
    }
    case AEXPR_DISTINCT:
    case AEXPR_NOT_DISTINCT: {
      auto out = std::make_unique<DistinctExpr>(loc);
      out->negated = node->kind == AEXPR_NOT_DISTINCT;
      out->left = Expression(node->lexpr);
      out->right = Expression(node->rexpr);
      return out;
    }
    case AEXPR_NULLIF: {
      auto out = std::make_unique<NullIfExpr>(loc);
      out->left = Expression(node->lexpr);
      out->right = Expression(node->rexpr);
      return out;
    }
    case AEXPR_IN: {
      auto out = std::make_unique<InListExpr>(loc);
      out->negated = ConvertName(node->name).back() == "<>";
      out->left = Expression(node->lexpr);
      out->list = Expressions(As<::List>(node->rexpr));
      return out;
    }
    case AEXPR_BETWEEN:
    case AEXPR_NOT_BETWEEN:
    case AEXPR_BETWEEN_SYM:
    case AEXPR_NOT_BETWEEN_SYM: {
      auto out = std::make_unique<BetweenExpr>(loc);
      out->negated = node->kind == AEXPR_NOT_BETWEEN || node->kind == AEXPR_NOT_BETWEEN_SYM;
      out->symmetric = node->kind == AEXPR_BETWEEN_SYM || node->kind == AEXPR_NOT_BETWEEN_SYM;
      out->arg = Expression(node->lexpr);
      auto* bounds = As<::List>(node->rexpr);
      out->low = Expression(linitial(bounds));
      out->high = Expression(lsecond(bounds));
      return out;
    }
  }
  Unsupported("this kind of expression", loc);
}

WindowSpec ConvertWindow(Converter& converter, const ::WindowDef* node) {
  WindowSpec out;
  out.location = node->location;
  out.name = Text(node->name);
  out.base_name = Text(node->refname);
  out.partition_by = converter.Expressions(node->partitionClause);
  ForEach<::SortBy>(node->orderClause, [&](const ::SortBy* item) {
    out.order_by.push_back(converter.ConvertSort(item));
  });
  const auto has = [node](int option) { return (node->frameOptions & option) != 0; };
  out.has_frame = has(FRAMEOPTION_NONDEFAULT);
  if (has(FRAMEOPTION_ROWS)) out.mode = FrameMode::kRows;
  if (has(FRAMEOPTION_GROUPS)) out.mode = FrameMode::kGroups;
  if (has(FRAMEOPTION_START_OFFSET_PRECEDING)) out.start.kind = FrameBoundKind::kPreceding;
  if (has(FRAMEOPTION_START_CURRENT_ROW)) out.start.kind = FrameBoundKind::kCurrentRow;
  if (has(FRAMEOPTION_START_OFFSET_FOLLOWING)) out.start.kind = FrameBoundKind::kFollowing;
  if (has(FRAMEOPTION_END_OFFSET_PRECEDING)) out.end.kind = FrameBoundKind::kPreceding;
  if (has(FRAMEOPTION_END_OFFSET_FOLLOWING)) out.end.kind = FrameBoundKind::kFollowing;
  if (has(FRAMEOPTION_END_UNBOUNDED_FOLLOWING)) out.end.kind = FrameBoundKind::kUnboundedFollowing;
  if (has(FRAMEOPTION_EXCLUDE_CURRENT_ROW)) out.exclusion = FrameExclusion::kCurrentRow;
  if (has(FRAMEOPTION_EXCLUDE_GROUP)) out.exclusion = FrameExclusion::kGroup;
  if (has(FRAMEOPTION_EXCLUDE_TIES)) out.exclusion = FrameExclusion::kTies;
  out.start.offset = converter.OptionalExpression(node->startOffset);
  out.end.offset = converter.OptionalExpression(node->endOffset);
  return out;
}

ExprPtr Converter::ConvertFunction(const ::FuncCall* node) {
  auto out = std::make_unique<FunctionCall>(node->location);
  out->name = ConvertName(node->funcname);
  if (Length(node->args) > 100) {
    Fail("54023", "cannot pass more than 100 arguments to a function", node->location);
  }
  ForEach<::Node>(node->args, [&](const ::Node* arg) {
    if (Tag(arg) == T_NamedArgExpr) {
      out->arg_names.resize(static_cast<size_t>(Length(node->args)));
      out->arg_names[out->args.size()] = Text(As<::NamedArgExpr>(arg)->name);
      arg = As<::Node>(As<::NamedArgExpr>(arg)->arg);
    }
    out->args.push_back(Expression(arg));
  });
  if (node->over != nullptr)
    out->over = std::make_unique<WindowSpec>(ConvertWindow(*this, node->over));
  out->within_group = node->agg_within_group;
  out->sql_syntax = node->funcformat == COERCE_SQL_SYNTAX;
  out->star = node->agg_star;
  out->distinct = node->agg_distinct;
  out->variadic = node->func_variadic;
  ForEach<::SortBy>(node->agg_order,
                    [&](const ::SortBy* s) { out->order_by.push_back(ConvertSort(s)); });
  out->filter = OptionalExpression(node->agg_filter);
  return out;
}

ExprPtr Converter::ConvertSubLink(const ::SubLink* node) {
  auto out = std::make_unique<SubqueryExpr>(node->location);
  switch (node->subLinkType) {
    case EXISTS_SUBLINK:
      out->subquery_kind = SubqueryKind::kExists;
      break;
    case ALL_SUBLINK:
      out->subquery_kind = SubqueryKind::kAll;
      break;
    case ANY_SUBLINK:
      out->subquery_kind = SubqueryKind::kAny;
      break;
    case EXPR_SUBLINK:
      out->subquery_kind = SubqueryKind::kScalar;
      break;
    case ARRAY_SUBLINK:
      out->subquery_kind = SubqueryKind::kArray;
      break;
    default:
      Unsupported("this kind of sub-select", node->location);
  }
  out->test = OptionalExpression(node->testexpr);
  out->op = ConvertName(node->operName);
  if (out->subquery_kind == SubqueryKind::kAny && out->op.empty()) out->op = {"="};
  out->select = SelectOf(node->subselect);
  return out;
}

ExprPtr Converter::ConvertCase(const ::CaseExpr* node) {
  auto out = std::make_unique<CaseExpr>(node->location);
  out->arg = OptionalExpression(node->arg);
  ForEach<::CaseWhen>(node->args, [&](const ::CaseWhen* when) {
    ExprPtr condition = Expression(when->expr);
    out->whens.push_back({std::move(condition), Expression(when->result)});
  });
  out->otherwise = OptionalExpression(node->defresult);
  return out;
}

namespace {

// Converts subscripts and field names. A star becomes a step with neither.
std::vector<Indirection> ConvertSteps(Converter& converter, const ::List* list) {
  // Each step adds a level to the tree, though the grammar keeps them in one list.
  const Converter::Enter enter(&converter, Length(list));
  std::vector<Indirection> steps;
  ForEach<::Node>(list, [&](const ::Node* step) {
    const bool is_subscript = Tag(step) == T_A_Indices;
    if (!is_subscript || steps.empty() || steps.back().subscripts.empty()) steps.emplace_back();
    if (Tag(step) == T_String) steps.back().field = Text(As<::String>(step)->sval);
    if (!is_subscript) return;
    const auto* indices = As<::A_Indices>(step);
    steps.back().subscripts.push_back({indices->is_slice,
                                       converter.OptionalExpression(indices->lidx),
                                       converter.OptionalExpression(indices->uidx)});
  });
  return steps;
}

}  // namespace

std::vector<Indirection> ConvertTargetIndirection(Converter& converter, const ::List* list) {
  std::vector<Indirection> steps = ConvertSteps(converter, list);
  if (!steps.empty() && steps.back().subscripts.empty() && steps.back().field.empty()) {
    Fail("0A000", "row expansion via \"*\" is not supported here");
  }
  return steps;
}

ExprPtr Converter::ConvertIndirection(const ::A_Indirection* node) {
  std::vector<Indirection> steps = ConvertSteps(*this, node->indirection);
  const Enter enter(this, static_cast<int>(steps.size()));
  ExprPtr arg = Expression(node->arg);
  for (Indirection& step : steps) {
    if (step.subscripts.empty()) {
      auto out = std::make_unique<FieldExpr>(arg->location);
      out->arg = std::move(arg);
      out->star = step.field.empty();
      out->name = std::move(step.field);
      arg = std::move(out);
    } else {
      auto out = std::make_unique<SubscriptExpr>(arg->location);
      out->arg = std::move(arg);
      out->subscripts = std::move(step.subscripts);
      arg = std::move(out);
    }
  }
  return arg;
}

namespace {

const char* ValueFunctionName(const ::SQLValueFunction* node) {
  switch (node->op) {
    case SVFOP_CURRENT_DATE:
      return "current_date";
    case SVFOP_CURRENT_TIME:
    case SVFOP_CURRENT_TIME_N:
      return "current_time";
    case SVFOP_CURRENT_TIMESTAMP:
    case SVFOP_CURRENT_TIMESTAMP_N:
      return "current_timestamp";
    case SVFOP_LOCALTIME:
    case SVFOP_LOCALTIME_N:
      return "localtime";
    case SVFOP_LOCALTIMESTAMP:
    case SVFOP_LOCALTIMESTAMP_N:
      return "localtimestamp";
    case SVFOP_CURRENT_ROLE:
      return "current_role";
    case SVFOP_CURRENT_USER:
      return "current_user";
    case SVFOP_USER:
      return "user";
    case SVFOP_SESSION_USER:
      return "session_user";
    case SVFOP_CURRENT_CATALOG:
      return "current_catalog";
    case SVFOP_CURRENT_SCHEMA:
      return "current_schema";
  }
  return "?";
}

BooleanTestKind ConvertTest(::BoolTestType type) {
  switch (type) {
    case IS_TRUE:
      return BooleanTestKind::kIsTrue;
    case IS_NOT_TRUE:
      return BooleanTestKind::kIsNotTrue;
    case IS_FALSE:
      return BooleanTestKind::kIsFalse;
    case IS_NOT_FALSE:
      return BooleanTestKind::kIsNotFalse;
    case IS_UNKNOWN:
      return BooleanTestKind::kIsUnknown;
    case IS_NOT_UNKNOWN:
      return BooleanTestKind::kIsNotUnknown;
  }
  return BooleanTestKind::kIsTrue;
}

const char* RareName(::NodeTag tag) {
  switch (tag) {
    case T_GroupingSet:
      return "GROUPING SETS, ROLLUP or CUBE";
    case T_XmlExpr:
    case T_XmlSerialize:
      return "XML";
    case T_MultiAssignRef:
      return "UPDATE ... SET (columns) = (sub-select)";
    case T_NamedArgExpr:
      return "a named argument";
    default:
      return "this kind of expression";
  }
}

}  // namespace

ExprPtr Converter::ConvertValueFunction(const ::SQLValueFunction* node) {
  auto out = std::make_unique<FunctionCall>(node->location);
  out->name = {ValueFunctionName(node)};
  out->sql_value_function = true;
  if (node->typmod >= 0) {
    auto precision = std::make_unique<Constant>(node->location);
    precision->constant_kind = ConstantKind::kInteger;
    precision->integer = node->typmod;
    out->args.push_back(std::move(precision));
  }
  return out;
}

ExprPtr Converter::ConvertRare(const ::Node* node) {
  switch (Tag(node)) {
    case T_NullTest: {
      auto* test = As<::NullTest>(node);
      auto out = std::make_unique<NullTest>(test->location);
      out->is_null = test->nulltesttype == IS_NULL;
      out->arg = Expression(test->arg);
      return out;
    }
    case T_BooleanTest: {
      auto* test = As<::BooleanTest>(node);
      auto out = std::make_unique<BooleanTest>(test->location);
      out->test = ConvertTest(test->booltesttype);
      out->arg = Expression(test->arg);
      return out;
    }
    case T_CoalesceExpr: {
      auto* c = As<::CoalesceExpr>(node);
      auto out = std::make_unique<CoalesceExpr>(c->location);
      out->args = Expressions(c->args);
      return out;
    }
    case T_MinMaxExpr: {
      auto* m = As<::MinMaxExpr>(node);
      auto out = std::make_unique<MinMaxExpr>(m->location);
      out->greatest = m->op == IS_GREATEST;
      out->args = Expressions(m->args);
      return out;
    }
    case T_RowExpr: {
      auto* row = As<::RowExpr>(node);
      auto out = std::make_unique<RowExpr>(row->location);
      out->args = Expressions(row->args);
      return out;
    }
    case T_A_ArrayExpr: {
      auto* array = As<::A_ArrayExpr>(node);
      auto out = std::make_unique<ArrayExpr>(array->location);
      out->elements = Expressions(array->elements);
      return out;
    }
    case T_CollateClause: {
      auto* collate = As<::CollateClause>(node);
      auto out = std::make_unique<CollateExpr>(collate->location);
      out->arg = Expression(collate->arg);
      out->collation = ConvertName(collate->collname);
      return out;
    }
    case T_GroupingFunc: {
      auto out = std::make_unique<FunctionCall>(As<::GroupingFunc>(node)->location);
      out->name = {"grouping"};
      out->grouping = true;
      out->args = Expressions(As<::GroupingFunc>(node)->args);
      return out;
    }
    case T_SQLValueFunction:
      return ConvertValueFunction(As<::SQLValueFunction>(node));
    case T_SetToDefault:
      return std::make_unique<DefaultExpr>(As<::SetToDefault>(node)->location);
    default:
      Unsupported(RareName(Tag(node)));
  }
}

TypeName Converter::ConvertType(const ::TypeName* node) {
  TypeName out;
  out.location = node->location;
  if (node->setof) Unsupported("SETOF", node->location);
  if (node->pct_type) Unsupported("%TYPE", node->location);
  out.names = ConvertName(node->names);
  out.array_dimensions = Length(node->arrayBounds);
  if (out.array_dimensions > 6) {
    Fail("54000", "number of array dimensions exceeds the maximum allowed (6)", node->location);
  }
  ForEach<::Node>(node->typmods, [&](const ::Node* mod) {
    if (Tag(mod) != T_A_Const || As<::A_Const>(mod)->isnull ||
        As<::A_Const>(mod)->val.node.type != T_Integer) {
      Fail("42601", "type modifiers must be simple constants or identifiers", node->location);
    }
    out.modifiers.push_back(As<::A_Const>(mod)->val.ival.ival);
  });
  return out;
}

SortItem Converter::ConvertSort(const ::SortBy* node) {
  SortItem out;
  out.expr = Expression(node->node);
  out.descending = node->sortby_dir == SORTBY_DESC;
  if (node->sortby_dir == SORTBY_USING) {
    const std::string op = ConvertName(node->useOp).back();
    out.descending = op == ">" || op == "~>~";
    if (!out.descending && op != "<" && op != "~<~") {
      Fail("42809", "operator " + op + " is not a valid ordering operator", node->location,
           "Ordering operators must be \"<\" or \">\" members of btree operator families.");
    }
  }
  out.nulls =
      node->sortby_nulls == SORTBY_NULLS_FIRST
          ? NullsOrder::kFirst
          : (node->sortby_nulls == SORTBY_NULLS_LAST ? NullsOrder::kLast : NullsOrder::kDefault);
  return out;
}

}  // namespace borealis::parser
