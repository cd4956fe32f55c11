#include "common/sql/text/collator.h"

#include <unicode/ucol.h>
#include <unicode/uloc.h>
#include <unicode/unistr.h>

#include "common/sql/text/mark_order.h"

namespace borealis::sql {
namespace {

// Returns text that the collator orders like `text`. Only one that normalizes has to sort marks.
std::string_view WithMarksInOrder(const UCollator* collator, std::string_view text,
                                  std::string* buffer) {
  UErrorCode error = U_ZERO_ERROR;
  if (ucol_getAttribute(collator, UCOL_NORMALIZATION_MODE, &error) != UCOL_ON) return text;
  std::optional<std::string> ordered = DecomposeIfManyMarks(text, /*compatibility=*/false);
  if (!ordered) return text;
  *buffer = std::move(*ordered);
  return *buffer;
}

}  // namespace

SqlResult<std::unique_ptr<IcuCollator>> IcuCollator::Open(std::string_view locale) {
  const std::string name(locale);
  UErrorCode error = U_ILLEGAL_ARGUMENT_ERROR;
  if (name.size() < ULOC_FULLNAME_CAPACITY) error = U_ZERO_ERROR;
  UCollator* collator = ucol_open(name.c_str(), &error);
  if (U_FAILURE(error)) {
    return SqlStatus("22023",
                     "could not open collator for locale \"" + name + "\": " + u_errorName(error));
  }
  return std::unique_ptr<IcuCollator>(new IcuCollator(collator));
}

std::vector<std::string> IcuCollator::AvailableLocales() {
  std::vector<std::string> tags = {"und"};
  for (int32_t i = 0; i < uloc_countAvailable(); ++i) {
    char tag[ULOC_FULLNAME_CAPACITY];
    UErrorCode error = U_ZERO_ERROR;
    const int32_t length = uloc_toLanguageTag(uloc_getAvailable(i), tag, sizeof(tag), 1, &error);
    if (U_SUCCESS(error)) tags.emplace_back(tag, length);
  }
  return tags;
}

IcuCollator::~IcuCollator() {
  ucol_close(collator_);
}

int IcuCollator::Compare(std::string_view a, std::string_view b) const {
  std::string buffers[2];
  a = WithMarksInOrder(collator_, a, &buffers[0]);
  b = WithMarksInOrder(collator_, b, &buffers[1]);
  UErrorCode error = U_ZERO_ERROR;
  return ucol_strcollUTF8(collator_, a.data(), static_cast<int32_t>(a.size()), b.data(),
                          static_cast<int32_t>(b.size()), &error);
}

void IcuCollator::AppendSortKey(std::string_view text, std::string* out) const {
  std::string buffer;
  text = WithMarksInOrder(collator_, text, &buffer);
  const icu::UnicodeString units =
      icu::UnicodeString::fromUTF8({text.data(), static_cast<int32_t>(text.size())});
  const size_t start = out->size();
  const auto write = [&](int32_t room) {
    out->resize(start + room);
    return ucol_getSortKey(collator_, units.getBuffer(), units.length(),
                           reinterpret_cast<uint8_t*>(out->data() + start), room);
  };
  const int32_t guess = units.length() * 2 + 16;
  const int32_t length = write(guess);
  if (length > guess) write(length);
  out->resize(start + length);
}

std::string IcuCollator::Version() const {
  UVersionInfo version;
  ucol_getVersion(collator_, version);
  char text[U_MAX_VERSION_STRING_LENGTH];
  u_versionToString(version, text);
  return text;
}

}  // namespace borealis::sql
