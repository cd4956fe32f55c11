#include "writer-node/session/session_manager.h"

#include <gtest/gtest.h>

#include "writer-node/buffer_pool/buffer_pool.h"
#include "writer-node/fake_storage/fake_storage.h"

namespace borealis::session {
namespace {

using fake_storage::FakeCluster;
using fake_storage::FakeStorage;

struct Writer {
  Writer(env::Loop& loop, FakeCluster* cluster, const std::string& name)
      : storage(cluster, name),
        reader(&storage),
        txns(&storage, &reader),
        catalog(&txns),
        sessions({&loop, {}, &env::SystemRandom(), &txns, &catalog, nullptr, obs::Logger()},
                 metrics, {}) {}
  ~Writer() { sessions.Stop(); }
  void Load() {
    const Status status = sessions.LoadMockSecret(std::chrono::seconds(1));
    EXPECT_TRUE(status.ok()) << status.ToString();
  }

  FakeStorage storage;
  buffer_pool::PassThrough reader;
  txn::TxnManager txns;
  catalog::Catalog catalog;
  obs::Registry metrics;
  SessionManager sessions;
};

TEST(SessionManager, WritersThatStartTogetherShareOneMockSecret) {
  fake_storage::RunInFiber([](env::Loop& loop) {
    FakeCluster cluster(&loop);
    Writer a(loop, &cluster, "w-0"), b(loop, &cluster, "w-1"), later(loop, &cluster, "w-2");
    EXPECT_NE(a.sessions.mock_secret(), b.sessions.mock_secret());
    env::FiberHandle other = env::Spawn(loop, "other", [&] { b.Load(); });
    a.Load();
    other.Join();
    later.Load();
    EXPECT_EQ(a.sessions.mock_secret(), b.sessions.mock_secret());
    EXPECT_EQ(a.sessions.mock_secret(), later.sessions.mock_secret());
    EXPECT_EQ(cluster.Dump().size(), 1u);
  });
}

}  // namespace
}  // namespace borealis::session
