// Builds a segment from stored rows and scans it with a fragment, either of which may be damaged.
#include <utility>

#include "common/base/check.h"
#include "common/fragment/portable.h"
#include "common/sql/functions.h"
#include "common/sql/io.h"
#include "common/testing/fuzz/fuzz.h"
#include "storage-node/columns/scanner.h"

namespace borealis::testing {
namespace {

namespace oid = sql::oid;

struct Sample {
  sql::TypeOid type;
  const char* values[3];
};
constexpr Sample kSamples[] = {{oid::kInt4, {"3", "-2147483648", "2147483647"}},
                               {oid::kInt8, {"7", "9223372036854775807", "0"}},
                               {oid::kText, {"year", "Größe %_\\", "%"}},
                               {oid::kNumeric, {"1.50", "-9999999999999999.99", "0.00"}},
                               {oid::kFloat8, {"0.25", "-Infinity", "-0"}},
                               {oid::kDate, {"2024-02-29", "infinity", "0001-01-01"}},
                               {oid::kTimestamp, {"2024-02-29 12:00", "-infinity", "1999-01-01"}}};

fragment::Fragment OverSampleColumns() {
  fragment::Fragment made;
  for (const Sample& sample : kSamples) {
    made.columns.push_back(
        {ColumnId(static_cast<uint32_t>(made.columns.size() + 1)), {sample.type}});
  }
  made.columns[0].added = 2;
  made.columns[0].missing = sql::Datum::Int(42);
  return made;
}

// Returns the input: the fragment, and then three rows of values and one of NULLs.
Bytes InputOf(const fragment::Fragment& made) {
  Bytes input;
  PutString(&input, fragment::EncodeFragment(made));
  for (uint32_t i = 0; i < 4; ++i) {
    sql::Row row;
    for (const Sample& sample : kSamples) {
      row.push_back(i < 3 ? *sql::TextInput({sample.type}, sample.values[i]) : sql::Datum());
    }
    Bytes stored;
    sql::EncodeRow(i + 1, made.columns, row.data(), &stored);
    PutString(&input, stored);
  }
  return input;
}

// Returns a column for the first parameter and constants for the others; fewer if one has a type
// without a sample.
std::vector<sql::ExprPtr> ArgumentsFor(const std::vector<sql::TypeOid>& types) {
  std::vector<sql::ExprPtr> args;
  for (const sql::TypeOid type : types) {
    for (uint32_t slot = 0; slot < std::size(kSamples); ++slot) {
      if (kSamples[slot].type != type) continue;
      const sql::Datum value = *sql::TextInput({type}, kSamples[slot].values[0]);
      args.push_back(args.empty() ? sql::MakeColumn(slot, {type}) : sql::MakeConst({type}, value));
    }
  }
  return args;
}

}  // namespace

void FuzzOne(ByteView input) {
  ByteReader in(input);
  Result<fragment::Fragment> decoded = fragment::DecodeFragment(in.String());
  if (!decoded.ok()) return;
  columns::ColumnIds ids;
  for (const sql::RowColumn& column : decoded->columns) ids.insert(column.id.value());
  columns::SegmentBuilder builder;
  columns::Stretch stretch{"z", nullptr, {}};
  for (char key = 'a'; key < 'z' && in.left() > 0; key += 2) {
    const ByteView row = in.String();
    builder.Add({&key, 1}, row);
    if (key == 'c') stretch.changes.Add({"b", row, Version(2)});
  }
  Result<columns::Segment> segment = builder.Finish(ids);
  if (!segment.ok()) return;
  stretch.segment = std::make_shared<const columns::Segment>(std::move(*segment));
  fragment::Runner runner(std::move(*decoded), [] { return false; });
  const auto outcome =
      columns::Scanner(&runner).Scan(stretch, "a", Version(2), [] { return false; });
  if (!outcome.ok()) return;
  BOREALIS_CHECK(outcome->resume == stretch.end);
  (void)runner.Finish().ok();
}

// There is a seed for each portable function and aggregate over the sample columns.
std::vector<Bytes> FuzzSeeds() {
  std::vector<Bytes> seeds;
  for (const sql::Function& function : sql::AllFunctions()) {
    auto call = std::make_unique<sql::Expr>(sql::ExprKind::kCall);
    call->function = &function;
    call->type = {function.result};
    call->args = ArgumentsFor(function.args);
    if (!fragment::IsPortableNode(*call)) continue;
    fragment::Fragment seed = OverSampleColumns();
    const bool condition = function.result == oid::kBool;
    (condition ? seed.filter : seed.keys.emplace_back()) = std::move(call);
    if (!condition) seed.reduction = fragment::Reduction::kTop;
    seed.order = {{true, true}};
    seed.limit = 1;
    seeds.push_back(InputOf(seed));
  }
  for (const sql::Aggregate& aggregate : sql::AllAggregates()) {
    fragment::Fragment seed = OverSampleColumns();
    seed.aggregates = true;
    seed.keys = ArgumentsFor({oid::kText});
    seed.calls.push_back({&aggregate, ArgumentsFor(aggregate.args)});
    if (fragment::IsPortableCall(seed.calls[0])) seeds.push_back(InputOf(seed));
  }
  return seeds;
}

}  // namespace borealis::testing
