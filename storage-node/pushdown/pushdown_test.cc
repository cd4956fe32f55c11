// Compares what fragments return from column segments with what they return from the store.
#include "storage-node/pushdown/pushdown.h"

#include <gtest/gtest.h>

#include <random>
#include <utility>

#include "common/base/test_build.h"
#include "common/fragment/portable.h"
#include "common/sql/coerce.h"
#include "common/sql/io.h"
#include "common/wire/keys.h"
#include "storage-node/columns/changed_rows.h"
#include "storage-node/mvcc/memory_store.h"

namespace borealis::pushdown {
namespace {

namespace oid = sql::oid;
using fragment::Fragment;
using sql::ExprPtr;

enum Slot : uint32_t { kId, kSmall, kPrice, kFree, kRatio, kTag, kNote, kDay, kAdded };
constexpr sql::TypeOid kTypes[] = {oid::kInt8,    oid::kInt4,   oid::kNumeric,
                                   oid::kNumeric, oid::kFloat8, oid::kText,
                                   oid::kText,    oid::kDate,   oid::kInt4};
constexpr int kKeys = 600;

sql::Datum Value(sql::TypeOid type, const std::string& text) {
  return *sql::TextInput({type}, text);
}

std::vector<sql::RowColumn> Columns() {
  std::vector<sql::RowColumn> columns;
  for (const sql::TypeOid type : kTypes) {
    columns.push_back({ColumnId(static_cast<uint32_t>(columns.size() + 1)), {type}});
  }
  columns[kAdded].added = 2;
  columns[kAdded].missing = sql::Datum::Int(42);
  return columns;
}

ExprPtr Col(Slot slot) {
  return sql::MakeColumn(slot, {kTypes[slot]});
}

ExprPtr Const(sql::TypeOid type, const std::string& text) {
  return sql::MakeConst({type}, Value(type, text));
}

ExprPtr Op(std::string_view op, ExprPtr left, ExprPtr right) {
  return std::move(*sql::BuildOperator(op, std::move(left), std::move(right)));
}

class PieceTest : public ::testing::Test {
 protected:
  void SetUp() override { Open(64u << 20); }

  void Open(uint64_t budget_bytes) {
    builder_ = nullptr;
    store_ = nullptr;
    cache_ = std::make_unique<columns::Cache>(budget_bytes, env::SystemClock(), &metrics_);
    Reopen();
  }
  void Reopen() {
    if (store_ != nullptr) {
      ASSERT_TRUE(store_->Flush().ok());
    }
    builder_ = nullptr;
    store_ = nullptr;
    store_ = std::move(*columns::TrackStores(disk_.Factory(), cache_.get())({}));
    builder_ = std::make_unique<columns::Builder>(cache_.get(), store_.get(), 100);
  }

  int Below(int bound) { return static_cast<int>(random_() % static_cast<unsigned>(bound)); }
  std::string Number(int bound) { return std::to_string(Below(bound) - bound / 4); }

  Bytes Key(int id) const {
    Bytes key = start_;
    PutU32BE(&key, static_cast<uint32_t>(id));
    if (id > kKeys / 2 && id % 3 == 0) key += "longer";
    return key;
  }

  Bytes RandomRow(int id) {
    const char* const free[] = {"1.0", "1.00", "-3", "NaN", "123456789012345678901.5"};
    sql::Row row = {sql::Datum::Int(int64_t{id} << (id > kKeys - 50 ? 50 : 0)),
                    sql::Datum::Int(Below(20) - 5),
                    Value(oid::kNumeric, Number(4000) + ".25"),
                    Value(oid::kNumeric, free[Below(id < kKeys / 2 ? 1 : 5)]),
                    Value(oid::kFloat8, Below(9) == 0 ? "-0" : Number(40)),
                    sql::Datum::String("tag " + Number(4)),
                    sql::Datum::String("a rather long note " + Number(1000)),
                    sql::Datum::Int(id + Below(10)),
                    sql::Datum::Int(Below(3))};
    if (id % 200 > 100) row[static_cast<size_t>(Below(8)) + 1] = sql::Datum();
    const bool old = Below(kKeys) > id;
    if (old) row[kAdded] = sql::Datum();
    Bytes encoded;
    sql::EncodeRow(old ? 1 : 2, Columns(), row.data(), &encoded);
    return encoded;
  }

