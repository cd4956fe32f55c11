// One TPC-C terminal: a session that runs the five transactions in the standard mix, without
// keying or think times.
#pragma once

#include <atomic>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <vector>

#include "bench/tpcc/inputs.h"
#include "common/base/status.h"
#include "common/sql_client/prepared.h"

namespace borealis::tpcc {

// Counts what the servers have acknowledged to all terminals.
struct Totals {
  std::atomic<int64_t> transactions = 0;  // including the New-Orders that roll back by design
  std::atomic<int64_t> retries = 0;       // after a serialization failure or a deadlock
  std::atomic<int64_t> orders = 0;
  std::atomic<int64_t> payments = 0;
  std::atomic<int64_t> deliveries = 0;  // orders, of which a Delivery takes up to ten
};

// Not thread-safe. `totals` must outlive it.
class Terminal {
 public:
  Terminal(sql_client::PreparedSession session, const Scale& scale, int warehouse, Totals* totals);

  Status Prepare();
  // Runs one transaction. After a conflict it runs again with the same inputs.
  Status RunNext();

 private:
  using Rows = sql_client::PreparedRows;

  struct OrderLine {
    int item = 0;
    int supplier = 0;
    int quantity = 0;
  };

  Status Attempt(uint64_t seed);
  Status NewOrder(Inputs& inputs);
  std::vector<OrderLine> DrawLines(Inputs& inputs) const;
  Status Payment(Inputs& inputs);
  Status OrderStatus(Inputs& inputs);
  Status Delivery(Inputs& inputs);
  Status StockLevel(Inputs& inputs);
  // Returns the id of a customer, whom 60% of the calls look up by last name.
  Result<std::string> ChooseCustomer(Inputs& inputs, const std::string& warehouse,
                                     const std::string& district);

  Status Run(const char* statement, std::initializer_list<std::string> parameters = {});
  // Fails unless the statement returns `rows_min` to `rows_max` rows.
  Result<Rows> Query(const char* statement, std::initializer_list<std::string> parameters,
                     int rows_min = 1, int rows_max = 1);

  sql_client::PreparedSession session_;
  const Scale scale_;
  const int home_;
  const std::string warehouse_;  // `home_` as a parameter
  Totals* const totals_;
  env::SeededRandom seeds_;
};

}  // namespace borealis::tpcc
