#include "common/sql/collation.h"

#include <mutex>

#include "common/base/work_context.h"
#include "common/sql/text/collator.h"

namespace borealis::sql {
namespace {

constexpr uint32_t kUcsBasicOid = 12340, kCUtf8Oid = 12341, kFirstIcuOid = 12344;

// Opens its collator at first use, since there are hundreds of predefined ICU collations.
class LocaleCollator final : public Collator {
 public:
  explicit LocaleCollator(std::string locale) : locale_(std::move(locale)) {}
  int Compare(std::string_view a, std::string_view b) const override { return Get().Compare(a, b); }
  void AppendSortKey(std::string_view text, std::string* out) const override {
    Get().AppendSortKey(text, out);
  }

 private:
  const IcuCollator& Get() const {
    const UnwatchedScope unwatched;
    std::call_once(opened_, [this] { collator_ = IcuCollator::Open(locale_).value(); });
    return *collator_;
  }

  const std::string locale_;  // one that IcuCollator::Open() accepts
  mutable std::once_flag opened_;
  mutable std::unique_ptr<IcuCollator> collator_;
};

std::vector<CollationPtr> MakeBuiltinCollations() {
  std::vector<CollationPtr> all;
  const auto add = [&](uint32_t id, std::string name, char provider, const std::string& locale) {
    Collation collation{id, std::move(name), "pg_catalog", provider, locale};
    collation.unicode = provider == 'i' || id == kCUtf8Oid;
    if (provider == 'i') collation.collator = std::make_shared<LocaleCollator>(locale);
    all.push_back(std::make_shared<Collation>(std::move(collation)));
  };
  add(kDefaultCollationOid, "default", 'd', "");
  add(kCCollationOid, "C", 'c', "C");
  add(kPosixCollationOid, "POSIX", 'c', "POSIX");
  add(kUcsBasicOid, "ucs_basic", 'c', "C");
  add(kCUtf8Oid, "C.utf8", 'c', "C.utf8");
  uint32_t next = kFirstIcuOid;
  for (const std::string& tag : IcuCollator::AvailableLocales())
    add(next++, tag + "-x-icu", 'i', tag);
  return all;
}

}  // namespace

const std::vector<CollationPtr>& BuiltinCollations() {
  static const auto* all = new std::vector<CollationPtr>(MakeBuiltinCollations());
  return *all;
}

CollationPtr FindBuiltinCollation(std::string_view name) {
  for (const CollationPtr& collation : BuiltinCollations()) {
    if (collation->name == name) return collation;
  }
  return nullptr;
}

CollationPtr FindBuiltinCollation(uint32_t oid) {
  for (const CollationPtr& collation : BuiltinCollations()) {
    if (collation->oid == oid) return collation;
  }
  return nullptr;
}

SqlResult<CollationPtr> MakeCollation(Collation collation) {
  const std::string& locale = collation.locale;
  collation.unicode = collation.provider == 'i' || (locale != "C" && locale != "POSIX");
  if (collation.provider == 'i') {
    SQL_RETURN_IF_ERROR(IcuCollator::Open(locale).status());
    collation.collator = std::make_shared<LocaleCollator>(locale);
  } else if (collation.unicode && locale != "C.utf8" && locale != "C.UTF-8") {
    return SqlStatus("22023", "could not create locale \"" + locale + "\"")
        .WithHint("The libc provider has only C, POSIX and C.UTF-8. Use provider = icu.");
  }
  return CollationPtr(std::make_shared<Collation>(std::move(collation)));
}

int CompareText(const Collation* collation, std::string_view a, std::string_view b) {
  if (!IsBytewise(collation)) {
    const int order = collation->collator->Compare(a, b);
    if (order != 0 || !collation->deterministic) return order;
  }
  const int order = a.compare(b);
  return order < 0 ? -1 : order > 0 ? 1 : 0;
}

}  // namespace borealis::sql