  // Applies a batch that writes the ids, and deletes them where they are negative.
  void Write(const std::vector<int>& ids, LargeRecord record = {}, mvcc::ApplyBatch batch = {}) {
    const mvcc::ApplyState state = store_->applied();
    std::deque<Bytes> kept;
    for (const int id : ids) {
      const ByteView key = kept.emplace_back(Key(std::abs(id)));
      const ByteView value = kept.emplace_back(id < 0 ? Bytes() : RandomRow(id));
      batch.mutations.push_back({key, value, state.version.Next(), id < 0, record});
    }
    batch.applied_index = state.index.Next();
    batch.applied_version = record ? state.version : state.version.Next();
    ASSERT_TRUE(store_->Apply(batch).ok());
  }
  void Stage(LargeRecord record, bool first, const std::vector<int>& ids) {
    mvcc::ApplyBatch batch;
    if (first) batch.begun = {record};
    Write(ids, record, std::move(batch));
  }
  void End(LargeRecord record, bool commit) {
    mvcc::ApplyBatch batch;
    batch.ended = {{record, commit ? Now().Next() : Version()}};
    Write({}, {}, std::move(batch));
  }
  void Fill() {
    std::vector<int> ids;
    for (int id = 1; id < kKeys; ++id) {
      if (id % 7 != 0) ids.push_back(id);
    }
    Write(ids);
  }
  std::vector<int> RandomIds(int count) {
    std::vector<int> ids;
    while (std::ssize(ids) < count) ids.push_back((Below(kKeys) + 1) * (Below(3) == 0 ? -1 : 1));
    return ids;
  }

  Version Now() const { return store_->applied().version; }
  void Build() {
    builder_->BuildNow(start_, end_, {kNote + 1}, [] { return true; });
  }

  ExprPtr RandomCondition(int depth) {
    const char* const ops[] = {"<", "<=", "=", "<>", ">=", ">"};
    const char* const op = ops[Below(6)];
    switch (Below(depth > 0 ? 11 : 9)) {
      case 0:
        return Op(op, Col(kSmall), Const(oid::kNumeric, Number(20) + (Below(2) == 0 ? ".5" : "")));
      case 1:
        return Op(op, Const(oid::kNumeric, Number(4000) + ".250"), Col(kPrice));
      case 2:
        return Op(op, Col(kRatio), Const(oid::kFloat8, Below(4) == 0 ? "0" : Number(40)));
      case 3:
        return Op(op, Col(kDay),
                  Const(oid::kTimestamp, "2000-0" + std::to_string(Below(9) + 1) + "-10"));
      case 4:
        return Op(op, Col(kTag), Const(oid::kText, "tag " + Number(4)));
      case 5:
        return Op(Below(2) == 0 ? "~~" : "!~~", Col(kNote),
                  Const(oid::kText, "a%note%" + Number(9)));
      case 6:
        return Op(op, Op("*", Col(kSmall), Const(oid::kInt4, "90")), Col(kPrice));
      case 7:
        return Op(op, Col(kAdded), Col(kFree));
      case 8:
        return sql::MakeUnary(sql::ExprKind::kIsNull, Col(static_cast<Slot>(Below(9))),
                              {oid::kBool});
      default:
        std::vector<ExprPtr> parts;
        parts.push_back(RandomCondition(depth - 1));
        parts.push_back(RandomCondition(depth - 1));
        return Below(2) == 0 ? sql::MakeAnd(std::move(parts)) : sql::MakeOr(std::move(parts));
    }
  }

  void AddRandomCall(Fragment* made) {
    const char* const names[] = {"count", "sum", "avg", "min", "max"};
    const Slot slots[] = {kId, kSmall, kPrice, kPrice, kFree, kAdded};
    fragment::Call& call = made->calls.emplace_back();
    ExprPtr arg = Col(slots[Below(6)]);
    if (Below(3) == 0) arg = Op(Below(2) == 0 ? "*" : "-", Col(kPrice), std::move(arg));
    const sql::TypeOid type = arg->type.oid;
    if (Below(3) == 0) {
      auto cases = std::make_unique<sql::Expr>(sql::ExprKind::kCase);
      cases->type = {type};
      cases->args.push_back(RandomCondition(0));
      cases->args.push_back(Below(4) == 0 ? sql::MakeNull({type}) : Const(type, "1"));
      if (Below(2) == 0) cases->args.push_back(RandomCondition(0));
      cases->args.push_back(std::move(arg));
      arg = std::move(cases);
    }
    call.aggregate = sql::ResolveAggregate(names[Below(5)], false, std::span(&type, 1))->aggregate;
    call.args.push_back(std::move(arg));
    if (Below(4) == 0) call.filter = RandomCondition(0);
  }

