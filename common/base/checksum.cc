#include "common/base/checksum.h"

#include <xxhash.h>

#include <array>
#if defined(__x86_64__)
#include <nmmintrin.h>
#elif defined(__aarch64__)
#include <arm_acle.h>
#include <sys/auxv.h>
#endif

namespace borealis {

namespace {

constexpr uint32_t kPolynomial = 0x82F63B78;  // reflected

constexpr std::array<uint32_t, 256> MakeTable() {
  std::array<uint32_t, 256> table{};
  for (uint32_t i = 0; i < 256; i++) {
    uint32_t crc = i;
    for (int bit = 0; bit < 8; bit++) crc = (crc >> 1) ^ ((crc & 1) ? kPolynomial : 0);
    table[i] = crc;
  }
  return table;
}
constexpr auto kTable = MakeTable();

uint32_t ExtendPortable(uint32_t crc, ByteView data) {
  for (unsigned char c : data) crc = (crc >> 8) ^ kTable[(crc ^ c) & 0xFF];
  return crc;
}

#if defined(__x86_64__)
// The instruction takes three cycles, and a new one can start in each. So three adjacent stripes
// are summed side by side, the later two from zero. A CRC is linear: the register after stripes a
// and b is that after a, advanced over as many zeros as b has bytes, xor that of b alone.
constexpr size_t kStripeBytes = 256;

// Entry [i][b] is the register b << 8i, advanced over a stripe of zeros.
constexpr auto kStripeTables = [] {
  std::array<std::array<uint32_t, 256>, 4> tables{};
  for (size_t bit = 0; bit < 32; bit++) {
    uint32_t crc = 1u << bit;
    for (size_t i = 0; i < kStripeBytes; i++) crc = (crc >> 8) ^ kTable[crc & 0xFF];
    for (size_t byte = 0; byte < 256; byte++) {
      if ((byte >> bit % 8 & 1) != 0) tables[bit / 8][byte] ^= crc;
    }
  }
  return tables;
}();

inline uint64_t AdvanceOverStripe(uint64_t crc) {
  return kStripeTables[0][crc & 0xFF] ^ kStripeTables[1][crc >> 8 & 0xFF] ^
         kStripeTables[2][crc >> 16 & 0xFF] ^ kStripeTables[3][crc >> 24];
}

__attribute__((target("sse4.2"))) uint32_t ExtendHardware(uint32_t crc32, ByteView data) {
  uint64_t crc = crc32;
  const char* p = data.data();
  size_t n = data.size();
  for (; n >= 3 * kStripeBytes; p += 3 * kStripeBytes, n -= 3 * kStripeBytes) {
    uint64_t second = 0, third = 0;
    for (size_t at = 0; at < kStripeBytes; at += 8) {
      crc = _mm_crc32_u64(crc, GetU64(p + at));
      second = _mm_crc32_u64(second, GetU64(p + kStripeBytes + at));
      third = _mm_crc32_u64(third, GetU64(p + 2 * kStripeBytes + at));
    }
    crc = AdvanceOverStripe(AdvanceOverStripe(crc) ^ second) ^ third;
  }
  for (; n >= 8; p += 8, n -= 8) crc = _mm_crc32_u64(crc, GetU64(p));
  uint32_t tail = static_cast<uint32_t>(crc);
  for (; n > 0; p++, n--) tail = _mm_crc32_u8(tail, static_cast<uint8_t>(*p));
  return tail;
}
const bool kHaveHardware = __builtin_cpu_supports("sse4.2");
#elif defined(__aarch64__)
__attribute__((target("+crc"))) uint32_t ExtendHardware(uint32_t crc, ByteView data) {
  const char* p = data.data();
  size_t n = data.size();
  for (; n >= 8; p += 8, n -= 8) crc = __crc32cd(crc, GetU64(p));
  for (; n > 0; p++, n--) crc = __crc32cb(crc, static_cast<uint8_t>(*p));
  return crc;
}
const bool kHaveHardware = (getauxval(AT_HWCAP) & HWCAP_CRC32) != 0;
#endif

}  // namespace

uint32_t Crc32cExtend(uint32_t crc, ByteView data) {
  crc = ~crc;
#if defined(__x86_64__) || defined(__aarch64__)
  if (kHaveHardware) return ~ExtendHardware(crc, data);
#endif
  return ~ExtendPortable(crc, data);
}

uint64_t Hash64(ByteView data) {
  return XXH3_64bits(data.data(), data.size());
}

}  // namespace borealis
