// Defines the functions that turn text into vectors and queries, and those that show how.
#include <algorithm>

#include "common/sql/eval_internal.h"
#include "common/sql/json/json_value.h"
#include "common/sql/json/jsonb.h"
#include "common/sql/search/analysis.h"
#include "common/sql/search/call.h"
#include "common/sql/search/match.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql {
namespace {

using enum TsQuery::Kind;

// Appends the lexemes of a text, with positions after *last. Returns through *last the last one.
void AppendTsLexemes(TsAnalyzer* analyzer, std::string_view text, int* last,
                     std::vector<TsLexeme>* out) {
  const int offset = *last;
  for (TsWord& word : analyzer->Analyze(text)) {
    if (word.position > 0) *last = std::min(offset + word.position, kTsPositionMax);
    if (word.lexeme.empty()) continue;
    out->push_back({std::move(word.lexeme), {{static_cast<uint16_t>(*last)}}});
  }
}

SqlResult<Datum> TextToTsVector(const TsConfiguration& config, std::string_view text) {
  return TextsToTsVector(config, {&text, 1});
}

SqlStatus ToTsVector(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const TsConfiguration* config, TakeTsConfiguration(call, &a));
  SQL_ASSIGN_OR_RETURN(*out, TextToTsVector(*config, a[0].string_value()));
  return {};
}

// Joins the lexemes of `written` by `joiner`. In a phrase, stop words become distances.
SqlResult<TsQuery> AnalyzeOperand(TsAnalyzer* analyzer, TsQuery::Kind joiner, TsQuery written) {
  const std::string text = std::move(written.text);
  TsQuery query;
  int last = 0;
  for (TsWord& word : analyzer->Analyze(text)) {
    if (word.lexeme.empty()) continue;
    TsQuery lexeme{kLexeme, std::move(word.lexeme), written.weights, written.prefix};
    const int distance = word.position - std::exchange(last, word.position);
    if (query.kind == kEmpty) {
      query = std::move(lexeme);
      continue;
    }
    SQL_ASSIGN_OR_RETURN(query,
                         MakeTsOperator(joiner, std::move(query), std::move(lexeme), distance));
  }
  return query;
}

enum class QuerySyntax { kOperators, kPlain, kPhrase, kWebSearch };

SqlResult<TsQuery> TextToTsQuery(const TsConfiguration& config, QuerySyntax syntax,
                                 std::string_view text) {
  TsAnalyzer analyzer(config);
  const TsOperandMapper map = [&](TsQuery written) {
    return AnalyzeOperand(&analyzer, syntax == QuerySyntax::kPlain ? kAnd : kPhrase,
                          std::move(written));
  };
  if (syntax == QuerySyntax::kOperators) return ParseTsQuery(text, map);
  if (syntax == QuerySyntax::kWebSearch) return ParseWebSearch(text, map);
  return map({kLexeme, std::string(text)});
}

SqlResult<std::string> DefaultTsConfigurationName(CallInfo& call) {
  SQL_SESSION_OR_RETURN(session);
  SQL_ASSIGN_OR_RETURN(auto name, session->GetSetting("default_text_search_config", false));
  return std::move(name).value_or("");
}

SqlResult<Datum> MakeTsQuery(CallInfo& call, QuerySyntax syntax, const Datum* a) {
  SQL_ASSIGN_OR_RETURN(const TsConfiguration* config, TakeTsConfiguration(call, &a));
  SQL_ASSIGN_OR_RETURN(const TsQuery query, TextToTsQuery(*config, syntax, a[0].string_value()));
  return TsQueryDatum(query);
}

// Returns the last argument if it is a literal or a parameter, and so the same for many rows.
const Expr* RepeatedTextOf(const CallInfo& call) {
  if (call.args.empty()) return nullptr;
  const Expr* text = call.args.back().get();
  if (text->kind == ExprKind::kRelabel) text = text->args[0].get();
  return text->kind == ExprKind::kConst || text->kind == ExprKind::kParam ? text : nullptr;
}

