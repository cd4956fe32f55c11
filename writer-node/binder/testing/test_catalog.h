// A catalog for tests, made by DDL statements on a fake cluster. Only tests include it.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "writer-node/ddl/testing/test_host.h"
#include "writer-node/fake_storage/fake_storage.h"

namespace borealis::binder {

class TestCatalog {
 public:
  TestCatalog() { Run(""); }

  const catalog::SnapshotPtr& snapshot() const { return snapshot_; }

  // Runs DDL statements; returns "" or the error.
  std::string Run(const std::string& sql) {
    const sql::SqlResult<std::string> tag = Replay(sql, &snapshot_);
    if (!tag.ok()) return tag.status().ToString();
    history_.push_back(sql);
    return "";
  }

  // Returns the tag or the error that the statements would give, and keeps none of their effects.
  sql::SqlResult<std::string> Try(const std::string& sql) const {
    catalog::SnapshotPtr discarded;
    return Replay(sql, &discarded);
  }

 private:
  // A cluster lives only as long as its loop runs, so each call builds the catalog anew.
  sql::SqlResult<std::string> Replay(const std::string& sql, catalog::SnapshotPtr* result) const {
    sql::SqlResult<std::string> tag = std::string();
    fake_storage::RunInFiber([&](env::Loop& loop) {
      fake_storage::FakeCluster cluster(&loop);
      fake_storage::FakeStorage storage(&cluster, "writer");
      buffer_pool::PassThrough reader(&storage);
      txn::TxnManager manager(&storage, &reader);
      catalog::Catalog catalog(&manager);
      ASSERT_TRUE(catalog.Start({}).ok());
      const auto txn = manager.Begin({});
      txn->BeginStatement();
      ddl::TestHost host(&catalog, txn.get());
      for (const std::string& earlier : history_) ASSERT_TRUE(host.Run(earlier).ok());
      tag = host.Run(sql);
      if (tag.ok()) *result = host.ExactCatalog().value();
    });
    return tag;
  }

  std::vector<std::string> history_;
  catalog::SnapshotPtr snapshot_;
};

}  // namespace borealis::binder
