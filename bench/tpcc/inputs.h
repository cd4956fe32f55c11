// The size of the TPC-C database and its random values. Clause numbers in this directory refer to
// the TPC-C specification, revision 5.11.
#pragma once

#include <cstdint>
#include <string>

#include "common/env/random.h"

namespace borealis::tpcc {

inline constexpr int kDistricts = 10;  // per warehouse

struct Scale {
  // `percent` shrinks the tables for trial runs; the specification's size is 100.
  Scale(int warehouse_count, int percent)
      : warehouses(warehouse_count),
        items(1000 * percent),
        customers(30 * percent),
        last_names(10 * percent) {}

  int warehouses;
  int items;
  int customers;       // per district, which also starts with this many orders
  int last_names;      // every district has a customer with each of them
  bool remote = true;  // whether terminals use other warehouses than their own
};

// Draws values as clauses 2.1.6 and 4.3.2 define them. Not thread-safe.
class Inputs {
 public:
  enum class Phase : uint8_t { kLoad, kRun };

  Inputs(const Scale& scale, uint64_t seed) : scale_(scale), random_(seed) {}

  // Returns a uniform value, with both bounds included.
  int Between(int low, int high);
  bool Chance(int percent) { return Between(1, 100) <= percent; }
  std::string Letters(int length_min, int length_max);
  std::string Digits(int length);

  int Item();
  int Customer();
  std::string LastName(Phase phase);
  // Returns a warehouse other than `home`, unless there is only one.
  int RemoteWarehouse(int home);

 private:
  int NonUniform(int mask, int shift, int low, int high);

  const Scale scale_;
  env::SeededRandom random_;
};

// Returns the name of three syllables for a number from 0 to 999.
std::string LastNameOf(int number);
// Formats `units` / 10^`digits`, so that Decimal(-1005, 2) is "-10.05".
std::string Decimal(int64_t units, int digits);

}  // namespace borealis::tpcc
