// Each Match function takes an offset, and returns where its kind of token ends, or 0 if none
// begins there. Next() tries them in the order of precedence.
#include "common/sql/search/tokenizer.h"

#include <algorithm>

#include "common/sql/text/ascii.h"
#include "common/sql/text/unicode.h"
#include "common/sql/text/utf8.h"

namespace borealis::sql {
namespace {

using enum TsTokenType;

constexpr TsTokenName kTsTokenNames[] = {
    {"asciiword", "Word, all ASCII"},
    {"word", "Word, all letters"},
    {"numword", "Word, letters and digits"},
    {"email", "Email address"},
    {"url", "URL"},
    {"host", "Host"},
    {"sfloat", "Scientific notation"},
    {"version", "Version number"},
    {"hword_numpart", "Hyphenated word part, letters and digits"},
    {"hword_part", "Hyphenated word part, all letters"},
    {"hword_asciipart", "Hyphenated word part, all ASCII"},
    {"blank", "Space symbols"},
    {"tag", "XML tag"},
    {"protocol", "Protocol head"},
    {"numhword", "Hyphenated word, letters and digits"},
    {"asciihword", "Hyphenated word, all ASCII"},
    {"hword", "Hyphenated word, all letters"},
    {"url_path", "URL path"},
    {"file", "File or path name"},
    {"float", "Decimal notation"},
    {"int", "Signed integer"},
    {"uint", "Unsigned integer"},
    {"entity", "XML entity"}};

// Bounds how far a host name, entity or tag is looked for, as a failed attempt is repeated at the
// next token.
constexpr size_t kHostBytesMax = 512, kTagBytesMax = 8192;

class SearchTokenizer {
 public:
  explicit SearchTokenizer(std::string_view text) : text_(text) {}

  std::vector<TsToken> Run() {
    while (at_ < text_.size()) Next();
    return std::move(tokens_);
  }

 private:
  // A run of letters and digits.
  struct Word {
    size_t end = 0;
    bool letters = false, digits = false, foreign = false;

    TsTokenType Pick(TsTokenType plain, TsTokenType unicode, TsTokenType mixed) const {
      return digits ? mixed : foreign ? unicode : plain;
    }
  };

  char At(size_t i) const { return i < text_.size() ? text_[i] : '\0'; }
  bool OneOf(size_t i, std::string_view set) const {
    return set.find(At(i)) != std::string_view::npos;
  }
  bool Has(size_t i, std::string_view literal) const {
    return i <= text_.size() && ascii::EqualsIgnoringCase(text_.substr(i, literal.size()), literal);
  }
  size_t SkipDigits(size_t i) const {
    while (ascii::IsDigit(At(i))) ++i;
    return i;
  }
  void Emit(TsTokenType type, size_t end) {
    tokens_.push_back({type, text_.substr(at_, end - at_)});
    at_ = end;
  }

  // Returns the offset after the letter at `i`, or 0. Combining marks count inside a word.
  size_t MatchLetter(size_t i, bool inside) const {
    if (ascii::IsAscii(At(i))) return ascii::IsAlpha(At(i)) ? i + 1 : 0;
    const char32_t code = utf8::Next(text_, &i);
    const bool letter = IsInClass(code, CharacterClass::kAlnum, CharacterRules::Kind::kUnicode);
    return letter || (inside && IsCombiningMark(code)) ? i : 0;
  }

  Word ScanWord(size_t from) const {
    for (Word word{from};;) {
      if (ascii::IsDigit(At(word.end))) {
        word.digits = true;
        ++word.end;
        continue;
      }
      const size_t next = MatchLetter(word.end, word.end > from);
      if (next == 0) return word;
      word.letters = true;
      word.foreign |= next - word.end > 1;
      word.end = next;
    }
  }

  // Steps over one label of a host name: letters and digits, joined by single - or _.
  size_t SkipLabel(size_t i, size_t limit) const {
    const size_t from = i;
    while (i < limit &&
           (ascii::IsAlnum(At(i)) || (i > from && OneOf(i, "-_") && ascii::IsAlnum(At(i + 1))))) {
      ++i;
    }
    return i;
  }

