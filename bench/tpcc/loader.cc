#include "bench/tpcc/loader.h"

#include <chrono>
#include <numeric>
#include <string_view>
#include <utility>
#include <vector>

#include "common/sql_client/stream.h"

namespace borealis::tpcc {
namespace {

constexpr std::string_view kNull = "\\N";
constexpr std::string_view kLoadTime = "2024-01-01 00:00:00";
constexpr size_t kCopyMessageBytes = 64 << 10;

class Loader {
 public:
  Loader(sql_client::Stream* stream, const Scale& scale)
      : stream_(stream), scale_(scale), inputs_(scale, 1) {}

  Status LoadAll() {
    RETURN_IF_ERROR(Copy("item", [this] { return AddItems(); }));
    for (warehouse_ = 1; warehouse_ <= scale_.warehouses; ++warehouse_) {
      RETURN_IF_ERROR(Copy("warehouse", [this] { return AddWarehouse(); }));
      RETURN_IF_ERROR(Copy("stock", [this] { return AddStock(); }));
      RETURN_IF_ERROR(CopyDistricts("district", &Loader::AddDistrict));
      RETURN_IF_ERROR(CopyDistricts("customer", &Loader::AddCustomers));
      RETURN_IF_ERROR(CopyDistricts("history", &Loader::AddHistory));
      RETURN_IF_ERROR(CopyDistricts("orders", &Loader::AddOrders));
      RETURN_IF_ERROR(CopyDistricts("new_order", &Loader::AddNewOrders));
      RETURN_IF_ERROR(CopyDistricts("order_line", &Loader::AddOrderLines));
    }
    return Status::Ok();
  }

 private:
  template <typename AddRows>
  Status Copy(const std::string& table, const AddRows& add_rows) {
    RETURN_IF_ERROR(stream_->Query("COPY " + table + " FROM STDIN").status());
    RETURN_IF_ERROR(add_rows());
    RETURN_IF_ERROR(stream_->Write(std::exchange(rows_, {})));
    return stream_->EndWrite().WithContext(table);
  }

  Status CopyDistricts(const std::string& table, Status (Loader::*add_rows)(int district)) {
    return Copy(table, [&] {
      for (int district = 1; district <= kDistricts; ++district) {
        RETURN_IF_ERROR((this->*add_rows)(district));
      }
      return Status::Ok();
    });
  }

  // Each call of Add draws at most one random value in its arguments, whose order of evaluation
  // depends on the compiler.
  template <typename... Fields>
  void Add(const Fields&... fields) {
    (AddField(fields), ...);
  }
  void AddField(int value) { AddField(std::to_string(value)); }
  void AddField(std::string_view text) { rows_.append(text).push_back('\t'); }

  Status EndRow() {
    rows_.back() = '\n';
    if (rows_.size() < kCopyMessageBytes) return Status::Ok();
    return stream_->Write(std::exchange(rows_, {}));
  }

  void AddAddress() {
    for (int line = 0; line < 3; ++line) Add(inputs_.Letters(10, 20));
    Add(inputs_.Letters(2, 2));
    Add(inputs_.Digits(4) + "11111");
  }

  void AddItemData() {
    constexpr std::string_view kMark = "ORIGINAL";
    std::string data = inputs_.Letters(26, 50);
    if (inputs_.Chance(10)) {
      const int at = inputs_.Between(0, static_cast<int>(data.size() - kMark.size()));
      data.replace(static_cast<size_t>(at), kMark.size(), kMark);
    }
    Add(data);
  }

  int FirstUndelivered() const { return scale_.customers * 7 / 10 + 1; }

  // The tables orders and order_line are loaded in turn, and must agree on this number.
  int LineCount(int district, int order) const {
    const int key = (warehouse_ * kDistricts + district) * scale_.customers + order;
    return Inputs(scale_, static_cast<uint64_t>(key)).Between(5, 15);
  }

  Status AddItems() {
    for (int item = 1; item <= scale_.items; ++item) {
      Add(item, inputs_.Between(1, 10000));
      Add(inputs_.Letters(14, 24));
      Add(Decimal(inputs_.Between(100, 10000), 2));
      AddItemData();
      RETURN_IF_ERROR(EndRow());
    }
    return Status::Ok();
  }

