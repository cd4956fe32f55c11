#include "common/env/memory.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace borealis::env {
namespace {

std::optional<uint64_t> LimitUnder(const std::map<std::string, std::string>& files) {
  FileSystem& system = PosixFileSystem();
  const std::string root = JoinPath(::testing::TempDir(), "borealis-cgroup-test");
  for (const auto& [path, text] : files) {
    EXPECT_TRUE(system.MakeDirs(DirName(root + path)).ok());
    EXPECT_TRUE(system.WriteFileAtomic(root + path, text).ok());
  }
  const std::optional<uint64_t> limit = CgroupMemoryLimit(root);
  EXPECT_TRUE(system.RemoveTree(root).ok());
  return limit;
}

TEST(CgroupMemoryLimit, TakesTheLowestOfAllAncestorsInV2) {
  EXPECT_EQ(LimitUnder({{"/proc/self/cgroup", "0::/pod/container\n"},
                        {"/sys/fs/cgroup/pod/container/memory.max", "max\n"},
                        {"/sys/fs/cgroup/pod/memory.max", "1000\n"},
                        {"/sys/fs/cgroup/memory.max", "2000\n"}}),
            1000u);
  EXPECT_EQ(LimitUnder({{"/proc/self/cgroup", "0::/\n"}, {"/sys/fs/cgroup/memory.max", "5\n"}}),
            5u);
}

TEST(CgroupMemoryLimit, FindsAContainersV1LimitAtTheMountPoint) {
  EXPECT_EQ(LimitUnder({{"/proc/self/cgroup", "5:cpu:/a\n4:memory:/kubepods/a\n0::/\n"},
                        {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "3000\n"}}),
            3000u);
}

TEST(CgroupMemoryLimit, IsNoneWithoutALimit) {
  EXPECT_EQ(LimitUnder({{"/proc/self/cgroup", "4:memory:/\n"},
                        {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n"}}),
            std::nullopt);
  EXPECT_EQ(LimitUnder({}), std::nullopt);
}

}  // namespace
}  // namespace borealis::env
