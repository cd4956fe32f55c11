// Fragments as members get them, decoded and then run; and their requests and replies.
#include <utility>

#include "common/base/check.h"
#include "common/fragment/portable.h"
#include "common/fragment/runner.h"
#include "common/sql/coerce.h"
#include "common/sql/functions.h"
#include "common/sql/io.h"
#include "common/testing/fuzz/fuzz.h"

namespace borealis::testing {
namespace {

namespace oid = sql::oid;

// Each column's type, and an ordinary and an extreme value of it.
struct Sample {
  sql::TypeOid type;
  const char* values[2];
};
constexpr Sample kSamples[] = {
    {oid::kInt4, {"3", "-2147483648"}},
    {oid::kInt8, {"7", "9223372036854775807"}},
    {oid::kText, {"year", "Größe %_\\"}},
    {oid::kNumeric, {"1.50", "NaN"}},
    {oid::kFloat8, {"0.25", "-Infinity"}},
    {oid::kBool, {"t", "f"}},
    {oid::kDate, {"2024-02-29", "infinity"}},
    {oid::kTimestamp, {"2024-02-29 12:00", "294276-12-31 23:59"}},
    {oid::kBytea, {"\\x00", "\\xff80"}},
    {oid::kJsonb, {R"({"year": [1.5, {"a": null}]})", R"([[], "ö", 1e100, true])"}}};

std::vector<sql::RowColumn> SampleColumns() {
  std::vector<sql::RowColumn> columns;
  for (const Sample& sample : kSamples) {
    columns.push_back({ColumnId(static_cast<uint32_t>(columns.size() + 1)), {sample.type}});
  }
  return columns;
}

// Returns a row of ordinary values, one of extreme values and one of NULLs.
std::vector<Bytes> SampleRows() {
  std::vector<Bytes> rows(3);
  for (size_t i = 0; i < rows.size(); ++i) {
    sql::Row row;
    for (const Sample& sample : kSamples) {
      row.push_back(i < 2 ? *sql::TextInput({sample.type}, sample.values[i]) : sql::Datum());
    }
    sql::EncodeRow(1, SampleColumns(), row.data(), &rows[i]);
  }
  return rows;
}

void RunFragment(ByteView bytes) {
  Result<fragment::Fragment> decoded = fragment::DecodeFragment(bytes);
  if (!decoded.ok()) return;
  BOREALIS_CHECK(fragment::DecodeFragment(fragment::EncodeFragment(*decoded)).ok());
  fragment::Runner runner(std::move(*decoded), [] { return false; });
  // Enough rows of each kind for the compiled steps, which small batches do not use.
  for (const Bytes& row : SampleRows()) {
    if (!runner.Add(std::vector<ByteView>(10, row)).ok()) return;
  }
  (void)runner.Finish().ok();
}

// Returns columns for the parameters; fewer if one has a type without a sample.
std::vector<sql::ExprPtr> ColumnsFor(const std::vector<sql::TypeOid>& types) {
  std::vector<sql::ExprPtr> args;
  for (const sql::TypeOid type : types) {
    for (uint32_t slot = 0; slot < std::size(kSamples); ++slot) {
      if (kSamples[slot].type == type) args.push_back(sql::MakeColumn(slot, {type}));
    }
  }
  return args;
}

// Returns a fragment that groups by a value of the joined table, in which one key has two rows.
fragment::Fragment JoiningSeed(fragment::JoinKind kind) {
  constexpr auto kJoinedSlot = static_cast<uint32_t>(std::size(kSamples));
  fragment::Fragment seed;
  seed.columns = SampleColumns();
  seed.aggregates = true;
  seed.keys.push_back(sql::MakeColumn(kJoinedSlot, {oid::kText}));
  auto rows = std::make_unique<fragment::JoinRows>(
      std::vector<sql::Type>{{oid::kInt8}}, std::vector<sql::Type>{{oid::kText}, {oid::kBool}});
  for (const bool passes : {false, true}) {
    const sql::Row row = {sql::Datum::Int(3), sql::Datum::String("three"),
                          sql::Datum::Bool(passes)};
    rows->Add(row.data());
  }
  seed.joins.push_back({kind, ColumnsFor({oid::kInt4}),
                        sql::MakeColumn(kJoinedSlot + 1, {oid::kBool}), std::move(rows)});
  return seed;
}

}  // namespace

void FuzzOne(ByteView input) {
  if (input.empty()) return;
  const ByteView rest = input.substr(1);
  if (input[0] == 1) {
    (void)fragment::DecodeFragmentRequest(rest).ok();
  } else if (input[0] == 2) {
    (void)fragment::DecodeFragmentReply(rest).ok();
  } else {
    RunFragment(rest);
  }
}

// There is a seed for each portable function and aggregate over the sample columns.
std::vector<Bytes> FuzzSeeds() {
  std::vector<Bytes> seeds = {
      FuzzInput(1, fragment::EncodeFragmentRequest({Version(7), "a", "b", 100, "fragment"})),
      FuzzInput(2, fragment::EncodeFragmentReply({9, {"a", "b"}, "records"})),
      FuzzInput(2, fragment::EncodeFragmentReply({9, {}, "", fragment::RowCounts{3, 2, 1, true}}))};
  for (const auto kind : {fragment::JoinKind::kLeft, fragment::JoinKind::kSemi}) {
    seeds.push_back(FuzzInput(0, fragment::EncodeFragment(JoiningSeed(kind))));
  }
  for (const auto reduction : {fragment::Reduction::kDistinct, fragment::Reduction::kTop}) {
    fragment::Fragment seed;
    seed.columns = SampleColumns();
    seed.keys = ColumnsFor({oid::kNumeric, oid::kText});
    seed.reduction = reduction;
    seed.order = {{true, false}, {false, true}};
    seed.limit = 3;
    seed.key_filters = {{0, sql::JoinFilter(0, 99, 1, 64)},
                        {1, sql::JoinFilter(0, 1 << 30, 1, 64)}};
    seed.key_filters[0].keys.Add(3);
    seed.key_filters[1].keys.Add(7);
    seeds.push_back(FuzzInput(0, fragment::EncodeFragment(seed)));
  }
  for (const sql::Function& function : sql::AllFunctions()) {
    auto call = std::make_unique<sql::Expr>(sql::ExprKind::kCall);
    call->function = &function;
    call->type = {function.result};
    call->args = ColumnsFor(function.args);
    if (!fragment::IsPortableNode(*call) && call->args.size() == 2) {
      // Some calls are portable only with a constant.
      const Sample& sample = kSamples[call->args[1]->slot];
      call->args[1] =
          sql::MakeConst({sample.type}, *sql::TextInput({sample.type}, sample.values[0]));
    }
    if (!fragment::IsPortableNode(*call)) continue;
    fragment::Fragment seed;
    seed.columns = SampleColumns();
    if (function.result == oid::kJsonb) {
      call = sql::MakeUnary(sql::ExprKind::kIsNull, std::move(call), {oid::kBool});
    }
    seed.aggregates = call->type.oid != oid::kBool;
    (seed.aggregates ? seed.keys.emplace_back() : seed.filter) = std::move(call);
    seeds.push_back(FuzzInput(0, fragment::EncodeFragment(seed)));
  }
  for (const sql::Aggregate& aggregate : sql::AllAggregates()) {
    fragment::Fragment seed;
    seed.columns = SampleColumns();
    seed.aggregates = true;
    seed.calls.push_back({&aggregate, ColumnsFor(aggregate.args), sql::MakeBool(true)});
    if (fragment::IsPortableCall(seed.calls[0])) {
      seeds.push_back(FuzzInput(0, fragment::EncodeFragment(seed)));
    }
  }
  return seeds;
}

}  // namespace borealis::testing