// A search, its rank and its headline ask for the same query in each row, so the last one is kept
// with all that it follows from.
template <QuerySyntax kSyntax>
SqlStatus ToTsQuery(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Expr* const text = RepeatedTextOf(call);
  if (text == nullptr) {
    SQL_ASSIGN_OR_RETURN(*out, MakeTsQuery(call, kSyntax, a));
    return {};
  }
  SQL_ASSIGN_OR_RETURN(std::string key, n == 1 ? DefaultTsConfigurationName(call)
                                               : std::to_string(a[0].int_value()));
  key.append({'\0', static_cast<char>(kSyntax)}).append(a[n - 1].string_value());
  const Datum input = Datum::String(key);
  CachedResult& cached = CachedResultOf(*text, call.context);
  if (!cached.IsFor(*text, input)) {
    SQL_ASSIGN_OR_RETURN(const Datum query, MakeTsQuery(call, kSyntax, a));
    cached.Set(*text, input, query);
  }
  *out = cached.output;
  return {};
}

// Implements text @@ tsquery and text @@ text.
SqlStatus MatchText(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const TsConfiguration* config, TakeTsConfiguration(call, &a));
  SQL_ASSIGN_OR_RETURN(const Datum document, TextToTsVector(*config, a[0].string_value()));
  SQL_ASSIGN_OR_RETURN(const TsQuery query,
                       call.function.args[1] == oid::kTsquery
                           ? TsQueryOf(a[1])
                           : TextToTsQuery(*config, QuerySyntax::kPlain, a[1].string_value()));
  *out = Datum::Bool(MatchTsQuery(query, TsVectorOf(document)));
  return {};
}

struct JsonTextFilter {
  bool strings = false, numbers = false, booleans = false, keys = false;
};

SqlResult<JsonTextFilter> ParseJsonTextFilter(Jsonb flags) {
  if (flags.is_object()) {
    return SqlStatus("22023", "wrong flag type, only arrays and scalars are allowed");
  }
  JsonTextFilter filter;
  for (size_t i = 0; i < (flags.is_array() ? flags.size() : 1); ++i) {
    const Jsonb flag = flags.is_array() ? flags[i] : flags;
    const std::string name = flag.kind() == JsonKind::kString ? ascii::Lower(flag.string()) : "";
    if (name != "all" && name != "string" && name != "numeric" && name != "boolean" &&
        name != "key") {
      return SqlStatus("22023", "wrong flag in flag array: " + flag.ToText())
          .WithHint(R"(Possible values are: "string", "numeric", "boolean", "key", and "all".)");
    }
    filter.strings |= name == "all" || name == "string";
    filter.numbers |= name == "all" || name == "numeric";
    filter.booleans |= name == "all" || name == "boolean";
    filter.keys |= name == "all" || name == "key";
  }
  return filter;
}

SqlStatus CollectJsonTexts(const JsonValue& value, const JsonTextFilter& filter,
                           std::vector<std::string>* out) {
  const JsonKind kind = value.kind();
  if (kind == JsonKind::kObject) {
    SQL_ASSIGN_OR_RETURN(const JsonValue::Members members, value.GetMembers());
    for (const auto& [key, member] : members) {
      if (filter.keys) out->push_back(key);
      SQL_RETURN_IF_ERROR(CollectJsonTexts(member, filter, out));
    }
  } else if (kind == JsonKind::kArray) {
    for (const JsonValue& element : value.Elements())
      SQL_RETURN_IF_ERROR(CollectJsonTexts(element, filter, out));
  } else if ((kind == JsonKind::kString && filter.strings) ||
             (kind == JsonKind::kNumber && filter.numbers) ||
             (kind == JsonKind::kBool && filter.booleans)) {
    SQL_ASSIGN_OR_RETURN(const Datum text, value.ToText());
    out->emplace_back(text.string_value());
  }
  return {};
}