  Status AddWarehouse() {
    Add(warehouse_, inputs_.Letters(6, 10));
    AddAddress();
    Add(Decimal(inputs_.Between(0, 2000), 4), 10 * scale_.customers * kDistricts);
    return EndRow();
  }

  Status AddStock() {
    for (int item = 1; item <= scale_.items; ++item) {
      Add(warehouse_, item, inputs_.Between(10, 100), 0, 0, 0);
      for (int district = 1; district <= kDistricts; ++district) Add(inputs_.Letters(24, 24));
      AddItemData();
      RETURN_IF_ERROR(EndRow());
    }
    return Status::Ok();
  }

  Status AddDistrict(int district) {
    Add(warehouse_, district, inputs_.Letters(6, 10));
    AddAddress();
    Add(Decimal(inputs_.Between(0, 2000), 4), 10 * scale_.customers, scale_.customers + 1);
    return EndRow();
  }

  Status AddCustomers(int district) {
    for (int customer = 1; customer <= scale_.customers; ++customer) {
      Add(warehouse_, district, customer, inputs_.Letters(8, 16), "OE");
      Add(customer <= scale_.last_names ? LastNameOf(customer - 1)
                                        : inputs_.LastName(Inputs::Phase::kLoad));
      AddAddress();
      Add(inputs_.Digits(16), kLoadTime);
      Add(inputs_.Chance(10) ? "BC" : "GC", 50000);
      Add(Decimal(inputs_.Between(0, 5000), 4), -10, 10, 1, 0);
      Add(inputs_.Letters(300, 500));
      RETURN_IF_ERROR(EndRow());
    }
    return Status::Ok();
  }

  Status AddHistory(int district) {
    for (int customer = 1; customer <= scale_.customers; ++customer) {
      Add(warehouse_, district, customer, warehouse_, district, kLoadTime, 10);
      Add(inputs_.Letters(12, 24));
      RETURN_IF_ERROR(EndRow());
    }
    return Status::Ok();
  }

  Status AddOrders(int district) {
    std::vector<int> customers(static_cast<size_t>(scale_.customers));
    std::iota(customers.begin(), customers.end(), 1);
    for (int order = 1; order <= scale_.customers; ++order) {
      // Each customer has one order: draw without replacement.
      const int drawn = inputs_.Between(0, scale_.customers - order);
      std::swap(customers[static_cast<size_t>(drawn)], customers.back());
      Add(warehouse_, district, order, customers.back(), kLoadTime);
      customers.pop_back();
      Add(order < FirstUndelivered() ? std::to_string(inputs_.Between(1, 10)) : std::string(kNull));
      Add(LineCount(district, order), 1);
      RETURN_IF_ERROR(EndRow());
    }
    return Status::Ok();
  }

  Status AddNewOrders(int district) {
    for (int order = FirstUndelivered(); order <= scale_.customers; ++order) {
      Add(warehouse_, district, order);
      RETURN_IF_ERROR(EndRow());
    }
    return Status::Ok();
  }

  Status AddOrderLines(int district) {
    for (int order = 1; order <= scale_.customers; ++order) {
      const bool delivered = order < FirstUndelivered();
      for (int line = 1, lines = LineCount(district, order); line <= lines; ++line) {
        Add(warehouse_, district, order, line, inputs_.Between(1, scale_.items), warehouse_);
        Add(delivered ? kLoadTime : kNull, 5,
            Decimal(delivered ? 0 : inputs_.Between(1, 999999), 2));
        Add(inputs_.Letters(24, 24));
        RETURN_IF_ERROR(EndRow());
      }
    }
    return Status::Ok();
  }

  sql_client::Stream* const stream_;
  const Scale scale_;
  Inputs inputs_;
  int warehouse_ = 0;
  std::string rows_;  // not sent yet
};

}  // namespace

Status Load(const std::string& uri, const Scale& scale) {
  ASSIGN_OR_RETURN(const auto stream,
                   sql_client::Stream::Open({.name = "load",
                                             .uri = uri,
                                             .application = "tpcc",
                                             .replication = false,
                                             .timeout = std::chrono::minutes(10)}));
  return Loader(stream.get(), scale).LoadAll();
}

}  // namespace borealis::tpcc
