#include "writer-node/binder/binder.h"

#include <algorithm>

#include "writer-node/binder/bind_expr.h"
#include "writer-node/binder/bind_modify.h"
#include "writer-node/binder/bind_query.h"
#include "writer-node/binder/current_of.h"
#include "writer-node/binder/guard.h"
#include "writer-node/catalog/view_definition.h"
#include "writer-node/parser/parser.h"

namespace borealis::binder {

std::vector<std::string> EffectivePath(const std::vector<std::string>& search_path,
                                       const std::string& temp_schema) {
  const auto named = [&](const std::string& schema) {
    return std::find(search_path.begin(), search_path.end(), schema) != search_path.end();
  };
  std::vector<std::string> out;
  if (!temp_schema.empty() && !named("pg_temp") && !named(temp_schema)) out.push_back(temp_schema);
  if (!named("pg_catalog")) out.push_back("pg_catalog");
  for (const std::string& schema : search_path) {
    out.push_back(schema == "pg_temp" && !temp_schema.empty() ? temp_schema : schema);
  }
  return out;
}

void Fail(std::string_view sqlstate, std::string message, int location, std::string hint,
          std::string detail) {
  BindFailure failure{sql::SqlStatus(sqlstate, std::move(message)), location};
  if (!hint.empty()) failure.status.set_hint(std::move(hint));
  if (!detail.empty()) failure.status.set_detail(std::move(detail));
  throw failure;
}

void Unsupported(std::string_view feature, int location) {
  Fail("0A000", std::string(feature) + " is not supported", location);
}

void Rethrow(sql::SqlStatus status, int location) {
  throw BindFailure{std::move(status), location};
}

const char* ClauseName(Clause clause) {
  switch (clause) {
    case Clause::kSelect:
      return "SELECT";
    case Clause::kWhere:
      return "WHERE";
    case Clause::kOn:
      return "JOIN/ON";
    case Clause::kGroupBy:
      return "GROUP BY";
    case Clause::kHaving:
      return "HAVING";
    case Clause::kOrderBy:
      return "ORDER BY";
    case Clause::kLimit:
      return "LIMIT";
    case Clause::kOffset:
      return "OFFSET";
    case Clause::kValues:
      return "VALUES";
    case Clause::kReturning:
      return "RETURNING";
    case Clause::kSet:
      return "UPDATE";
    case Clause::kFunctionArgs:
      return "functions in FROM";
    case Clause::kCheck:
      return "check constraints";
    case Clause::kDefault:
      return "DEFAULT expressions";
    case Clause::kFilter:
      return "FILTER";
    case Clause::kAggregateArgs:
      return "aggregate functions";
    case Clause::kExecute:
      return "EXECUTE parameters";
    case Clause::kIndex:
      return "index expressions";
    case Clause::kIndexPredicate:
      return "index predicates";
    case Clause::kGenerated:
      return "column generation expressions";
    case Clause::kDomainCheck:
      return "check constraints";
    case Clause::kAlterUsing:
      return "transform expressions";
    case Clause::kCopyWhere:
      return "COPY FROM WHERE conditions";
    case Clause::kMergeWhen:
      return "MERGE WHEN conditions";
    case Clause::kWindowDefinition:
    case Clause::kWindowFrame:
      return "window definitions";
    case Clause::kTriggerWhen:
      return "trigger WHEN conditions";
    case Clause::kPolicy:
      return "policy expressions";
    case Clause::kCallArgs:
      return "CALL arguments";
    case Clause::kWindowArgs:
      return "window functions";
  }
  return "";
}

Binder::Binder(const BindOptions& options)
    : options_(options),
      catalog_(*options.catalog),
      path_(EffectivePath(options.search_path, options.temp_schema)),
      out_(std::make_unique<Statement>()),
      typer_([this](uint32_t param, sql::TypeOid type) -> sql::SqlStatus {
        if (param_types_.size() <= param) param_types_.resize(param + 1, sql::oid::kUnknown);
        sql::TypeOid& known = param_types_[param];
        if (known == sql::oid::kUnknown) known = type;
        if (known == type) return {};
        return sql::SqlStatus("42P08", "inconsistent types deduced for parameter $" +
                                           std::to_string(param + 1))
            .WithDetail(sql::FormatType(known) + " versus " + sql::FormatType(type));
      }) {
  for (uint32_t type : options.param_types) {
    param_types_.push_back(type == 0 ? sql::oid::kUnknown : type);
  }
  out_->search_path = options.search_path;
  out_->catalog = options.catalog;
  out_->code.routines_digest = catalog_.routines_digest();
}

void Binder::NoteType(sql::TypeOid type, int location) {
  if (type < catalog::kFirstUserOid) return;
  if (std::find(out_->types.begin(), out_->types.end(), type) == out_->types.end()) {
    out_->types.push_back(type);
    AddRowTypeLock(catalog_, type, &locks_);
  }
  if (location >= 0 && view_ == nullptr && stored_expressions_ == 0) named_types_[location] = type;
}

sql::TypeOid Binder::PinnedType(int location) const {
  if (view_ == nullptr || stored_expressions_ > 0) return 0;
  for (const catalog::PinnedType& type : view_->types) {
    if (static_cast<int>(type.offset) == location) return type.oid;
  }
  return 0;
}

void Binder::NoteReads() {
  if (reads_.empty()) return;
  std::set<int> used;
  CollectColumns(out_.get(), &used);
  for (const RelationRead& read : reads_) {
    RequiredPrivilege needed{read.table->oid, read.role, kNeedsSelect};
    for (size_t i = 0; i < read.column_ids.size(); ++i) {
      const catalog::ColumnDescriptor& column = read.table->columns[i];
      if (used.count(read.column_ids[i]) > 0 && !column.hidden) needed.columns.push_back(column.id);
    }
    if (read.in_from || !needed.columns.empty()) out_->privileges.push_back(std::move(needed));
  }
}

void Binder::BindStatement(const parser::Statement& statement) {
  if (statement.kind == parser::StatementKind::kSelect) {
    out_->select = BindSelect(static_cast<const parser::SelectStmt&>(statement), nullptr, false);
  } else {
    out_->modify = BindModify(*this, statement, nullptr);
  }
}

std::unique_ptr<Statement> Binder::Finish() {
  for (sql::TypeOid type : param_types_) {
    out_->param_types.push_back(
        TypeOfOid(*this, type == sql::oid::kUnknown ? sql::oid::kText : type));
  }
  InlineCommonTables(*this);
  NoteReads();
  if (options_.of_cursor) AddCursorKeys(out_.get());  // they need no privilege
  out_->calls_volatile = volatile_calls_ > 0;
  out_->locks = locks_;
  return std::move(out_);
}

sql::SqlResult<std::unique_ptr<Statement>> Bind(const parser::Statement& statement,
                                                const BindOptions& options) {
  return GuardAndLock<std::unique_ptr<Statement>>(options, [&](Binder& binder) {
    binder.BindStatement(statement);
    return binder.Finish();
  });
}

sql::SqlResult<ExprPtr> BindConstant(const parser::Expr& expr, const sql::Type& target,
                                     const BindOptions& options) {
  return Guard<ExprPtr>(options, [&] {
    Binder binder(options);
    Scope scope(nullptr);
    ExprPtr out = binder.BindExpr(expr, &scope, Clause::kExecute);
    if (target.oid == 0) return binder.ResolveUnknown(std::move(out));
    const int location = out->location;
    return Check(sql::Coerce(std::move(out), target, sql::CastContext::kAssignment), location);
  });
}

sql::SqlResult<std::vector<uint32_t>> BindTypeNames(const std::vector<parser::TypeName>& types,
                                                    const BindOptions& options) {
  return Guard<std::vector<uint32_t>>(options, [&] {
    Binder binder(options);
    std::vector<uint32_t> out;
    for (const parser::TypeName& type : types) out.push_back(binder.ResolveType(type).oid);
    return out;
  });
}

}  // namespace borealis::binder