  // Matches the longest name whose last label begins with two or more letters, and a port.
  size_t MatchHost(size_t from) const {
    const size_t limit = from + kHostBytesMax;
    size_t end = 0;
    for (size_t i = SkipLabel(from, limit);
         i > from && At(i) == '.' && ascii::IsAlnum(At(i + 1));) {
      size_t letters = ++i;
      while (letters < limit && ascii::IsAlpha(At(letters))) ++letters;
      if (letters - i >= 2 && !ascii::IsDigit(At(letters))) end = letters;
      i = SkipLabel(i, limit);
    }
    return end != 0 && At(end) == ':' && ascii::IsDigit(At(end + 1)) ? SkipDigits(end + 1) : end;
  }

  size_t MatchEmail(size_t from) const {
    size_t i = SkipLabel(from, from + kHostBytesMax);
    while (At(i) == '.' && ascii::IsAlnum(At(i + 1))) i = SkipLabel(i + 1, from + kHostBytesMax);
    return i > from && At(i) == '@' ? MatchHost(i + 1) : 0;
  }

  bool IsFileCharacter(size_t i) const { return ascii::IsAlnum(At(i)) || At(i) == '_'; }

  // Matches a path from a separator on: parts such as "/usr", ".txt", "/~me" and "/..".
  size_t MatchPath(size_t i) const {
    size_t end = 0;
    while (OneOf(i, "/.~")) {
      const size_t from = i;
      while (i < from + kHostBytesMax &&
             (Has(i, "/./") || Has(i, "/../") || Has(i, "/~/") || (i == from && Has(i, "~/")))) {
        i = text_.find('/', i + 1);
        if (i - from > 2 && Has(i - 3, "/..")) end = i;
      }
      if (Has(i, "/..") && (At(i + 3) == '\0' || ascii::IsSpace(At(i + 3)))) return i + 3;
      i += Has(i, "/.") || Has(i, "/~") ? 2 : 1;
      if (!IsFileCharacter(i)) break;
      while (IsFileCharacter(i) || At(i) == '-') ++i;
      end = i;
      if (At(i) == '~') break;
    }
    return end;
  }

  size_t MatchExponent(size_t i) const {
    if (!OneOf(i, "eE")) return 0;
    i += OneOf(i + 1, "+-") ? 2 : 1;
    return ascii::IsDigit(At(i)) ? SkipDigits(i) : 0;
  }

  size_t MatchEntity(size_t from) const {
    size_t i = from + 1;
    if (Has(i, "#x")) {
      for (i += 2; ascii::HexValue(At(i)) >= 0;) ++i;
      if (i == from + 3) return 0;
    } else if (At(i) == '#') {
      i = SkipDigits(i + 1);
      if (i == from + 2) return 0;
    } else {
      if (!ascii::IsAlpha(At(i)) && !OneOf(i, ":_")) return 0;
      while (ascii::IsAlnum(At(i)) || OneOf(i, ":_.-")) ++i;
    }
    return At(i) == ';' ? i + 1 : 0;
  }

  size_t MatchTag(size_t from) const {
    const std::string_view window = text_.substr(0, from + kTagBytesMax);
    size_t i = from + 1;
    if (Has(i, "!--")) {
      const size_t close = window.find("-->", i + 3);
      return close == std::string_view::npos ? 0 : close + 3;
    }
    if (Has(i, "!d") || Has(i, "?x")) {
      i += 2;
    } else {
      if (At(i) == '/' ? !ascii::IsAlpha(At(++i)) : !ascii::IsAlpha(At(i)) && !OneOf(i, ":_")) {
        return 0;
      }
      while (ascii::IsAlnum(At(i)) || OneOf(i, ":_.-")) ++i;
      if (!Has(i, "/>") && At(i) != '>' && !ascii::IsSpace(At(i))) return 0;
    }
    for (char quote = '\0'; i < window.size(); ++i) {
      if (quote != '\0') {
        if (At(i) == quote) quote = '\0';
        if (At(i) == '\\') ++i;
      } else if (OneOf(i, "'\"")) {
        quote = At(i);
      } else if (!ascii::IsAlnum(At(i)) && !ascii::IsSpace(At(i)) && !OneOf(i, "=-_#/:.&?%~")) {
        return At(i) == '>' ? i + 1 : 0;
      }
    }
    return 0;
  }

  // The content of a script or style element is one blank.
  void EmitTag(size_t end) {
    const auto is = [this](size_t i, std::string_view tag) {
      return Has(i, tag) && (At(i + tag.size()) == '>' || ascii::IsSpace(At(i + tag.size())));
    };
    const bool hidden = is(at_, "<script") || is(at_, "<style");
    Emit(kTag, end);
    while (hidden && end < text_.size() && !is(end, "</script") && !is(end, "</style")) ++end;
    if (end > at_) Emit(kBlank, end);
  }

