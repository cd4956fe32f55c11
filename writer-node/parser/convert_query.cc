#include <algorithm>
#include <span>
#include <utility>

#include "writer-node/parser/convert_code.h"
#include "writer-node/parser/convert_expr.h"
#include "writer-node/parser/convert_publication.h"

namespace borealis::parser {
namespace {

GroupItem ConvertGroupItem(Converter& converter, const ::Node* node) {
  const Converter::Enter enter(&converter);
  GroupItem out;
  const ::List* items = nullptr;
  if (Tag(node) == T_GroupingSet) {
    const auto* set = As<::GroupingSet>(node);
    out.kind = set->kind == GROUPING_SET_ROLLUP ? GroupKind::kRollup
               : set->kind == GROUPING_SET_CUBE ? GroupKind::kCube
               : set->kind == GROUPING_SET_SETS ? GroupKind::kSets
                                                : GroupKind::kList;
    out.location = set->location;
    items = set->content;
  } else if (Tag(node) == T_RowExpr && As<::RowExpr>(node)->row_format == COERCE_IMPLICIT_CAST) {
    out.kind = GroupKind::kList;
    items = As<::RowExpr>(node)->args;
  } else {
    out.expr = converter.Expression(node);
  }
  ForEach<::Node>(
      items, [&](const ::Node* item) { out.items.push_back(ConvertGroupItem(converter, item)); });
  return out;
}

CommonTable ConvertCommonTable(Converter& converter, const ::CommonTableExpr* cte) {
  CommonTable out;
  out.name = Text(cte->ctename);
  out.columns = ConvertStrings(cte->aliascolnames);
  out.location = cte->location;
  if (cte->ctematerialized == CTEMaterializeAlways) out.materialized = Materialized::kAlways;
  if (cte->ctematerialized == CTEMaterializeNever) out.materialized = Materialized::kNever;
  if (Tag(cte->ctequery) == T_SelectStmt) {
    out.statement = converter.SelectOf(cte->ctequery);
  } else if (Tag(cte->ctequery) == T_MergeStmt) {
    Fail("0A000", "MERGE not supported in WITH query", cte->location);
  } else {
    const Converter::Enter enter(&converter, 9);
    out.statement = converter.ConvertDml(cte->ctequery);
  }
  if (const ::CTESearchClause* search = cte->search_clause) {
    out.search = SearchClause{search->search_breadth_first, ConvertStrings(search->search_col_list),
                              Text(search->search_seq_column), search->location};
  }
  if (const ::CTECycleClause* cycle = cte->cycle_clause) {
    out.cycle = CycleClause{ConvertStrings(cycle->cycle_col_list),
                            Text(cycle->cycle_mark_column),
                            converter.Expression(cycle->cycle_mark_value),
                            converter.Expression(cycle->cycle_mark_default),
                            Text(cycle->cycle_path_column),
                            cycle->location};
  }
  return out;
}

SelectPtr BalancedUnion(Converter& converter, std::span<const ::SelectStmt* const> terms,
                        bool all) {
  if (terms.size() == 1) return converter.ConvertSelect(terms[0]);
  const Converter::Enter enter(&converter, 3);
  auto out = std::make_unique<SelectStmt>();
  out->op = SetOp::kUnion;
  out->all = all;
  out->left = BalancedUnion(converter, terms.first(terms.size() / 2), all);
  out->right = BalancedUnion(converter, terms.subspan(terms.size() / 2), all);
  return out;
}

// The grammar nests a chain of UNIONs to the left. UNION is associative, so a chain that would be
// too deep becomes a balanced tree.
SelectPtr ConvertLeftSide(Converter& converter, const ::SelectStmt* node) {
  constexpr size_t kChainedTermsMax = 64;
  const auto continues = [&](const ::SelectStmt* part) {
    return part->op == SETOP_UNION && part->all == node->all && part->withClause == nullptr &&
           part->sortClause == nullptr && part->limitCount == nullptr &&
           part->limitOffset == nullptr && part->lockingClause == nullptr;
  };
  std::vector<const ::SelectStmt*> terms;
  const ::SelectStmt* first = node->larg;
  for (; continues(first); first = first->larg) terms.push_back(first->rarg);
  if (terms.size() < kChainedTermsMax) return converter.ConvertSelect(node->larg);
  terms.push_back(first);
  std::reverse(terms.begin(), terms.end());
  return BalancedUnion(converter, terms, node->all);
}

ExplainFormat ExplainFormatOf(const ::DefElem* option) {
  const std::string format = ValueText(option->arg).value_or("");
  if (format == "text") return ExplainFormat::kText;
  if (format == "json") return ExplainFormat::kJson;
  if (format == "yaml") return ExplainFormat::kYaml;
  if (format == "xml") return ExplainFormat::kXml;
  Fail("22023", "unrecognized value for EXPLAIN option \"format\": \"" + format + "\"",
       option->location);
}

}  // namespace

RelationName ConvertRelation(const ::RangeVar* node) {
  RelationName out{Text(node->catalogname), Text(node->schemaname), Text(node->relname),
                   node->location};
  out.temporary = node->relpersistence == RELPERSISTENCE_TEMP;
  out.unlogged = node->relpersistence == RELPERSISTENCE_UNLOGGED;
  out.only = !node->inh;
  return out;
}

Alias ConvertAlias(const ::Alias* node) {
  Alias out;
  if (node == nullptr) return out;
  out.name = Text(node->aliasname);
  out.columns = ConvertStrings(node->colnames);
  return out;
}

SelectPtr Converter::SelectOf(const void* node) {
  if (node == nullptr || Tag(node) != T_SelectStmt) Unsupported("this kind of sub-select");
  Enter enter(this, 6);
  return ConvertSelect(As<::SelectStmt>(node));
}

std::vector<CommonTable> Converter::ConvertWith(const ::WithClause* node) {
  std::vector<CommonTable> out;
  if (node == nullptr) return out;
  ForEach<::CommonTableExpr>(node->ctes, [&](const ::CommonTableExpr* cte) {
    out.push_back(ConvertCommonTable(*this, cte));
    out.back().recursive = node->recursive;
  });
  return out;
}

std::vector<Target> Converter::ConvertTargets(const ::List* list) {
  std::vector<Target> out;
  out.reserve(Length(list));
  ForEach<::ResTarget>(list, [&](const ::ResTarget* target) {
    if (target->indirection != nullptr) Unsupported("a composite column", target->location);
    Target t;
    t.name = Text(target->name);
    t.location = target->location;
    t.expr = Expression(target->val);
    out.push_back(std::move(t));
  });
  return out;
}

SelectPtr Converter::ConvertSelect(const ::SelectStmt* node) {
  Enter enter(this, 3);
  auto out = std::make_unique<SelectStmt>();
  out->with = ConvertWith(node->withClause);
  if (node->op == SETOP_NONE) {
    ConvertPlainSelect(node, out.get());
  } else {
    out->op = node->op == SETOP_UNION
                  ? SetOp::kUnion
                  : (node->op == SETOP_INTERSECT ? SetOp::kIntersect : SetOp::kExcept);
    out->all = node->all;
    out->left = ConvertLeftSide(*this, node);
    out->right = ConvertSelect(node->rarg);
  }
  ForEach<::SortBy>(node->sortClause,
                    [&](const ::SortBy* s) { out->order_by.push_back(ConvertSort(s)); });
  out->limit = OptionalExpression(node->limitCount);
  out->offset = OptionalExpression(node->limitOffset);
  out->with_ties = static_cast<int>(node->limitOption) == kLibraryLimitWithTies;
  ForEach<::LockingClause>(node->lockingClause, [&](const ::LockingClause* lock) {
    LockingClause clause;
    switch (lock->strength) {
      case LCS_FORKEYSHARE:
        clause.strength = LockStrength::kKeyShare;
        break;
      case LCS_FORSHARE:
        clause.strength = LockStrength::kShare;
        break;
      case LCS_FORNOKEYUPDATE:
        clause.strength = LockStrength::kNoKeyUpdate;
        break;
      default:
        clause.strength = LockStrength::kUpdate;
    }
    clause.wait = lock->waitPolicy == LockWaitSkip
                      ? LockWait::kSkip
                      : (lock->waitPolicy == LockWaitError ? LockWait::kError : LockWait::kBlock);
    ForEach<::RangeVar>(lock->lockedRels, [&](const ::RangeVar* rel) {
      clause.tables.push_back(ConvertRelation(rel));
    });
    out->locking.push_back(std::move(clause));
  });
  return out;
}

void Converter::ConvertPlainSelect(const ::SelectStmt* node, SelectStmt* out) {
  if (node->intoClause != nullptr && node->intoClause != select_into) {
    Fail("42601", "SELECT ... INTO is not allowed here", node->intoClause->rel->location);
  }
  ForEach<::List>(node->valuesLists,
                  [&](const ::List* row) { out->values.push_back(Expressions(row)); });
  if (node->distinctClause != nullptr) {
    out->distinct = true;
    if (linitial(node->distinctClause) != nullptr) {
      out->distinct_on = Expressions(node->distinctClause);
    }
  }
  out->targets = ConvertTargets(node->targetList);
  out->from = ConvertFromList(node->fromClause);
  out->where = OptionalExpression(node->whereClause);
  out->group_distinct = node->groupDistinct;
  ForEach<::Node>(node->groupClause, [&](const ::Node* item) {
    out->group_by.push_back(ConvertGroupItem(*this, item));
  });
  out->having = OptionalExpression(node->havingClause);
  ForEach<::WindowDef>(node->windowClause, [&](const ::WindowDef* window) {
    out->windows.push_back(ConvertWindow(*this, window));
  });
}

std::vector<FromPtr> Converter::ConvertFromList(const ::List* list) {
  std::vector<FromPtr> out;
  ForEach<::Node>(list, [&](const ::Node* node) { out.push_back(ConvertFrom(node)); });
  return out;
}

FromPtr Converter::ConvertFrom(const ::Node* node) {
  Enter enter(this);
  switch (Tag(node)) {
    case T_RangeVar: {
      auto* var = As<::RangeVar>(node);
      auto out = std::make_unique<FromTable>(var->location);
      out->table = ConvertRelation(var);
      out->alias = ConvertAlias(var->alias);
      return out;
    }
    case T_RangeSubselect: {
      auto* sub = As<::RangeSubselect>(node);
      auto out = std::make_unique<FromSubquery>(-1);
      out->select = SelectOf(sub->subquery);
      out->lateral = sub->lateral;
      out->alias = ConvertAlias(sub->alias);
      return out;
    }
    case T_RangeFunction:
      return ConvertRangeFunction(As<::RangeFunction>(node));
    case T_JoinExpr:
      return ConvertJoin(As<::JoinExpr>(node));
    case T_RangeTableSample: {
      auto* sample = As<::RangeTableSample>(node);
      FromPtr out = ConvertFrom(sample->relation);
      static_cast<FromTable&>(*out).sample =
          TableSample{ConvertName(sample->method), Expressions(sample->args),
                      OptionalExpression(sample->repeatable), sample->location};
      return out;
    }
    case T_RangeTableFunc:
      Unsupported("XMLTABLE", As<::RangeTableFunc>(node)->location);
    default:
      Unsupported("this kind of FROM item");
  }
}

FromPtr Converter::ConvertRangeFunction(const ::RangeFunction* node) {
  auto out = std::make_unique<FromFunction>(-1);
  const auto define_columns = [&](const ::List* columns) {
    ForEach<::ColumnDef>(columns, [&](const ::ColumnDef* column) {
      out->functions.back().column_definitions.push_back(
          {Text(column->colname), ConvertType(column->typeName)});
    });
  };
  ForEach<::List>(node->functions, [&](const ::List* pair) {  // a call and its column definitions
    out->functions.push_back({Expression(linitial(pair)), {}});
    define_columns(As<::List>(lsecond(pair)));
  });
  out->location = out->functions[0].function->location;
  if (node->coldeflist != nullptr) {
    const char* problem = nullptr;
    if (node->ordinality) problem = "WITH ORDINALITY cannot be used with a column definition list";
    if (out->functions.size() > 1) {
      problem = "ROWS FROM() with multiple functions cannot have a column definition list";
    } else if (!out->functions[0].column_definitions.empty()) {
      problem = "multiple column definition lists are not allowed for the same function";
    }
    if (problem != nullptr) Fail("42601", problem, out->location);
    define_columns(node->coldeflist);
  }
  out->lateral = node->lateral;
  out->ordinality = node->ordinality;
  out->alias = ConvertAlias(node->alias);
  return out;
}

FromPtr Converter::ConvertJoin(const ::JoinExpr* node) {
  auto out = std::make_unique<FromJoin>(-1);
  switch (node->jointype) {
    case JOIN_INNER:
      out->type = JoinType::kInner;
      break;
    case JOIN_LEFT:
      out->type = JoinType::kLeft;
      break;
    case JOIN_RIGHT:
      out->type = JoinType::kRight;
      break;
    case JOIN_FULL:
      out->type = JoinType::kFull;
      break;
    default:
      Unsupported("this kind of join");
  }
  out->natural = node->isNatural;
  out->left = ConvertFrom(node->larg);
  out->right = ConvertFrom(node->rarg);
  out->using_columns = ConvertStrings(node->usingClause);
  out->using_alias = ConvertAlias(node->join_using_alias).name;
  out->on = OptionalExpression(node->quals);
  out->alias = ConvertAlias(node->alias);
  return out;
}

StatementPtr Converter::Convert(const ::Node* node) {
  Enter enter(this);
  if (Tag(node) == T_SelectStmt) {
    const ::SelectStmt* first = As<::SelectStmt>(node);
    while (first->op != SETOP_NONE) first = first->larg;
    if (first->intoClause == nullptr) return ConvertSelect(As<::SelectStmt>(node));
    select_into = first->intoClause;
  }
  if (StatementPtr dml = ConvertDml(node)) return dml;
  if (StatementPtr code = ConvertCodeStatement(*this, node)) return code;
  if (StatementPtr publication = ConvertPublicationStatement(*this, node)) return publication;
  if (StatementPtr ddl = ConvertDdl(node)) return ddl;
  return ConvertUtility(node);
}

StatementPtr Converter::ConvertExplain(const ::ExplainStmt* node) {
  auto out = std::make_unique<ExplainStmt>();
  std::optional<bool> timing, summary;
  ForEach<::DefElem>(node->options, [&](const ::DefElem* option) {
    const std::string name = Text(option->defname);
    if (name == "analyze") {
      out->analyze = BooleanOption(option);
    } else if (name == "verbose") {
      out->verbose = BooleanOption(option);
    } else if (name == "costs") {
      out->costs = BooleanOption(option);
    } else if (name == "timing") {
      timing = BooleanOption(option);
    } else if (name == "summary") {
      summary = BooleanOption(option);
    } else if (name == "format") {
      out->format = ExplainFormatOf(option);
    } else if (name == "buffers") {
      out->buffers = BooleanOption(option);
    } else if (name == "settings" || name == "wal") {
      if (BooleanOption(option)) Unsupported("EXPLAIN (" + name + ")", option->location);
    } else {
      Fail("42601", "unrecognized EXPLAIN option \"" + name + "\"", option->location);
    }
  });
  out->timing = timing.value_or(out->analyze);
  out->summary = summary.value_or(out->analyze);
  if (out->timing && !out->analyze) Fail("22023", "EXPLAIN option TIMING requires ANALYZE");
  out->statement = Convert(node->query);
  return out;
}

}  // namespace borealis::parser