  Fragment RandomFragment() {
    Fragment made;
    made.columns = Columns();
    if (Below(4) != 0) made.filter = RandomCondition(2);
    if (Below(4) == 0) {
      const int low = Below(2) == 0 ? -3 : Below(kKeys);
      sql::JoinFilter keys(low, low + (Below(2) == 0 ? 100 : 1 << 30), 30, 1024);
      for (int i = 0; i < 30; ++i) keys.Add(low + Below(50));
      made.key_filters.push_back({static_cast<uint32_t>(Below(9)), std::move(keys)});
    }
    const int kind = Below(5);
    if (kind == 0) return made;
    for (int keys = Below(3) + (kind < 3 ? 1 : 0); keys > 0; --keys) {
      made.keys.push_back(Col(static_cast<Slot>(Below(9))));
      if (kind == 1) made.order.push_back({Below(2) == 0, Below(2) == 0});
    }
    if (kind == 1) made.reduction = fragment::Reduction::kTop;
    if (kind == 2) made.reduction = fragment::Reduction::kDistinct;
    made.limit = static_cast<uint32_t>(Below(20) + 1);
    made.aggregates = kind > 2;
    for (int calls = made.aggregates ? Below(3) + 1 : 0; calls > 0; --calls) AddRandomCall(&made);
    return made;
  }

  // Returns the records of [start, end), and keeps the counts. Rows are returned without their
  // header, whose schema version may differ.
  std::vector<Bytes> Run(const Fragment& sent, Version version, Bytes start, const Bytes& end,
                         uint32_t rows_max = 65536) {
    std::vector<Bytes> records;
    counts_ = {};
    for (bool more = true; more;) {
      const Result<Bytes> payload = RunPiece(
          *store_, builder_.get(), env::SystemClock(),
          fragment::EncodeFragmentRequest({version, start, end, rows_max, EncodeFragment(sent)}));
      if (!payload.ok()) ADD_FAILURE() << payload.status().message();
      if (!payload.ok()) break;
      const fragment::Reply reply = *fragment::DecodeFragmentReply(*payload);
      for (ByteReader in(reply.records); in.left() > 0;) {
        ByteReader record(in.Take(in.Varint()));
        if (!sent.aggregates && record.U8() != 0) record.Varint();
        records.push_back(ToHex(record.Take(record.left())));
      }
      EXPECT_EQ(reply.counts.has_value(), sent.version > 1);
      counts_.column_rows += reply.counts ? reply.counts->column_rows : 0;
      counts_.skipped_segments += reply.counts ? reply.counts->skipped_segments : 0;
      more = !reply.rest.empty();
      if (more) start = reply.rest[0];
    }
    return records;
  }

  bool Agrees(Fragment sent, Version version, const Bytes& start, const Bytes& end) {
    sent.column_use = fragment::ColumnUse::kIgnore;
    const std::vector<Bytes> stored = Run(sent, version, start, end);
    sent.column_use = fragment::ColumnUse::kRead;
    const bool cuts = !sent.aggregates && sent.reduction == fragment::Reduction::kNone;
    return Run(sent, version, start, end, cuts ? 20 : 65536) == stored;
  }
  bool AllRowsAgree(Version version) {
    Fragment all;
    all.columns = Columns();
    return Agrees(std::move(all), version, start_, end_);
  }

