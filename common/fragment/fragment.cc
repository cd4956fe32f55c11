#include "common/fragment/fragment.h"

#include <algorithm>
#include <utility>

#include "common/fragment/costly_calls.h"
#include "common/fragment/portable.h"
#include "common/sql/functions.h"

namespace borealis::fragment {
namespace {

using sql::ExprKind;

// A node's kind is written as its position here, so this list may only grow.
constexpr ExprKind kWrittenKinds[] = {
    ExprKind::kConst,    ExprKind::kColumn, ExprKind::kCall,     ExprKind::kAnd,
    ExprKind::kOr,       ExprKind::kNot,    ExprKind::kIsNull,   ExprKind::kBooleanTest,
    ExprKind::kDistinct, ExprKind::kCase,   ExprKind::kCoalesce, ExprKind::kNullIf,
    ExprKind::kGreatest, ExprKind::kLeast,  ExprKind::kInList,   ExprKind::kRelabel,
    ExprKind::kIoCast};
constexpr size_t kColumnsMax = 2048, kCallsMax = 256, kRestKeysMax = 1024;
constexpr uint8_t kAggregatesFlag = 1, kUnicodeFlag = 2, kJoinsFlag = 4;
constexpr uint8_t kDescendingFlag = 1, kNullsFirstFlag = 2;

void PutExpr(const sql::Expr& node, Bytes* out) {
  PutU8(out, static_cast<uint8_t>(std::ranges::find(kWrittenKinds, node.kind) - kWrittenKinds));
  if (node.kind == ExprKind::kColumn) return PutVarint(out, node.slot);
  PutU32(out, node.type.oid);
  if (node.kind == ExprKind::kConst) return sql::EncodeDatum(node.value, out);
  PutU8(out, static_cast<uint8_t>(static_cast<int>(node.test) * 2 + (node.negated ? 1 : 0)));
  PutU32(out, node.function == nullptr ? 0 : node.function->oid);
  PutVarint(out, node.args.size());
  for (const sql::ExprPtr& arg : node.args) PutExpr(*arg, out);
}

void PutOptionalExpr(const sql::ExprPtr& node, Bytes* out) {
  PutU8(out, node != nullptr ? 1 : 0);
  if (node != nullptr) PutExpr(*node, out);
}

void PutExprs(const std::vector<sql::ExprPtr>& nodes, Bytes* out) {
  PutVarint(out, nodes.size());
  for (const sql::ExprPtr& node : nodes) PutExpr(*node, out);
}

void PutJoin(const Join& join, Bytes* out) {
  const JoinRows& rows = *join.rows;
  PutU8(out, static_cast<uint8_t>(join.kind));
  PutExprs(join.keys, out);
  for (const auto* types : {&rows.key_types(), &rows.value_types()}) {
    PutVarint(out, types->size());
    for (const sql::Type& type : *types) PutU32(out, type.oid);
  }
  PutOptionalExpr(join.condition, out);
  PutVarint(out, rows.size());
  const auto put = [out](const sql::Datum* values, size_t count) {
    for (size_t i = 0; i < count; ++i) sql::EncodeDatum(values[i], out);
  };
  for (uint32_t key = 0; key < rows.keys().size(); ++key) {
    for (uint32_t row = rows.First(key); row != JoinRows::kNone; row = rows.Next(row)) {
      put(rows.keys().key(key), rows.key_types().size());
      put(rows.values(row), rows.value_types().size());
    }
  }
}

void PutHints(const Fragment& fragment, Bytes* out) {
  PutU8(out, static_cast<uint8_t>(fragment.column_use));
  PutVarint(out, fragment.key_filters.size());
  for (const KeyFilter& filter : fragment.key_filters) {
    PutVarint(out, filter.slot);
    filter.keys.Encode(out);
  }
  PutU8(out, static_cast<uint8_t>(fragment.reduction));
  if (fragment.reduction != Reduction::kNone) PutExprs(fragment.keys, out);
  if (fragment.reduction != Reduction::kTop) return;
  for (const KeyOrder& order : fragment.order) {
    PutU8(out, static_cast<uint8_t>((order.descending ? kDescendingFlag : 0) |
                                    (order.nulls_first ? kNullsFirstFlag : 0)));
  }
  PutU32(out, fragment.limit);
}

// Each method returns false for input that is malformed or not portable.
class FragmentReader {
 public:
  explicit FragmentReader(ByteView bytes) : in_(bytes) {}

