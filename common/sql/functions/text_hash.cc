// hashtext() and hashtextextended(). Applications derive advisory lock keys and shard numbers from
// them, so the values are PostgreSQL's on a little-endian machine: Bob Jenkins's lookup3 hash, with
// another initial state and the last bytes placed as in his earlier lookup2.
#include <array>
#include <bit>

#include "common/sql/functions/text_bodies.h"

namespace borealis::sql {
namespace {

using Lookup3State = std::array<uint32_t, 3>;

void MixLookup3(Lookup3State& v) {
  size_t i = 0;
  for (int shift : {4, 6, 8, 16, 19, 4}) {
    uint32_t& previous = v[(i + 2) % 3];
    v[i] = (v[i] - previous) ^ std::rotl(previous, shift);
    i = (i + 1) % 3;
    previous += v[i];
  }
}

void FinishLookup3(Lookup3State& v) {
  size_t i = 2;
  for (int shift : {14, 11, 25, 16, 4, 14, 24}) {
    const uint32_t previous = v[(i + 2) % 3];
    v[i] = (v[i] ^ previous) - std::rotl(previous, shift);
    i = (i + 1) % 3;
  }
}

uint64_t HashLookup3(std::string_view bytes, uint64_t seed) {
  constexpr size_t kBlockBytes = 12;
  Lookup3State v;
  v.fill(0x9e3779b9 + 3923095 + static_cast<uint32_t>(bytes.size()));
  if (seed != 0) {
    v[0] += static_cast<uint32_t>(seed >> 32);
    v[1] += static_cast<uint32_t>(seed);
    MixLookup3(v);
  }
  while (true) {
    const bool last = bytes.size() < kBlockBytes;
    for (size_t i = 0; i < std::min(bytes.size(), kBlockBytes); ++i) {
      const size_t place = i % 4 + (last && i >= 8 ? 1 : 0);
      v[i / 4] += uint32_t{static_cast<unsigned char>(bytes[i])} << (8 * place);
    }
    if (last) break;
    MixLookup3(v);
    bytes.remove_prefix(kBlockBytes);
  }
  FinishLookup3(v);
  return uint64_t{v[1]} << 32 | v[2];
}

SqlStatus HashTextValue(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_RETURN_IF_ERROR(RequireDeterministic(call.collation, call.function.name));
  const uint64_t hash = HashLookup3(a[0].string_value(), n == 2 ? a[1].int_value() : 0);
  *out = Datum::Int(n == 2 ? static_cast<int64_t>(hash) : static_cast<int32_t>(hash));
  return {};
}

}  // namespace

void RegisterTextHashFunctions(RegistryBuilder* b) {
  b->Add("hashtext", {oid::kText}, oid::kInt4, HashTextValue);
  b->Add("hashtextextended", {oid::kText, oid::kInt8}, oid::kInt8, HashTextValue);
}

}  // namespace borealis::sql
