// Defines the types that the signatures of user-defined functions need.
#include <utility>

#include "common/sql/io.h"
#include "common/sql/registry.h"

namespace borealis::sql {

void RegisterRoutineTypes(TypeBuilder* b) {
  TypeInfo& cursor = b->Add(oid::kRefcursor, 2201, "refcursor");
  cursor.input = [](const Type&, std::string_view text, const IoContext&) -> SqlResult<Datum> {
    return Datum::String(text);
  };
  cursor.output = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    *out += value.string_value();
  };
  cursor.receive = [](const Type&, std::string_view bytes, const IoContext& io) {
    return TextInput({oid::kText}, bytes, io);
  };
  cursor.send = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    *out += value.string_value();
    return SqlStatus();
  };

  constexpr std::pair<TypeOid, std::string_view> kPseudoTypes[] = {
      {oid::kTrigger, "trigger"},
      {oid::kAnyElement, "anyelement"},
      {oid::kAnyNonArray, "anynonarray"},
      {oid::kAnyEnum, "anyenum"},
      {oid::kAnyCompatible, "anycompatible"},
      {oid::kAnyCompatibleNonArray, "anycompatiblenonarray"}};
  for (const auto& [type, name] : kPseudoTypes) {
    TypeInfo& info = b->Add(type, 0, name);
    info.category = TypeCategory::kPseudo;
    info.type_type = 'p';
    info.length = 4;
    info.by_value = true;
  }
}

}  // namespace borealis::sql
