// Defines ts_headline, which picks the excerpts of a document that match a query best.
#include <algorithm>
#include <functional>
#include <optional>

#include "common/sql/json/json_value.h"
#include "common/sql/search/call.h"
#include "common/sql/search/match.h"
#include "common/sql/text/ascii.h"
#include "common/sql/work_meter.h"

namespace borealis::sql {
namespace {

struct HeadlineOptions {
  int64_t min_words = 15, max_words = 35, short_word = 3, max_fragments = 0;
  bool highlight_all = false;
  std::string start = "<b>", stop = "</b>", delimiter = " ... ";
};

// Reads a name or a value, bare or in quotes. A quote inside quotes is doubled.
std::optional<std::string> ReadOptionWord(std::string_view* rest, char terminator) {
  *rest = ascii::Trim(*rest);
  if (rest->empty()) return std::nullopt;
  std::string word;
  const char quote = rest->front();
  if (quote != '"' && quote != '\'') {
    for (; !rest->empty() && rest->front() != terminator && !ascii::IsSpace(rest->front());
         rest->remove_prefix(1)) {
      word += rest->front();
    }
    return word;
  }
  for (rest->remove_prefix(1); !rest->empty(); rest->remove_prefix(1)) {
    if (rest->front() == quote) {
      rest->remove_prefix(1);
      if (!rest->starts_with(quote)) return word;
    }
    word += rest->front();
  }
  return std::nullopt;
}

SqlStatus SetHeadlineOption(const std::string& name, const std::string& value, HeadlineOptions* o) {
  const std::string key = ascii::Lower(name);
  for (const auto& [known, number] :
       {std::pair("minwords", &o->min_words), std::pair("maxwords", &o->max_words),
        std::pair("shortword", &o->short_word), std::pair("maxfragments", &o->max_fragments)}) {
    if (key != known) continue;
    SQL_ASSIGN_OR_RETURN(const Datum parsed, TextInput({oid::kInt4}, value));
    *number = parsed.int_value();
    return {};
  }
  if (key == "highlightall") {
    const SqlResult<Datum> parsed = TextInput({oid::kBool}, value);
    o->highlight_all = parsed.ok() && parsed->bool_value();
  } else if (key == "startsel" || key == "stopsel" || key == "fragmentdelimiter") {
    if (value.size() > INT16_MAX) return {"22023", "value for \"" + name + "\" is too long"};
    (key == "startsel" ? o->start : key == "stopsel" ? o->stop : o->delimiter) = value;
  } else {
    return {"22023", "unrecognized headline parameter: \"" + name + "\""};
  }
  return {};
}

SqlResult<HeadlineOptions> ParseHeadlineOptions(std::string_view text) {
  HeadlineOptions o;
  for (std::string_view rest = ascii::Trim(text); !rest.empty(); rest = ascii::Trim(rest)) {
    if (rest.starts_with(',')) {
      rest.remove_prefix(1);
      continue;
    }
    const std::optional<std::string> name = ReadOptionWord(&rest, '=');
    rest = ascii::Trim(rest);
    const bool equals = rest.starts_with('=');
    if (equals) rest.remove_prefix(1);
    const std::optional<std::string> value = ReadOptionWord(&rest, ',');
    if (!name || !equals || !value) {
      return SqlStatus("42601", "invalid parameter list format: \"" + std::string(text) + "\"");
    }
    SQL_RETURN_IF_ERROR(SetHeadlineOption(*name, *value, &o));
  }
  const char* wrong = o.highlight_all              ? nullptr
                      : o.min_words >= o.max_words ? "MinWords should be less than MaxWords"
                      : o.min_words <= 0           ? "MinWords should be positive"
                      : o.short_word < 0           ? "ShortWord should be >= 0"
                      : o.max_fragments < 0        ? "MaxFragments should be >= 0"
                                                   : nullptr;
  if (wrong != nullptr) return SqlStatus("22023", wrong);
  return o;
}

class Headline {
 public:
  Headline(std::vector<TsWord> words, const TsQuery& query, HeadlineOptions options)
      : words_(std::move(words)), query_(query), options_(std::move(options)) {
    const std::vector<const TsQuery*> terms = TsQueryLexemes(query);
    words_before_.push_back(0);
    for (int i = 0; i < size(); ++i) {
      const std::string& lexeme = words_[i].lexeme;
      const auto names = [&](const TsQuery* term) { return NamesTsLexeme(*term, lexeme); };
      if (!lexeme.empty() && std::ranges::any_of(terms, names)) hits_.push_back(i);
      words_before_.push_back(words_before_.back() + (IsWord(i) ? 1 : 0));
    }
    shown_.resize(words_.size());
  }