  bool Read(Fragment* out) {
    const uint8_t flags = in_.U8();
    out->aggregates = (flags & kAggregatesFlag) != 0;
    out->unicode = (flags & kUnicodeFlag) != 0;
    columns_ = &out->columns;
    if (flags > (kAggregatesFlag | kUnicodeFlag | kJoinsFlag) || !Columns() ||
        !Condition(&out->filter)) {
      return false;
    }
    if ((flags & kJoinsFlag) != 0 && !Joins(out)) return false;
    if (out->aggregates && !(Keys(out) && Calls(out))) return false;
    return (out->version == kOldestFragmentVersion || Hints(out)) && in_.done();
  }

 private:
  bool Keys(Fragment* out) {
    const auto portable = [](const sql::ExprPtr& key) { return IsPortableKey(*key); };
    return List(1, &out->keys) && std::ranges::all_of(out->keys, portable);
  }

  bool Joins(Fragment* out) {
    const uint64_t count = in_.Varint();
    if (!out->aggregates || out->version == kOldestFragmentVersion || count == 0 ||
        count > kJoinsMax)
      return false;
    out->joins.resize(count);
    return std::ranges::all_of(out->joins, [this](Join& join) { return ReadJoin(&join); });
  }

  bool ReadJoin(Join* join) {
    join->kind = static_cast<JoinKind>(in_.U8());
    std::vector<sql::Type> keys, values;
    if (join->kind > JoinKind::kAnti || !List(1, &join->keys) || !Types(&keys) || !Types(&values))
      return false;
    slot_types_.insert(slot_types_.end(), values.begin(), values.end());
    join->rows = std::make_unique<JoinRows>(std::move(keys), std::move(values));
    return HasPortableKeys(*join) && Condition(&join->condition) && Rows(join->rows.get());
  }

  bool Types(std::vector<sql::Type>* out) {
    const uint64_t count = in_.Varint();
    if (count > kColumnsMax) return false;
    while (out->size() < count) {
      out->push_back({in_.U32()});
      if (PortableType(out->back()) != out->back().oid) return false;
    }
    return in_.ok();
  }

  bool Rows(JoinRows* rows) {
    const size_t keys = rows->key_types().size();
    sql::Row row(keys + rows->value_types().size());
    for (const uint64_t count = in_.Varint(); rows->size() < count;) {
      for (size_t i = 0; i < row.size(); ++i) {
        const sql::Type& type = i < keys ? rows->key_types()[i] : rows->value_types()[i - keys];
        if (!sql::DecodeDatum(&in_, &row[i]).ok() || !IsPortableValue(type.oid, row[i]) ||
            (i < keys && row[i].is_null())) {
          return false;
        }
      }
      join_bytes_ += sql::BytesOfValues(row.data(), row.size());
      if (join_bytes_ > kJoinBytesMax) return false;
      rows->Add(row.data());
    }
    return in_.ok();
  }

  bool Calls(Fragment* out) {
    const uint64_t calls = in_.Varint();
    if (calls > kCallsMax) return false;
    out->calls.resize(calls);
    return std::ranges::all_of(out->calls, [this](Call& call) { return ReadCall(&call); });
  }

  bool KeyFilters(Fragment* out) {
    const uint64_t count = in_.Varint();
    if (count > kKeyFiltersMax) return false;
    while (out->key_filters.size() < count) {
      const uint64_t slot = in_.Varint();
      Result<sql::JoinFilter> keys = sql::JoinFilter::Decode(&in_);
      if (!keys.ok() || slot >= columns_->size()) return false;
      out->key_filters.push_back({static_cast<uint32_t>(slot), std::move(*keys)});
    }
    return true;
  }

