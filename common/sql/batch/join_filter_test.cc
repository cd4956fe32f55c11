#include "common/sql/batch/join_filter.h"

#include <gtest/gtest.h>

namespace borealis::sql {
namespace {

// Returns a filter of 1,000 keys that are `step` apart.
JoinFilter FilterOfMultiples(int64_t step) {
  JoinFilter filter(-500 * step, 499 * step, 1000, JoinFilter::kBytesMax);
  for (int64_t i = -500; i < 500; ++i) filter.Add(i * step);
  return filter;
}

Result<JoinFilter> DecodeFilter(ByteView bytes) {
  ByteReader in(bytes);
  return JoinFilter::Decode(&in);
}

TEST(JoinFilter, KeepsAllKeysAndFewOthersAlsoAfterEncoding) {
  for (const int64_t step : {int64_t{3}, int64_t{1} << 20, INT64_MAX / 500}) {
    Bytes bytes;
    FilterOfMultiples(step).Encode(&bytes);
    const Result<JoinFilter> filter = DecodeFilter(bytes);
    ASSERT_TRUE(filter.ok());
    int others = 0;
    for (int64_t i = -500; i < 500; ++i) {
      ASSERT_TRUE(filter->MayContain(i * step));
      others += filter->MayContain(i * step + 1) ? 1 : 0;
    }
    EXPECT_LE(others, step == 3 ? 0 : 30) << step;
    EXPECT_FALSE(filter->MayMatch(Datum()));
  }
}

TEST(JoinFilter, EncodesOnlyTheRangeOfALargeFilter) {
  Bytes bytes;
  FilterOfMultiples(3).Encode(&bytes, 16);
  const Result<JoinFilter> filter = DecodeFilter(bytes);
  ASSERT_TRUE(filter.ok());
  EXPECT_TRUE(filter->MayContain(1));
  EXPECT_FALSE(filter->MayContain(1500));
}

TEST(JoinFilter, RefusesDamagedBytes) {
  Bytes bytes;
  FilterOfMultiples(3).Encode(&bytes);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(DecodeFilter(ByteView(bytes).substr(0, size)).ok()) << size;
  }
  for (const size_t at : {0, 3, 12}) {  // the form, and each end of the range
    Bytes damaged = bytes;
    damaged[at] ^= 0x10;
    EXPECT_FALSE(DecodeFilter(damaged).ok()) << at;
  }
}

}  // namespace
}  // namespace borealis::sql