  SqlResult<std::string> Make(WorkMeter* meter) {
    if (options_.highlight_all && options_.max_fragments == 0) {
      Show({0, size() - 1});
    } else {
      SQL_ASSIGN_OR_RETURN(const std::vector<Span> covers, FindCovers(meter));
      if (covers.empty()) {
        Show({0, Advance(-1, 0, options_.min_words)});
      } else if (options_.max_fragments == 0) {
        ShowBestExcerpt(covers);
      } else {
        ShowFragments(covers);
      }
    }
    return Render();
  }

 private:
  using enum TsTokenType;
  // Tokens, both ends included.
  struct Span {
    int first, last;
  };

  int size() const { return static_cast<int>(words_.size()); }
  TsTokenType TypeAt(int i) const { return words_[i].token.type; }
  // Returns whether the token's parts follow it, and are shown in its place.
  bool IsWhole(int i) const {
    return TypeAt(i) == kUrl || (TypeAt(i) >= kNumCompound && TypeAt(i) <= kCompound);
  }
  bool IsWord(int i) const { return TypeAt(i) != kBlank && TypeAt(i) != kTag && !IsWhole(i); }
  bool IsHit(int i) const { return std::ranges::binary_search(hits_, i); }
  int64_t Words(Span s) const { return words_before_[s.last + 1] - words_before_[s.first]; }
  int64_t Hits(Span s) const {
    return std::ranges::upper_bound(hits_, s.last) - std::ranges::lower_bound(hits_, s.first);
  }
  // Returns whether an excerpt may begin or end with the token: no number and no short word.
  bool IsGoodEnd(int i) const {
    const TsTokenType type = TypeAt(i);
    const bool text = type < kFloat && type != kScientific && type != kVersion && type != kProtocol;
    return IsHit(i) ||
           (text && IsWord(i) && std::ssize(words_[i].token.text) > options_.short_word);
  }
  // Moves `last` to the right until the span from `first` has so many words, or the text ends.
  int Advance(int last, int first, int64_t words) const {
    while (last + 1 < size() && Words({first, last}) < words) ++last;
    return last;
  }

  bool Matches(size_t first_hit, size_t last_hit) const {
    return MatchTsQuery(query_, [&](const TsQuery& term) {
      TsOccurrences found;
      for (size_t i = first_hit; i <= last_hit; ++i) {
        if (NamesTsLexeme(term, words_[hits_[i]].lexeme)) found.Add(words_[hits_[i]].position);
      }
      return found;
    });
  }

  // Returns for each hit the shortest span from there that matches the query, if one is near.
  SqlResult<std::vector<Span>> FindCovers(WorkMeter* meter) const {
    const int64_t reach = std::max<int64_t>(options_.max_words * 10, 100) *
                          std::clamp<int64_t>(options_.max_fragments, 1, 1000);
    std::vector<Span> covers;
    for (size_t i = 0; i < hits_.size(); ++i) {
      for (size_t j = i; j < hits_.size() && hits_[j] - hits_[i] < reach; ++j) {
        SQL_RETURN_IF_ERROR(meter->Spend(4 * (j - i + 8)));
        if (!Matches(i, j)) continue;
        covers.push_back({hits_[i], hits_[j]});
        break;
      }
    }
    return covers;
  }

  // Cuts or widens a cover to between MinWords and MaxWords, with good ends where it can.
  Span FitExcerpt(Span cover) const {
    const int limit = Advance(cover.first, cover.first, options_.max_words);
    Span s{cover.first, std::min(cover.last, limit)};
    if (Words(s) >= options_.max_words) {
      while (Words(s) > options_.min_words && !IsGoodEnd(s.last)) --s.last;
      return s;
    }
    const auto done = [&](int end) { return IsGoodEnd(end) && Words(s) >= options_.min_words; };
    while (s.last < limit && !done(s.last)) ++s.last;
    if (Words(s) >= options_.min_words) return s;
    while (s.first > 0 && Words(s) < options_.max_words && !done(s.first)) --s.first;
    return s;
  }

  void ShowBestExcerpt(const std::vector<Span>& covers) {
    const auto score = [this](Span cover) {
      const Span s = FitExcerpt(cover);
      return std::tuple(s.last >= cover.last, Hits(s), IsGoodEnd(s.last));
    };
    Show(FitExcerpt(*std::ranges::max_element(covers, {}, score)));
  }

  // Widens a fragment evenly to MaxWords, stopping at fragments that are shown already.
  Span Widen(Span core) const {
    Span s = core;
    const int64_t before = (options_.max_words - Words(core)) / 2;
    while (s.first > 0 && !shown_[s.first - 1] && Words(s) - Words(core) < before) --s.first;
    while (s.first < core.first && !IsGoodEnd(s.first)) ++s.first;
    while (s.last + 1 < size() && !shown_[s.last + 1] && Words(s) < options_.max_words) ++s.last;
    while (s.last > core.last && !IsGoodEnd(s.last)) --s.last;
    return s;
  }

