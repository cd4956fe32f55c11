#include "common/sql/text/encoding.h"

#include <unicode/ucnv.h>
#include <unicode/utf16.h>

#include <optional>

#include "common/sql/io.h"
#include "common/sql/text/ascii.h"
#include "common/sql/text/plain_text.h"
#include "common/sql/text/utf8.h"

namespace borealis::sql {
namespace {

using ByteLayout = Encoding::Layout;

// Indexed by id.
constexpr Encoding kEncodings[] = {
    {0, "SQL_ASCII", ""},
    {1, "EUC_JP", "", "euc-jp-2007", ByteLayout::kEucJp, 3},
    {2, "EUC_CN", "", "GB2312", ByteLayout::kEuc, 3},
    {3, "EUC_KR", "", "EUC-KR", ByteLayout::kEuc, 3},
    {4, "EUC_TW", "", "EUC-TW", ByteLayout::kEucTw, 4},
    {5, "EUC_JIS_2004", "", nullptr, ByteLayout::kEucJp, 3},
    {6, "UTF8", " unicode ", nullptr, ByteLayout::kUtf8, 4},
    {7, "MULE_INTERNAL", "", nullptr, ByteLayout::kSingle, 4},
    {8, "LATIN1", " iso88591 ", "ISO-8859-1"},
    {9, "LATIN2", " iso88592 ", "ISO-8859-2"},
    {10, "LATIN3", " iso88593 ", "ISO-8859-3"},
    {11, "LATIN4", " iso88594 ", "ISO-8859-4"},
    {12, "LATIN5", " iso88599 ", "ISO-8859-9"},
    {13, "LATIN6", " iso885910 ", "ISO-8859-10"},
    {14, "LATIN7", " iso885913 ", "ISO-8859-13"},
    {15, "LATIN8", " iso885914 ", "ISO-8859-14"},
    {16, "LATIN9", " iso885915 ", "ISO-8859-15"},
    {17, "LATIN10", " iso885916 "},
    {18, "WIN1256", " windows1256 ", "windows-1256"},
    {19, "WIN1258", " windows1258 abc tcvn tcvn5712 vscii ", "windows-1258"},
    {20, "WIN866", " windows866 alt ", "IBM866"},
    {21, "WIN874", " windows874 ", "windows-874"},
    {22, "KOI8R", " koi8 ", "KOI8-R"},
    {23, "WIN1251", " windows1251 win ", "windows-1251"},
    {24, "WIN1252", " windows1252 ", "windows-1252"},
    {25, "ISO_8859_5", "", "ISO-8859-5"},
    {26, "ISO_8859_6", "", "ISO-8859-6"},
    {27, "ISO_8859_7", "", "ISO-8859-7"},
    {28, "ISO_8859_8", "", "ISO-8859-8"},
    {29, "WIN1250", " windows1250 ", "windows-1250"},
    {30, "WIN1253", " windows1253 ", "windows-1253"},
    {31, "WIN1254", " windows1254 ", "windows-1254"},
    {32, "WIN1255", " windows1255 ", "windows-1255"},
    {33, "WIN1257", " windows1257 ", "windows-1257"},
    {34, "KOI8U", "", "KOI8-U"},
    {35, "SJIS", " shiftjis mskanji win932 windows932 ", "windows-31j", ByteLayout::kSjis, 2},
    {36, "BIG5", " win950 windows950 ", "Big5", ByteLayout::kDouble, 2},
    {37, "GBK", " win936 windows936 ", "GBK", ByteLayout::kDouble, 2},
    {38, "UHC", " win949 windows949 ", "windows-949-2000", ByteLayout::kDouble, 2},
    {39, "GB18030", "", "GB18030", ByteLayout::kGb18030, 4},
    {40, "JOHAB", "", nullptr, ByteLayout::kEucJp, 3},
    {41, "SHIFT_JIS_2004", "", nullptr, ByteLayout::kSjis, 2}};

// ICU lacks ISO 8859-16. These are its characters from 0xa0 on.
constexpr int kLatin10Id = 17;
constexpr std::u32string_view kLatin10Upper =
    U"\u00a0\u0104\u0105\u0141\u20ac\u201e\u0160\u00a7\u0161\u00a9\u0218\u00ab\u0179\u00ad\u017a"
    U"\u017b\u00b0\u00b1\u010c\u0142\u017d\u201d\u00b6\u00b7\u017e\u010d\u0219\u00bb\u0152\u0153"
    U"\u0178\u017c\u00c0\u00c1\u00c2\u0102\u00c4\u0106\u00c6\u00c7\u00c8\u00c9\u00ca\u00cb\u00cc"
    U"\u00cd\u00ce\u00cf\u0110\u0143\u00d2\u00d3\u00d4\u0150\u00d6\u015a\u0170\u00d9\u00da\u00db"
    U"\u00dc\u0118\u021a\u00df\u00e0\u00e1\u00e2\u0103\u00e4\u0107\u00e6\u00e7\u00e8\u00e9\u00ea"
    U"\u00eb\u00ec\u00ed\u00ee\u00ef\u0111\u0144\u00f2\u00f3\u00f4\u0151\u00f6\u015b\u0171\u00f9"
    U"\u00fa\u00fb\u00fc\u0119\u021b\u00ff";

std::string BareName(std::string_view name) {
  std::string out;
  for (char c : name) {
    if (ascii::IsAlnum(c)) out += ascii::Lower(c);
  }
  return out;
}

// Returns the length of the first character, which may exceed that of `bytes`.
size_t AnnouncedLength(const Encoding& encoding, std::string_view bytes) {
  const unsigned char first = static_cast<unsigned char>(bytes[0]);
  if (first < 0x80) return 1;
  switch (encoding.layout) {
    case ByteLayout::kSingle:
      return 1;
    case ByteLayout::kUtf8:
      return utf8::SequenceLength(bytes[0]);
    case ByteLayout::kDouble:
    case ByteLayout::kEuc:
      return 2;
    case ByteLayout::kEucJp:
      return first == 0x8f ? 3 : 2;
    case ByteLayout::kEucTw:
      return first == 0x8e ? 4 : 2;
    case ByteLayout::kSjis:
      return first >= 0xa1 && first <= 0xdf ? 1 : 2;
    case ByteLayout::kGb18030:
      return bytes.size() > 1 && ascii::IsDigit(bytes[1]) ? 4 : 2;
  }
  return 1;
}

bool IsWellFormed(const Encoding& encoding, std::string_view character) {
  if (character.find('\0') != std::string_view::npos) return false;
  if (encoding.layout == ByteLayout::kUtf8) return IsValidText(character);
  const auto within = [&](size_t i, int low, int high) {
    const int byte = static_cast<unsigned char>(character[i]);
    return byte >= low && byte <= high;
  };
  if (character.size() == 1 || encoding.layout == ByteLayout::kDouble) return true;
  if (encoding.layout == ByteLayout::kSjis) {
    return (within(0, 0x81, 0x9f) || within(0, 0xe0, 0xfc)) &&
           (within(1, 0x40, 0x7e) || within(1, 0x80, 0xfc));
  }
  if (encoding.layout == ByteLayout::kGb18030) {
    if (!within(0, 0x81, 0xfe)) return false;
    if (character.size() == 4) return within(2, 0x81, 0xfe) && within(3, '0', '9');
    return within(1, 0x40, 0x7e) || within(1, 0x80, 0xfe);
  }
  const bool shifted = encoding.layout != ByteLayout::kEuc && within(0, 0x8e, 0x8f);
  for (size_t i = shifted ? 1 : 0; i < character.size(); ++i) {
    if (!within(i, 0xa1, 0xfe)) return false;
  }
  return true;
}

std::string ByteList(std::string_view bytes) {
  std::string out;
  for (char byte : bytes) {
    out += out.empty() ? "0x" : " 0x";
    out += "0123456789abcdef"[byte >> 4 & 15];
    out += "0123456789abcdef"[byte & 15];
  }
  return out;
}

// Removes the first character from *bytes and returns it. Fails with 22021.
SqlResult<std::string_view> TakeCharacter(const Encoding& encoding, std::string_view* bytes) {
  const size_t length = AnnouncedLength(encoding, *bytes);
  const std::string_view character = bytes->substr(0, length);
  if (character.size() < length || !IsWellFormed(encoding, character)) {
    return SqlStatus("22021", "invalid byte sequence for encoding \"" + std::string(encoding.name) +
                                  "\": " + ByteList(character));
  }
  bytes->remove_prefix(length);
  return character;
}

// Converts single non-ASCII characters. ASCII bypasses ICU, whose tables for some of these
// encodings permute the control characters.
class CharacterConverter {
 public:
  explicit CharacterConverter(const Encoding& encoding) : encoding_(encoding) {
    if (encoding.converter == nullptr) return;
    UErrorCode error = U_ZERO_ERROR;
    icu_.adoptInstead(ucnv_open(encoding.converter, &error));
    ucnv_setToUCallBack(icu_.getAlias(), UCNV_TO_U_CALLBACK_STOP, nullptr, nullptr, nullptr,
                        &error);
    ucnv_setFromUCallBack(icu_.getAlias(), UCNV_FROM_U_CALLBACK_STOP, nullptr, nullptr, nullptr,
                          &error);
  }

