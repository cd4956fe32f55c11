#include "writer-node/catalog/exclusion.h"

#include <algorithm>

#include "common/sql/coerce.h"
#include "common/sql/ranges/range.h"
#include "common/sql/session_context.h"
#include "writer-node/catalog/index_entries.h"

namespace borealis::catalog {
namespace {

// Passes the key and values of at most `limit` entries to `visit`, until that returns false. The
// lock on the group protects what is read, so a serializable transaction needs no READ.
template <typename Visit>
sql::SqlStatus VisitExclusionEntries(txn::Txn* txn, sql::EvalContext* eval, txn::ScanSpec spec,
                                     size_t limit, const Visit& visit) {
  spec.rows_max = static_cast<uint32_t>(std::min<size_t>(limit, 1024));
  while (true) {
    if (eval->session != nullptr) SQL_RETURN_IF_ERROR(eval->session->CheckCancel());
    SQL_ASSIGN_OR_RETURN_BASE(const txn::ScanPage page,
                              txn->Scan(spec, txn::ReadRecord::kByCaller));
    for (const txn::KeyValue& entry : page.rows) {
      sql::Row values;
      for (ByteReader in(entry.value); in.left() > 0;) {
        SQL_RETURN_IF_BASE_ERROR(sql::DecodeDatum(&in, &values.emplace_back()));
      }
      SQL_ASSIGN_OR_RETURN(const bool go_on, visit(entry.key, std::move(values)));
      if (!go_on || --limit == 0) return {};
    }
    if (!page.more) return {};
    (spec.reverse ? spec.end : spec.start) = page.resume;
  }
}

}  // namespace

sql::SqlResult<sql::ExprPtr> BindExclusionOperator(const TableDescriptor& table,
                                                   const IndexColumn& column) {
  const sql::Type type = table.KeyType(column);
  const std::string& op = column.excludes_with;
  SQL_ASSIGN_OR_RETURN(sql::ExprPtr test,
                       sql::BuildOperator(op, sql::MakeColumn(0, type), sql::MakeColumn(1, type)));
  if (op == "=" || op == "<>" || op == "&&" || op == "-|-") return test;
  const std::string name = sql::TypeName(type);
  return sql::SqlStatus("42809",
                        "operator " + op + "(" + name + "," + name + ") is not commutative")
      .WithDetail("Only commutative operators can be used in exclusion constraints.");
}

ExclusionIndex::ExclusionIndex(const TableCodec& codec, const IndexDescriptor& index)
    : codec_(codec), index_(index), key_(codec.index(index.id)) {
  for (size_t i = 0; i < index.columns.size(); ++i) {
    if (index.columns[i].excludes_with != "=") others_.push_back(i);
  }
  ordered_ = others_.empty();
  if (others_.size() != 1 || index.columns[others_[0]].excludes_with != "&&") return;
  ordered_ = sql::FindType(sql::BaseType(key_.columns()[others_[0]].type))->type_type == 'r';
}

bool ExclusionIndex::CanConflict(const sql::Row& values) const {
  if (std::ranges::any_of(values, &sql::Datum::is_null)) return false;
  return !ordered_ || others_.empty() || !sql::RangesOf(values[others_[0]]).empty();
}

Bytes ExclusionIndex::GroupKey(const sql::Row& values) const {
  Bytes key(key_.prefix());
  for (size_t i = 0; i < values.size(); ++i) {
    if (index_.columns[i].excludes_with != "=") continue;
    sql::EncodeKeyColumn(key_.columns()[i], values[i], &key);
  }
  return key;
}

Bytes ExclusionIndex::Position(const sql::Row& values) const {
  Bytes key = GroupKey(values);
  if (ordered_ && !others_.empty()) {
    sql::EncodeKeyColumn(key_.columns()[others_[0]], values[others_[0]], &key);
  }
  return key;
}

IndexEntry ExclusionIndex::Entry(const sql::Row& values, const sql::Datum* row) const {
  IndexEntry entry{Position(values), {}};
  codec_.primary().AppendColumns(row, &entry.key);
  for (const sql::Datum& value : values) sql::EncodeDatum(value, &entry.value);
  return entry;
}

// Requires rows of one group.
sql::SqlResult<bool> ExclusionIndex::Conflict(sql::EvalContext* eval, const sql::Row& a,
                                              const sql::Row& b) {
  for (size_t i = 0; i < others_.size(); ++i) {
    if (i == operators_.size()) {
      SQL_ASSIGN_OR_RETURN(sql::ExprPtr test,
                           BindExclusionOperator(codec_.table(), index_.columns[others_[i]]));
      operators_.push_back(std::move(test));
    }
    const sql::Datum pair[] = {a[others_[i]], b[others_[i]]};
    SQL_ASSIGN_OR_RETURN(const sql::Datum holds, sql::Eval(*operators_[i], *eval, pair));
    if (!holds.is_true()) return false;
  }
  return true;
}

sql::SqlResult<std::optional<sql::Row>> ExclusionIndex::FindRival(txn::Txn* txn,
                                                                  sql::EvalContext* eval,
                                                                  const sql::Row& values,
                                                                  bool stored,
                                                                  std::vector<Bytes>* row_keys) {
  std::optional<sql::Row> rival;
  bool own_is_missing = stored;
  const auto visit = [&](ByteView entry, sql::Row other) -> sql::SqlResult<bool> {
    if (other.size() != values.size()) return sql::InternalError("a damaged exclusion entry");
    const auto same = [&](size_t i) {
      return sql::NotDistinct(key_.columns()[i].type, values[i], other[i]);
    };
    const auto note_row = [&] {
      if (row_keys == nullptr) return;
      row_keys->emplace_back(codec_.primary().prefix()) += entry.substr(Position(other).size());
    };
    if (own_is_missing && std::ranges::all_of(others_, same)) {
      own_is_missing = false;
      note_row();
    } else if (!rival) {
      SQL_ASSIGN_OR_RETURN(const bool conflict, Conflict(eval, values, other));
      if (conflict) {
        note_row();
        rival = std::move(other);
      }
    }
    return !rival || own_is_missing;
  };
  const Bytes group = GroupKey(values), position = Position(values);
  SQL_RETURN_IF_ERROR(VisitExclusionEntries(txn, eval, {position, wire::PrefixEnd(group)},
                                            ordered_ ? 2 : SIZE_MAX, visit));
  if (own_is_missing) return std::optional<sql::Row>();
  if (!rival && position != group) {
    SQL_RETURN_IF_ERROR(VisitExclusionEntries(txn, eval, {group, position, true}, 1, visit));
  }
  return rival;
}

std::string ExclusionIndex::DescribeConflict(const sql::Row& values, const sql::Row& rival,
                                             std::string_view which,
                                             const sql::EvalContext& eval) const {
  return DescribeIndexValues(codec_.table(), index_, values, eval) + " conflicts with " +
         std::string(which) + "k" +
         DescribeIndexValues(codec_.table(), index_, rival, eval).substr(1) + ".";
}

}  // namespace borealis::catalog
