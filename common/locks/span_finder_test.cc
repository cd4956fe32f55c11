#include "common/locks/span_finder.h"

#include <gtest/gtest.h>

#include <random>

#include "common/wire/keys.h"

namespace borealis::locks {
namespace {

class SpanFinderTest : public testing::Test {
 protected:
  static Bytes Key(uint32_t first, uint32_t second = 0) {
    Bytes key = wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(7), IndexId(1));
    PutU32BE(&key, first);
    PutU32BE(&key, second);
    return key;
  }
  uint32_t Draw(uint32_t bound) { return static_cast<uint32_t>(random_() % bound); }

  // Returns the writer whose span has the key, or 0.
  uint64_t Owner(const Bytes& key) {
    const auto span = FindSpan(spans_, key);
    return span == spans_.end() ? 0 : span->second.writer.value();
  }

  // Each request takes a millisecond.
  void Ask(const Bytes& key, uint32_t writer) {
    if (Owner(key) == 0) finder_.Note(key, Incarnation(writer), now_);
    spans_.merge(finder_.Find(spans_, 16, ++now_));
  }

  void TearDown() override {
    Bytes end;
    for (const auto& [start, span] : spans_) {
      EXPECT_TRUE(end <= start && start < span.end);
      end = span.end;
    }
  }

  std::mt19937 random_{1};  // NOLINT(cert-*)
  SpanFinder finder_;
  Spans<DelegatedSpan> spans_;
  SpanFinder::Time now_{};
};

TEST_F(SpanFinderTest, FindsRangesOfIntegersAmongSharedAccesses) {
  for (int i = 0; i < 20'000; ++i) {
    const uint32_t id = Draw(80'000);
    Ask(Key(id), 1 + (Draw(10) == 0 ? Draw(8) : id / 10'000));
  }
  int right = 0;
  for (uint32_t id = 0; id < 80'000; id += 80) right += Owner(Key(id)) == 1 + id / 10'000 ? 1 : 0;
  EXPECT_GT(right, 950);
}

TEST_F(SpanFinderTest, ATenantsSpanIncludesItsFutureKeys) {
  for (uint32_t order = 0; order < 30'000; ++order) {
    const uint32_t tenant = Draw(300);
    Ask(Key(tenant, order), 1 + tenant % 3);
  }
  for (uint32_t tenant = 0; tenant < 300; ++tenant) {
    EXPECT_EQ(Owner(Key(tenant, UINT32_MAX)), 1 + tenant % 3) << tenant;
  }
}

TEST_F(SpanFinderTest, UniformKeysAndBurstsMakeNoSpans) {
  for (int i = 0; i < 20'000; ++i) Ask(Key(1, Draw(1'000'000)), 1 + Draw(3));
  for (uint32_t serial = 0; serial < 20'000; ++serial) Ask(Key(2, serial), 1 + serial / 64 % 3);
  EXPECT_TRUE(spans_.empty());
}

}  // namespace
}  // namespace borealis::locks
