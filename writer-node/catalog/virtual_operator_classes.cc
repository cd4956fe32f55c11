// Access methods and operator classes, with PostgreSQL's OIDs.
#include "common/sql/extensions/extension_types.h"
#include "common/sql/ranges/range.h"
#include "writer-node/catalog/virtual_objects.h"

namespace borealis::catalog {
namespace {

constexpr OperatorClassEntry kOperatorClassEntries[] = {
    {10000, "btree", "array_ops", 397, 2277, true},
    {10002, "btree", "bit_ops", 423, 1560, true},
    {10003, "btree", "bool_ops", 424, 16, true},
    {10004, "btree", "bpchar_ops", 426, 1042, true},
    {4219, "btree", "bpchar_pattern_ops", 2097, 1042, false},
    {10006, "btree", "bytea_ops", 428, 17, true},
    {10007, "btree", "char_ops", 429, 18, true},
    {10009, "btree", "cidr_ops", 1974, 869, false},
    {3122, "btree", "date_ops", 434, 1082, true},
    {10069, "btree", "enum_ops", 3522, 3500, true},
    {10012, "btree", "float4_ops", 1970, 700, true},
    {3123, "btree", "float8_ops", 1970, 701, true},
    {10015, "btree", "inet_ops", 1974, 869, true},
    {1979, "btree", "int2_ops", 1976, 21, true},
    {1978, "btree", "int4_ops", 1976, 23, true},
    {3124, "btree", "int8_ops", 1976, 20, true},
    {10022, "btree", "interval_ops", 1982, 1186, true},
    {10088, "btree", "jsonb_ops", 4033, 3802, true},
    {10026, "btree", "macaddr8_ops", 3371, 774, true},
    {10024, "btree", "macaddr_ops", 1984, 829, true},
    {10047, "btree", "money_ops", 2099, 790, true},
    {10028, "btree", "name_ops", 1994, 19, true},
    {3125, "btree", "numeric_ops", 1988, 1700, true},
    {1981, "btree", "oid_ops", 1989, 26, true},
    {10032, "btree", "oidvector_ops", 1991, 30, true},
    {10067, "btree", "pg_lsn_ops", 3253, 3220, true},
    {10034, "btree", "record_ops", 2994, 2249, true},
    {3126, "btree", "text_ops", 1994, 25, true},
    {4217, "btree", "text_pattern_ops", 2095, 25, false},
    {10050, "btree", "tid_ops", 2789, 27, true},
    {10038, "btree", "time_ops", 1996, 1083, true},
    {3128, "btree", "timestamp_ops", 434, 1114, true},
    {3127, "btree", "timestamptz_ops", 434, 1184, true},
    {10041, "btree", "timetz_ops", 2000, 1266, true},
    {10065, "btree", "uuid_ops", 2968, 2950, true},
    {10043, "btree", "varbit_ops", 2002, 1562, true},
    {10044, "btree", "varchar_ops", 1994, 25, false},
    {4218, "btree", "varchar_pattern_ops", 2095, 25, false},
    {10053, "btree", "xid8_ops", 5067, 5069, true},
    {10064, "gin", "array_ops", 2745, 2277, true},
    {10090, "gin", "jsonb_ops", 4036, 3802, true},
    {10091, "gin", "jsonb_path_ops", 4037, 3802, false},
    {10001, "hash", "array_ops", 627, 2277, true},
    {10048, "hash", "bool_ops", 2222, 16, true},
    {10005, "hash", "bpchar_ops", 427, 1042, true},
    {10058, "hash", "bpchar_pattern_ops", 2231, 1042, false},
    {10049, "hash", "bytea_ops", 2223, 17, true},
    {10008, "hash", "char_ops", 431, 18, true},
    {10054, "hash", "cid_ops", 2226, 29, true},
    {10010, "hash", "cidr_ops", 1975, 869, false},
    {10011, "hash", "date_ops", 435, 1082, true},
    {10070, "hash", "enum_ops", 3523, 3500, true},
    {10013, "hash", "float4_ops", 1971, 700, true},
    {10014, "hash", "float8_ops", 1971, 701, true},
    {10016, "hash", "inet_ops", 1975, 869, true},
    {10019, "hash", "int2_ops", 1977, 21, true},
    {10020, "hash", "int4_ops", 1977, 23, true},
    {10021, "hash", "int8_ops", 1977, 20, true},
    {10023, "hash", "interval_ops", 1983, 1186, true},
    {10089, "hash", "jsonb_ops", 4034, 3802, true},
    {10027, "hash", "macaddr8_ops", 3372, 774, true},
    {10025, "hash", "macaddr_ops", 1985, 829, true},
    {10029, "hash", "name_ops", 1995, 19, true},
    {10030, "hash", "numeric_ops", 1998, 1700, true},
    {10031, "hash", "oid_ops", 1990, 26, true},
    {10033, "hash", "oidvector_ops", 1992, 30, true},
    {10068, "hash", "pg_lsn_ops", 3254, 3220, true},
    {10035, "hash", "record_ops", 6194, 2249, true},
    {10037, "hash", "text_ops", 1995, 25, true},
    {10056, "hash", "text_pattern_ops", 2229, 25, false},
    {10055, "hash", "tid_ops", 2227, 27, true},
    {10039, "hash", "time_ops", 1997, 1083, true},
    {10046, "hash", "timestamp_ops", 2040, 1114, true},
    {10040, "hash", "timestamptz_ops", 1999, 1184, true},
    {10042, "hash", "timetz_ops", 2001, 1266, true},
    {10066, "hash", "uuid_ops", 2969, 2950, true},
    {10045, "hash", "varchar_ops", 1995, 25, false},
    {10057, "hash", "varchar_pattern_ops", 2229, 25, false},
    {10052, "hash", "xid8_ops", 5032, 5069, true},
    {10051, "hash", "xid_ops", 2225, 28, true},
    {10071, "btree", "tsvector_ops", 3626, 3614, true},
    {10072, "gist", "tsvector_ops", 3655, 3614, true},
    {10073, "gin", "tsvector_ops", 3659, 3614, true},
    {10074, "btree", "tsquery_ops", 3683, 3615, true},
    {10075, "gist", "tsquery_ops", 3702, 3615, true},
    {10076, "btree", "range_ops", 3901, 3831, true},
    {10077, "hash", "range_ops", 3903, 3831, true},
    {10078, "gist", "range_ops", 3919, 3831, true},
    {10079, "spgist", "range_ops", 3474, 3831, true},
    {10080, "btree", "multirange_ops", 4199, 4537, true},
    {10081, "hash", "multirange_ops", 4225, 4537, true},
    {10082, "gist", "multirange_ops", 6158, 4537, true},
    {10159, "brin", "range_inclusion_ops", 4103, 3831, true},
    {10060, "gist", "box_ops", 2593, 603, true},
    {10061, "gist", "point_ops", 1029, 600, true},
    {10062, "gist", "poly_ops", 2594, 604, true},
    {10063, "gist", "circle_ops", 2595, 718, true},
    {10083, "spgist", "box_ops", 5000, 603, true},
    {10084, "spgist", "quad_point_ops", 4015, 600, true},
    {10085, "spgist", "kd_point_ops", 4016, 600, false},
    {10087, "spgist", "poly_ops", 5008, 604, true},
    {10163, "brin", "box_inclusion_ops", 4104, 603, true},
    // PostgreSQL assigns the OIDs of these at CREATE EXTENSION. It has no class or family in 11xxx.
    {11000, "gin", "bit_ops", 11500, 1560, true, "btree_gin"},
    {11001, "gin", "bool_ops", 11501, 16, true, "btree_gin"},
    {11002, "gin", "bpchar_ops", 11502, 1042, true, "btree_gin"},
    {11003, "gin", "bytea_ops", 11503, 17, true, "btree_gin"},
    {11004, "gin", "char_ops", 11504, 18, true, "btree_gin"},
    {11005, "gin", "cidr_ops", 11505, 650, true, "btree_gin"},
    {11006, "gin", "date_ops", 11506, 1082, true, "btree_gin"},
    {11007, "gin", "enum_ops", 11507, 3500, true, "btree_gin"},
    {11008, "gin", "float4_ops", 11508, 700, true, "btree_gin"},
    {11009, "gin", "float8_ops", 11509, 701, true, "btree_gin"},
    {11010, "gin", "inet_ops", 11510, 869, true, "btree_gin"},
    {11011, "gin", "int2_ops", 11511, 21, true, "btree_gin"},
    {11012, "gin", "int4_ops", 11512, 23, true, "btree_gin"},
    {11013, "gin", "int8_ops", 11513, 20, true, "btree_gin"},
    {11014, "gin", "interval_ops", 11514, 1186, true, "btree_gin"},
    {11015, "gin", "macaddr8_ops", 11515, 774, true, "btree_gin"},
    {11016, "gin", "macaddr_ops", 11516, 829, true, "btree_gin"},
    {11017, "gin", "money_ops", 11517, 790, true, "btree_gin"},
    {11018, "gin", "name_ops", 11518, 19, true, "btree_gin"},
    {11019, "gin", "numeric_ops", 11519, 1700, true, "btree_gin"},
    {11020, "gin", "oid_ops", 11520, 26, true, "btree_gin"},
    {11021, "gin", "text_ops", 11521, 25, true, "btree_gin"},
    {11022, "gin", "time_ops", 11522, 1083, true, "btree_gin"},
    {11023, "gin", "timestamp_ops", 11523, 1114, true, "btree_gin"},
    {11024, "gin", "timestamptz_ops", 11524, 1184, true, "btree_gin"},
    {11025, "gin", "timetz_ops", 11525, 1266, true, "btree_gin"},
    {11026, "gin", "uuid_ops", 11526, 2950, true, "btree_gin"},
    {11027, "gin", "varbit_ops", 11527, 1562, true, "btree_gin"},
    {11028, "gin", "varchar_ops", 11528, 1043, true, "btree_gin"},
    {11029, "gist", "gist_bit_ops", 11529, 1560, true, "btree_gist"},
    {11030, "gist", "gist_bool_ops", 11530, 16, true, "btree_gist"},
    {11031, "gist", "gist_bpchar_ops", 11531, 1042, true, "btree_gist"},
    {11032, "gist", "gist_bytea_ops", 11532, 17, true, "btree_gist"},
    {11033, "gist", "gist_cash_ops", 11533, 790, true, "btree_gist"},
    {11034, "gist", "gist_cidr_ops", 11534, 650, true, "btree_gist"},
    {11035, "gist", "gist_date_ops", 11535, 1082, true, "btree_gist"},
    {11036, "gist", "gist_enum_ops", 11536, 3500, true, "btree_gist"},
    {11037, "gist", "gist_float4_ops", 11537, 700, true, "btree_gist"},
    {11038, "gist", "gist_float8_ops", 11538, 701, true, "btree_gist"},
    {11039, "gist", "gist_inet_ops", 11539, 869, true, "btree_gist"},
    {11040, "gist", "gist_int2_ops", 11540, 21, true, "btree_gist"},
    {11041, "gist", "gist_int4_ops", 11541, 23, true, "btree_gist"},
    {11042, "gist", "gist_int8_ops", 11542, 20, true, "btree_gist"},
    {11043, "gist", "gist_interval_ops", 11543, 1186, true, "btree_gist"},
    {11044, "gist", "gist_macaddr8_ops", 11544, 774, true, "btree_gist"},
    {11045, "gist", "gist_macaddr_ops", 11545, 829, true, "btree_gist"},
    {11046, "gist", "gist_numeric_ops", 11546, 1700, true, "btree_gist"},
    {11047, "gist", "gist_oid_ops", 11547, 26, true, "btree_gist"},
    {11048, "gist", "gist_text_ops", 11548, 25, true, "btree_gist"},
    {11049, "gist", "gist_time_ops", 11549, 1083, true, "btree_gist"},
    {11050, "gist", "gist_timestamp_ops", 11550, 1114, true, "btree_gist"},
    {11051, "gist", "gist_timestamptz_ops", 11551, 1184, true, "btree_gist"},
    {11052, "gist", "gist_timetz_ops", 11552, 1266, true, "btree_gist"},
    {11053, "gist", "gist_uuid_ops", 11553, 2950, true, "btree_gist"},
    {11054, "gist", "gist_vbit_ops", 11554, 1562, true, "btree_gist"},
    {11055, "btree", "citext_ops", 11555, sql::oid::kCitext, true, "citext"},
    {11056, "hash", "citext_ops", 11556, sql::oid::kCitext, true, "citext"},
    {11057, "btree", "btree_hstore_ops", 11557, sql::oid::kHstore, true, "hstore"},
    {11058, "gin", "gin_hstore_ops", 11558, sql::oid::kHstore, true, "hstore"},
    {11059, "gist", "gist_hstore_ops", 11559, sql::oid::kHstore, true, "hstore"},
    {11060, "hash", "hash_hstore_ops", 11560, sql::oid::kHstore, true, "hstore"},
    {11061, "gin", "gin_trgm_ops", 11561, 25, false, "pg_trgm"},
    {11062, "gist", "gist_trgm_ops", 11562, 25, false, "pg_trgm"},
    {11063, "btree", "vector_ops", 11563, sql::oid::kVector, true, "vector"},
    {11064, "btree", "halfvec_ops", 11564, sql::oid::kHalfvec, true, "vector"},
    {11065, "btree", "sparsevec_ops", 11565, sql::oid::kSparsevec, true, "vector"},
    {11066, "btree", "ltree_ops", 11566, sql::oid::kLtree, true, "ltree"},
    {11067, "gist", "gist_ltree_ops", 11567, sql::oid::kLtree, true, "ltree"},
    {11068, "gist", "gist__ltree_ops", 11568, sql::oid::kLtree + 1, true, "ltree"},
};

// Returns the type, or the base type of a domain.
std::optional<TypeEntry> BaseTypeEntry(const CatalogSnapshot& catalog, Oid type) {
  std::optional<TypeEntry> entry = FindTypeEntry(catalog, type);
  while (entry && entry->type_type == 'd') {
    entry = FindTypeEntry(catalog, entry->stored->base_type_oid);
  }
  return entry;
}

// Returns the type whose operator classes serve one that has none of its own.
Oid OperatorClassType(const TypeEntry& base) {
  if (base.type_type == 'e') return sql::oid::kAnyEnum;
  if (base.type_type == 'r') return sql::oid::kAnyRange;
  if (base.type_type == 'm') return sql::oid::kAnyMultirange;
  if (base.type_type == 'c') return sql::oid::kRecord;
  if (base.element != 0) return sql::oid::kAnyArray;
  if (base.oid == sql::oid::kVarchar) return sql::oid::kText;
  if (base.oid == sql::oid::kCidr) return sql::oid::kInet;
  return base.name.starts_with("reg") ? sql::oid::kOid : base.oid;
}

}  // namespace

std::span<const OperatorClassEntry> OperatorClassEntries() {
  return kOperatorClassEntries;
}

std::optional<Oid> SchemaOfOperatorClass(const CatalogSnapshot& catalog,
                                         const OperatorClassEntry& entry) {
  if (entry.extension.empty()) return kPgCatalogSchemaOid;
  const ExtensionPtr extension = catalog.FindExtension(entry.extension);
  return extension != nullptr ? std::optional(extension->schema_oid) : std::nullopt;
}

const OperatorClassEntry* FindOperatorClassEntry(const CatalogSnapshot& catalog,
                                                 std::string_view method, std::string_view name,
                                                 Oid type) {
  const auto find = [&](Oid input) -> const OperatorClassEntry* {
    for (const OperatorClassEntry& entry : kOperatorClassEntries) {
      const bool matches =
          name.empty() ? entry.is_default && entry.type == input : entry.name == name;
      if (matches && entry.method == method && SchemaOfOperatorClass(catalog, entry)) return &entry;
    }
    return nullptr;
  };
  if (!name.empty()) return find(type);
  const std::optional<TypeEntry> base = BaseTypeEntry(catalog, type);
  if (!base) return nullptr;
  const OperatorClassEntry* const own = find(base->oid);
  return own != nullptr ? own : find(OperatorClassType(*base));
}

Oid AccessMethodOid(std::string_view name) {
  static constexpr std::pair<std::string_view, Oid> kMethods[] = {
      {"heap", 2},   {"btree", 403},   {"hash", 405}, {"gist", 783},
      {"gin", 2742}, {"spgist", 4000}, {"brin", 3580}};
  for (const auto& [method, oid] : kMethods) {
    if (method == name) return oid;
  }
  return 0;
}

}  // namespace borealis::catalog
