#include "writer-node/ddl/references.h"

#include <algorithm>
#include <vector>

#include "common/sql/io.h"
#include "common/sql/types.h"

namespace borealis::ddl {
namespace {

struct Token {
  enum class Kind { kName, kString, kOther };
  Kind kind = Kind::kOther;
  size_t begin = 0;
  size_t end = 0;
  std::string value;  // without quotes
};

bool IsUpperLetter(char c) {
  return c >= 'A' && c <= 'Z';
}

bool IsWordByte(char c) {
  return (c >= 'a' && c <= 'z') || IsUpperLetter(c) || (c >= '0' && c <= '9') || c == '_' ||
         c == '$' || (c & 0x80) != 0;
}

// Reads quoted text whose opening quote is at token->end.
void ReadQuoted(std::string_view text, bool backslashes, Token* token) {
  size_t& at = token->end;
  const char quote = text[at++];
  token->kind = quote == '"' ? Token::Kind::kName : Token::Kind::kString;
  for (; at < text.size(); ++at) {
    const bool last = at + 1 == text.size();
    if (text[at] == quote && (last || text[at + 1] != quote)) {
      ++at;
      return;
    }
    if (!last && (text[at] == quote || (backslashes && text[at] == '\\'))) ++at;
    token->value += text[at];
  }
}

std::vector<Token> Tokenize(std::string_view text) {
  std::vector<Token> tokens;
  for (size_t at = text.find_first_not_of(' '); at < text.size();
       at = text.find_first_not_of(' ', tokens.back().end)) {
    Token token;
    token.begin = token.end = at;
    const std::string_view pair = text.substr(at, 2);
    if (pair == "E'") ++token.end;
    if (text[token.end] == '\'' || text[token.end] == '"') {
      ReadQuoted(text, pair == "E'", &token);
    } else if (IsWordByte(text[at])) {
      while (token.end < text.size() && IsWordByte(text[token.end])) ++token.end;
      token.value = text.substr(at, token.end - at);
      const bool number = text[at] >= '0' && text[at] <= '9';
      const bool key_word =
          IsUpperLetter(text[at]) || token.value == "true" || token.value == "false";
      if (!number && !key_word) token.kind = Token::Kind::kName;
    } else {
      token.end += pair == "::" || pair == "=>" ? 2 : 1;
      token.value = text.substr(at, token.end - at);
    }
    tokens.push_back(std::move(token));
  }
  return tokens;
}

// Returns whether the name of a built-in type is, or begins with, this word.
bool IsBuiltinTypeWord(std::string_view word) {
  return sql::FindType(word) != nullptr || word == "character" || word == "double";
}

// Returns whether an unqualified name is sure to find the object; pg_catalog is searched first.
bool NeedsNoSchema(const std::string& schema, const std::string& name) {
  return schema == "public" && !IsBuiltinTypeWord(name) && !name.starts_with("pg_");
}

// Walks the tokens of one expression.
class Rewriter {
 public:
  Rewriter(std::string_view text, const std::function<void(Reference*)>& visit)
      : text_(text), tokens_(Tokenize(text)), visit_(visit) {}

  std::string Run() {
    for (size_t i = 0; i < tokens_.size(); ++i) {
      if (tokens_[i].kind == Token::Kind::kString && IsRelationConstant(i)) VisitRelation(i);
      if (tokens_[i].kind == Token::Kind::kName) i = VisitName(i);
    }
    return out_ + std::string(text_.substr(copied_));
  }

 private:
  // Positions before the first token wrap around, and so are out of range too.
  bool Is(size_t i, Token::Kind kind) const {
    return i < tokens_.size() && tokens_[i].kind == kind;
  }
  bool IsSymbol(size_t i, std::string_view value) const {
    return Is(i, Token::Kind::kOther) && tokens_[i].value == value;
  }
  bool IsName(size_t i, std::string_view value) const {
    return Is(i, Token::Kind::kName) && tokens_[i].value == value;
  }

  bool IsRelationConstant(size_t i) const {
    if (IsSymbol(i + 1, "::")) {
      return IsName(i + 2, "regclass") ||
             (IsName(i + 2, "pg_catalog") && IsName(i + 4, "regclass"));
    }
    return IsSymbol(i - 1, "(") && (IsSymbol(i + 1, ")") || IsSymbol(i + 1, ",")) &&
           (IsName(i - 2, "nextval") || IsName(i - 2, "currval") || IsName(i - 2, "setval"));
  }