SqlStatus JsonToTsVector(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const Datum* const end = a + n;
  SQL_ASSIGN_OR_RETURN(const TsConfiguration* config, TakeTsConfiguration(call, &a));
  SQL_ASSIGN_OR_RETURN(const JsonTextFilter filter,
                       end - a > 1 ? ParseJsonTextFilter(Jsonb(a[1].string_value()))
                                   : JsonTextFilter{.strings = true});
  std::vector<std::string> texts;
  const TypeOid type = call.function.args[n - static_cast<size_t>(end - a)];
  SQL_RETURN_IF_ERROR(CollectJsonTexts(JsonValue::Of(type, a[0]), filter, &texts));
  TsAnalyzer analyzer(*config);
  std::vector<TsLexeme> lexemes;
  int last = 0;
  for (const std::string& text : texts) {
    const size_t before = lexemes.size();
    AppendTsLexemes(&analyzer, text, &last, &lexemes);
    if (lexemes.size() > before) ++last;  // so that no phrase spans two values
  }
  SQL_ASSIGN_OR_RETURN(*out, MakeTsVector(std::move(lexemes)));
  return {};
}

Datum LexemeArray(const std::string& lexeme) {
  return Datum::Array(oid::kText, lexeme.empty() ? Row() : Row{Datum::String(lexeme)});
}

SqlStatus CheckTsParser(const Datum& parser) {
  const bool by_oid = parser.kind() == DatumKind::kInt;
  const std::string name =
      by_oid ? std::to_string(parser.int_value()) : ascii::Lower(parser.string_value());
  if (by_oid ? name == "3722" : name == "default" || name == "pg_catalog.default") return {};
  return {"42704", "text search parser \"" + name + "\" does not exist"};
}

SqlResult<TableFunctionRowsPtr> OpenTsDebug(TableCall& call) {
  CallInfo scalar{call.context, call.function, {}, call.columns[0].type};
  const Datum* a = call.args.data();
  SQL_ASSIGN_OR_RETURN(const TsConfiguration* config, TakeTsConfiguration(scalar, &a));
  std::vector<Row> rows;
  for (const TsWord& word : TsAnalyzer(*config).Analyze(a[0].string_value())) {
    const TsTokenName& name = TsTokenNames()[static_cast<size_t>(word.token.type) - 1];
    const TsConfiguration* used = TsDictionaryFor(*config, word.token.type);
    const Datum dictionary = used != nullptr ? Datum::Int(used->dictionary_oid) : Datum();
    rows.push_back({Datum::String(name.alias), Datum::String(name.description),
                    Datum::String(word.token.text),
                    Datum::Array(oid::kRegdictionary, used != nullptr ? Row{dictionary} : Row()),
                    dictionary, used != nullptr ? LexemeArray(word.lexeme) : Datum()});
  }
  return MakeFixedRows(std::move(rows));
}

void AddTsInspection(RegistryBuilder* b) {
  using namespace oid;
  constexpr TypeOid kRegdictionaryArray = 3770;
  const std::vector<OutParameter> debug = {{"alias", kText},
                                           {"description", kText},
                                           {"token", kText},
                                           {"dictionaries", kRegdictionaryArray},
                                           {"dictionary", kRegdictionary},
                                           {"lexemes", kTextArray}};
  b->Table("ts_debug", {kRegconfig, kText}, debug, OpenTsDebug);
  b->Table("ts_debug", {kText}, debug, OpenTsDebug).volatility = Volatility::kStable;
  for (const TypeOid parser : {kText, kOid}) {
    b->Table(
        "ts_parse", {parser, kText}, {{"tokid", kInt4}, {"token", kText}}, SQL_ROWS {
          SQL_RETURN_IF_ERROR(CheckTsParser(call.args[0]));
          std::vector<Row> rows;
          for (const TsToken& token : TokenizeForSearch(call.args[1].string_value())) {
            rows.push_back({Datum::Int(static_cast<int>(token.type)), Datum::String(token.text)});
          }
          return MakeFixedRows(std::move(rows));
        });
    b->Table(
        "ts_token_type", {parser}, {{"tokid", kInt4}, {"alias", kText}, {"description", kText}},
        SQL_ROWS {
          SQL_RETURN_IF_ERROR(CheckTsParser(call.args[0]));
          std::vector<Row> rows;
          for (const TsTokenName& name : TsTokenNames()) {
            rows.push_back({Datum::Int(std::ssize(rows) + 1), Datum::String(name.alias),
                            Datum::String(name.description)});
          }
          return MakeFixedRows(std::move(rows));
        });
  }
  b->Add(
      "ts_lexize", {kRegdictionary, kText}, kTextArray, SQL_BODY {
        SQL_ASSIGN_OR_RETURN(const TsConfiguration* dictionary,
                             FindTsConfiguration(static_cast<uint32_t>(a[0].int_value()), true));
        *out = LexemeArray(TsAnalyzer(*dictionary).Lexize(*dictionary, a[1].string_value()));
        return {};
      });
  b->Stable(
      "get_current_ts_config", {}, kRegconfig, SQL_BODY {
        SQL_ASSIGN_OR_RETURN(const TsConfiguration* config, TakeTsConfiguration(call, &a));
        *out = Datum::Int(config->oid);
        return {};
      });
}

}  // namespace