  // Both append the converted character, or return false if it has no equivalent.
  bool Decode(std::string_view character, std::string* out) {
    char32_t code = static_cast<unsigned char>(character[0]);
    if (encoding_.id == kLatin10Id) {
      if (code >= 0xa0) code = kLatin10Upper[code - 0xa0];
    } else {
      UErrorCode error = U_ZERO_ERROR;
      const char* at = character.data();
      const char* end = at + character.size();
      code = static_cast<char32_t>(ucnv_getNextUChar(icu_.getAlias(), &at, end, &error));
      if (U_FAILURE(error) || at != end || IsFiller(code)) return false;
    }
    utf8::Append(code, out);
    return true;
  }

  bool Encode(std::string_view character, std::string* out) {
    size_t at = 0;
    const char32_t code = utf8::Next(character, &at);
    if (encoding_.id == kLatin10Id) {
      const size_t index = kLatin10Upper.find(code);
      if (code >= 0xa0 && index == std::u32string_view::npos) return false;
      *out += static_cast<char>(code < 0xa0 ? code : 0xa0 + index);
      return true;
    }
    UChar units[2];
    int32_t count = 0;
    U16_APPEND_UNSAFE(units, count, code);
    char bytes[8];
    UErrorCode error = U_ZERO_ERROR;
    const int32_t length =
        ucnv_fromUChars(icu_.getAlias(), bytes, sizeof(bytes), units, count, &error);
    if (U_FAILURE(error) || length == 0 || IsFiller(code)) return false;
    out->append(bytes, length);
    return true;
  }

