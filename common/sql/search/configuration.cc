#include "common/sql/search/configuration.h"

#include <libstemmer.h>

#include <algorithm>
#include <unordered_set>

#include "common/sql/search/tsvector.h"
#include "common/sql/text/ascii.h"
#include "common/sql/text/unicode.h"

namespace borealis::sql {
namespace {

// Stored expressions may hold a configuration's OID, which follows from its place here: append
// only.
constexpr std::string_view kTsLanguages[] = {
    "arabic",  "armenian", "basque",     "catalan", "danish",    "dutch",      "english",
    "finnish", "french",   "german",     "greek",   "hindi",     "hungarian",  "indonesian",
    "irish",   "italian",  "lithuanian", "nepali",  "norwegian", "portuguese", "romanian",
    "russian", "serbian",  "spanish",    "swedish", "tamil",     "turkish",    "yiddish"};
constexpr uint32_t kFirstTsLanguageOid = 13151;
// Longer tokens are no words, and some stemmers are slow on them.
constexpr size_t kStemmedBytesMax = 1000;

struct TsTables {
  std::vector<TsConfiguration> configurations = {{"simple", "simple", 3748, 3765}};
  std::vector<std::unordered_set<std::string_view>> stop_words = {{}};  // parallel

  TsTables() {
    uint32_t next = kFirstTsLanguageOid;
    for (const std::string_view language : kTsLanguages) {
      const std::string name(language);
      configurations.push_back({name, name + "_stem", next + 1, next});
      next += 2;
      auto& words = stop_words.emplace_back();
      for (std::string_view list = TsStopWordList(language); !list.empty();) {
        const size_t end = std::min(list.find('\n'), list.size() - 1);
        words.insert(ascii::Trim(list.substr(0, end + 1)));
        list.remove_prefix(end + 1);
      }
    }
  }
};

const TsTables& GetTsTables() {
  static const auto* tables = new TsTables;
  return *tables;
}

SqlStatus NoSuchTsObject(bool dictionary, const std::string& name) {
  return {"42704", std::string("text search ") + (dictionary ? "dictionary " : "configuration ") +
                       name + " does not exist"};
}

}  // namespace

std::span<const TsConfiguration> TsConfigurations() {
  return GetTsTables().configurations;
}

SqlResult<const TsConfiguration*> FindTsConfiguration(std::string_view name, bool dictionary) {
  for (const TsConfiguration& config : TsConfigurations()) {
    if ((dictionary ? config.dictionary_name : config.name) == name) return &config;
  }
  return NoSuchTsObject(dictionary, "\"" + std::string(name) + "\"");
}

SqlResult<const TsConfiguration*> FindTsConfiguration(uint32_t oid, bool dictionary) {
  for (const TsConfiguration& config : TsConfigurations()) {
    if ((dictionary ? config.dictionary_oid : config.oid) == oid) return &config;
  }
  return NoSuchTsObject(dictionary, "with OID " + std::to_string(oid));
}

const TsConfiguration* TsDictionaryFor(const TsConfiguration& config, TsTokenType type) {
  using enum TsTokenType;
  if (type == kBlank || type == kTag || type == kProtocol || type == kEntity) return nullptr;
  if (type == kWord || type == kPart || type == kCompound) return &config;
  if (type != kAsciiWord && type != kAsciiPart && type != kAsciiCompound) {
    return &TsConfigurations().front();
  }
  const bool other_script = config.name == "russian" || config.name == "hindi";
  return other_script ? FindTsConfiguration("english", false).value() : &config;
}

std::vector<TsWord> TsAnalyzer::Analyze(std::string_view text) {
  std::vector<TsWord> words;
  int position = 0;
  for (const TsToken& token : TokenizeForSearch(text)) {
    TsWord& word = words.emplace_back();
    word.token = token;
    const TsConfiguration* dictionary = TsDictionaryFor(config_, token.type);
    if (dictionary == nullptr || token.text.size() > kTsLexemeBytesMax) continue;
    word.position = position = std::min(position + 1, kTsPositionMax);
    word.lexeme = Lexize(*dictionary, token.text);
  }
  return words;
}

std::string TsAnalyzer::Lexize(const TsConfiguration& dictionary, std::string_view token) {
  std::string word = LowerCase(token, {CharacterRules::Kind::kUnicode});
  const auto index = static_cast<size_t>(&dictionary - TsConfigurations().data());
  if (index == 0 || token.size() > kStemmedBytesMax) return word;
  if (GetTsTables().stop_words[index].contains(word)) return "";
  auto found = std::find_if(stemmers_.begin(), stemmers_.end(),
                            [&](const auto& entry) { return entry.first == &dictionary; });
  if (found == stemmers_.end()) {
    sb_stemmer* stemmer = sb_stemmer_new(dictionary.name.c_str(), "UTF_8");
    BOREALIS_CHECK(stemmer != nullptr);
    found = stemmers_.insert(found, {&dictionary, {stemmer, sb_stemmer_delete}});
  }
  const sb_symbol* stem =
      sb_stemmer_stem(found->second.get(), reinterpret_cast<const sb_symbol*>(word.data()),
                      static_cast<int>(word.size()));
  BOREALIS_CHECK(stem != nullptr);
  const auto length = static_cast<size_t>(sb_stemmer_length(found->second.get()));
  return length == 0 ? word : std::string(reinterpret_cast<const char*>(stem), length);
}

}  // namespace borealis::sql
