#include "common/env/memory.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "common/env/cpu_limit.h"

namespace borealis::env {
namespace {

using CgroupFiles = std::map<std::string, std::string>;

template <typename Limit>
Limit ReadUnder(const CgroupFiles& files, Limit (*read)(const std::string&)) {
  FileSystem& system = PosixFileSystem();
  const std::string root = JoinPath(::testing::TempDir(), "borealis-cgroup-test");
  for (const auto& [path, text] : files) {
    EXPECT_TRUE(system.MakeDirs(DirName(root + path)).ok());
    EXPECT_TRUE(system.WriteFileAtomic(root + path, text).ok());
  }
  Limit limit = read(root);
  EXPECT_TRUE(system.RemoveTree(root).ok());
  return limit;
}

std::optional<uint64_t> LimitUnder(const CgroupFiles& files) {
  return ReadUnder(files, CgroupMemoryLimit);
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

TEST(CgroupCpuLimit, TakesTheLowestOfAllAncestorsInV2) {
  EXPECT_EQ(ReadUnder({{"/proc/self/cgroup", "0::/pod/container\n"},
                       {"/sys/fs/cgroup/pod/container/cpu.max", "max 100000\n"},
                       {"/sys/fs/cgroup/pod/cpu.max", "125000 50000\n"},
                       {"/sys/fs/cgroup/cpu.max", "400000 100000\n"}},
                      CgroupCpuLimit),
            2.5);
}

TEST(CgroupCpuLimit, ReadsQuotaAndPeriodInV1) {
  CgroupFiles files = {{"/proc/self/cgroup", "3:cpuset:/\n2:cpu,cpuacct:/kubepods/a\n"},
                       {"/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "300000\n"},
                       {"/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n"}};
  EXPECT_EQ(ReadUnder(files, CgroupCpuLimit), 3.0);
  files["/sys/fs/cgroup/cpu/cpu.cfs_quota_us"] = "-1\n";
  EXPECT_EQ(ReadUnder(files, CgroupCpuLimit), std::nullopt);
  EXPECT_EQ(ReadUnder({}, CgroupCpuLimit), std::nullopt);
}

}  // namespace
}  // namespace borealis::env