 private:
  // ICU maps the unassigned bytes of Windows code pages to C1 controls or private-use characters.
  bool IsFiller(char32_t code) const {
    return encoding_.name.starts_with("WIN") && (code < 0xa0 || (code >= 0xe000 && code < 0xf900));
  }

  const Encoding& encoding_;
  icu::LocalUConverterPointer icu_;
};

// Requires that `from` or `to` is UTF8.
SqlStatus Transcode(const Encoding& from, const Encoding& to, std::string_view bytes,
                    std::string* out) {
  const bool decoding = to.id == kUtf8EncodingId;
  const Encoding& foreign = decoding ? from : to;
  SQL_RETURN_IF_ERROR(CheckConvertible(foreign));
  const bool converting = NeedsConversion(foreign);
  std::optional<CharacterConverter> converter;
  while (!bytes.empty()) {
    const size_t plain = PlainPrefixLength(bytes);
    out->append(bytes.substr(0, plain));
    bytes.remove_prefix(plain);
    if (bytes.empty()) break;
    SQL_ASSIGN_OR_RETURN(const std::string_view character,
                         TakeCharacter(converting ? from : Utf8Encoding(), &bytes));
    if (!converting) {
      out->append(character);
      continue;
    }
    if (!converter) converter.emplace(foreign);
    if (!(decoding ? converter->Decode(character, out) : converter->Encode(character, out))) {
      return SqlStatus("22P05", "character with byte sequence " + ByteList(character) +
                                    " in encoding \"" + std::string(from.name) +
                                    "\" has no equivalent in encoding \"" + std::string(to.name) +
                                    "\"");
    }
  }
  return {};
}

}  // namespace

const Encoding& Utf8Encoding() {
  return kEncodings[kUtf8EncodingId];
}

const Encoding* FindEncoding(std::string_view name) {
  const std::string bare = BareName(name);
  const std::string alias = " " + bare + " ";
  for (const Encoding& encoding : kEncodings) {
    if (BareName(encoding.name) == bare || encoding.aliases.find(alias) != std::string_view::npos) {
      return &encoding;
    }
  }
  return nullptr;
}

const Encoding* FindEncodingById(int64_t id) {
  return id >= 0 && id < std::ssize(kEncodings) ? &kEncodings[id] : nullptr;
}

SqlStatus CheckConvertible(const Encoding& encoding) {
  if (encoding.converter != nullptr || encoding.id == kLatin10Id || !NeedsConversion(encoding)) {
    return {};
  }
  return FeatureNotSupported("conversion between " + std::string(encoding.name) + " and UTF8");
}

SqlStatus ConvertToUtf8(const Encoding& from, std::string_view bytes, std::string* out) {
  return Transcode(from, Utf8Encoding(), bytes, out);
}

SqlStatus ConvertFromUtf8(const Encoding& to, std::string_view text, std::string* out) {
  return Transcode(Utf8Encoding(), to, text, out);
}

size_t CompleteCharactersLength(const Encoding& encoding, std::string_view bytes) {
  const Encoding& layout = NeedsConversion(encoding) ? encoding : Utf8Encoding();
  size_t at = PlainPrefixLength(bytes);
  while (at < bytes.size()) {
    const size_t end = at + AnnouncedLength(layout, bytes.substr(at));
    if (end > bytes.size()) break;
    at = end + PlainPrefixLength(bytes.substr(end));
  }
  return at;
}

SqlResult<size_t> CountCharacters(const Encoding& encoding, std::string_view bytes) {
  size_t count = 0;
  for (; !bytes.empty(); ++count) SQL_RETURN_IF_ERROR(TakeCharacter(encoding, &bytes).status());
  return count;
}

}  // namespace borealis::sql
