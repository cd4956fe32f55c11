// Prints the CPU time of the buffer pool's operations on a million rows of 100 bytes.
#include <cstdio>
#include <functional>
#include <random>
#include <vector>

#include "common/base/check.h"
#include "common/env/cpu_time.h"
#include "common/wire/keys.h"
#include "writer-node/buffer_pool/page_cache.h"

namespace borealis::buffer_pool {
namespace {

constexpr uint32_t kRows = 1'000'000;

Bytes Key(uint32_t number) {
  Bytes key = wire::MakeKeyPrefix(wire::Keyspace::kUser, TableId(7), IndexId(1));
  PutU8(&key, 1);
  PutU32BE(&key, number);
  return key;
}

void Measure(const char* what, const std::function<void()>& million_times) {
  const env::Duration before = env::ProcessCpuTime();
  million_times();
  const std::chrono::duration<double, std::nano> took = env::ProcessCpuTime() - before;
  std::printf("%-32s %6.0f ns\n", what, took.count() / kRows);
}

void Load(ByteView value, PageCache* cache) {
  constexpr uint32_t kBatch = 1000;
  std::vector<Bytes> keys(kBatch);
  std::vector<RowView> rows(kBatch);
  for (uint32_t first = 0; first < kRows; first += kBatch) {
    for (uint32_t i = 0; i < kBatch; ++i) rows[i] = {keys[i] = Key(first + i), value};
    cache->Install(cache->applied(), keys[0], Key(first + kBatch), rows, PageCache::Room::kEvict);
  }
}

void Run() {
  const Bytes value(100, 'v');
  PageCache cache({}, size_t{1} << 30, Version(1));
  std::minstd_rand random(1);
  const auto read = [&](uint32_t keys) {
    Bytes copy;
    for (uint32_t i = 0; i < kRows; ++i) {
      std::optional<ByteView> found;
      BOREALIS_CHECK(cache.Get(cache.applied(), Key(random() % keys), &found) && found);
      copy = *found;
    }
  };
  const auto scan = [&] {
    BorrowedPage page;
    for (ScanSpec spec{Key(0), Key(kRows), false, 1024};; spec.start = page.resume) {
      BOREALIS_CHECK(cache.Scan(cache.applied(), spec, &page));
      if (!page.more) return;
    }
  };
  const auto update = [&](uint32_t keys) {
    wire::StreamRequest request;
    for (uint32_t i = 0; i < kRows; ++i) {
      const Bytes key = Key(random() % keys);
      request.version = cache.applied().Next();
      request.accesses.assign(1, {wire::Op::kPut, key, value});
      cache.Apply(request);
      if (i % 1000 == 0) cache.SetFloor(request.version);
      cache.FoldSome(1);
    }
  };
  Measure("load, a row", [&] { Load(value, &cache); });
  std::printf("%zu MiB in %zu pages\n", cache.bytes() >> 20, cache.pages());
  Measure("hit, any row", [&] { read(kRows); });
  Measure("hit, one of 1,000 rows", [&] { read(1000); });
  Measure("scan, a row", scan);
  Measure("apply, any row", [&] { update(kRows); });
  Measure("apply, one of 10 rows", [&] { update(10); });
  std::printf("%zu MiB in %zu pages\n", cache.bytes() >> 20, cache.pages());
  Measure("hit after the updates", [&] { read(kRows); });
  Measure("scan after the updates, a row", scan);
}

}  // namespace
}  // namespace borealis::buffer_pool

int main() {
  borealis::buffer_pool::Run();
}
