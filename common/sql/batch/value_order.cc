#include "common/sql/batch/value_order.h"

#include <utility>

#include "common/sql/collation.h"
#include "common/sql/registry.h"

namespace borealis::sql {

ValueOrder::ValueOrder(Type type) : type_(std::move(type)) {
  const Type& base = BaseType(type_);
  const TypeInfo* info = FindType(base);
  if (info == nullptr || info->kind != DatumKind::kString) return;
  padded_ = base.oid == oid::kBpchar;
  bytewise_ = info->compare == CompareByKind ||
              (info->compare == FindType(oid::kText)->compare &&
               IsBytewise(type_.collation.get()) && IsBytewise(base.collation.get()));
}

}  // namespace borealis::sql