  bool Hints(Fragment* out) {
    out->column_use = static_cast<ColumnUse>(in_.U8());
    if (!KeyFilters(out)) return false;
    out->reduction = static_cast<Reduction>(in_.U8());
    if (out->column_use > ColumnUse::kBuildNow || out->reduction > Reduction::kTop) return false;
    if (out->reduction == Reduction::kNone) return true;
    if (out->aggregates || !Keys(out) || out->keys.empty()) return false;
    if (out->reduction == Reduction::kDistinct) return true;
    while (out->order.size() < out->keys.size()) {
      const uint8_t flags = in_.U8();
      if (flags > (kDescendingFlag | kNullsFirstFlag)) return false;
      out->order.push_back({(flags & kDescendingFlag) != 0, (flags & kNullsFirstFlag) != 0});
    }
    out->limit = in_.U32();
    return out->limit >= 1 && out->limit <= kTopRowsMax;
  }

  bool Columns() {
    const uint64_t count = in_.Varint();
    if (count > kColumnsMax) return false;
    for (uint32_t previous = 0; columns_->size() < count;) {
      const uint32_t id = in_.U32();
      sql::RowColumn& column = columns_->emplace_back();
      column.id = ColumnId(id);
      column.type = {in_.U32()};
      column.added = in_.U32();
      slot_types_.push_back(column.type);
      if (id <= std::exchange(previous, id) || PortableType(column.type) != column.type.oid ||
          !sql::DecodeDatum(&in_, &column.missing).ok() ||
          !IsPortableValue(column.type.oid, column.missing)) {
        return false;
      }
    }
    return in_.ok();
  }

  bool ReadCall(Call* call) {
    const uint32_t id = in_.U32();
    const auto all = sql::AllAggregates();
    const auto found = std::ranges::find(all, id, &sql::Aggregate::oid);
    if (found != all.end()) call->aggregate = &*found;
    return List(1, &call->args) && Condition(&call->filter) && IsPortableCall(*call);
  }

  bool Condition(sql::ExprPtr* out) {
    const uint8_t present = in_.U8();
    return present == 0 || (present == 1 && Node(1, out) && (*out)->type.oid == sql::oid::kBool);
  }

  bool List(int depth, std::vector<sql::ExprPtr>* out) {
    for (const uint64_t count = in_.Varint(); out->size() < count;) {
      if (!Node(depth, &out->emplace_back())) return false;
    }
    return in_.ok();
  }

  bool Node(int depth, sql::ExprPtr* out) {
    const uint8_t kind = in_.U8();
    if (!in_.ok() || kind >= std::size(kWrittenKinds) || depth > kDepthMax ||
        ++nodes_ > kNodesMax) {
      return false;
    }
    *out = std::make_unique<sql::Expr>(kWrittenKinds[kind]);
    sql::Expr& node = **out;
    if (node.kind == ExprKind::kColumn) {
      const uint64_t slot = in_.Varint();
      if (slot >= slot_types_.size()) return false;
      node.slot = static_cast<uint32_t>(slot);
      node.type = slot_types_[slot];
      return true;
    }
    node.type = {in_.U32()};
    if (node.kind == ExprKind::kConst) {
      return sql::DecodeDatum(&in_, &node.value).ok() && IsPortableNode(node);
    }
    const uint8_t flags = in_.U8();
    if (flags / 2 > static_cast<int>(sql::BooleanTest::kUnknown)) return false;
    node.negated = flags % 2 != 0;
    node.test = static_cast<sql::BooleanTest>(flags / 2);
    node.function = sql::FindFunction(in_.U32());
    if (IsRegexOperator(node.function) && ++regexes_ > kRegexesMax) return false;
    return List(depth + 1, &node.args) && IsPortableNode(node);
  }

