// Converts INSERT, UPDATE, DELETE, MERGE, COPY and SET CONSTRAINTS.
#include "writer-node/parser/convert.h"
#include "writer-node/parser/convert_expr.h"

namespace borealis::parser {
namespace {

TargetColumn ConvertTargetColumn(Converter& converter, const ::ResTarget* target) {
  return {Text(target->name), ConvertTargetIndirection(converter, target->indirection),
          target->location};
}

std::vector<TargetColumn> ConvertTargetColumns(Converter& converter, const ::List* list) {
  std::vector<TargetColumn> out;
  ForEach<::ResTarget>(list, [&](const ::ResTarget* target) {
    out.push_back(ConvertTargetColumn(converter, target));
  });
  return out;
}

bool HasStarItem(const ::RowExpr* row) {
  bool found = false;
  ForEach<::Node>(row->args, [&found](const ::Node* item) {
    const ::List* path = Tag(item) == T_ColumnRef       ? As<::ColumnRef>(item)->fields
                         : Tag(item) == T_A_Indirection ? As<::A_Indirection>(item)->indirection
                                                        : nullptr;
    found |= path != nullptr && Tag(list_nth(path, Length(path) - 1)) == T_A_Star;
  });
  return found;
}

std::vector<Assignment> ConvertAssignments(Converter& converter, const ::List* list) {
  std::vector<Assignment> out;
  ForEach<::ResTarget>(list, [&](const ::ResTarget* target) {
    const auto* multi =
        Tag(target->val) == T_MultiAssignRef ? As<::MultiAssignRef>(target->val) : nullptr;
    if (multi == nullptr) {
      out.emplace_back().value = converter.Expression(target->val);
    } else if (Tag(multi->source) == T_RowExpr && !HasStarItem(As<::RowExpr>(multi->source))) {
      const auto* row = As<::RowExpr>(multi->source);
      if (Length(row->args) != multi->ncolumns) {
        Fail("42601", "number of columns does not match number of values", row->location);
      }
      out.emplace_back().value = converter.Expression(list_nth(row->args, multi->colno - 1));
    } else if (Tag(multi->source) != T_RowExpr &&
               (Tag(multi->source) != T_SubLink ||
                As<::SubLink>(multi->source)->subLinkType != EXPR_SUBLINK)) {
      Fail("0A000",
           "source for a multiple-column UPDATE item must be a sub-SELECT or ROW() expression",
           converter.Expression(multi->source)->location);
    } else if (multi->colno == 1) {
      out.emplace_back().value = converter.Expression(multi->source);
      out.back().source = Tag(multi->source) == T_RowExpr ? Assignment::Source::kRow
                                                          : Assignment::Source::kSubselect;
    }
    out.back().columns.push_back(ConvertTargetColumn(converter, target));
  });
  return out;
}

ConflictKey ConvertConflictKey(Converter& converter, const ::IndexElem* element, int location) {
  if (element->ordering != SORTBY_DEFAULT) {
    Fail("42P10", "ASC/DESC is not allowed in ON CONFLICT clause", location);
  }
  if (element->nulls_ordering != SORTBY_NULLS_DEFAULT) {
    Fail("42P10", "NULLS FIRST/LAST is not allowed in ON CONFLICT clause", location);
  }
  ExprPtr expr = converter.OptionalExpression(element->expr);
  if (expr == nullptr) {
    auto column = std::make_unique<ColumnRef>(location);
    column->name = {Text(element->name)};
    expr = std::move(column);
  }
  return {std::move(expr), ConvertName(element->collation), ConvertName(element->opclass)};
}

OnConflict ConvertConflictClause(Converter& converter, const ::OnConflictClause* node) {
  OnConflict out;
  out.location = node->location;
  out.action =
      node->action == ONCONFLICT_NOTHING ? ConflictAction::kNothing : ConflictAction::kUpdate;
  if (const ::InferClause* infer = node->infer; infer != nullptr) {
    out.constraint = Text(infer->conname);
    out.target_where = converter.OptionalExpression(infer->whereClause);
    ForEach<::IndexElem>(infer->indexElems, [&](const ::IndexElem* element) {
      out.keys.push_back(ConvertConflictKey(converter, element, infer->location));
    });
  }
  out.set = ConvertAssignments(converter, node->targetList);
  out.where = converter.OptionalExpression(node->whereClause);
  return out;
}

Overriding ConvertOverriding(::OverridingKind kind) {
  if (kind == OVERRIDING_USER_VALUE) return Overriding::kUser;
  return kind == OVERRIDING_SYSTEM_VALUE ? Overriding::kSystem : Overriding::kNone;
}

template <typename Stmt, typename Node>
std::unique_ptr<Stmt> StartModify(Converter& converter, const Node* node) {
  auto out = std::make_unique<Stmt>();
  out->with = converter.ConvertWith(node->withClause);
  out->table = ConvertRelation(node->relation);
  out->alias = ConvertAlias(node->relation->alias).name;
  return out;
}

StatementPtr ConvertInsertStmt(Converter& converter, const ::InsertStmt* node) {
  auto out = StartModify<InsertStmt>(converter, node);
  out->columns = ConvertTargetColumns(converter, node->cols);
  if (node->selectStmt != nullptr) out->source = converter.SelectOf(node->selectStmt);
  out->overriding = ConvertOverriding(node->override);
  if (node->onConflictClause != nullptr) {
    out->on_conflict = ConvertConflictClause(converter, node->onConflictClause);
  }
  out->returning = converter.ConvertTargets(node->returningList);
  return out;
}

ExprPtr ConvertTargetCondition(Converter& converter, const ::Node* where, ModifyStmt* out) {
  if (where == nullptr || Tag(where) != T_CurrentOfExpr) return converter.OptionalExpression(where);
  out->current_of = Text(As<::CurrentOfExpr>(where)->cursor_name);
  return nullptr;
}

StatementPtr ConvertUpdateStmt(Converter& converter, const ::UpdateStmt* node) {
  auto out = StartModify<UpdateStmt>(converter, node);
  out->set = ConvertAssignments(converter, node->targetList);
  out->from = converter.ConvertFromList(node->fromClause);
  out->where = ConvertTargetCondition(converter, node->whereClause, out.get());
  out->returning = converter.ConvertTargets(node->returningList);
  return out;
}

StatementPtr ConvertDeleteStmt(Converter& converter, const ::DeleteStmt* node) {
  auto out = StartModify<DeleteStmt>(converter, node);
  out->from = converter.ConvertFromList(node->usingClause);
  out->where = ConvertTargetCondition(converter, node->whereClause, out.get());
  out->returning = converter.ConvertTargets(node->returningList);
  return out;
}

MergeWhen ConvertMergeWhen(Converter& converter, const ::MergeWhenClause* node) {
  MergeWhen out;
  out.matched = node->matched;
  out.condition = converter.OptionalExpression(node->condition);
  if (node->commandType == CMD_INSERT) {
    out.action = MergeAction::kInsert;
    out.columns = ConvertTargetColumns(converter, node->targetList);
    out.values = converter.Expressions(node->values);
    out.overriding = ConvertOverriding(node->override);
  } else if (node->commandType == CMD_UPDATE) {
    out.action = MergeAction::kUpdate;
    out.set = ConvertAssignments(converter, node->targetList);
  } else if (node->commandType == CMD_DELETE) {
    out.action = MergeAction::kDelete;
  }
  return out;
}

StatementPtr ConvertMergeStmt(Converter& converter, const ::MergeStmt* node) {
  if (node->withClause != nullptr && node->withClause->recursive) {
    Fail("42601", "WITH RECURSIVE is not supported for MERGE statement");
  }
  auto out = StartModify<MergeStmt>(converter, node);
  out->source = converter.ConvertFrom(node->sourceRelation);
  out->on = converter.Expression(node->joinCondition);
  ForEach<::MergeWhenClause>(node->mergeWhenClauses, [&](const ::MergeWhenClause* when) {
    out->whens.push_back(ConvertMergeWhen(converter, when));
  });
  return out;
}

StatementPtr ConvertCopyStmt(Converter& converter, const ::CopyStmt* node) {
  if (node->is_program) Unsupported("COPY with a program");
  if (node->filename != nullptr) Unsupported("COPY with a file on the server");
  auto out = std::make_unique<CopyStmt>();
  if (node->relation != nullptr) out->table = ConvertRelation(node->relation);
  if (node->query != nullptr) {
    if (Tag(node->query) == T_MergeStmt) Fail("0A000", "MERGE not supported in COPY");
    if (Tag(node->query) == T_SelectStmt && As<::SelectStmt>(node->query)->intoClause != nullptr) {
      Unsupported("COPY (SELECT INTO)");
    }
    out->query = converter.Convert(node->query);
  }
  out->columns = ConvertStrings(node->attlist);
  out->from = node->is_from;
  out->where = converter.OptionalExpression(node->whereClause);
  out->options = converter.ConvertOptions(node->options);
  return out;
}

StatementPtr ConvertSetConstraints(const ::ConstraintsSetStmt* node) {
  auto out = std::make_unique<SetConstraintsStmt>();
  ForEach<::RangeVar>(node->constraints,
                      [&](const ::RangeVar* name) { out->names.push_back(ConvertRelation(name)); });
  out->deferred = node->deferred;
  return out;
}

}  // namespace

StatementPtr Converter::ConvertDml(const ::Node* node) {
  switch (Tag(node)) {
    case T_InsertStmt:
      return ConvertInsertStmt(*this, As<::InsertStmt>(node));
    case T_UpdateStmt:
      return ConvertUpdateStmt(*this, As<::UpdateStmt>(node));
    case T_DeleteStmt:
      return ConvertDeleteStmt(*this, As<::DeleteStmt>(node));
    case T_MergeStmt:
      return ConvertMergeStmt(*this, As<::MergeStmt>(node));
    case T_CopyStmt:
      return ConvertCopyStmt(*this, As<::CopyStmt>(node));
    case T_ConstraintsSetStmt:
      return ConvertSetConstraints(As<::ConstraintsSetStmt>(node));
    default:
      return nullptr;
  }
}

}  // namespace borealis::parser
