#include "bench/tpcc/terminal.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "bench/tpcc/statements.h"

namespace borealis::tpcc {
namespace {

constexpr int kAttemptsMax = 100;
constexpr int kLinesMin = 5, kLinesMax = 15;

// Parses a value that is not negative and has two decimals.
int64_t Cents(std::string_view amount) {
  int64_t cents = 0;
  for (const char digit : amount) {
    if (digit != '.') cents = cents * 10 + (digit - '0');
  }
  return cents;
}

// Returns an array literal. Its elements must need no quotes.
template <typename Lines, typename Element>
std::string ArrayOf(const Lines& lines, const Element& element) {
  std::string array;
  for (const auto& line : lines) array.append(array.empty() ? "{" : ",").append(element(line));
  return array + "}";
}

// Returns the second column of the row whose first column is `item`. Without such a row it returns
// "", which makes the array literal malformed and so fails the transaction.
std::string_view ValueOfItem(const sql_client::PreparedRows& rows, int item) {
  const std::string key = std::to_string(item);
  for (int row = 0; row < rows.size(); ++row) {
    if (rows.At(row, 0) == key) return rows.At(row, 1);
  }
  return "";
}

}  // namespace

Terminal::Terminal(sql_client::PreparedSession session, const Scale& scale, int warehouse,
                   Totals* totals)
    : session_(std::move(session)),
      scale_(scale),
      home_(warehouse),
      warehouse_(std::to_string(warehouse)),
      totals_(totals),
      seeds_(env::SystemRandom().U64()) {}

Status Terminal::Prepare() {
  for (const Statement& statement : kStatements) {
    RETURN_IF_ERROR(session_.Prepare(statement.name, statement.sql));
  }
  return Status::Ok();
}

Status Terminal::Run(const char* statement, std::initializer_list<std::string> parameters) {
  return session_.Execute(statement, parameters).status();
}

Result<Terminal::Rows> Terminal::Query(const char* statement,
                                       std::initializer_list<std::string> parameters, int rows_min,
                                       int rows_max) {
  Result<Rows> rows = session_.Execute(statement, parameters);
  if (rows.ok() && (rows->size() < rows_min || rows->size() > rows_max)) {
    return Internal(std::string(statement) + " returned " + std::to_string(rows->size()) + " rows");
  }
  return rows;
}

Status Terminal::RunNext() {
  const uint64_t seed = seeds_.U64();
  for (int attempt = 1;; ++attempt) {
    Status status = Attempt(seed);
    if (status.ok()) ++totals_->transactions;
    if (status.code() != Code::kConflict || attempt == kAttemptsMax) return status;
    ++totals_->retries;
    RETURN_IF_ERROR(Run("rollback"));
  }
}

// The mix is the minimum of clause 5.2.3 for each type, and New-Order for the rest.
Status Terminal::Attempt(uint64_t seed) {
  Inputs inputs(scale_, seed);
  RETURN_IF_ERROR(Run("begin"));
  const int type = inputs.Between(1, 100);
  if (type <= 45) return NewOrder(inputs);
  if (type <= 88) return Payment(inputs);
  if (type <= 92) return OrderStatus(inputs);
  if (type <= 96) return Delivery(inputs);
  return StockLevel(inputs);
}

// The items are distinct, since one UPDATE changes a row only once, and sorted, so that two orders
// lock their stock in the same order.
std::vector<Terminal::OrderLine> Terminal::DrawLines(Inputs& inputs) const {
  const auto count = static_cast<size_t>(inputs.Between(kLinesMin, kLinesMax));
  std::vector<OrderLine> lines;
  while (lines.size() < count) {
    const OrderLine line{.item = inputs.Item(),
                         .supplier = inputs.Chance(1) ? inputs.RemoteWarehouse(home_) : home_,
                         .quantity = inputs.Between(1, 10)};
    const auto next = std::find_if(lines.begin(), lines.end(),
                                   [&](const OrderLine& other) { return other.item >= line.item; });
    if (next == lines.end() || next->item != line.item) lines.insert(next, line);
  }
  return lines;
}

Status Terminal::NewOrder(Inputs& inputs) {
  const std::string district = std::to_string(inputs.Between(1, kDistricts));
  const std::string customer = std::to_string(inputs.Customer());
  std::vector<OrderLine> lines = DrawLines(inputs);
  const bool unknown_item = inputs.Chance(1);
  if (unknown_item) lines.back().item = scale_.items + 1;
  const bool local = std::all_of(lines.begin(), lines.end(),
                                 [this](const OrderLine& line) { return line.supplier == home_; });
  const auto column = [&lines](int OrderLine::*field) {
    return ArrayOf(lines, [field](const OrderLine& line) { return std::to_string(line.*field); });
  };
  const std::string items = column(&OrderLine::item);
  const std::string suppliers = column(&OrderLine::supplier);
  const std::string quantities = column(&OrderLine::quantity);
  const int known = static_cast<int>(lines.size()) - (unknown_item ? 1 : 0);

  RETURN_IF_ERROR(Query("get_discount", {warehouse_, district, customer}).status());
  ASSIGN_OR_RETURN(const Rows next, Query("take_order_id", {warehouse_, district}));
  const std::string order(next.At(0, 0));
  RETURN_IF_ERROR(Run("add_order", {warehouse_, district, order, customer,
                                    std::to_string(lines.size()), local ? "1" : "0"}));
  RETURN_IF_ERROR(Run("add_new_order", {warehouse_, district, order}));
  ASSIGN_OR_RETURN(const Rows prices, Query("get_items", {items}, known, known));
  ASSIGN_OR_RETURN(
      const Rows stock,
      Query("take_stock", {warehouse_, district, items, suppliers, quantities}, known, known));
  if (unknown_item) return Run("rollback");
  const std::string amounts = ArrayOf(lines, [&prices](const OrderLine& line) {
    const std::string_view price = ValueOfItem(prices, line.item);
    return price.empty() ? "" : Decimal(Cents(price) * line.quantity, 2);
  });
  const std::string infos =
      ArrayOf(lines, [&stock](const OrderLine& line) { return ValueOfItem(stock, line.item); });
  RETURN_IF_ERROR(Run("add_lines",
                      {warehouse_, district, order, items, suppliers, quantities, amounts, infos}));
  RETURN_IF_ERROR(Run("commit"));
  ++totals_->orders;
  return Status::Ok();
}

Result<std::string> Terminal::ChooseCustomer(Inputs& inputs, const std::string& warehouse,
                                             const std::string& district) {
  if (!inputs.Chance(60)) return std::to_string(inputs.Customer());
  const std::string name = inputs.LastName(Inputs::Phase::kRun);
  ASSIGN_OR_RETURN(const Rows found,
                   Query("find_customers", {warehouse, district, name}, 1, scale_.customers));
  return std::string(found.At((found.size() - 1) / 2, 0));
}

Status Terminal::Payment(Inputs& inputs) {
  const std::string district = std::to_string(inputs.Between(1, kDistricts));
  const std::string amount = Decimal(inputs.Between(100, 500000), 2);
  const bool remote = inputs.Chance(15);
  const std::string payer_warehouse =
      remote ? std::to_string(inputs.RemoteWarehouse(home_)) : warehouse_;
  const std::string payer_district =
      remote ? std::to_string(inputs.Between(1, kDistricts)) : district;

  ASSIGN_OR_RETURN(const Rows warehouse_row, Query("pay_warehouse", {warehouse_, amount}));
  ASSIGN_OR_RETURN(const Rows district_row, Query("pay_district", {warehouse_, district, amount}));
  ASSIGN_OR_RETURN(const std::string payer,
                   ChooseCustomer(inputs, payer_warehouse, payer_district));
  const std::string note = payer + " " + payer_district + " " + payer_warehouse + " " + district +
                           " " + warehouse_ + " " + amount + " ";
  RETURN_IF_ERROR(
      Query("pay_customer", {payer_warehouse, payer_district, payer, amount, note}).status());
  const std::string names =
      std::string(warehouse_row.At(0, 0)).append("    ").append(district_row.At(0, 0));
  RETURN_IF_ERROR(Run("add_history", {payer_warehouse, payer_district, payer, warehouse_, district,
                                      amount, names}));
  RETURN_IF_ERROR(Run("commit"));
  ++totals_->payments;
  return Status::Ok();
}

Status Terminal::OrderStatus(Inputs& inputs) {
  const std::string district = std::to_string(inputs.Between(1, kDistricts));
  ASSIGN_OR_RETURN(const std::string customer, ChooseCustomer(inputs, warehouse_, district));
  RETURN_IF_ERROR(Query("get_balance", {warehouse_, district, customer}).status());
  ASSIGN_OR_RETURN(const Rows last, Query("get_last_order", {warehouse_, district, customer}));
  const std::string order(last.At(0, 0));
  RETURN_IF_ERROR(Query("get_lines", {warehouse_, district, order}, kLinesMin, kLinesMax).status());
  return Run("commit");
}

Status Terminal::Delivery(Inputs& inputs) {
  const std::string carrier = std::to_string(inputs.Between(1, 10));
  int delivered = 0;
  for (int number = 1; number <= kDistricts; ++number) {
    const std::string district = std::to_string(number);
    ASSIGN_OR_RETURN(const Rows oldest, Query("take_oldest_order", {warehouse_, district}, 0, 1));
    if (oldest.size() == 0) continue;
    const std::string order(oldest.At(0, 0));
    ASSIGN_OR_RETURN(const Rows buyer,
                     Query("set_carrier", {warehouse_, district, order, carrier}));
    ASSIGN_OR_RETURN(const Rows lines,
                     Query("deliver_lines", {warehouse_, district, order}, kLinesMin, kLinesMax));
    int64_t cents = 0;
    for (int line = 0; line < lines.size(); ++line) cents += Cents(lines.At(line, 0));
    RETURN_IF_ERROR(Run("charge_customer",
                        {warehouse_, district, std::string(buyer.At(0, 0)), Decimal(cents, 2)}));
    ++delivered;
  }
  RETURN_IF_ERROR(Run("commit"));
  totals_->deliveries += delivered;
  return Status::Ok();
}

Status Terminal::StockLevel(Inputs& inputs) {
  const std::string district = std::to_string(inputs.Between(1, kDistricts));
  const std::string threshold = std::to_string(inputs.Between(10, 20));
  ASSIGN_OR_RETURN(const Rows next, Query("get_next_order_id", {warehouse_, district}));
  const std::string order(next.At(0, 0));
  RETURN_IF_ERROR(Query("count_low_stock", {warehouse_, district, order, threshold}).status());
  return Run("commit");
}

}  // namespace borealis::tpcc
