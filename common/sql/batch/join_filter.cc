#include "common/sql/batch/join_filter.h"

#include <algorithm>
#include <bit>

#include "common/base/check.h"

namespace borealis::sql {

JoinFilter::JoinFilter(int64_t min, int64_t max, size_t keys, size_t bytes_max)
    : min_(min), max_(max) {
  BOREALIS_CHECK(min <= max);
  constexpr size_t kKeysPerWord = 4;
  // A bitmap is exact, and keys that ascend read it in order, so it may be somewhat larger.
  constexpr size_t kBitmapFactor = 16, kSmallBitmapWords = 512;
  const size_t words_max = std::bit_floor(std::clamp<size_t>(bytes_max, 8, kBytesMax) / 8);
  const size_t bloom_words = std::bit_ceil(std::min(keys / kKeysPerWord + 1, words_max));
  const uint64_t bitmap_words = OffsetOf(max) / 64 + 1;
  const bool dense =
      bitmap_words <= std::min(words_max, std::max(kSmallBitmapWords, bloom_words * kBitmapFactor));
  form_ = dense ? Form::kBitmap : Form::kBloom;
  words_.resize(dense ? bitmap_words : bloom_words);
}

void JoinFilter::Add(int64_t key) {
  if (form_ == Form::kBitmap) {
    words_[OffsetOf(key) / 64] |= 1ull << (OffsetOf(key) % 64);
  } else if (form_ == Form::kBloom) {
    const uint64_t hash = MixBits(static_cast<uint64_t>(key));
    words_[WordOf(hash)] |= BitsOf(hash);
  }
}

void JoinFilter::Encode(Bytes* out, size_t bytes_max) const {
  const bool whole = bytes() <= bytes_max;
  PutU8(out, static_cast<uint8_t>(whole ? form_ : Form::kRange));
  PutU64(out, static_cast<uint64_t>(min_));
  PutU64(out, static_cast<uint64_t>(max_));
  PutVarint(out, whole ? words_.size() : 0);
  for (size_t i = 0; whole && i < words_.size(); ++i) PutU64(out, words_[i]);
}

Result<JoinFilter> JoinFilter::Decode(ByteReader* in) {
  JoinFilter filter;
  filter.form_ = static_cast<Form>(in->U8());
  filter.min_ = static_cast<int64_t>(in->U64());
  filter.max_ = static_cast<int64_t>(in->U64());
  const uint64_t words = in->Varint();
  if (!in->ok() || words > std::min(in->left(), kBytesMax) / 8) {
    return Corruption("join filter: truncated or too large");
  }
  const bool fits =
      (filter.form_ == Form::kRange && words == 0) ||
      (filter.form_ == Form::kBitmap && words == filter.OffsetOf(filter.max_) / 64 + 1) ||
      (filter.form_ == Form::kBloom && std::has_single_bit(words));
  if (!fits || filter.min_ > filter.max_) {
    return Corruption("join filter: its form, range and size do not agree");
  }
  filter.words_.resize(words);
  for (uint64_t& word : filter.words_) word = in->U64();
  return filter;
}

}  // namespace borealis::sql