  void ShowFragments(const std::vector<Span>& covers) {
    std::vector<Span> pieces;
    for (const Span cover : covers) {
      for (auto hit = std::ranges::lower_bound(hits_, cover.first);
           hit != hits_.end() && *hit <= cover.last;) {
        const int first = *hit;
        const int limit = std::min(cover.last, Advance(first, first, options_.max_words) + 1);
        hit = std::ranges::upper_bound(hits_, limit);
        pieces.push_back({first, *(hit - 1)});
      }
    }
    std::ranges::stable_sort(pieces, {}, [this](Span s) { return std::pair(-Hits(s), Words(s)); });
    int64_t left = options_.max_fragments;
    for (const Span piece : pieces) {
      const auto begin = shown_.begin();
      if (std::any_of(begin + piece.first, begin + piece.last + 1, std::identity())) continue;
      Show(Widen(piece));
      if (--left == 0) return;
    }
  }

  void Show(Span s) { std::fill(shown_.begin() + s.first, shown_.begin() + s.last + 1, true); }

  SqlResult<std::string> Render() const {
    std::string text;
    bool begun = false;
    for (int i = 0; i < size(); ++i) {
      if (!shown_[i]) continue;
      if (std::exchange(begun, true) && !shown_[i - 1]) text += options_.delimiter;
      if (IsWhole(i)) continue;
      if (IsHit(i)) text += options_.start;
      const bool drop = TypeAt(i) == kTag && !options_.highlight_all;
      SQL_RETURN_IF_ERROR(AppendText(drop ? " " : words_[i].token.text, &text));
      if (IsHit(i)) text += options_.stop;
    }
    return text;
  }

  const std::vector<TsWord> words_;
  const TsQuery& query_;
  const HeadlineOptions options_;
  std::vector<int> hits_;          // the tokens that the query names, ascending
  std::vector<int> words_before_;  // for each token, and for the end
  std::vector<bool> shown_;
};

using HeadlineOf = std::function<SqlResult<std::string>(std::string_view text)>;

// Appends a JSON value without white space, with a headline in the place of each string.
SqlStatus AppendJsonHeadlines(const JsonValue& value, const HeadlineOf& headline,
                              std::string* out) {
  const auto append_string = [out](std::string_view text) {
    return AppendAsJson({oid::kText}, Datum::String(text), {}, out);
  };
  if (value.kind() == JsonKind::kString) {
    SQL_ASSIGN_OR_RETURN(const Datum text, value.ToText());
    SQL_ASSIGN_OR_RETURN(const std::string marked, headline(text.string_value()));
    return append_string(marked);
  }
  const bool object = value.kind() == JsonKind::kObject;
  if (!object && value.kind() != JsonKind::kArray) return AppendText(value.ToJson(), out);
  JsonValue::Members members;
  if (object) {
    SQL_ASSIGN_OR_RETURN(members, value.GetMembers());
  } else {
    for (const JsonValue& element : value.Elements()) members.emplace_back("", element);
  }
  *out += object ? '{' : '[';
  for (size_t i = 0; i < members.size(); ++i) {
    if (i > 0) *out += ',';
    if (object) {
      SQL_RETURN_IF_ERROR(append_string(members[i].first));
      *out += ':';
    }
    SQL_RETURN_IF_ERROR(AppendJsonHeadlines(members[i].second, headline, out));
  }
  return AppendText(object ? "}" : "]", out);
}

SqlStatus MakeHeadline(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Datum* const end = a + n;
  SQL_ASSIGN_OR_RETURN(const TsConfiguration* config, TakeTsConfiguration(call, &a));
  SQL_ASSIGN_OR_RETURN(const HeadlineOptions options,
                       ParseHeadlineOptions(end - a > 2 ? a[2].string_value() : ""));
  const TsQuery query = TsQueryOf(a[1]);
  WorkMeter meter(call.context.session);
  TsAnalyzer analyzer(*config);
  const HeadlineOf headline = [&](std::string_view text) {
    return Headline(analyzer.Analyze(text), query, options).Make(&meter);
  };
  const TypeOid type = call.function.result;
  std::string text;
  if (type == oid::kText) {
    SQL_ASSIGN_OR_RETURN(text, headline(a[0].string_value()));
  } else {
    SQL_RETURN_IF_ERROR(AppendJsonHeadlines(JsonValue::Of(type, a[0]), headline, &text));
  }
  if (type == oid::kJsonb) {
    SQL_ASSIGN_OR_RETURN(text, ParseJsonb(text));
  }
  *out = Datum::String(text);
  return {};
}

}  // namespace

void RegisterTsHeadlineFunctions(RegistryBuilder* b) {
  using namespace oid;
  for (const TypeOid type : {kText, kJson, kJsonb}) {
    AddWithTsConfiguration(b, "ts_headline", {type, kTsquery}, type, MakeHeadline);
    AddWithTsConfiguration(b, "ts_headline", {type, kTsquery, kText}, type, MakeHeadline);
  }
}

}  // namespace borealis::sql