  void Replace(size_t first, size_t last, const std::string& with) {
    out_ += text_.substr(copied_, tokens_[first].begin - copied_);
    out_ += with;
    copied_ = tokens_[last].end;
  }

  static std::string NameText(const Reference& r) {
    return (r.schema.empty() ? "" : sql::QuoteIdentifier(r.schema) + ".") +
           sql::QuoteIdentifier(r.name);
  }

  void VisitRelation(size_t i) {
    const std::string& constant = tokens_[i].value;
    Reference found;
    found.kind = Reference::Kind::kRelation;
    for (Token& part : Tokenize(constant)) {
      if (part.kind == Token::Kind::kOther && part.value == ".") continue;
      if (constant[part.begin] != '"') {
        for (char& c : part.value) c = IsUpperLetter(c) ? static_cast<char>(c - 'A' + 'a') : c;
      }
      found.schema = std::move(found.name);
      found.name = std::move(part.value);
    }
    Reference changed = found;
    visit_(&changed);
    if (changed != found) Replace(i, i, sql::QuoteLiteral(NameText(changed)));
  }

  // Returns the position of the name's last token.
  size_t VisitName(size_t first) {
    size_t last = first;
    while (IsSymbol(last + 1, ".") && Is(last + 2, Token::Kind::kName)) last += 2;
    Reference found;
    found.name = tokens_[last].value;
    if (last > first) found.schema = tokens_[last - 2].value;
    if (IsSymbol(first - 1, "::")) {
      found.kind = Reference::Kind::kType;
      const bool scalar = !IsSymbol(last + 1, "[");
      if (scalar && Is(first - 2, Token::Kind::kString)) found.literal = tokens_[first - 2].value;
    } else if (IsSymbol(first - 1, "COLLATE")) {
      found.kind = Reference::Kind::kCollation;
    } else if (IsSymbol(last + 1, "(")) {
      found.kind = Reference::Kind::kFunction;
      found.offset = tokens_[first].begin;
    } else if (IsSymbol(first - 1, ".") || IsSymbol(last + 1, ".") || IsSymbol(last + 1, "=>")) {
      return last;
    }
    Reference changed = found;
    visit_(&changed);
    if (found.literal && changed.literal && changed.literal != found.literal) {
      Replace(first - 2, first - 2, sql::QuoteLiteral(*changed.literal));
    }
    if (changed.schema != found.schema || changed.name != found.name) {
      Replace(first, last, NameText(changed));
    }
    return last;
  }

  const std::string_view text_;
  const std::vector<Token> tokens_;
  const std::function<void(Reference*)>& visit_;
  std::string out_;
  size_t copied_ = 0;  // how much of text_ has gone to out_
};

}  // namespace

std::string Reference::ResolvedSchema() const {
  if (!schema.empty()) return schema;
  return kind == Kind::kType && IsBuiltinTypeWord(name) ? "pg_catalog" : "public";
}

bool Reference::Names(Kind object_kind, std::string_view object_schema,
                      std::string_view object) const {
  if (kind != object_kind || name != object) return false;
  return kind == Kind::kColumn || ResolvedSchema() == object_schema;
}

void Reference::Set(const std::string& object_schema, const std::string& object) {
  schema = NeedsNoSchema(object_schema, object) ? "" : object_schema;
  name = object;
}

std::string RewriteReferences(std::string_view text, const std::function<void(Reference*)>& visit) {
  return Rewriter(text, visit).Run();
}

bool HasReference(std::string_view text, Reference::Kind kind, std::string_view schema,
                  std::string_view name) {
  // Quoting changes only these characters, so most texts need no second look.
  const bool verbatim = name.find_first_of("\"'\\") == std::string_view::npos;
  if (text.empty() || (verbatim && text.find(name) == std::string_view::npos)) return false;
  bool found = false;
  RewriteReferences(text, [&](Reference* r) { found = found || r->Names(kind, schema, name); });
  return found;
}

std::string StoredName(const std::string& schema, const std::string& name) {
  return (NeedsNoSchema(schema, name) ? "" : sql::QuoteIdentifier(schema) + ".") +
         sql::QuoteIdentifier(name);
}

std::string AddCast(std::string_view text, size_t offset, const std::string& type) {
  std::string out(text);
  if (offset >= text.size() || (text[offset] != '\'' && text.substr(offset, 2) != "E'")) return out;
  Token token;
  token.end = offset + (text[offset] == 'E' ? 1 : 0);
  ReadQuoted(text, text[offset] == 'E', &token);
  if (text.substr(token.end, 2) != "::") out.insert(token.end, "::" + type);
  return out;
}

}  // namespace borealis::ddl
