// The pass over the rows, and the checks that concern one row or its parents.
#include "writer-node/session/check/table_checker.h"

#include <algorithm>
#include <array>

#include "common/sql/io.h"
#include "common/sql/user_types.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/reference_key.h"
#include "writer-node/executor/row_store.h"
#include "writer-node/session/check/value_fit.h"

namespace borealis::session {
namespace {

using sql::SqlStatus;

constexpr size_t kParentsAtOnce = 512;
constexpr size_t kValueBytesShown = 256;

// Returns whether all values of the type must satisfy the checks of its domains.
bool HasOnlyValidatedChecks(const catalog::CatalogSnapshot& catalog, const sql::Type& type) {
  for (const sql::Type* each = &type; each->definition != nullptr && each->definition->is_domain();
       each = &each->definition->base) {
    const catalog::TypePtr domain = catalog.FindTypeByOid(each->oid);
    if (domain != nullptr && !std::ranges::all_of(domain->checks, &catalog::DomainCheck::validated))
      return false;
  }
  return true;
}

}  // namespace

std::string_view ProblemName(ProblemKind kind) {
  constexpr std::array<std::string_view, 12> kNames = {
      "unreadable_row", "misplaced_row", "invalid_value",   "not_null",
      "check",          "generated",     "partition_bound", "foreign_key",
      "unique",         "exclusion",     "missing_entry",   "stray_entry"};
  return kNames.at(static_cast<size_t>(kind));
}

TableChecker::TableChecker(const executor::ExecContext& context, const binder::TableRules& rules,
                           const ProblemSink& sink)
    : context_(context),
      rules_(rules),
      table_(*rules.table),
      sink_(sink),
      codec_(table_),
      decoder_(catalog::RowColumnsOf(table_)),
      row_(table_.columns.size()),
      expected_(context.space, context.work_mem),
      seen_(context.space, context.work_mem) {
  eval_.session = context.session;
  eval_.extra_float_digits = context.extra_float_digits;
}

// An index that is being built lacks entries until the commit that makes it public.
SqlStatus TableChecker::CheckAll() {
  with_constraints_ = true;
  for (size_t i = 0; i < table_.secondary.size(); ++i) {
    const catalog::IndexDescriptor& index = table_.secondary[i];
    if (index.state == catalog::IndexState::kPublic && IsStored(index)) indexes_.push_back(i);
  }
  return Run();
}

SqlStatus TableChecker::CheckOneIndex(IndexId index) {
  for (size_t i = 0; i < table_.secondary.size(); ++i) {
    if (table_.secondary[i].id == index) indexes_.push_back(i);
  }
  return Run();
}

SqlStatus TableChecker::Run() {
  SQL_RETURN_IF_ERROR(Scan(codec_.primary().prefix(), [&](const auto& stored) -> SqlStatus {
    SQL_ASSIGN_OR_RETURN(const bool usable, ReadRow(stored));
    if (!usable) {
      seen_.Put(row_key_, {});
      return executor::SpillError(seen_.Spill());
    }
    if (with_constraints_) {
      SQL_RETURN_IF_ERROR(CheckColumns());
      SQL_RETURN_IF_ERROR(CheckExpressions());
      for (const auto& rule : rules_.outbound) SQL_RETURN_IF_ERROR(NoteReference(rule));
    }
    for (const size_t position : indexes_) SQL_RETURN_IF_ERROR(NoteEntries(position));
    return {};
  }));
  SQL_RETURN_IF_ERROR(LookUpParents());
  for (const size_t position : indexes_) {
    SQL_RETURN_IF_ERROR(CompareIndex(table_.secondary[position]));
  }
  return {};
}

// Sound tables give the same answer at every snapshot, so no read needs to be certified.
SqlStatus TableChecker::Scan(ByteView prefix, const EntryVisitor& visit) {
  txn::ScanSpec spec{Bytes(prefix), wire::PrefixEnd(prefix)};
  while (true) {
    SQL_RETURN_IF_ERROR(context_.session->CheckCancel());
    const Result<txn::ScanPage> page = context_.txn->Scan(spec, txn::ReadRecord::kByCaller);
    SQL_RETURN_IF_ERROR(executor::FromTxn(page.status(), *context_.txn, context_.snapshot.get()));
    for (const txn::KeyValue& stored : page->rows) {
      SQL_RETURN_IF_ERROR(context_.session->CheckCancel());
      SQL_RETURN_IF_ERROR(visit(stored));
    }
    if (!page->more) return {};
    spec.start = page->resume;
  }
}

SqlStatus TableChecker::Report(ProblemKind kind, std::string object, ByteView row_key,
                               std::string detail) {
  return sink_({kind, std::move(object),
                row_key.empty() ? "" : executor::DescribeKey(table_, table_.primary.id, row_key),
                std::move(detail)});
}

SqlStatus TableChecker::ReportFailure(ProblemKind kind, std::string object, SqlStatus error) {
  // Data exceptions, violated constraints, PL/pgSQL's RAISE, and a key that is too long.
  const std::string_view code = error.sqlstate();
  const bool of_row =
      code.starts_with("22") || code.starts_with("23") || code.starts_with("P0") || code == "54000";
  return of_row ? Report(kind, std::move(object), row_key_, error.message()) : std::move(error);
}

sql::SqlResult<bool> TableChecker::ReadRow(const txn::KeyValue& stored) {
  row_key_ = stored.key;
  if (const Status decoded = decoder_.Decode(stored.value, row_.data()); !decoded.ok()) {
    SQL_RETURN_IF_ERROR(Report(ProblemKind::kUnreadableRow, "", row_key_, decoded.message()));
    return false;
  }
  bool usable = true;
  for (size_t i = 0; i < row_.size(); ++i) {
    const catalog::ColumnDescriptor& column = table_.columns[i];
    std::string why = WhyValueDoesNotFit(column.type(), row_[i]);
    if (why.empty()) continue;
    SQL_RETURN_IF_ERROR(Report(ProblemKind::kInvalidValue, column.name, row_key_, std::move(why)));
    usable = false;
  }
  if (!usable) return false;
  const Bytes own_key = codec_.PrimaryKey(row_.data());
  if (own_key == row_key_) return true;
  SQL_RETURN_IF_ERROR(Report(ProblemKind::kMisplacedRow, table_.primary.name, row_key_,
                             "the row's columns have the key " +
                                 executor::DescribeKey(table_, table_.primary.id, own_key)));
  return false;
}

SqlStatus TableChecker::CheckColumns() {
  for (size_t i = 0; i < row_.size(); ++i) {
    const catalog::ColumnDescriptor& column = table_.columns[i];
    if (column.not_null && row_[i].is_null()) {
      SQL_RETURN_IF_ERROR(
          Report(ProblemKind::kNotNull, column.name, row_key_, "the value is null"));
    }
    if (column.link == nullptr || !HasOnlyValidatedChecks(*context_.snapshot, *column.link))
      continue;
    SqlStatus valid = sql::CheckDomain(*column.link, row_[i], {context_.session});
    if (valid.ok()) continue;
    SQL_RETURN_IF_ERROR(ReportFailure(ProblemKind::kInvalidValue, column.name, std::move(valid)));
  }
  return {};
}

SqlStatus TableChecker::CheckExpressions() {
  const auto judge = [this](ProblemKind kind, const std::string& object,
                            const sql::SqlResult<bool>& holds, const char* otherwise) {
    if (!holds.ok()) return ReportFailure(kind, object, holds.status());
    return *holds ? SqlStatus() : Report(kind, object, row_key_, otherwise);
  };
  const auto satisfies = [this](const sql::Expr& condition) -> sql::SqlResult<bool> {
    SQL_ASSIGN_OR_RETURN(const sql::Datum holds, sql::Eval(condition, eval_, row_));
    return holds.is_null() || holds.is_true();
  };
  const auto yields = [this](const sql::Expr& expr,
                             const sql::Datum& stored) -> sql::SqlResult<bool> {
    SQL_ASSIGN_OR_RETURN(const sql::Datum value, sql::Eval(expr, eval_, row_));
    return sql::Identical(value, stored);
  };
  for (const auto& [name, condition] : rules_.checks) {
    if (!table_.FindConstraint(name)->validated) continue;
    SQL_RETURN_IF_ERROR(
        judge(ProblemKind::kCheck, name, satisfies(*condition), "the condition is false"));
  }
  for (const auto& [position, expr] : rules_.generated) {
    SQL_RETURN_IF_ERROR(judge(ProblemKind::kGenerated, table_.columns[position].name,
                              yields(*expr, row_[position]),
                              "the expression gives another value than the stored one"));
  }
  return judge(ProblemKind::kPartitionBound, "", binder::IsWithinBounds(rules_.bounds, eval_, row_),
               "the row is outside the bounds of its partition");
}

SqlStatus TableChecker::NoteReference(const binder::ForeignKeyRule& rule) {
  const catalog::ConstraintDescriptor& key = *rule.constraint;
  if (!key.validated) return {};
  const catalog::TableDescriptor& parent = *rule.parent;
  sql::Row values;  // in the parent's types; one that it cannot have is left out
  std::string shown;
  size_t nulls = 0;
  for (size_t i = 0; i < key.columns.size(); ++i) {
    const auto position = static_cast<size_t>(table_.ColumnPosition(key.columns[i]));
    const sql::Type type = table_.columns[position].type();
    nulls += row_[position].is_null() ? 1 : 0;
    shown += i > 0 ? ", " : "";
    shown += sql::ClipUtf8(sql::ToText(type, row_[position]), kValueBytesShown);
    auto value =
        catalog::AsKeyOf(type, row_[position], parent.FindColumn(key.ref_columns[i])->type());
    if (value) values.push_back(*std::move(value));
  }
  if (nulls > 0) {
    if (!key.match_full || nulls == key.columns.size()) return {};
    return Report(ProblemKind::kForeignKey, key.name, row_key_,
                  "MATCH FULL does not allow mixing of null and nonnull key values");
  }
  std::string missing = "(" + shown + ") is not present in table \"" + parent.name + "\"";
  std::optional<catalog::IndexRef> index;
  if (values.size() == key.columns.size()) {
    index = parent.is_partitioned()
                ? catalog::RouteReference(*context_.snapshot, parent, key, values)
                : catalog::IndexRef{rule.parent, key.index};
  }
  if (!index) return Report(ProblemKind::kForeignKey, key.name, row_key_, std::move(missing));
  sql::Row ordered;
  for (const catalog::IndexColumn& part : parent.FindIndex(key.index)->columns) {
    const auto at = std::ranges::find(key.ref_columns, part.column) - key.ref_columns.begin();
    ordered.push_back(values[static_cast<size_t>(at)]);
  }
  const catalog::TableDescriptor& holder = *index->table;
  Bytes entry =
      parent_codecs_.try_emplace({holder.id, index->index}, holder, *holder.FindIndex(index->index))
          .first->second.KeyOfValues(ordered);
  if (entry.size() > wire::kKeyBytesMax) {
    return Report(ProblemKind::kForeignKey, key.name, row_key_, std::move(missing));
  }
  parent_keys_.push_back(std::move(entry));
  references_.push_back({key.name, row_key_, std::move(missing)});
  return references_.size() < kParentsAtOnce ? SqlStatus() : LookUpParents();
}

SqlStatus TableChecker::LookUpParents() {
  if (references_.empty()) return {};
  const auto found = context_.txn->Exist(parent_keys_, txn::ReadRecord::kByCaller);
  SQL_RETURN_IF_ERROR(executor::FromTxn(found.status(), *context_.txn, context_.snapshot.get()));
  for (size_t i = 0; i < references_.size(); ++i) {
    if ((*found)[i]) continue;
    const Reference& reference = references_[i];
    SQL_RETURN_IF_ERROR(Report(ProblemKind::kForeignKey, reference.constraint, reference.row_key,
                               reference.if_missing));
  }
  parent_keys_.clear();
  references_.clear();
  return {};
}

}  // namespace borealis::session
