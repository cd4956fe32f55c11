#include "writer-node/catalog/view_definition.h"

#include <algorithm>
#include <map>
#include <utility>

#include "common/base/bytes.h"
#include "common/sql/user_types.h"
#include "writer-node/catalog/sql_types.h"
#include "writer-node/catalog/virtual_tables.h"

namespace borealis::catalog {
namespace {

constexpr uint8_t kViewFormat = 1;

struct SqlToken {
  size_t begin = 0;
  size_t end = 0;
  std::string text;  // in lower case, unless it is quoted
};

bool IsWordByte(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' ||
         c == '$' || static_cast<unsigned char>(c) >= 0x80;
}

size_t SkipSpaceAndComments(std::string_view text, size_t at) {
  size_t depth = 0;
  while (at < text.size()) {
    const std::string_view next = text.substr(at, 2);
    if (next == "/*" || (depth > 0 && next == "*/")) {
      depth = next == "/*" ? depth + 1 : depth - 1;
      at += 2;
    } else if (depth == 0 && next == "--") {
      at = std::min(text.find_first_of("\r\n", at), text.size());
    } else if (depth > 0 || static_cast<unsigned char>(text[at]) <= ' ') {
      ++at;
    } else {
      break;
    }
  }
  return at;
}

size_t EndOfQuoted(std::string_view text, size_t at, bool backslashes) {
  const char quote = text[at];
  for (++at; at < text.size(); ++at) {
    if (backslashes && text[at] == '\\') {
      ++at;
    } else if (text[at] == quote && (++at == text.size() || text[at] != quote)) {
      return at;
    }
  }
  return text.size();
}

size_t EndOfToken(std::string_view text, size_t at) {
  const char first = text[at];
  if (first == '\'' || first == '"') return EndOfQuoted(text, at, false);
  if (text.substr(at, 2) == "e'" || text.substr(at, 2) == "E'") {
    return EndOfQuoted(text, at + 1, true);
  }
  size_t end = at + 1;
  if (first == '$') {
    while (end < text.size() && text[end] != '$' && IsWordByte(text[end])) ++end;
    if (end == text.size() || text[end] != '$') return end;
    const std::string_view tag = text.substr(at, end + 1 - at);
    const size_t closing = text.find(tag, end + 1);
    return closing == std::string_view::npos ? text.size() : closing + tag.size();
  }
  while (IsWordByte(first) && end < text.size() && IsWordByte(text[end])) ++end;
  return end;
}

// Splits text that has been parsed before, from `at` to the end of its statement.
std::vector<SqlToken> TokensOf(std::string_view text, size_t at) {
  std::vector<SqlToken> tokens;
  while ((at = SkipSpaceAndComments(text, at)) < text.size() && text[at] != ';') {
    const size_t end = EndOfToken(text, at);
    std::string word(text.substr(at, end - at));
    for (char& c : word) {
      if (word[0] != '"' && c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    }
    tokens.push_back({at, end, std::move(word)});
    at = end;
  }
  return tokens;
}

bool DropSuffix(std::vector<SqlToken>* tokens, std::initializer_list<std::string_view> words) {
  if (tokens->size() <= words.size()) return false;
  const auto tail = tokens->end() - std::ssize(words);
  const auto same = [](std::string_view word, const SqlToken& token) { return word == token.text; };
  if (!std::equal(words.begin(), words.end(), tail, same)) return false;
  tokens->erase(tail, tokens->end());
  return true;
}

// Rewrites the names in a view's text.
class ViewPrinter {
 public:
  ViewPrinter(const PinnedQuery& view, const CatalogSnapshot& catalog)
      : view_(view), catalog_(catalog), tokens_(TokensOf(view.sql, 0)) {}

  std::string Print() {
    for (const PinnedRelation& relation : view_.relations) ReplaceRelation(relation);
    for (const PinnedType& type : view_.types) ReplaceType(type);
    std::string out;
    size_t at = 0;
    for (const auto& [begin, edit] : edits_) {
      out += view_.sql.substr(at, begin - at) + edit.text;
      at = edit.end;
    }
    return out + view_.sql.substr(at);
  }

 private:
  struct Edit {
    size_t end = 0;
    std::string text;
  };

  // Returns the first and the last token of the dotted name at `offset`.
  std::pair<size_t, size_t> NameAt(size_t offset) const {
    const auto found = std::partition_point(tokens_.begin(), tokens_.end() - 1,
                                            [&](const SqlToken& t) { return t.begin < offset; });
    const auto first = static_cast<size_t>(found - tokens_.begin());
    size_t last = first;
    while (last + 2 < tokens_.size() && tokens_[last + 1].text == ".") last += 2;
    return {first, last};
  }

  // Returns whether the text could come to mean a column that was added later.
  bool CouldMean(const std::string& column) const {
    for (size_t i = 1; i < tokens_.size(); ++i) {
      const std::string& word = tokens_[i].text;
      if (word == column || word == '"' + column + '"' || word == "natural") return true;
      const std::string& before = tokens_[i - 1].text;
      const bool star = before == "select" || before == "distinct" || before == "all" ||
                        before == "," || before == "." || before == ")";
      if ((word == "*" && star) || before == "table") return true;
    }
    return false;
  }

  // Returns the select list that shows the table as it was, or "" if the table itself will do.
  std::string OldColumns(const PinnedRelation& relation, const TableDescriptor& table) const {
    bool differs = false;
    std::string list;
    for (const PinnedColumn& old : relation.columns) {
      const ColumnDescriptor* now = table.FindColumn(old.id);
      if (now == nullptr) continue;
      differs |= now->name != old.name && (old.used || CouldMean(now->name));
      list += (list.empty() ? "" : ", ") + QuoteIdentifier(now->name);
      if (now->name != old.name) list += " AS " + QuoteIdentifier(old.name);
    }
    for (const ColumnDescriptor& now : table.columns) {
      const auto same = [&](const PinnedColumn& old) { return old.id == now.id; };
      if (now.hidden || std::any_of(relation.columns.begin(), relation.columns.end(), same)) {
        continue;
      }
      differs |= CouldMean(now.name);
    }
    return differs ? list : "";
  }

  void ReplaceRelation(const PinnedRelation& relation) {
    const TablePtr table = catalog_.FindTableByOid(relation.oid);
    const SequencePtr sequence = catalog_.FindSequenceByOid(relation.oid);
    if (table == nullptr && sequence == nullptr) return;
    const std::string& name = table != nullptr ? table->name : sequence->name;
    std::string text = QuoteIdentifier(table != nullptr ? table->schema : sequence->schema) + "." +
                       QuoteIdentifier(name);
    const std::string columns = table != nullptr ? OldColumns(relation, *table) : "";
    if (!columns.empty()) text = "(SELECT " + columns + " FROM " + text + ")";
    if (!relation.aliased && (!columns.empty() || name != relation.name)) {
      text += " " + QuoteIdentifier(relation.name);
    }
    auto [first, last] = NameAt(relation.offset);
    if (first > 0 && tokens_[first - 1].text == "only") --first;
    if (first > 0 && tokens_[first - 1].text == "table") {
      text = "SELECT * FROM " + text;
      --first;
    }
    edits_[tokens_[first].begin] = {tokens_[last].end, std::move(text)};
  }

  void ReplaceType(const PinnedType& named) {
    const std::optional<sql::Type> type = FindSqlType(catalog_, named.oid);
    if (!type.has_value() || type->definition == nullptr) return;
    const auto [first, last] = NameAt(named.offset);
    const sql::TypeDefinition* definition = type->definition.get();
    const std::string after = last + 1 < tokens_.size() ? tokens_[last + 1].text : "";
    if (definition->element != 0 && (after == "[" || after == "array")) {
      definition = definition->sibling;
    }
    edits_[tokens_[first].begin] = {
        tokens_[last].end,
        QuoteIdentifier(definition->schema) + "." + QuoteIdentifier(definition->name_storage)};
  }

  const PinnedQuery& view_;
  const CatalogSnapshot& catalog_;
  const std::vector<SqlToken> tokens_;
  std::map<size_t, Edit> edits_;  // by offset
};

void PutNameList(const std::vector<std::string>& names, Bytes* out) {
  PutU32(out, static_cast<uint32_t>(names.size()));
  for (const std::string& name : names) PutString(out, name);
}

std::vector<std::string> ReadNameList(ByteReader* in) {
  std::vector<std::string> names;
  for (uint32_t n = in->U32(); n > 0 && in->ok(); --n) names.emplace_back(in->String());
  return names;
}

}  // namespace

std::string EncodeViewDefinition(const PinnedQuery& definition) {
  Bytes out;
  PutU8(&out, kViewFormat);
  PutString(&out, definition.sql);
  PutNameList(definition.search_path, &out);
  PutNameList(definition.output_names, &out);
  PutU32(&out, static_cast<uint32_t>(definition.relations.size()));
  for (const PinnedRelation& relation : definition.relations) {
    PutU32(&out, relation.offset);
    PutU32(&out, relation.oid);
    PutU8(&out, relation.aliased ? 1 : 0);
    PutString(&out, relation.name);
    PutU32(&out, static_cast<uint32_t>(relation.columns.size()));
    for (const PinnedColumn& column : relation.columns) {
      PutU32(&out, column.id.value());
      PutString(&out, column.name);
      PutU8(&out, column.used ? 1 : 0);
    }
  }
  PutU32(&out, static_cast<uint32_t>(definition.types.size()));
  for (const PinnedType& type : definition.types) {
    PutU32(&out, type.offset);
    PutU32(&out, type.oid);
  }
  return out;
}

std::optional<PinnedQuery> DecodeViewDefinition(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.U8() != kViewFormat) return std::nullopt;
  PinnedQuery out;
  out.sql = in.String();
  out.search_path = ReadNameList(&in);
  out.output_names = ReadNameList(&in);
  for (uint32_t n = in.U32(); n > 0 && in.ok(); --n) {
    PinnedRelation& relation = out.relations.emplace_back();
    relation.offset = in.U32();
    relation.oid = in.U32();
    relation.aliased = in.U8() != 0;
    relation.name = in.String();
    for (uint32_t columns = in.U32(); columns > 0 && in.ok(); --columns) {
      PinnedColumn& column = relation.columns.emplace_back();
      column.id = ColumnId(in.U32());
      column.name = in.String();
      column.used = in.U8() != 0;
    }
  }
  for (uint32_t n = in.U32(); n > 0 && in.ok(); --n) {
    PinnedType& type = out.types.emplace_back();
    type.offset = in.U32();
    type.oid = in.U32();
  }
  if (!in.done()) return std::nullopt;
  return out;
}

std::string_view FindViewQuery(std::string_view text, size_t name_offset) {
  std::vector<SqlToken> tokens = TokensOf(text, name_offset);
  const bool check_option = DropSuffix(&tokens, {"with", "check", "option"}) ||
                            DropSuffix(&tokens, {"with", "local", "check", "option"}) ||
                            DropSuffix(&tokens, {"with", "cascaded", "check", "option"});
  if (!check_option && !DropSuffix(&tokens, {"with", "data"})) {
    DropSuffix(&tokens, {"with", "no", "data"});
  }
  for (size_t i = 1; i + 1 < tokens.size(); ++i) {
    if (tokens[i].text != "as" || tokens[i - 1].text == ".") continue;
    return text.substr(tokens[i + 1].begin, tokens.back().end - tokens[i + 1].begin);
  }
  return {};
}

std::string ViewQueryText(std::string_view definition, const CatalogSnapshot& catalog,
                          const std::vector<std::string>& column_names) {
  const std::optional<PinnedQuery> view = DecodeViewDefinition(definition);
  if (!view.has_value() || view->sql.empty()) return "";
  std::string text = ViewPrinter(*view, catalog).Print();
  if (column_names.empty() || column_names == view->output_names) return text;
  std::string list;
  for (const std::string& name : column_names) {
    list += (list.empty() ? "" : ", ") + QuoteIdentifier(name);
  }
  return "SELECT " + list + " FROM (" + text + ") query(" + list + ")";
}

}  // namespace borealis::catalog
