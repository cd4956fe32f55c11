// Damage that no statement can cause, written straight into a transaction.
#include "writer-node/session/check/table_checker.h"

#include <gtest/gtest.h>

#include "writer-node/binder/bind_rules.h"
#include "writer-node/ddl/testing/test_host.h"
#include "writer-node/fake_storage/fake_storage.h"

namespace borealis::session {
namespace {

using sql::Datum;

// The table `t` in an open transaction.
class DamagedTable {
 public:
  explicit DamagedTable(env::Loop& loop)
      : cluster_(&loop),
        storage_(&cluster_, "w-1"),
        reader_(&storage_),
        txns_(&storage_, &reader_),
        catalog_(&txns_) {
    EXPECT_TRUE(catalog_.Start({}).ok());
    EXPECT_TRUE(txns_.RegisterWriter(std::chrono::milliseconds(1000)).ok());
    txn_ = txns_.Begin({});
    txn_->BeginStatement();
    ddl::TestHost host(&catalog_, txn_.get());
    EXPECT_TRUE(host.Run("CREATE TABLE t (id int PRIMARY KEY, n smallint NOT NULL, v varchar(2), "
                         "a int[]); CREATE INDEX t_n ON t (n)")
                    .ok());
    snapshot_ = *host.ExactCatalog();
    table_ = snapshot_->FindTable("public", "t");
  }

  // Stores the row under the key `id`, with or without its index entry.
  void Put(int64_t id, const sql::Row& row, bool indexed = true) {
    const catalog::TableCodec codec(*table_);
    PutRaw(codec.primary().KeyOfValues({Datum::Int(id)}), codec.EncodeRow(row.data()));
    if (indexed) PutEntry(row);
  }

  void PutEntry(const sql::Row& row) {
    const auto entry = catalog::TableCodec(*table_).Entry(table_->secondary[0], row.data());
    PutRaw(entry.key, entry.value);
  }

  void PutEntryKey(ByteView suffix) {
    PutRaw(Bytes(catalog::IndexCodec(*table_, table_->secondary[0]).prefix()).append(suffix), "");
  }

  std::vector<std::string> Problems() {
    sql::SessionContext session;
    executor::ExecContext context;
    context.txn = txn_.get();
    context.snapshot = snapshot_;
    context.session = &session;
    context.space.workspace = txns_.workspace();
    binder::BindOptions options;
    options.catalog = snapshot_;
    const binder::RuleSetPtr rules = *binder::BindRowRules(table_, options);
    std::vector<std::string> found;
    const ProblemSink sink = [&found](const TableProblem& problem) {
      found.push_back(std::string(ProblemName(problem.kind)) + " " + problem.object + problem.key);
      return sql::SqlStatus();
    };
    EXPECT_TRUE(TableChecker(context, rules->at(table_->id), sink).CheckAll().ok());
    return found;
  }

 private:
  void PutRaw(ByteView key, ByteView value) {
    EXPECT_TRUE(txn_->Put(key, value, wire::AccessKind::kWriteUnchecked).ok());
  }

  fake_storage::FakeCluster cluster_;
  fake_storage::FakeStorage storage_;
  buffer_pool::PassThrough reader_;
  txn::TxnManager txns_;
  catalog::Catalog catalog_;
  std::unique_ptr<txn::Txn> txn_;
  catalog::SnapshotPtr snapshot_;
  catalog::TablePtr table_;
};

sql::Row RowOfT(int64_t id, Datum n, Datum v = {}, Datum a = {}) {
  return {Datum::Int(id), std::move(n), std::move(v), std::move(a)};
}

TEST(TableChecker, ReportsEachDamagedRowOnce) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    DamagedTable t(loop);
    const Datum one = Datum::Int(1);
    t.Put(1, RowOfT(1, one, Datum::String("ok"), Datum::Array(sql::oid::kInt4, {one, {}})));
    EXPECT_EQ(t.Problems(), std::vector<std::string>());
    t.Put(2, RowOfT(2, one, Datum::Int(7)));
    t.Put(3, RowOfT(3, {}));
    t.Put(4, RowOfT(4, Datum::Int(40'000)), /*indexed=*/false);
    t.Put(5, RowOfT(5, one, Datum::String("long")));
    t.Put(6, RowOfT(6, one, Datum::String("\xff")));
    t.Put(7, RowOfT(7, one, {}, Datum::Array(sql::oid::kInt4, {Datum::String("x")})));
    t.Put(8, RowOfT(80, one), /*indexed=*/false);
    t.Put(9, RowOfT(9, one), /*indexed=*/false);
    t.PutEntry(RowOfT(10, one));
    t.PutEntryKey("");
    const std::vector<std::string> expected = {
        "unreadable_row (id)=(2)",      "not_null n(id)=(3)",      "invalid_value n(id)=(4)",
        "invalid_value v(id)=(5)",      "invalid_value v(id)=(6)", "invalid_value a(id)=(7)",
        "misplaced_row t_pkey(id)=(8)", "stray_entry t_n",         "missing_entry t_n(id)=(9)",
        "stray_entry t_n(id)=(10)"};
    EXPECT_EQ(t.Problems(), expected);
  });
}

}  // namespace
}  // namespace borealis::session
