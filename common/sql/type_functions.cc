#include "common/sql/type_functions.h"

#include "common/sql/extensions/extension_types.h"
#include "common/sql/geometry/shapes.h"
#include "common/sql/ranges/range.h"
#include "common/sql/search/tsvector.h"
#include "common/sql/types/xml.h"

namespace borealis::sql {
namespace {

using namespace oid;

// A pseudo-type of these functions alone.
constexpr TypeOid kInternal = 2281;
constexpr TypeOid kEveryArray = 0, kEveryEnum = 1, kEveryDomain = 2;

struct Entry {
  TypeOid type;
  std::string_view prefix;        // of "in", "out", "recv" and "send"
  std::array<uint32_t, 4> oids;   // in that order
  std::string_view volatilities;  // likewise
  bool typmod = false;            // input and receive also take the element's type and the typmod
};
constexpr Entry kEntries[] = {
    {kBool, "bool", {1242, 1243, 2436, 2437}, "iiii"},
    {kBytea, "bytea", {1244, 31, 2412, 2413}, "iiii"},
    {kChar, "char", {1245, 33, 2434, 2435}, "iiii"},
    {kName, "name", {34, 35, 2422, 2423}, "iiss"},
    {kInt8, "int8", {460, 461, 2408, 2409}, "iiii"},
    {kInt2, "int2", {38, 39, 2404, 2405}, "iiii"},
    {kInt2Vector, "int2vector", {40, 41, 2410, 2411}, "iiii"},
    {kInt4, "int4", {42, 43, 2406, 2407}, "iiii"},
    {kRegproc, "regproc", {44, 45, 2444, 2445}, "ssii"},
    {kText, "text", {46, 47, 2414, 2415}, "iiss"},
    {kOid, "oid", {1798, 1799, 2418, 2419}, "iiii"},
    {kXid, "xid", {50, 51, 2440, 2441}, "iiii"},
    {kOidVector, "oidvector", {54, 55, 2420, 2421}, "iiii"},
    {kPgNodeTree, "pg_node_tree_", {195, 196, 197, 198}, "iiss"},
    {kFloat4, "float4", {200, 201, 2424, 2425}, "iiii"},
    {kFloat8, "float8", {214, 215, 2426, 2427}, "iiii"},
    {kUnknown, "unknown", {109, 110, 2416, 2417}, "iiii"},
    {kEveryArray, "array_", {750, 751, 2400, 2401}, "ssss", true},
    {kAclItem, "aclitem", {1031, 1032, 0, 0}, "ss"},
    {kBpchar, "bpchar", {1044, 1045, 2430, 2431}, "iiss", true},
    {kVarchar, "varchar", {1046, 1047, 2432, 2433}, "iiss", true},
    {kDate, "date_", {1084, 1085, 2468, 2469}, "ssii"},
    {kTime, "time_", {1143, 1144, 2470, 2471}, "siii", true},
    {kTimestamp, "timestamp_", {1312, 1313, 2474, 2475}, "ssii", true},
    {kTimestamptz, "timestamptz_", {1150, 1151, 2476, 2477}, "ssii", true},
    {kInterval, "interval_", {1160, 1161, 2478, 2479}, "ssii", true},
    {kNumeric, "numeric_", {1701, 1702, 2460, 2461}, "iiii", true},
    {kRegprocedure, "regprocedure", {2212, 2213, 2446, 2447}, "ssii"},
    {kRegclass, "regclass", {2218, 2219, 2452, 2453}, "ssii"},
    {kRegtype, "regtype", {2220, 2221, 2454, 2455}, "ssii"},
    {kRecord, "record_", {2290, 2291, 2402, 2403}, "ssss", true},
    {kAny, "any_", {2294, 2295, 0, 0}, "ii"},
    {kAnyArray, "anyarray_", {2296, 2297, 2502, 2503}, "isss"},
    {kVoid, "void_", {2298, 2299, 3120, 3121}, "iiii"},
    {kAnyElement, "anyelement_", {2312, 2313, 0, 0}, "ii"},
    {kAnyNonArray, "anynonarray_", {2777, 2778, 0, 0}, "ii"},
    {kRegnamespace, "regnamespace", {4084, 4085, 4087, 4088}, "ssii"},
    {kRegrole, "regrole", {4098, 4092, 4094, 4095}, "ssii"},
    {kXid8, "xid8", {5070, 5081, 5082, 5083}, "iiii"},
    {kTid, "tid", {48, 49, 2438, 2439}, "iiii"},
    {kCid, "cid", {52, 53, 2442, 2443}, "iiii"},
    {kJson, "json_", {321, 322, 323, 324}, "iiii"},
    {kCidr, "cidr_", {1267, 1427, 2498, 2499}, "iiii"},
    {kMacaddr8, "macaddr8_", {4110, 4111, 3446, 3447}, "iiii"},
    {kMoney, "cash_", {886, 887, 2492, 2493}, "ssii"},
    {kMacaddr, "macaddr_", {436, 437, 2494, 2495}, "iiii"},
    {kInet, "inet_", {910, 911, 2496, 2497}, "iiii"},
    {kTimetz, "timetz_", {1350, 1351, 2472, 2473}, "siii", true},
    {kBit, "bit_", {1564, 1565, 2456, 2457}, "iiii", true},
    {kVarbit, "varbit_", {1579, 1580, 2458, 2459}, "iiii", true},
    {kRegoper, "regoper", {2214, 2215, 2448, 2449}, "ssii"},
    {kRegoperator, "regoperator", {2216, 2217, 2450, 2451}, "ssii"},
    {kCstring, "cstring_", {2292, 2293, 2500, 2501}, "iiss"},
    {kUuid, "uuid_", {2952, 2953, 2961, 2962}, "iiii"},
    {kPgLsn, "pg_lsn_", {3229, 3230, 3238, 3239}, "iiii"},
    {kAnyEnum, "anyenum_", {3504, 3505, 0, 0}, "is"},
    {kRegconfig, "regconfig", {3736, 3737, 3738, 3739}, "ssii"},
    {kRegdictionary, "regdictionary", {3771, 3772, 3773, 3774}, "ssii"},
    {kJsonb, "jsonb_", {3806, 3804, 3805, 3803}, "iiii"},
    {kJsonpath, "jsonpath_", {4001, 4003, 4002, 4004}, "iiii"},
    {kRegcollation, "regcollation", {4193, 4194, 4196, 4197}, "ssii"},
    {kAnyCompatible, "anycompatible_", {5086, 5087, 0, 0}, "ii"},
    {kAnyCompatibleArray, "anycompatiblearray_", {5088, 5089, 5090, 5091}, "isss"},
    {kAnyCompatibleNonArray, "anycompatiblenonarray_", {5092, 5093, 0, 0}, "ii"},
    {kTsvector, "tsvector", {3610, 3611, 3639, 3638}, "iiii"},
    {kTsquery, "tsquery", {3612, 3613, 3641, 3640}, "iiii"},
    {kCitext, "citext", {8010, 8011, 8012, 8013}, "iiss"},
    {kHstore, "hstore_", {8014, 8015, 8016, 8017}, "iiii"},
    {kVector, "vector_", {8040, 8041, 8042, 8043}, "iiii", true},
    {kHalfvec, "halfvec_", {8044, 8045, 8046, 8047}, "iiii", true},
    {kSparsevec, "sparsevec_", {8048, 8049, 8050, 8051}, "iiii", true},
    {kLtree, "ltree_", {8052, 8053, 8054, 8055}, "iiii"},
    {kLquery, "lquery_", {8056, 8057, 8058, 8059}, "iiii"},
    {kLtxtquery, "ltxtq_", {8060, 8061, 8062, 8063}, "iiii"},
    {kXml, "xml_", {2893, 2894, 2898, 2899}, "siss"},
    {kAnyRange, "range_", {3834, 3835, 3836, 3837}, "ssss", true},
    {kAnyMultirange, "multirange_", {4231, 4232, 4233, 4234}, "ssss", true},
    {kAnyCompatibleRange, "anycompatiblerange_", {5094, 5095, 0, 0}, "ss", true},
    {kAnyCompatibleMultirange, "anycompatiblemultirange_", {4226, 4227, 0, 0}, "ss", true},
    {geometry::Point::kOid, "point_", {117, 118, 2428, 2429}, "iiii"},
    {geometry::Segment::kOid, "lseg_", {119, 120, 2480, 2481}, "iiii"},
    {geometry::Path::kOid, "path_", {121, 122, 2482, 2483}, "iiii"},
    {geometry::Box::kOid, "box_", {123, 124, 2484, 2485}, "iiii"},
    {geometry::Polygon::kOid, "poly_", {347, 348, 2486, 2487}, "iiii"},
    {geometry::Line::kOid, "line_", {1490, 1491, 2488, 2489}, "iiii"},
    {geometry::Circle::kOid, "circle_", {1450, 1451, 2490, 2491}, "iiii"},
    {kTrigger, "trigger_", {2300, 2301, 0, 0}, "ii"},
    {kEveryEnum, "enum_", {3506, 3507, 3532, 3533}, "ssss"},
    {kEveryDomain, "domain_", {2597, 0, 2598, 0}, "ssss", true},
};

std::vector<TypeFunction> MakeFunctions() {
  std::vector<TypeFunction> out;
  for (const Entry& entry : kEntries) {
    const TypeOid type = entry.type == kEveryArray    ? kAnyArray
                         : entry.type == kEveryEnum   ? kAnyEnum
                         : entry.type == kEveryDomain ? kAny
                                                      : entry.type;
    const auto add = [&](size_t i, const char* suffix, TypeOid arg, TypeOid result) {
      if (entry.oids[i] == 0) return;
      TypeFunction f{entry.oids[i], std::string(entry.prefix) + suffix, {arg}, result};
      if (entry.typmod && result == type) f.args.insert(f.args.end(), {kOid, kInt4});
      f.volatility = entry.volatilities[i];
      out.push_back(std::move(f));
    };
    add(0, "in", kCstring, type);
    add(1, "out", type, kCstring);
    add(2, "recv", kInternal, type);
    add(3, "send", type, kBytea);
  }
  return out;
}

}  // namespace

std::span<const TypeFunction> TypeFunctions() {
  static const auto* functions = new std::vector<TypeFunction>(MakeFunctions());
  return *functions;
}

std::array<uint32_t, 4> TypeFunctionsOf(const TypeInfo& type) {
  TypeOid wanted = type.element != 0 && type.array == 0 ? kEveryArray : type.oid;
  if (type.type_type == 'c') wanted = kRecord;
  if (type.oid == kRefcursor) wanted = kText;
  if (type.type_type == 'r') wanted = kAnyRange;
  if (type.type_type == 'm') wanted = kAnyMultirange;
  if (type.type_type == 'e') wanted = kEveryEnum;
  if (type.type_type == 'd') wanted = kEveryDomain;
  for (const Entry& entry : kEntries) {
    if (entry.type == wanted) return entry.oids;
  }
  return {};
}

std::string Signature(const TypeFunction& function) {
  std::string out;
  for (TypeOid arg : function.args) {
    out += out.empty() ? "(" : ",";
    out += arg == kCstring ? "cstring" : arg == kInternal ? "internal" : FormatType(arg);
  }
  return function.name + out + ")";
}

const TypeFunction* FindTypeFunction(uint32_t oid) {
  for (const TypeFunction& f : TypeFunctions()) {
    if (f.oid == oid) return &f;
  }
  return nullptr;
}

const TypeFunction* FindTypeFunction(std::string_view text, bool is_signature) {
  for (const TypeFunction& f : TypeFunctions()) {
    if ((is_signature ? Signature(f) : f.name) == text) return &f;
  }
  return nullptr;
}

}  // namespace borealis::sql
