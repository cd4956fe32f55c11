// Collations. A null CollationPtr is the database's default, which orders text by code point.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/types.h"

namespace borealis::sql {

inline constexpr uint32_t kDefaultCollationOid = 100, kCCollationOid = 950,
                          kPosixCollationOid = 951;

// Orders UTF-8 text by the rules of a language. Immutable and thread-safe.
class Collator {
 public:
  virtual ~Collator() = default;
  virtual int Compare(std::string_view a, std::string_view b) const = 0;
  // Appends bytes that sort as Compare() does.
  virtual void AppendSortKey(std::string_view text, std::string* out) const = 0;
};

struct Collation {
  uint32_t oid = 0;
  std::string name;
  std::string schema = "pg_catalog";
  char provider = 'c';  // pg_collation.collprovider: c (libc), d (default) or i (ICU)
  std::string locale = "C";
  // False lets strings with different bytes be equal.
  bool deterministic = true;
  // False restricts case mapping and character classes to ASCII, as "C" does.
  bool unicode = false;
  std::shared_ptr<const Collator> collator = {};  // null: by code point
};

// Returns the collation of that name in pg_catalog; null if there is none.
CollationPtr FindBuiltinCollation(std::string_view name);
CollationPtr FindBuiltinCollation(uint32_t oid);
const std::vector<CollationPtr>& BuiltinCollations();
// Returns `collation` with the collator for its provider and locale. 22023 for a locale that is not
// available.
SqlResult<CollationPtr> MakeCollation(Collation collation);

inline uint32_t CollationOid(const Collation* collation) {
  return collation == nullptr ? kDefaultCollationOid : collation->oid;
}
inline bool IsBytewise(const Collation* collation) {
  return collation == nullptr || collation->collator == nullptr;
}
// Returns whether two collations order all strings alike.
inline bool SameOrder(const Collation* a, const Collation* b) {
  return (IsBytewise(a) && IsBytewise(b)) || CollationOid(a) == CollationOid(b);
}
// Returns <0, 0 or >0. A deterministic collation breaks ties by bytes.
int CompareText(const Collation* collation, std::string_view a, std::string_view b);

}  // namespace borealis::sql
