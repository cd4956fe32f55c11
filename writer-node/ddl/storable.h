// Refuses definitions that the formats in force cannot hold.
#pragma once

#include "common/sql/row.h"
#include "common/sql/types/xml.h"
#include "writer-node/catalog/format_level.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::ddl {

// The other types that release 0.2 lacks are refused with their extensions.
inline sql::SqlStatus RequireStorableType(storage_client::Storage& storage, catalog::Oid type) {
  if (type != sql::oid::kXml && type != sql::oid::kXmlArray) return {};
  return catalog::RequireLevel3(storage, "use the type xml in a definition");
}

template <typename Descriptor>
sql::SqlStatus RequireStorable(storage_client::Storage& storage, const Descriptor& object) {
  if constexpr (std::is_same_v<Descriptor, catalog::TableDescriptor>) {
    if (object.next_column > sql::kStampColumn)
      return {"54011", "the table has had too many columns"};
    for (const auto& column : object.columns)
      SQL_RETURN_IF_ERROR(RequireStorableType(storage, column.type_oid));
  } else if constexpr (std::is_same_v<Descriptor, catalog::TypeDescriptor>) {
    SQL_RETURN_IF_ERROR(RequireStorableType(storage, object.base_type_oid));
  } else if constexpr (std::is_same_v<Descriptor, catalog::RoutineDescriptor>) {
    for (const auto& parameter : object.parameters)
      SQL_RETURN_IF_ERROR(RequireStorableType(storage, parameter.type));
    SQL_RETURN_IF_ERROR(RequireStorableType(storage, object.result));
  }
  return {};
}

}  // namespace borealis::ddl