SqlResult<Datum> TextsToTsVector(const TsConfiguration& config,
                                 std::span<const std::string_view> texts) {
  TsAnalyzer analyzer(config);
  std::vector<TsLexeme> lexemes;
  int last = 0;
  for (const std::string_view text : texts) AppendTsLexemes(&analyzer, text, &last, &lexemes);
  return MakeTsVector(std::move(lexemes));
}

SqlResult<const TsConfiguration*> TakeTsConfiguration(CallInfo& call, const Datum** args) {
  if (!call.function.args.empty() && call.function.args[0] == oid::kRegconfig) {
    return FindTsConfiguration(static_cast<uint32_t>((*args)++->int_value()), false);
  }
  SQL_ASSIGN_OR_RETURN(const std::string name, DefaultTsConfigurationName(call));
  SQL_ASSIGN_OR_RETURN(const Datum id, TextInput({oid::kRegconfig}, name));
  return FindTsConfiguration(static_cast<uint32_t>(id.int_value()), false);
}

void AddWithTsConfiguration(RegistryBuilder* b, std::string_view name, std::vector<TypeOid> args,
                            TypeOid result, FunctionBody body) {
  b->Stable(name, args, result, body);
  args.insert(args.begin(), oid::kRegconfig);
  b->Add(name, std::move(args), result, body);
}

void RegisterTsAnalysisFunctions(RegistryBuilder* b) {
  using namespace oid;
  AddWithTsConfiguration(b, "to_tsvector", {kText}, kTsvector, ToTsVector);
  AddWithTsConfiguration(b, "to_tsvector", {kJsonb}, kTsvector, JsonToTsVector);
  AddWithTsConfiguration(b, "to_tsvector", {kJson}, kTsvector, JsonToTsVector);
  AddWithTsConfiguration(b, "json_to_tsvector", {kJson, kJsonb}, kTsvector, JsonToTsVector);
  AddWithTsConfiguration(b, "jsonb_to_tsvector", {kJsonb, kJsonb}, kTsvector, JsonToTsVector);
  AddWithTsConfiguration(b, "to_tsquery", {kText}, kTsquery, ToTsQuery<QuerySyntax::kOperators>);
  AddWithTsConfiguration(b, "plainto_tsquery", {kText}, kTsquery, ToTsQuery<QuerySyntax::kPlain>);
  AddWithTsConfiguration(b, "phraseto_tsquery", {kText}, kTsquery, ToTsQuery<QuerySyntax::kPhrase>);
  AddWithTsConfiguration(b, "websearch_to_tsquery", {kText}, kTsquery,
                         ToTsQuery<QuerySyntax::kWebSearch>);
  b->Op("@@", "ts_match_tq", {kText, kTsquery}, kBool, MatchText).volatility = Volatility::kStable;
  b->Op("@@", "ts_match_tt", {kText, kText}, kBool, MatchText).volatility = Volatility::kStable;
  AddTsInspection(b);
}

}  // namespace borealis::sql
