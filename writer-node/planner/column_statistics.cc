#include "writer-node/planner/column_statistics.h"

#include <algorithm>

#include "common/fragment/portable.h"
#include "common/sql/key.h"

namespace borealis::planner {
namespace {

// Returns where `value` lies between two bounds, by the first bytes in which these differ.
double Interpolate(ByteView low, ByteView value, ByteView high) {
  const auto same = static_cast<size_t>(
      std::mismatch(low.begin(), low.end(), high.begin(), high.end()).first - low.begin());
  const auto number = [same](ByteView bytes) {
    double n = 0;
    for (size_t i = same; i < same + 6; ++i) {
      n = n * 256 + (i < bytes.size() ? static_cast<uint8_t>(bytes[i]) : 0);
    }
    return n;
  };
  const double width = number(high) - number(low);
  return width > 0 ? std::clamp((number(value) - number(low)) / width, 0.0, 1.0) : 0.5;
}

// Returns the share of the rows that have neither a null nor one of the common values.
double UncommonShare(const catalog::ColumnStatistics& column) {
  double share = 1 - column.null_fraction;
  for (const auto& [value, fraction] : column.common) share -= fraction;
  return std::max(0.0, share);
}

// Returns none for a value that the statistics hold only in part, and if the condition fails.
std::optional<bool> PassesValue(const sql::Expr& condition, const sql::Type& type, ByteView key) {
  sql::Datum value;
  if (!sql::DecodeKeyColumn({type}, &key, &value).ok() || !key.empty()) return std::nullopt;
  sql::EvalContext context;
  bool passes = false;
  if (!sql::EvalPredicate(condition, context, &value, &passes).ok()) return std::nullopt;
  return passes;
}

}  // namespace

double ShareEqualTo(const catalog::ColumnStatistics& column, ByteView key) {
  for (const auto& [value, fraction] : column.common) {
    if (value == key) return fraction;
  }
  return UncommonShare(column) /
         std::max(1.0, column.distinct - static_cast<double>(column.common.size()));
}

double ShareBelow(const catalog::ColumnStatistics& column, ByteView key, bool inclusive) {
  double share = 0;
  for (const auto& [value, fraction] : column.common) {
    if (value < key || (inclusive && value == key)) share += fraction;
  }
  const std::vector<ByteView>& bounds = column.histogram;
  const auto above = std::upper_bound(bounds.begin(), bounds.end(), key);
  if (above == bounds.begin()) return share;
  if (above == bounds.end()) return share + UncommonShare(column);
  const double parts =
      static_cast<double>(above - bounds.begin() - 1) + Interpolate(*(above - 1), key, *above);
  return share + UncommonShare(column) * parts / static_cast<double>(bounds.size() - 1);
}

double ShareWithPrefix(const catalog::ColumnStatistics& column, const sql::Type& type,
                       std::string_view prefix) {
  const auto below = [&](std::string_view text) {
    return ShareBelow(column, catalog::StatisticsKeyOf(type, sql::Datum::String(text)), false);
  };
  // No character of UTF-8 has this byte.
  return below(std::string(prefix) + '\xfe') - below(prefix);
}

std::optional<double> ShareBySample(const catalog::ColumnStatistics& column, const sql::Type& type,
                                    const sql::Expr& condition, double rare) {
  if (!sql::IsKeyDecodable(type) || !sql::IsImmutable(condition) ||
      fragment::Translator({0}, {}).Translate(condition) == nullptr) {
    return std::nullopt;
  }
  double share = 0;
  for (const auto& [value, fraction] : column.common) {
    const std::optional<bool> passes = PassesValue(condition, type, value);
    if (!passes) return std::nullopt;
    if (*passes) share += fraction;
  }
  double tested = 0, passed = 0;
  for (const ByteView bound : column.histogram) {
    const std::optional<bool> passes = PassesValue(condition, type, bound);
    tested += passes.has_value() ? 1 : 0;
    passed += passes.value_or(false) ? 1 : 0;
  }
  if (2 * tested < static_cast<double>(column.histogram.size())) return std::nullopt;
  share += UncommonShare(column) * (passed > 0 ? passed / tested : rare);
  sql::EvalContext context;
  const sql::Datum null;
  bool passes = false;
  const bool known = sql::EvalPredicate(condition, context, &null, &passes).ok();
  return share + (known && passes ? column.null_fraction : 0);
}

}  // namespace borealis::planner
