// Tests the catalog, its sequences and its sweeper under DDL from two writers.
#include "writer-node/catalog/catalog.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>

#include "writer-node/catalog/analyzer.h"
#include "writer-node/catalog/encoding.h"
#include "writer-node/catalog/row_keys.h"
#include "writer-node/catalog/sweeper.h"
#include "writer-node/ddl/testing/test_host.h"
#include "writer-node/fake_storage/fake_storage.h"
#include "writer-node/pg_catalog/reader.h"

namespace borealis::catalog {
namespace {

using fake_storage::FakeCluster;
using fake_storage::FakeStorage;
using fake_storage::RunInFiber;
using testing::HasSubstr;

struct Writer {
  Writer(FakeCluster* cluster, const std::string& name)
      : storage(cluster, name), reader(&storage), manager(&storage, &reader), catalog(&manager) {}
  void Start() {
    BootstrapOptions options;
    options.scram_verifier = "verifier-of-" + storage.writer_name();
    const Status status = catalog.Start(options);
    ASSERT_TRUE(status.ok()) << status.ToString();
  }
  std::unique_ptr<txn::Txn> Begin() {
    auto txn = manager.Begin({});
    txn->BeginStatement();
    return txn;
  }
  // Runs DDL in the transaction; returns "" or the SQLSTATE.
  std::string RunIn(const std::unique_ptr<txn::Txn>& txn, std::string_view text) {
    const auto result = ddl::TestHost(&catalog, txn.get()).Run(text);
    last_error = result.status().message();
    last_detail = result.status().detail();
    return result.ok() ? "" : std::string(result.sqlstate());
  }
  // Does the same in a transaction of its own.
  std::string Run(std::string_view text) {
    auto txn = Begin();
    if (std::string sqlstate = RunIn(txn, text); !sqlstate.empty()) return sqlstate;
    auto committed = txn->Commit();
    return committed.ok() ? "" : committed.status().ToString();
  }
  TablePtr Table(const std::string& name) {
    auto snapshot = catalog.ForTxn(Begin().get());
    return snapshot.ok() ? (*snapshot)->FindTable("public", name) : nullptr;
  }
  void Insert(const TableDescriptor& table, std::vector<sql::Datum> row) {
    auto txn = Begin();
    const TableCodec codec(table);
    row.resize(table.columns.size());
    if (table.columns.back().hidden) row.back() = sql::Datum::Int(*catalog.NewRowId());
    ASSERT_TRUE(Catalog::UseTable(txn.get(), table).ok());
    ASSERT_TRUE(txn->Put(codec.PrimaryKey(row.data()), codec.EncodeRow(row.data()),
                         wire::AccessKind::kUpdate)
                    .ok());
    for (const IndexDescriptor& index : table.secondary) {
      const IndexEntry entry = codec.Entry(index, row.data());
      ASSERT_TRUE(
          txn->Put(entry.key, entry.value,
                   entry.exclusive ? wire::AccessKind::kUpdate : wire::AccessKind::kWriteUnchecked)
              .ok());
    }
    ASSERT_TRUE(txn->Commit().ok());
  }
  size_t CountKeys(const TableDescriptor& table, IndexId index) {
    txn::ScanSpec spec;
    spec.start = wire::MakeKeyPrefix(wire::Keyspace::kUser, table.id, index);
    spec.end = wire::PrefixEnd(spec.start);
    return Begin()->Scan(spec)->rows.size();
  }
  FakeStorage storage;
  buffer_pool::PassThrough reader;
  txn::TxnManager manager;
  Catalog catalog;
  std::string last_error;
  std::string last_detail;
};

constexpr char kAccounts[] =
    "CREATE TABLE accounts (id int, owner text NOT NULL, balance bigint DEFAULT 0)";
constexpr char kParent[] = "CREATE TABLE parent (id int PRIMARY KEY)";
constexpr char kChild[] = "CREATE TABLE child (id serial PRIMARY KEY, p int REFERENCES parent)";

void InCluster(const std::function<void(FakeCluster&, Writer&, Writer&)>& body) {
  RunInFiber([&](env::Loop& loop) {
    FakeCluster cluster(&loop);
    Writer a(&cluster, "w-0"), b(&cluster, "w-1");
    a.Start();
    b.Start();
    body(cluster, a, b);
  });
}

TEST(Catalog, ExactlyOneWriterBootstraps) {
  InCluster([](FakeCluster& cluster, Writer& a, Writer& b) {
    const RolePtr role = a.catalog.Latest()->FindRole("postgres");
    ASSERT_TRUE(role);
    EXPECT_EQ(role->scram_verifier, "verifier-of-w-0");
    EXPECT_EQ(b.catalog.Latest()->FindRole("postgres")->scram_verifier, "verifier-of-w-0");
    EXPECT_NE(a.catalog.Latest()->FindSchema("public"), nullptr);
  });
  // The same when both look before either writes.
  RunInFiber([](env::Loop& loop) {
    FakeCluster cluster(&loop);
    Writer a(&cluster, "w-0"), b(&cluster, "w-1");
    a.storage.BeforeNextCommit([&] { b.Start(); });
    a.Start();
    EXPECT_EQ(a.catalog.Latest()->FindRole("postgres")->scram_verifier, "verifier-of-w-1");
  });
}

TEST(AutoAnalyzer, PutsOffATableThatAnotherWriterHasJustAnalyzed) {
  InCluster([](FakeCluster& cluster, Writer& a, Writer& b) {
    ASSERT_EQ(a.Run(kParent), "");
    AutoAnalyzer first(&a.catalog), second(&b.catalog);
    second.RunOnce();
    for (int id = 0; id < 600; ++id)
      (id % 2 == 0 ? a : b).Insert(*a.Table("parent"), {sql::Datum::Int(id)});
    const Version loaded = cluster.version();
    first.RunOnce();
    ASSERT_TRUE(b.Table("parent"));  // waits for the stream
    second.RunOnce();
    EXPECT_EQ(cluster.version(), loaded.Plus(1));
    second.RunOnce();
    EXPECT_EQ(cluster.version(), loaded.Plus(2));
  });
}

TEST(Ddl, TableIsSeenByOthersAfterCommitAndByItselfBefore) {
  InCluster([](FakeCluster&, Writer& a, Writer& b) {
    auto txn = a.Begin();
    ASSERT_EQ(a.RunIn(txn, kAccounts), "");
    EXPECT_NE((*a.catalog.ForTxn(txn.get()))->FindTable("public", "accounts"), nullptr);
    EXPECT_EQ(b.Table("accounts"), nullptr);
    ASSERT_TRUE(txn->Commit().ok());
    const TablePtr table = b.Table("accounts");
    ASSERT_TRUE(table);
    EXPECT_EQ(table->visible_columns(), 3u);
    EXPECT_TRUE(table->columns.back().hidden);
    EXPECT_GE(table->oid, kFirstUserOid);
    EXPECT_EQ(b.Run(kAccounts), "42P07");
    EXPECT_EQ(b.Run("CREATE TABLE IF NOT EXISTS accounts ()"), "");
  });
}

TEST(Ddl, SnapshotOfAnOlderTransactionDoesNotSeeIt) {
  InCluster([](FakeCluster&, Writer& a, Writer& b) {
    auto old = b.Begin();
    EXPECT_TRUE(old->EnsureSnapshot().ok());
    EXPECT_EQ(a.Run(kAccounts), "");
    EXPECT_EQ((*b.catalog.ForTxn(old.get()))->FindTable("public", "accounts"), nullptr);
    EXPECT_NE(b.Table("accounts"), nullptr);
  });
}

TEST(Ddl, SameNameOnTwoWritersOneWins) {
  InCluster([](FakeCluster&, Writer& a, Writer& b) {
    auto one = a.Begin(), two = b.Begin();
    ASSERT_EQ(a.RunIn(one, kAccounts), "");
    ASSERT_EQ(b.RunIn(two, kAccounts), "");
    EXPECT_TRUE(one->Commit().ok());
    EXPECT_EQ(two->Commit().code(), Code::kConflict);
  });
}

TEST(Ddl, DmlThatUsedTheOldDescriptorLoses) {
  InCluster([](FakeCluster&, Writer& a, Writer& b) {
    EXPECT_EQ(a.Run(kAccounts), "");
    const TablePtr table = b.Table("accounts");
    auto dml = b.Begin();
    EXPECT_TRUE(dml->EnsureSnapshot().ok());
    EXPECT_TRUE(Catalog::UseTable(dml.get(), *table).ok());
    const TableCodec codec(*table);
    std::vector<sql::Datum> row = {sql::Datum::Int(1), sql::Datum::String("x"), sql::Datum::Int(0),
                                   sql::Datum::Int(*b.catalog.NewRowId())};
    EXPECT_TRUE(dml->Put(codec.PrimaryKey(row.data()), codec.EncodeRow(row.data()),
                         wire::AccessKind::kUpdate)
                    .ok());
    EXPECT_EQ(a.Run("ALTER TABLE accounts ADD PRIMARY KEY (id)"), "");
    EXPECT_EQ(dml->Commit().code(), Code::kConflict);
    EXPECT_EQ(dml->conflict()->prefix.table, kTablesTable);
  });
}

TEST(Ddl, RowCommittedDuringTheScanAbortsTheDdl) {
  InCluster([](FakeCluster&, Writer& a, Writer& b) {
    EXPECT_EQ(a.Run(kAccounts), "");
    auto txn = a.Begin();
    ASSERT_EQ(a.RunIn(txn, "ALTER TABLE accounts ADD PRIMARY KEY (id)"), "");
    b.Insert(*b.Table("accounts"),
             {sql::Datum::Int(1), sql::Datum::String("x"), sql::Datum::Int(5)});
    EXPECT_EQ(txn->Commit().code(), Code::kConflict);
    EXPECT_TRUE(txn->conflict()->range);
  });
}

TEST(Ddl, AddPrimaryKeyMovesRowsAndEntries) {
  InCluster([](FakeCluster&, Writer& a, Writer& b) {
    EXPECT_EQ(a.Run(kAccounts), "");
    EXPECT_EQ(a.Run("CREATE INDEX ON accounts (owner)"), "");
    TablePtr old = a.Table("accounts");
    EXPECT_EQ(old->secondary[0].name, "accounts_owner_idx");
    for (int i = 0; i < 5; ++i) {
      a.Insert(*old, {sql::Datum::Int(i), sql::Datum::String("o"), sql::Datum::Int(7)});
    }
    EXPECT_EQ(a.Run("ALTER TABLE accounts ADD PRIMARY KEY (id)"), "");
    const TablePtr table = b.Table("accounts");
    ASSERT_TRUE(table->has_primary_key());
    EXPECT_EQ(table->primary.name, "accounts_pkey");
    EXPECT_NE(table->primary.id, old->primary.id);
    EXPECT_NE(table->secondary[0].id, old->secondary[0].id);
    EXPECT_FALSE(table->columns.back().hidden);
    EXPECT_TRUE(table->FindColumn("id")->not_null);
    EXPECT_EQ(b.CountKeys(*table, table->primary.id), 5u);
    EXPECT_EQ(b.CountKeys(*table, table->secondary[0].id), 5u);
    // Each entry of the secondary index leads to its row, and the row decodes under the new
    // descriptor.
    const TableCodec codec(*table);
    txn::ScanSpec spec;
    spec.start = Bytes(codec.index(table->secondary[0].id).prefix());
    spec.end = wire::PrefixEnd(spec.start);
    auto txn = b.Begin();
    auto entries = txn->Scan(spec);
    for (const auto& entry : entries->rows) {
      auto key = codec.RowKeyOf(codec.index(table->secondary[0].id), entry.key, entry.value);
      ASSERT_TRUE(key.ok());
      auto row = txn->Get(*key);
      ASSERT_TRUE(row.ok() && row->has_value());
      std::vector<sql::Datum> values(table->columns.size());
      ASSERT_TRUE(sql::RowDecoder(RowColumnsOf(*table)).Decode(**row, values.data()).ok());
      EXPECT_EQ(values[2].int_value(), 7);
    }
    EXPECT_EQ(a.Run("ALTER TABLE accounts ADD PRIMARY KEY (id)"), "42P16");
  });
}

TEST(Ddl, ExistingRowsAreChecked) {
  InCluster([](FakeCluster&, Writer& a, Writer&) {
    EXPECT_EQ(a.Run(kAccounts), "");
    for (int i = 0; i < 2; ++i) {
      a.Insert(*a.Table("accounts"), {sql::Datum::Int(1), sql::Datum::String("o"), sql::Datum()});
    }
    EXPECT_EQ(a.Run("ALTER TABLE accounts ADD PRIMARY KEY (id)"), "23505");
    EXPECT_EQ(a.last_detail, "Key (id)=(1) is duplicated.");
    EXPECT_EQ(a.Run("ALTER TABLE accounts ADD UNIQUE (id)"), "23505");
    EXPECT_EQ(a.Run("ALTER TABLE accounts ADD PRIMARY KEY (balance)"), "23502");
    EXPECT_EQ(a.Run("ALTER TABLE accounts ALTER balance SET NOT NULL"), "23502");
    // NULLs do not collide.
    EXPECT_EQ(a.Run("ALTER TABLE accounts ADD UNIQUE (balance)"), "");
    EXPECT_EQ(a.Run("ALTER TABLE accounts ALTER owner SET NOT NULL"), "");
  });
}

TEST(Ddl, ForeignKeys) {
  InCluster([](FakeCluster&, Writer& a, Writer& b) {
    EXPECT_EQ(a.Run(kChild), "42P01");
    EXPECT_EQ(a.Run(kParent), "");
    const uint32_t before = a.Table("parent")->schema_version;
    EXPECT_EQ(a.Run(kChild), "");
    EXPECT_GT(a.Table("parent")->schema_version, before);
    const SnapshotPtr snapshot = b.catalog.Latest();
    const TablePtr child = snapshot->FindTable("public", "child");
    ASSERT_EQ(snapshot->ForeignKeysTo(snapshot->FindTable("public", "parent")->id).size(), 1u);
    EXPECT_EQ(child->FindColumn("id")->default_sql, "nextval('child_id_seq'::regclass)");
    EXPECT_EQ(a.Run("DROP TABLE parent"), "2BP01");
    EXPECT_THAT(a.last_detail, HasSubstr("child_p_fkey"));
    EXPECT_EQ(a.Run("TRUNCATE parent"), "0A000");
    EXPECT_EQ(a.Run("DROP TABLE parent CASCADE"), "");
    EXPECT_EQ(b.Table("parent"), nullptr);
    EXPECT_EQ(b.Table("child")->FindConstraint("child_p_fkey"), nullptr);
    EXPECT_EQ(a.Run("DROP TABLE child"), "");
    EXPECT_EQ(b.catalog.Latest()->FindSequence("public", "child_id_seq"), nullptr);
  });
}

// Each pair is (what uses an object, what removes or renames it). Whichever commits first, the
// other must not commit from a snapshot that lacks it.
TEST(Ddl, AUseAndARemovalOnTwoWritersCannotBothCommit) {
  const std::pair<const char*, const char*> races[] = {
      {"CREATE TABLE s.t ()", "DROP SCHEMA s"},
      {"CREATE SEQUENCE s.q", "ALTER SCHEMA s RENAME TO r"},
      {"CREATE TABLE t (m mood[])", "DROP TYPE mood"},
      {"CREATE DOMAIN d AS mood", "DROP TYPE mood"},
      {"CREATE VIEW v AS SELECT id FROM parent", "DROP TABLE parent"},
      {"CREATE TABLE t (n int DEFAULT nextval('numbers'))", "DROP SEQUENCE numbers"},
      {"CREATE TABLE t (a text CHECK (a::mood <> 'sad'))", "ALTER TYPE mood RENAME TO feeling"},
      {"CREATE TYPE x AS ENUM ()", "CREATE TABLE x ()"},
  };
  for (const auto& race : races) {
    for (const bool use_first : {true, false}) {
      InCluster([&](FakeCluster&, Writer& a, Writer& b) {
        ASSERT_EQ(a.Run(kParent), "");
        ASSERT_EQ(
            a.Run("CREATE SCHEMA s; CREATE TYPE mood AS ENUM ('sad'); CREATE SEQUENCE numbers"),
            "");
        auto use = a.Begin();
        auto removal = b.Begin();
        ASSERT_EQ(a.RunIn(use, race.first), "") << a.last_error;
        ASSERT_EQ(b.RunIn(removal, race.second), "") << b.last_error;
        EXPECT_TRUE((use_first ? use : removal)->Commit().ok()) << race.first;
        EXPECT_EQ((use_first ? removal : use)->Commit().code(), Code::kConflict) << race.first;
      });
    }
  }
}

TEST(Ddl, TruncateGivesNewIndexes) {
  InCluster([](FakeCluster&, Writer& a, Writer& b) {
    EXPECT_EQ(a.Run(kParent), "");
    EXPECT_EQ(a.Run(kChild), "");
    a.Insert(*a.Table("parent"), {sql::Datum::Int(1)});
    EXPECT_EQ(a.Run("TRUNCATE parent, child RESTART IDENTITY"), "");
    const TablePtr parent = b.Table("parent");
    EXPECT_EQ(b.CountKeys(*parent, parent->primary.id), 0u);
    EXPECT_EQ(parent->FindConstraint("parent_pkey")->index, parent->primary.id);
    EXPECT_EQ(b.Table("child")->FindConstraint("child_p_fkey")->index, parent->primary.id);
    EXPECT_EQ(b.catalog.Latest()->FindSequence("public", "child_id_seq")->epoch, 2u);
  });
}

// Each TRUNCATE takes the next id. The end of an index's range is shorter where the id ends in
// 0xff.
TEST(Ddl, AnIndexIsReadAsAWholeWhateverItsId) {
  InCluster([](FakeCluster&, Writer& a, Writer&) {
    EXPECT_EQ(a.Run(kAccounts), "");
    for (int i = 0; i < 300 && a.Table("accounts")->primary.id != IndexId(255); ++i) {
      ASSERT_EQ(a.Run("TRUNCATE accounts"), "");
    }
    ASSERT_EQ(a.Table("accounts")->primary.id, IndexId(255));
    a.Insert(*a.Table("accounts"),
             {sql::Datum::Int(1), sql::Datum::String("o"), sql::Datum::Int(1)});
    EXPECT_EQ(a.Run("CREATE INDEX ON accounts (owner)"), "");
    const TablePtr table = a.Table("accounts");
    ASSERT_EQ(table->secondary.size(), 1u);
    EXPECT_EQ(a.CountKeys(*table, table->secondary[0].id), 1u);
  });
}

struct Swept {
  explicit Swept(Writer* writer)
      : sweeper(&writer->manager, &random, [this](size_t rows) { deleted += rows; }) {}
  Sweeper::Round Once() {
    const auto round = sweeper.RunOnce();
    EXPECT_TRUE(round.ok()) << round.status().ToString();
    return round.ok() ? *round : Sweeper::Round::kIdle;
  }
  env::SeededRandom random{1};
  size_t deleted = 0;
  Sweeper sweeper;
};

TEST(Sweeper, DeletesWhatDropsAndTruncatesLeave) {
  InCluster([](FakeCluster&, Writer& a, Writer& b) {
    Swept sweep(&b);
    EXPECT_EQ(sweep.Once(), Sweeper::Round::kIdle);
    EXPECT_EQ(a.Run(kParent), "");
    EXPECT_EQ(a.Run(kChild), "");
    a.Insert(*a.Table("parent"), {sql::Datum::Int(1)});
    const TablePtr truncated = a.Table("parent");
    const TablePtr child = a.Table("child");
    a.Insert(*child, {sql::Datum::Int(5), sql::Datum::Int(1)});
    auto before = b.Begin();  // a snapshot that goes on seeing everything
    ASSERT_TRUE(before->EnsureSnapshot().ok());
    EXPECT_EQ(a.Run("TRUNCATE parent, child"), "");
    a.Insert(*a.Table("parent"), {sql::Datum::Int(2)});
    EXPECT_EQ(a.Run("DROP TABLE child"), "");
    // What it has dealt with and deleted may fill a page and leave it empty: that is not the end.
    b.storage.AnswerPiecemeal(1);
    for (int i = 0; sweep.Once() != Sweeper::Round::kIdle; ++i) ASSERT_LT(i, 20);
    b.storage.AnswerPiecemeal(SIZE_MAX);
    EXPECT_EQ(b.CountKeys(*truncated, truncated->primary.id), 0u);
    EXPECT_EQ(b.CountKeys(*child, child->primary.id), 0u);
    for (const IndexDescriptor& index : child->secondary)
      EXPECT_EQ(b.CountKeys(*child, index.id), 0u);
    const TablePtr parent = b.Table("parent");
    EXPECT_EQ(b.CountKeys(*parent, parent->primary.id), 1u);
    EXPECT_GE(sweep.deleted, 2u);
    txn::ScanSpec old;
    old.start = wire::MakeKeyPrefix(wire::Keyspace::kUser, truncated->id, truncated->primary.id);
    old.end = wire::PrefixEnd(old.start);
    EXPECT_EQ(before->Scan(old)->rows.size(), 1u);
  });
}

TEST(Sweeper, GoesOnPageByPageAndWritersTakeTurns) {
  InCluster([](FakeCluster&, Writer& a, Writer& b) {
    EXPECT_EQ(a.Run(kParent), "");
    const TablePtr table = a.Table("parent");
    const TableCodec codec(*table);
    constexpr int kRows = 2 * Sweeper::kRowsAtOnce + 10;
    auto fill = a.Begin();
    for (int i = 0; i < kRows; ++i) {
      std::vector<sql::Datum> row(table->columns.size());
      row[0] = sql::Datum::Int(i);
      ASSERT_TRUE(fill->Put(codec.PrimaryKey(row.data()), codec.EncodeRow(row.data()),
                            wire::AccessKind::kUpdate)
                      .ok());
    }
    ASSERT_TRUE(fill->Commit().ok());
    EXPECT_EQ(a.Run("DROP TABLE parent"), "");
    Swept first(&a), second(&b);
    EXPECT_EQ(first.Once(), Sweeper::Round::kDeleted);
    // Another one takes over where it was, and does not look at what was deleted.
    int reads = 0;
    b.storage.AnswerPiecemeal(100);
    b.storage.BeforeReads([&reads] { ++reads; });
    EXPECT_EQ(second.Once(), Sweeper::Round::kDeleted);
    EXPECT_EQ(second.deleted, 100u);
    EXPECT_LE(reads, 4);
    b.storage.BeforeReads(nullptr);
    b.storage.AnswerPiecemeal(SIZE_MAX);
    for (int i = 0; first.Once() != Sweeper::Round::kIdle; ++i) ASSERT_LT(i, 20);
    EXPECT_EQ(second.Once(), Sweeper::Round::kIdle);
    EXPECT_EQ(b.CountKeys(*table, table->primary.id), 0u);
    EXPECT_EQ(first.deleted + second.deleted, size_t{kRows});
  });
}

// Whether each look-up finds what the lists of objects say, and nothing else: `names` are all that
// relations may ever have had.
void ExpectConsistent(const CatalogSnapshot& catalog, const std::vector<std::string>& names) {
  std::map<std::string, Oid> relations;
  std::map<TableId, std::vector<std::pair<TableId, size_t>>> keys;
  for (const auto& [id, table] : catalog.tables()) {
    EXPECT_EQ(table->id, id);
    EXPECT_EQ(catalog.FindTable(id), table);
    EXPECT_EQ(catalog.FindTable("public", table->name), table);
    EXPECT_EQ(catalog.FindTableByOid(table->oid), table);
    relations[table->name] = table->oid;
    std::vector<IndexDescriptor> indexes = table->secondary;
    if (table->has_primary_key()) indexes.push_back(table->primary);
    for (const IndexDescriptor& index : indexes) {
      relations[index.name] = index.oid;
      for (const auto& found :
           {catalog.FindIndex("public", index.name), catalog.FindIndexByOid(index.oid)}) {
        ASSERT_TRUE(found.has_value()) << index.name;
        EXPECT_EQ(found->table, table);
        EXPECT_EQ(found->index, index.id) << index.name;
      }
    }
    for (size_t i = 0; i < table->constraints.size(); ++i) {
      const ConstraintDescriptor& c = table->constraints[i];
      if (c.type == ConstraintType::kForeignKey) keys[c.ref_table].emplace_back(id, i);
    }
  }
  for (const auto& [id, sequence] : catalog.sequences()) {
    EXPECT_EQ(catalog.FindSequence("public", sequence->name), sequence);
    EXPECT_EQ(catalog.FindSequenceByOid(sequence->oid), sequence);
    relations[sequence->name] = sequence->oid;
  }
  for (const auto& [id, table] : catalog.tables()) {
    std::vector<std::pair<TableId, size_t>> found;
    for (const InboundForeignKey& key : catalog.ForeignKeysTo(id)) {
      EXPECT_EQ(catalog.FindTable(key.child->id), key.child);
      found.emplace_back(key.child->id, key.constraint);
    }
    EXPECT_EQ(found, keys[id]) << table->name;
  }
  for (const std::string& name : names) {
    EXPECT_EQ(catalog.RelationExists("public", name), relations.contains(name)) << name;
  }
}

TEST(Catalog, LookUpsFollowEveryChange) {
  InCluster([](FakeCluster&, Writer& a, Writer& b) {
    const std::vector<std::string> names{"parent",
                                         "child",
                                         "parent_pkey",
                                         "child_pkey",
                                         "child_id_seq",
                                         "child_p_idx",
                                         "other",
                                         "accounts",
                                         "child_p_key",
                                         "spare",
                                         "s"};
    SnapshotPtr before = b.catalog.Latest();
    const auto run = [&](std::string_view body) {
      EXPECT_EQ(a.Run(body), "") << a.last_error;
      EXPECT_NE(b.catalog.Latest()->number(), before->number());
      before = b.catalog.Latest();
      ExpectConsistent(*before, names);
    };
    run(kParent);
    run(kChild);
    const SnapshotPtr early = before;
    run("CREATE INDEX ON child (p)");
    run("CREATE SEQUENCE s");
    run("ALTER TABLE child ADD FOREIGN KEY (id) REFERENCES parent");
    run("ALTER TABLE child ADD FOREIGN KEY (p) REFERENCES child");
    // Two tables change names with each other, in one transaction.
    run("ALTER TABLE parent RENAME TO spare; ALTER TABLE child RENAME TO parent;"
        "ALTER TABLE spare RENAME TO child");
    EXPECT_EQ(before->FindTable("public", "child")->primary.name, "parent_pkey");
    run("TRUNCATE child, parent RESTART IDENTITY");
    run("DROP INDEX child_p_idx");
    run(kAccounts);
    run("DROP TABLE child CASCADE");
    run("DROP TABLE parent CASCADE; " + std::string(kParent));
    ExpectConsistent(*early, names);
    EXPECT_NE(early->FindTable("public", "child"), nullptr);
  });
}

TEST(Catalog, ATransactionHasOneViewForAsLongAsItsDdlStays) {
  InCluster([](FakeCluster&, Writer& a, Writer&) {
    EXPECT_EQ(a.Run(kParent), "");
    auto one = a.Begin(), two = a.Begin();
    const auto view = [&](const std::unique_ptr<txn::Txn>& txn) {
      const auto found = a.catalog.ForTxn(txn.get());
      EXPECT_TRUE(found.ok()) << found.status().ToString();
      return found.ok() ? *found : nullptr;
    };
    const SnapshotPtr base = view(one);
    ASSERT_EQ(a.RunIn(one, "CREATE SEQUENCE s"), "");
    ASSERT_EQ(a.RunIn(two, kAccounts), "");
    const SnapshotPtr of_one = view(one);
    SnapshotPtr of_two = view(two);
    EXPECT_NE(of_one->number(), of_two->number());
    EXPECT_NE(of_one->number(), base->number());
    EXPECT_EQ(of_one->FindTable("public", "accounts"), nullptr);
    EXPECT_EQ(of_two->FindSequence("public", "s"), nullptr);
    // Its own sequence moves on in the transaction's writes, which is no DDL.
    const txn::Savepoint savepoint = one->SetSavepoint();
    for (int i = 1; i < 4; ++i) {
      EXPECT_EQ(*a.catalog.NextVal(one.get(), *of_one->FindSequence("public", "s")), i);
      EXPECT_EQ(view(one), of_one);
      EXPECT_EQ(view(two), of_two);
    }
    ASSERT_EQ(a.RunIn(one, "CREATE SEQUENCE t"), "");
    const SnapshotPtr more = view(one);
    EXPECT_NE(more->FindSequence("public", "t"), nullptr);
    EXPECT_NE(more->FindSequence("public", "s"), nullptr);
    one->RollbackTo(savepoint);
    const SnapshotPtr again = view(one);
    EXPECT_NE(again->number(), more->number());
    EXPECT_EQ(again->FindSequence("public", "t"), nullptr);
    EXPECT_NE(again->FindSequence("public", "s"), nullptr);
    const std::weak_ptr<const CatalogSnapshot> gone = of_two;
    of_two.reset();
    EXPECT_FALSE(gone.expired());
    two.reset();
    EXPECT_TRUE(gone.expired());
    EXPECT_EQ(a.catalog.Latest(), base);
  });
}

// These writers have no leader to hand out values, so each draw is a reservation.
TEST(Sequences, AreInOrderAcrossWriters) {
  InCluster([](FakeCluster&, Writer& a, Writer& b) {
    EXPECT_EQ(a.Run("CREATE SEQUENCE s"), "");
    const SequencePtr s = b.catalog.Latest()->FindSequence("public", "s");
    ASSERT_TRUE(s);
    for (int i = 1; i <= 20; ++i) EXPECT_EQ(*(i % 3 == 0 ? b : a).catalog.NextVal(nullptr, *s), i);
    EXPECT_EQ(a.catalog.DrawValues(nullptr, *s, 10)->count, 10u);
    EXPECT_EQ(*b.catalog.NextVal(nullptr, *s), 31);
  });
}

TEST(Sequences, SetValIsSeenByOtherWritersAtTheirNextSnapshot) {
  InCluster([](FakeCluster&, Writer& a, Writer& b) {
    EXPECT_EQ(a.Run("CREATE SEQUENCE s"), "");
    SequencePtr s = b.catalog.Latest()->FindSequence("public", "s");
    for (int i = 0; i < 8; ++i) EXPECT_TRUE(b.catalog.NextVal(nullptr, *s).ok());
    EXPECT_TRUE(a.catalog.SetVal(nullptr, *s, 1000, true).ok());
    s = b.catalog.Latest()->FindSequence("public", "s");
    EXPECT_EQ(*b.catalog.NextVal(nullptr, *s), 1001);
    EXPECT_FALSE(a.catalog.SetVal(nullptr, *s, 0, true).ok());
    auto state = a.catalog.ReadSequence(a.Begin().get(), *s);
    EXPECT_EQ(state->last_value, 1001);
  });
}

TEST(Sequences, BoundsCycleAndOwnTransaction) {
  InCluster([](FakeCluster&, Writer& a, Writer&) {
    EXPECT_EQ(a.Run("CREATE SEQUENCE s MAXVALUE 2"), "");
    EXPECT_EQ(a.Run("CREATE SEQUENCE c INCREMENT -1 START -1 MINVALUE -2 CYCLE"), "");
    EXPECT_EQ(a.Run("CREATE SEQUENCE z INCREMENT 0"), "22023");
    const SequencePtr s = a.catalog.Latest()->FindSequence("public", "s");
    EXPECT_EQ(*a.catalog.NextVal(nullptr, *s), 1);
    EXPECT_EQ(*a.catalog.NextVal(nullptr, *s), 2);
    EXPECT_EQ(a.catalog.NextVal(nullptr, *s).code(), Code::kResourceExhausted);
    const SequencePtr c = a.catalog.Latest()->FindSequence("public", "c");
    for (int64_t want : {-1, -2, -1, -2, -1}) EXPECT_EQ(*a.catalog.NextVal(nullptr, *c), want);
    // Made and used in one transaction, which then rolls back.
    auto txn = a.Begin();
    ASSERT_EQ(a.RunIn(txn, "CREATE SEQUENCE mine"), "");
    const SequencePtr mine = (*a.catalog.ForTxn(txn.get()))->FindSequence("public", "mine");
    EXPECT_EQ(*a.catalog.NextVal(txn.get(), *mine), 1);
    EXPECT_EQ(*a.catalog.NextVal(txn.get(), *mine), 2);
    txn->Rollback();
    EXPECT_EQ(a.catalog.Latest()->FindSequence("public", "mine"), nullptr);
  });
}

TEST(Catalog, GapInTheStreamReloads) {
  InCluster([](FakeCluster& cluster, Writer& a, Writer& b) {
    EXPECT_EQ(a.Run(kAccounts), "");
    b.catalog.OnGap(cluster.version());
    EXPECT_NE(b.Table("accounts"), nullptr);
    EXPECT_EQ(a.Run(kParent), "");
    EXPECT_NE(b.Table("parent"), nullptr);
  });
}

TEST(Catalog, RowIdsAndIdsAreUnique) {
  InCluster([](FakeCluster&, Writer& a, Writer& b) {
    std::set<int64_t> rows;
    std::set<uint32_t> ids;
    for (int i = 0; i < 50; ++i) {
      for (Writer* w : {&a, &b}) {
        EXPECT_TRUE(rows.insert(*w->catalog.NewRowId()).second);
        EXPECT_TRUE(ids.insert(*w->catalog.NewOid()).second);
      }
    }
  });
}

TEST(VirtualTables, DescribeATable) {
  InCluster([](FakeCluster&, Writer& a, Writer&) {
    EXPECT_EQ(a.Run(kParent), "");
    EXPECT_EQ(a.Run(kChild), "");
    const SnapshotPtr catalog = a.catalog.Latest();
    VirtualContext context;
    context.catalog = catalog.get();
    context.settings = [] {
      return std::vector<SettingRow>{{"work_mem", "4", "MB", "", ""},
                                     {.name = "e", .choices = {"a", "b"}}};
    };
    context.activity = [] {
      ActivityRow idle{.pid = 1, .user = "postgres", .application = "psql"};
      ActivityRow active{.pid = 2, .user = "postgres", .client_address = "127.0.0.1"};
      active.client_port = 5432;
      active.started = active.transaction_started = active.query_started = 1;
      active.state = "active";
      return std::vector<ActivityRow>{idle, active};
    };
    int turns = 0;
    context.give_way = [&turns] { ++turns; };
    // Every table produces rows of the right width and kinds.
    for (const TablePtr& table : VirtualTables()) {
      for (const sql::Row& row : VirtualRows(*table, context)) {
        ASSERT_EQ(row.size(), table->columns.size()) << table->name;
        for (size_t i = 0; i < row.size(); ++i) {
          const ColumnDescriptor& column = table->columns[i];
          if (row[i].is_null()) {
            EXPECT_FALSE(column.not_null) << table->name << "." << column.name;
          } else {
            EXPECT_EQ(row[i].kind(), sql::FindType(column.type_oid)->kind)
                << table->name << "." << column.name;
          }
        }
      }
    }
    EXPECT_GT(turns, 10);
    const TablePtr pg_class = catalog->FindTable("pg_catalog", "pg_class");
    ASSERT_TRUE(pg_class);
    EXPECT_EQ(pg_class->oid, 1259u);
    std::set<std::string> names;
    const auto name =
        static_cast<size_t>(pg_class->ColumnPosition(pg_class->FindColumn("relname")->id));
    for (const sql::Row& row : VirtualRows(*pg_class, context))
      names.emplace(row[name].string_value());
    for (const char* want :
         {"parent", "child", "child_pkey", "child_id_seq", "pg_class", "pg_attribute"}) {
      EXPECT_TRUE(names.contains(want)) << want;
    }
    EXPECT_EQ(catalog->FindTableByOid(1259), pg_class);
    EXPECT_EQ(catalog->FindTable("information_schema", "columns")->schema_oid,
              kInformationSchemaOid);
  });
}

}  // namespace
}  // namespace borealis::catalog
