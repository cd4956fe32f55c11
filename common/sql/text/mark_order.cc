#include "common/sql/text/mark_order.h"

#include <unicode/normalizer2.h>
#include <unicode/unistr.h>

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/sql/text/utf8.h"

namespace borealis::sql {
namespace {

constexpr size_t kMarksInRunMax = 256;
constexpr size_t kMarksInPasswordMax = 4096;

const icu::Normalizer2& Decomposer(bool compatibility) {
  UErrorCode error = U_ZERO_ERROR;
  const icu::Normalizer2* const normalizer = compatibility
                                                 ? icu::Normalizer2::getNFKDInstance(error)
                                                 : icu::Normalizer2::getNFDInstance(error);
  BOREALIS_CHECK(U_SUCCESS(error));  // the data is part of the library
  return *normalizer;
}

// Returns whether the text has more than `limit` characters that normalization may move.
bool ExceedsMarks(std::string_view text, const icu::Normalizer2& normalizer, size_t limit,
                  bool in_one_run) {
  constexpr char32_t kFirstMark = 0x300;
  size_t marks = 0;
  for (size_t at = 0; at < text.size() && marks <= limit;) {
    const char32_t code = utf8::Next(text, &at);
    if (code >= kFirstMark && normalizer.hasBoundaryBefore(static_cast<UChar32>(code)) == 0) {
      ++marks;
    } else if (in_one_run) {
      marks = 0;
    }
  }
  return marks > limit;
}

}  // namespace

std::optional<std::string> DecomposeIfManyMarks(std::string_view text, bool compatibility) {
  if (text.size() <= kMarksInRunMax) return std::nullopt;
  const icu::Normalizer2& normalizer = Decomposer(compatibility);
  if (!ExceedsMarks(text, normalizer, kMarksInRunMax, /*in_one_run=*/true)) return std::nullopt;
  std::string out;
  std::vector<std::pair<uint8_t, char32_t>> run;  // marks with their combining classes
  const auto end_run = [&] {
    std::ranges::stable_sort(run, {}, &std::pair<uint8_t, char32_t>::first);
    for (const auto& mark : run) utf8::Append(mark.second, &out);
    run.clear();
  };
  icu::UnicodeString parts;
  for (size_t at = 0; at < text.size();) {
    const auto code = static_cast<UChar32>(utf8::Next(text, &at));
    if (normalizer.getDecomposition(code, parts) == 0) parts.setTo(code);
    for (int32_t i = 0; i < parts.length(); i = parts.moveIndex32(i, 1)) {
      const UChar32 part = parts.char32At(i);
      const uint8_t combining_class = normalizer.getCombiningClass(part);
      if (combining_class == 0) end_run();
      run.emplace_back(combining_class, static_cast<char32_t>(part));
    }
  }
  end_run();
  return out;
}

bool HasManyMarks(std::string_view text) {
  return ExceedsMarks(text, Decomposer(/*compatibility=*/true), kMarksInPasswordMax,
                      /*in_one_run=*/false);
}

}  // namespace borealis::sql
