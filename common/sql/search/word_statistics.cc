// Defines ts_stat, which counts the lexemes in the vectors that a query returns.
#include <algorithm>
#include <functional>
#include <map>

#include "common/sql/functions_internal.h"
#include "common/sql/routine_runner.h"
#include "common/sql/search/tsvector.h"

namespace borealis::sql {
namespace {

// The counts do not spill. An entry takes about this much beside its text, with its result row.
constexpr size_t kWordCountBytes = 200;
constexpr size_t kWordCountsBytesMax = size_t{128} << 20;

struct WordCount {
  int64_t documents = 0, entries = 0;
};

// `weights` has a bit for each weight that counts; 0 counts all.
int64_t CountOccurrences(const TsLexeme& lexeme, unsigned weights) {
  if (weights == 0) return std::max<int64_t>(1, std::ssize(lexeme.positions));
  return std::ranges::count_if(lexeme.positions, [weights](const TsPosition& position) {
    return (weights >> position.weight & 1) != 0;
  });
}

SqlResult<TableFunctionRowsPtr> WordStatistics(TableCall& call) {
  unsigned weights = 0;
  for (const char letter : call.args.size() > 1 ? call.args[1].string_value() : "") {
    if (const int weight = TsWeightOfLetter(letter); weight >= 0) weights |= 1U << weight;
  }
  std::map<std::string, WordCount, std::greater<>> words;
  size_t bytes = 0;
  const auto count = [&](const Row& row) -> SqlStatus {
    if (row[0].is_null()) return {};
    for (const TsLexeme& lexeme : TsVectorOf(row[0])) {
      const int64_t occurrences = CountOccurrences(lexeme, weights);
      if (occurrences == 0) continue;
      WordCount& word = words[lexeme.text];
      if (word.documents++ == 0) bytes += kWordCountBytes + 2 * lexeme.text.size();
      word.entries += occurrences;
    }
    if (bytes <= kWordCountsBytesMax) return {};
    return {"53200", "ts_stat has found more distinct words than fit into 128 MiB"};
  };
  SQL_ASSIGN_OR_RETURN(RoutineRunner* const runner, RunnerOf(call.context));
  static constexpr TypeOid kColumns[] = {oid::kTsvector};
  SQL_ASSIGN_OR_RETURN(const bool fits,
                       runner->ForEachRow(call.args[0].string_value(), kColumns, count));
  if (!fits) return SqlStatus("22023", "ts_stat query must return one tsvector column");
  std::vector<Row> rows;
  for (const auto& [text, word] : words) {
    if (word.entries > INT32_MAX) return SqlStatus("22003", "integer out of range");
    rows.push_back({Datum::String(text), Datum::Int(word.documents), Datum::Int(word.entries)});
  }
  return MakeFixedRows(std::move(rows));
}

}  // namespace

void RegisterTsStatistics(RegistryBuilder* b) {
  using namespace oid;
  for (const std::vector<TypeOid>& args : {std::vector{kText}, std::vector{kText, kText}}) {
    Function& f = b->Table("ts_stat", args, {{"word", kText}, {"ndoc", kInt4}, {"nentry", kInt4}},
                           WordStatistics);
    f.volatility = Volatility::kVolatile;
    f.arg_names = {"query", "weights"};
    f.arg_names.resize(args.size());
  }
}

}  // namespace borealis::sql