  // Emits a number that begins at at_ and has its first digit at `digits`.
  void EmitNumber(size_t digits) {
    const auto fraction_at = [this](size_t i) { return At(i) == '.' && ascii::IsDigit(At(i + 1)); };
    size_t end = SkipDigits(digits);
    int dots = 0;
    for (; fraction_at(end); ++dots) end = SkipDigits(end + 1);
    if (dots > 1 && digits > at_) Emit(kBlank, digits);
    if (dots > 1) return Emit(kVersion, end);
    if (const size_t exponent = MatchExponent(end)) return Emit(kScientific, exponent);
    Emit(dots == 1 ? kFloat : digits > at_ ? kInt : kUnsigned, end);
  }

  bool EmitAddress() {
    const size_t start = at_;
    if (const size_t email = MatchEmail(at_)) return Emit(kEmail, email), true;
    const size_t host = MatchHost(at_);
    if (host == 0) return false;
    size_t end = host;
    if (At(host) == '/') {
      while (At(end) > ' ' && At(end) < 0x7f && !OneOf(end, "\"<>\\^`{|}")) ++end;
    }
    if (end > host + 1) tokens_.push_back({kUrl, text_.substr(start, end - start)});
    Emit(kHost, host);
    if (end > host + 1) Emit(kUrlPath, end);
    return true;
  }

  bool EmitCompound(const Word& first) {
    Word whole = first;
    while (At(whole.end) == '-') {
      const Word part = ScanWord(whole.end + 1);
      if (!part.letters) break;
      whole = {part.end, true, whole.digits || part.digits, whole.foreign || part.foreign};
    }
    if (whole.end == first.end) return false;
    tokens_.push_back(
        {whole.Pick(kAsciiCompound, kCompound, kNumCompound), text_.substr(at_, whole.end - at_)});
    while (at_ < whole.end) {
      const Word part = ScanWord(at_);
      Emit(part.Pick(kAsciiPart, kPart, kNumPart), part.end);
      if (At(at_) == '-' && ScanWord(at_ + 1).end > at_ + 1) Emit(kBlank, at_ + 1);
    }
    return true;
  }

  void EmitWordLike(const Word& word) {
    const size_t digits = SkipDigits(at_);
    if (digits > at_ && MatchExponent(digits) != 0) return EmitNumber(at_);
    if (!word.foreign && EmitAddress()) return;
    if (!word.letters && At(word.end) != '/') return EmitNumber(at_);
    if (!word.digits && !word.foreign && Has(word.end, "://")) return Emit(kProtocol, word.end + 3);
    if ((word.digits || !word.foreign) && OneOf(word.end, "./")) {
      if (const size_t path = MatchPath(word.end)) return Emit(kFile, path);
    }
    if (!word.letters) return EmitNumber(at_);
    if (!EmitCompound(word)) Emit(word.Pick(kAsciiWord, kWord, kNumWord), word.end);
  }

  void Next() {
    if (const Word word = ScanWord(at_); word.end > at_) return EmitWordLike(word);
    if (OneOf(at_, "+-") && ascii::IsDigit(At(at_ + 1))) return EmitNumber(at_ + 1);
    if (const size_t tag = At(at_) == '<' ? MatchTag(at_) : 0) return EmitTag(tag);
    if (const size_t entity = At(at_) == '&' ? MatchEntity(at_) : 0) return Emit(kEntity, entity);
    const size_t dots = Has(at_, "../") ? 2 : Has(at_, "./") ? 1 : 0;
    if (const size_t path = OneOf(at_ + dots, "/~") ? MatchPath(at_ + dots) : 0) {
      return Emit(kFile, path);
    }
    size_t end = at_;
    do {
      utf8::Next(text_, &end);
    } while (end < text_.size() && !OneOf(end, "<-+&/") && !ascii::IsDigit(At(end)) &&
             MatchLetter(end, false) == 0);
    Emit(kBlank, end);
  }

  const std::string_view text_;
  size_t at_ = 0;
  std::vector<TsToken> tokens_;
};

}  // namespace

std::span<const TsTokenName> TsTokenNames() {
  return kTsTokenNames;
}

std::vector<TsToken> TokenizeForSearch(std::string_view text) {
  return SearchTokenizer(text).Run();
}

}  // namespace borealis::sql
