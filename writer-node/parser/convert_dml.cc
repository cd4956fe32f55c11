// Converts INSERT, UPDATE, DELETE and COPY.
#include "writer-node/parser/convert.h"

namespace borealis::parser {

std::vector<Target> Converter::ConvertSetClause(const ::List* list) {
  std::vector<Target> out;
  ForEach<::ResTarget>(list, [&](const ::ResTarget* target) {
    if (target->indirection != nullptr) {
      Unsupported("an assignment to a part of a column", target->location);
    }
    Target t;
    t.name = Text(target->name);
    t.location = target->location;
    if (Tag(target->val) != T_MultiAssignRef) {
      t.expr = Expression(target->val);
    } else {  // SET (a, b) = (1, 2) is the same as SET a = 1, b = 2
      auto* multi = As<::MultiAssignRef>(target->val);
      if (Tag(multi->source) != T_RowExpr) {
        Unsupported("UPDATE ... SET (columns) = (sub-select)", target->location);
      }
      auto* row = As<::RowExpr>(multi->source);
      if (Length(row->args) != multi->ncolumns) {
        Fail("42601", "number of columns does not match number of values", row->location);
      }
      t.expr = Expression(list_nth(row->args, multi->colno - 1));
    }
    out.push_back(std::move(t));
  });
  return out;
}

OnConflict Converter::ConvertOnConflict(const ::OnConflictClause* node) {
  OnConflict out;
  out.location = node->location;
  out.action =
      node->action == ONCONFLICT_NOTHING ? ConflictAction::kNothing : ConflictAction::kUpdate;
  if (const ::InferClause* infer = node->infer; infer != nullptr) {
    out.constraint = Text(infer->conname);
    out.target_where = OptionalExpression(infer->whereClause);
    ForEach<::IndexElem>(infer->indexElems, [&](const ::IndexElem* element) {
      if (element->expr != nullptr) Unsupported("an expression in ON CONFLICT", infer->location);
      if (element->collation != nullptr || element->opclass != nullptr) {
        Unsupported("COLLATE or an operator class in ON CONFLICT", infer->location);
      }
      out.columns.push_back({Text(element->name), infer->location});
    });
  }
  out.set = ConvertSetClause(node->targetList);
  out.where = OptionalExpression(node->whereClause);
  return out;
}

StatementPtr Converter::ConvertInsert(const ::InsertStmt* node) {
  auto out = std::make_unique<InsertStmt>();
  out->with = ConvertWith(node->withClause);
  out->table = ConvertRelation(node->relation);
  out->alias = ConvertAlias(node->relation->alias).name;
  ForEach<::ResTarget>(node->cols, [&](const ::ResTarget* column) {
    if (column->indirection != nullptr) {
      Unsupported("an assignment to a part of a column", column->location);
    }
    out->columns.push_back({Text(column->name), column->location});
  });
  if (node->selectStmt != nullptr) out->source = SelectOf(node->selectStmt);
  out->overriding =
      node->override == OVERRIDING_USER_VALUE
          ? Overriding::kUser
          : (node->override == OVERRIDING_SYSTEM_VALUE ? Overriding::kSystem : Overriding::kNone);
  if (node->onConflictClause != nullptr) {
    out->on_conflict = ConvertOnConflict(node->onConflictClause);
  }
  out->returning = ConvertTargets(node->returningList);
  return out;
}

StatementPtr Converter::ConvertUpdate(const ::UpdateStmt* node) {
  auto out = std::make_unique<UpdateStmt>();
  out->with = ConvertWith(node->withClause);
  out->table = ConvertRelation(node->relation);
  out->alias = ConvertAlias(node->relation->alias).name;
  out->set = ConvertSetClause(node->targetList);
  out->from = ConvertFromList(node->fromClause);
  out->where = OptionalExpression(node->whereClause);
  out->returning = ConvertTargets(node->returningList);
  return out;
}

StatementPtr Converter::ConvertDelete(const ::DeleteStmt* node) {
  auto out = std::make_unique<DeleteStmt>();
  out->with = ConvertWith(node->withClause);
  out->table = ConvertRelation(node->relation);
  out->alias = ConvertAlias(node->relation->alias).name;
  out->from = ConvertFromList(node->usingClause);
  out->where = OptionalExpression(node->whereClause);
  out->returning = ConvertTargets(node->returningList);
  return out;
}

StatementPtr Converter::ConvertCopy(const ::CopyStmt* node) {
  if (node->is_program) Unsupported("COPY with a program");
  if (node->filename != nullptr) Unsupported("COPY with a file on the server");
  auto out = std::make_unique<CopyStmt>();
  if (node->relation != nullptr) out->table = ConvertRelation(node->relation);
  if (node->query != nullptr) {
    if (Tag(node->query) != T_SelectStmt) Unsupported("COPY of a data-modifying statement");
    out->query = Convert(node->query);
  }
  out->columns = ConvertStrings(node->attlist);
  out->from = node->is_from;
  out->where = OptionalExpression(node->whereClause);
  out->options = ConvertOptions(node->options);
  return out;
}

StatementPtr Converter::ConvertDml(const ::Node* node) {
  switch (Tag(node)) {
    case T_InsertStmt:
      return ConvertInsert(As<::InsertStmt>(node));
    case T_UpdateStmt:
      return ConvertUpdate(As<::UpdateStmt>(node));
    case T_DeleteStmt:
      return ConvertDelete(As<::DeleteStmt>(node));
    case T_CopyStmt:
      return ConvertCopy(As<::CopyStmt>(node));
    default:
      return nullptr;
  }
}

}  // namespace borealis::parser