  ByteReader in_;
  std::vector<sql::RowColumn>* columns_ = nullptr;
  std::vector<sql::Type> slot_types_;  // of the row that the next expression reads
  size_t join_bytes_ = 0;
  size_t nodes_ = 0;
  size_t regexes_ = 0;
};

}  // namespace

Bytes EncodeFragment(const Fragment& fragment) {
  Bytes out;
  PutU8(&out, fragment.version);
  PutU8(&out, static_cast<uint8_t>((fragment.aggregates ? kAggregatesFlag : 0) |
                                   (fragment.unicode ? kUnicodeFlag : 0) |
                                   (fragment.joins.empty() ? 0 : kJoinsFlag)));
  PutVarint(&out, fragment.columns.size());
  for (const sql::RowColumn& column : fragment.columns) {
    PutU32(&out, column.id.value());
    const bool known =
        fragment.version > kOldestFragmentVersion || column.type.oid != sql::oid::kJsonb;
    PutU32(&out, known ? column.type.oid : kOpaque);
    PutU32(&out, column.added);
    sql::EncodeDatum(column.missing, &out);
  }
  PutOptionalExpr(fragment.filter, &out);
  if (!fragment.joins.empty()) PutVarint(&out, fragment.joins.size());
  for (const Join& join : fragment.joins) PutJoin(join, &out);
  if (fragment.aggregates) {
    PutExprs(fragment.keys, &out);
    PutVarint(&out, fragment.calls.size());
  }
  for (const Call& call : fragment.calls) {
    PutU32(&out, call.aggregate->oid);
    PutExprs(call.args, &out);
    PutOptionalExpr(call.filter, &out);
  }
  if (fragment.version > kOldestFragmentVersion) PutHints(fragment, &out);
  return out;
}

Result<Fragment> DecodeFragment(ByteView bytes) {
  constexpr size_t kFragmentBytesMax = (256u << 10) + kKeyFilterBytesMax + kJoinBytesMax;
  if (bytes.empty() || bytes.size() > kFragmentBytesMax) {
    return InvalidArgument("the fragment is empty or too long");
  }
  Fragment fragment;
  fragment.version = static_cast<uint8_t>(bytes[0]);
  if (fragment.version < kOldestFragmentVersion || fragment.version > kFragmentVersion) {
    return Unsupported("fragment version " + std::to_string(fragment.version));
  }
  if (!FragmentReader(bytes.substr(1)).Read(&fragment)) {
    return InvalidArgument("the fragment is malformed, or has parts that members do not run");
  }
  return fragment;
}

Bytes EncodeFragmentRequest(const Request& request) {
  Bytes out;
  PutU64(&out, request.version.value());
  PutString(&out, request.start);
  PutString(&out, request.end);
  PutU32(&out, request.rows_max);
  PutString(&out, request.fragment);
  return out;
}

Result<Request> DecodeFragmentRequest(ByteView payload) {
  ByteReader in(payload);
  Request request;
  request.version = Version(in.U64());
  request.start = in.String();
  request.end = in.String();
  request.rows_max = in.U32();
  request.fragment = in.String();
  if (!in.done() || request.start >= request.end) {
    return InvalidArgument("the fragment request is malformed");
  }
  return request;
}

Bytes EncodeFragmentReply(const Reply& reply) {
  Bytes out;
  PutU64(&out, reply.bytes_read);
  PutVarint(&out, reply.rest.size());
  for (const ByteView key : reply.rest) PutString(&out, key);
  PutString(&out, reply.records);
  if (!reply.counts) return out;
  PutVarint(&out, reply.counts->rows);
  PutVarint(&out, reply.counts->column_rows);
  PutVarint(&out, reply.counts->skipped_segments);
  PutU8(&out, reply.counts->covered ? 1 : 0);
  return out;
}

Result<Reply> DecodeFragmentReply(ByteView payload) {
  ByteReader in(payload);
  Reply reply;
  reply.bytes_read = in.U64();
  const uint64_t keys = in.Varint();
  while (reply.rest.size() < std::min<uint64_t>(keys, kRestKeysMax)) {
    reply.rest.push_back(in.String());
  }
  reply.records = in.String();
  if (in.left() > 0) reply.counts = {in.Varint(), in.Varint(), in.Varint(), in.U8() != 0};
  if (!in.done() || keys > kRestKeysMax ||
      std::ranges::adjacent_find(reply.rest, std::greater_equal<>()) != reply.rest.end()) {
    return Corruption("the fragment reply is malformed");
  }
  return reply;
}

}  // namespace borealis::fragment
