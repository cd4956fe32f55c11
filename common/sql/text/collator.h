// Linguistic ordering of UTF-8 text, by ICU.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/error.h"

struct UCollator;

namespace borealis::sql {

// Immutable and safe to share between threads. Opening one takes microseconds to milliseconds.
class IcuCollator {
 public:
  // Opens a BCP 47 tag ("de-DE", "und-u-ks-level2") or an ICU locale ("de_DE"). An unknown language
  // gets the root order, as in PostgreSQL. Fails with 22023.
  static SqlResult<std::unique_ptr<IcuCollator>> Open(std::string_view locale);
  // Returns the tags that PostgreSQL offers as collations "<tag>-x-icu", "und" first.
  static std::vector<std::string> AvailableLocales();

  IcuCollator(const IcuCollator&) = delete;
  IcuCollator& operator=(const IcuCollator&) = delete;
  ~IcuCollator();

  // Returns <0, 0 or >0. Different strings may compare equal; a deterministic collation then
  // compares their bytes.
  int Compare(std::string_view a, std::string_view b) const;
  // Appends bytes that order as Compare() does. The last of them is the only zero.
  void AppendSortKey(std::string_view text, std::string* out) const;
  // Returns the version of the order, such as "153.120". Sort keys are stable only within one.
  std::string Version() const;

 private:
  explicit IcuCollator(UCollator* collator) : collator_(collator) {}

  UCollator* collator_;
};

}  // namespace borealis::sql
