#include "writer-node/session/plan_cache.h"

#include <gtest/gtest.h>

#include "writer-node/binder/testing/test_catalog.h"

namespace borealis::session {
namespace {

TEST(PlanCache, KeepsPlansAndNoCatalogs) {
  const PlanScope path;
  binder::TestCatalog tables;
  ASSERT_EQ(tables.Run("CREATE TABLE t (a int PRIMARY KEY)"), "");
  PlanCache cache(10);
  auto query = cache.Parse("SELECT a FROM t", {}, path);
  ASSERT_TRUE(query.ok());
  const auto plan = PlanFor(query->get(), tables.snapshot(), path, kWithoutLocks);
  ASSERT_TRUE(plan.ok());
  EXPECT_EQ((*query)->planned_for, tables.snapshot()->number());

  const std::weak_ptr<const catalog::CatalogSnapshot> old = tables.snapshot();
  ASSERT_EQ(tables.Run("CREATE TABLE u (a int PRIMARY KEY)"), "");
  EXPECT_TRUE(old.expired());
  EXPECT_NE((*query)->planned_for, tables.snapshot()->number());
  const auto again = PlanFor(query->get(), tables.snapshot(), path, kWithoutLocks);
  ASSERT_TRUE(again.ok());
  EXPECT_EQ(*again, *plan);

  ASSERT_EQ(tables.Run("CREATE INDEX ON t (a)"), "");
  const auto anew = PlanFor(query->get(), tables.snapshot(), path, kWithoutLocks);
  ASSERT_TRUE(anew.ok());
  EXPECT_NE(*anew, *plan);
}

TEST(PlanCache, KeepsBeginAndCommitButNoSavepoints) {
  PlanCache cache(10);
  for (const char* text : {"BEGIN", "COMMIT", "SAVEPOINT s1", "RELEASE s1", "SET work_mem = 100"}) {
    ASSERT_TRUE(cache.Parse(text, {}, {}).ok());
  }
  EXPECT_EQ(cache.size(), 2U);
  EXPECT_NE(cache.Find("COMMIT", {}, {}), nullptr);
}

}  // namespace
}  // namespace borealis::session
