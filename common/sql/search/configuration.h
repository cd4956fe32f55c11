// The built-in text search configurations. Each has one dictionary of its own: the Snowball stemmer
// and the stop words of its language. `simple` only folds case.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <vector>

#include "common/sql/error.h"
#include "common/sql/search/tokenizer.h"

struct sb_stemmer;

namespace borealis::sql {

struct TsConfiguration {
  std::string name, dictionary_name;
  uint32_t oid = 0, dictionary_oid = 0;
};
std::span<const TsConfiguration> TsConfigurations();

// Finds a configuration by its own name or OID, or with `dictionary` by its dictionary's. 42704.
SqlResult<const TsConfiguration*> FindTsConfiguration(std::string_view name, bool dictionary);
SqlResult<const TsConfiguration*> FindTsConfiguration(uint32_t oid, bool dictionary);
// Returns the configuration whose dictionary `config` uses for a token; null if it is not indexed.
const TsConfiguration* TsDictionaryFor(const TsConfiguration& config, TsTokenType type);
// Returns a language's stop words, one a line. The build generates it (embed_dictionaries.py).
std::string_view TsStopWordList(std::string_view language);

// A token of a document, with what the configuration makes of it.
struct TsWord {
  TsToken token;
  int position = 0;    // from 1; 0 for a token that is not indexed
  std::string lexeme;  // empty for a stop word
};

// Turns tokens into lexemes. It keeps the stemmers that it has used, and is not thread-safe.
class TsAnalyzer {
 public:
  explicit TsAnalyzer(const TsConfiguration& config) : config_(config) {}

  std::vector<TsWord> Analyze(std::string_view text);
  // Returns the lexeme by the dictionary of `dictionary`; empty for a stop word.
  std::string Lexize(const TsConfiguration& dictionary, std::string_view token);

 private:
  const TsConfiguration& config_;
  std::vector<std::pair<const TsConfiguration*, std::shared_ptr<sb_stemmer>>> stemmers_;
};

}  // namespace borealis::sql
