// Derives a type's order and hash from its index key, so that the three cannot disagree.
#pragma once

#include <string>

#include "common/sql/datum.h"

namespace borealis::sql {

template <void (*kAppendKey)(const Type&, const Datum&, std::string*)>
void CompareByKey(TypeInfo* info) {
  info->encode_key = kAppendKey;
  info->compare = [](const Type& type, const Datum& a, const Datum& b) {
    std::string left, right;
    kAppendKey(type, a, &left);
    kAppendKey(type, b, &right);
    return left.compare(right);
  };
  info->hash = [](const Type& type, const Datum& value) {
    std::string key;
    kAppendKey(type, value, &key);
    return HashDatum(Datum::String(key));
  };
}

}  // namespace borealis::sql