  std::mt19937 random_{7};
  const Bytes start_ = wire::MakeKeyPrefix({}, TableId(70), IndexId(1));
  const Bytes end_ = wire::PrefixEnd(start_);
  obs::Registry metrics_;
  mvcc::MemoryDisk disk_;
  std::unique_ptr<columns::Cache> cache_;
  std::unique_ptr<mvcc::Store> store_;
  std::unique_ptr<columns::Builder> builder_;
  fragment::RowCounts counts_;
};

TEST_F(PieceTest, RandomFragmentsAgreeWithTheStoreBesideChanges) {
  Fill();
  uint64_t column_rows = 0, skipped = 0;
  for (int round = 0; round < 1500; ++round) {
    if (round % 20 == 0) Build();
    if (round % 2 == 1) Write(RandomIds(Below(8)));
    const Version version(Now().value() - Below(std::min<int>(static_cast<int>(Now().value()), 5)));
    const bool whole = Below(2) == 0;
    const int from = Below(kKeys);
    ASSERT_TRUE(Agrees(RandomFragment(), version, whole ? start_ : Key(from),
                       whole ? end_ : Key(from + 1 + Below(300))))
        << "round " << round;
    column_rows += counts_.column_rows;
    skipped += counts_.skipped_segments;
  }
  EXPECT_GT(column_rows, 150000u);
  EXPECT_GT(skipped, 100u);
}

TEST_F(PieceTest, AVersionBeforeTheSegmentsIsReadFromTheStore) {
  Fill();
  const Version before = Now();
  Write({-1, 7, 8});
  Build();
  EXPECT_TRUE(AllRowsAgree(before));
  EXPECT_EQ(counts_.column_rows, 0u);
  EXPECT_TRUE(AllRowsAgree(Now()));
  EXPECT_EQ(counts_.column_rows, 514u);
}

TEST_F(PieceTest, RowsOfALargeTransactionAppearAtItsCommit) {
  Fill();
  Build();
  Stage(LargeRecord(1), true, {-1, 7, 8});
  Stage(LargeRecord(2), true, {-2, 14, 300});
  Stage(LargeRecord(1), false, {-400, 500});
  Write({9});
  const Version open = Now();
  End(LargeRecord(1), true);
  End(LargeRecord(2), false);
  for (const Version version : {open, open.Next(), Now()}) {
    EXPECT_TRUE(AllRowsAgree(version));
    EXPECT_EQ(counts_.column_rows, 514u);
  }
}

TEST_F(PieceTest, ACommitDropsTheSegmentsThatHaveMissedItsRows) {
  Fill();
  Stage(LargeRecord(1), true, {-1, 7, 8});
  Build();
  End(LargeRecord(1), true);
  EXPECT_TRUE(AllRowsAgree(Now()));
  EXPECT_EQ(counts_.column_rows, 414u);
}

TEST_F(PieceTest, ATransactionFromBeforeTheStoreWasOpenedDropsAllSegments) {
  Fill();
  Stage(LargeRecord(1), true, {-500});
  Build();
  Reopen();
  EXPECT_TRUE(AllRowsAgree(Now()));
  EXPECT_EQ(counts_.column_rows, 0u);
  Build();
  Stage(LargeRecord(1), false, {8});
  End(LargeRecord(1), true);
  EXPECT_TRUE(AllRowsAgree(Now()));
  EXPECT_EQ(counts_.column_rows, 0u);
}

TEST_F(PieceTest, ChangesDuringABuildAreNotMissed) {
  Fill();
  cache_->Want(start_, {kNote + 1});
  const columns::BuildOrder order = *cache_->BeginBuild(start_, end_);
  Write({-1, 7, 8, 500});
  columns::SegmentBuilder rows;
  const Bytes end = Key(100);
  ASSERT_TRUE(
      store_->Scan({.start = start_, .end = end, .version = order.version, .sink = &rows}).ok());
  ASSERT_TRUE(
      cache_->FinishBuild(std::make_shared<columns::Segment>(*rows.Finish(order.columns)), end));
  EXPECT_TRUE(AllRowsAgree(Now()));
  EXPECT_EQ(counts_.column_rows, 85u);
}

TEST_F(PieceTest, SegmentsStayWithinTheBudget) {
  constexpr uint64_t kBudget = 20000;
  Open(kBudget);
  Fill();
  Build();
  EXPECT_TRUE(AllRowsAgree(Now()));
  EXPECT_GT(counts_.column_rows, 0u);
  EXPECT_LT(counts_.column_rows, 514u);
  const obs::Gauge& bytes = metrics_.AddGauge("borealis_storage_column_cache_bytes", "");
  for (int round = 0; round < 50; ++round) {
    Write(RandomIds(20));
    ASSERT_LE(bytes.value(), kBudget);
    ASSERT_TRUE(AllRowsAgree(Now()));
  }
  EXPECT_EQ(bytes.value(), 0);
}

TEST_F(PieceTest, AWideColumnIsKeptOnlyOnceItIsWanted) {
  Fill();
  builder_->BuildNow(start_, end_, {}, [] { return true; });
  const columns::ColumnIds narrow = {kSmall + 1}, wide = {kNote + 1};
  EXPECT_TRUE(cache_->CoverageOf({start_, end_, Now(), &narrow}).complete);
  EXPECT_FALSE(cache_->CoverageOf({start_, end_, Now(), &wide}).complete);
  EXPECT_TRUE(AllRowsAgree(Now()));
  Build();
  EXPECT_TRUE(cache_->CoverageOf({start_, end_, Now(), &wide}).complete);
}

TEST_F(PieceTest, AFragmentOfVersionOneGetsAReplyOfVersionOne) {
  Fill();
  Build();
  Fragment old;
  old.columns = Columns();
  old.version = 1;
  EXPECT_EQ(Run(old, Now(), start_, end_).size(), 514u);
}

TEST_F(PieceTest, TheComparisonFindsThePlantedBug) {
  Fill();
  Build();
  Write({-1});
  columns::planted_missed_deletes = true;
  EXPECT_EQ(AllRowsAgree(Now()), !kTestBuild);
  columns::planted_missed_deletes = false;
}

}  // namespace
}  // namespace borealis::pushdown
