// Access methods and operator classes, with PostgreSQL's OIDs.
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
};

// Returns the type whose operator classes serve `type`.
Oid OperatorClassType(const CatalogSnapshot& catalog, Oid type) {
  std::optional<TypeEntry> entry = FindTypeEntry(catalog, type);
  while (entry && entry->type_type == 'd') {
    entry = FindTypeEntry(catalog, entry->stored->base_type_oid);
  }
  if (!entry) return 0;
  if (entry->type_type == 'e') return sql::oid::kAnyEnum;
  if (entry->type_type == 'r') return sql::oid::kAnyRange;
  if (entry->type_type == 'm') return sql::oid::kAnyMultirange;
  if (entry->type_type == 'c') return sql::oid::kRecord;
  if (entry->element != 0) return sql::oid::kAnyArray;
  if (entry->oid == sql::oid::kVarchar) return sql::oid::kText;
  if (entry->oid == sql::oid::kCidr) return sql::oid::kInet;
  return entry->name.starts_with("reg") ? sql::oid::kOid : entry->oid;
}

}  // namespace

std::span<const OperatorClassEntry> OperatorClassEntries() {
  return kOperatorClassEntries;
}

const OperatorClassEntry* FindOperatorClassEntry(const CatalogSnapshot& catalog,
                                                 std::string_view method, std::string_view name,
                                                 Oid type) {
  const Oid input = name.empty() ? OperatorClassType(catalog, type) : 0;
  for (const OperatorClassEntry& entry : kOperatorClassEntries) {
    if (entry.method != method) continue;
    if (name.empty() ? entry.is_default && entry.type == input : entry.name == name) return &entry;
  }
  return nullptr;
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
