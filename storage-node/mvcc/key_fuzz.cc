// The store's keys: its comparator is a total order over whatever bytes it is asked about, and
// orders whole keys by user key, then the newest version first. Also the record of its state.
#include "common/base/check.h"
#include "common/testing/fuzz/fuzz.h"
#include "storage-node/mvcc/key_format.h"
#include "storage-node/mvcc/state_format.h"

namespace borealis::testing {

void FuzzOne(ByteView input) {
  const auto state = mvcc::DecodeState(input);
  BOREALIS_CHECK(!state.ok() || mvcc::EncodeState(*state) == input);
  BOREALIS_CHECK(input.size() >= 5 || !mvcc::RecordOf(input));
  ByteReader in(input);
  Bytes keys[3];
  for (Bytes& key : keys) key = Bytes(in.Take(std::min<size_t>(in.U8() % 24, in.left())));
  const auto sign = [](int c) { return (c > 0) - (c < 0); };
  const auto compare = [&](int a, int b) { return sign(mvcc::CompareKeys(keys[a], keys[b])); };
  for (int a = 0; a < 3; ++a) {
    BOREALIS_CHECK(compare(a, a) == 0);
    for (int b = 0; b < 3; ++b) {
      BOREALIS_CHECK(compare(a, b) == -compare(b, a));
      BOREALIS_CHECK((compare(a, b) == 0) == (keys[a] == keys[b]));
      for (int c = 0; c < 3; ++c) {
        if (compare(a, b) <= 0 && compare(b, c) <= 0) BOREALIS_CHECK(compare(a, c) <= 0);
      }
    }
  }
  const Version older(in.U32()), newer(older.value() + 1 + in.U8());
  const Bytes made = mvcc::MakeKey(keys[0], newer);
  BOREALIS_CHECK(mvcc::UserKeyOf(made) == keys[0] && mvcc::VersionOf(made) == newer);
  BOREALIS_CHECK(mvcc::CompareKeys(made, mvcc::MakeKey(keys[0], older)) < 0);
  const int users = sign(keys[0].compare(keys[1]));
  if (users != 0) {
    BOREALIS_CHECK(sign(mvcc::CompareKeys(made, mvcc::MakeKey(keys[1], older))) == users);
  }
}

std::vector<Bytes> FuzzSeeds() {
  Bytes seed;
  for (const Bytes& key :
       {mvcc::MakeKey("a", Version(1)), mvcc::MakeKey("ab", Version(2)), Bytes("short")}) {
    PutU8(&seed, static_cast<uint8_t>(key.size()));
    seed += key;
  }
  return {seed + "1234567", mvcc::EncodeState({})};
}

}  // namespace borealis::testing
