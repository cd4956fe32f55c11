// SQL types: PostgreSQL's OIDs, names, lengths, categories and type modifiers.
//
// A built-in type is defined once, by a TypeInfo that a file under types/ registers (registry.h).
// Enums, domains and row types carry their definition with them (user_types.h).
//
// typmod -1 = none; varchar(n), char(n): n + 4; numeric(p,s):
// ((p << 16) | (s & 0x7ff)) + 4, as PostgreSQL stores them; timestamp(p), timestamptz(p), time(p):
// p; interval: (fields << 16) | p, see IntervalField.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/error.h"

namespace borealis::sql {

using TypeOid = uint32_t;

namespace oid {
inline constexpr TypeOid kBool = 16, kBytea = 17, kChar = 18, kName = 19, kInt8 = 20, kInt2 = 21,
                         kInt2Vector = 22, kInt4 = 23, kRegproc = 24, kText = 25, kOid = 26,
                         kXid = 28, kOidVector = 30, kPgNodeTree = 194, kFloat4 = 700,
                         kFloat8 = 701, kUnknown = 705, kBpchar = 1042, kVarchar = 1043,
                         kDate = 1082, kTime = 1083, kTimestamp = 1114, kTimestamptz = 1184,
                         kInterval = 1186, kNumeric = 1700, kRegprocedure = 2202, kRegclass = 2205,
                         kRegtype = 2206, kRegnamespace = 4089, kRegrole = 4096, kRecord = 2249,
                         kVoid = 2278, kXid8 = 5069;
inline constexpr TypeOid kTid = 27, kCid = 29, kJson = 114, kCidr = 650, kMacaddr8 = 774,
                         kMoney = 790, kMacaddr = 829, kInet = 869, kTimetz = 1266, kBit = 1560,
                         kVarbit = 1562, kRegoper = 2203, kRegoperator = 2204, kCstring = 2275,
                         kUuid = 2950, kPgLsn = 3220, kRegconfig = 3734, kRegdictionary = 3769,
                         kJsonb = 3802, kJsonpath = 4072, kRegcollation = 4191;
inline constexpr TypeOid kRefcursor = 1790, kTrigger = 2279;
// Arrays.
inline constexpr TypeOid kJsonArray = 199, kCidrArray = 651, kMacaddr8Array = 775,
                         kMoneyArray = 791, kMacaddrArray = 1040, kInetArray = 1041,
                         kTimeArray = 1183, kIntervalArray = 1187, kTimetzArray = 1270,
                         kBitArray = 1561, kVarbitArray = 1563, kRecordArray = 2287,
                         kUuidArray = 2951, kJsonbArray = 3807, kJsonpathArray = 4073;
inline constexpr TypeOid kBoolArray = 1000, kByteaArray = 1001, kCharArray = 1002,
                         kNameArray = 1003, kInt2Array = 1005, kInt4Array = 1007, kTextArray = 1009,
                         kBpcharArray = 1014, kVarcharArray = 1015, kInt8Array = 1016,
                         kFloat4Array = 1021, kFloat8Array = 1022, kOidArray = 1028,
                         kTimestampArray = 1115, kDateArray = 1182, kTimestamptzArray = 1185,
                         kNumericArray = 1231, kRegclassArray = 2210, kRegtypeArray = 2211,
                         kAclItem = 1033, kAclItemArray = 1034;
// Pseudo-types, only in signatures.
inline constexpr TypeOid kAny = 2276, kAnyArray = 2277, kAnyElement = 2283, kAnyNonArray = 2776,
                         kAnyEnum = 3500, kAnyCompatible = 5077, kAnyCompatibleArray = 5078,
                         kAnyCompatibleNonArray = 5079;
}  // namespace oid

// How a value is held: Datum::kind().
enum class DatumKind : uint8_t {
  kNull,
  kBool,
  kInt,
  kDouble,
  kString,
  kNumeric,
  kInterval,
  kArray,
  kRecord
};

// pg_type.typcategory.
enum class TypeCategory : char {
  kArray = 'A',
  kBoolean = 'B',
  kComposite = 'C',
  kDateTime = 'D',
  kEnum = 'E',
  kNetwork = 'I',
  kNumeric = 'N',
  kPseudo = 'P',
  kString = 'S',
  kTimespan = 'T',
  kUser = 'U',
  kBitString = 'V',
  kUnknown = 'X',
  kInternal = 'Z'
};

class Datum;       // datum.h
struct Collation;  // collation.h
struct IoContext;  // io.h
struct Type;
struct TypeDefinition;  // user_types.h
using CollationPtr = std::shared_ptr<const Collation>;
using TypeDefinitionPtr = std::shared_ptr<const TypeDefinition>;

// Defines a type: its row of pg_type and its behavior. No function below sees a null value.
struct TypeInfo {
  TypeOid oid = 0;
  std::string_view name;      // pg_type.typname: "int4"
  std::string_view sql_name;  // format_type: "integer"
  int16_t length = -1;        // pg_type.typlen: -1 variable
  TypeCategory category = TypeCategory::kUser;
  bool preferred = false;  // of its category
  DatumKind kind = DatumKind::kString;
  TypeOid element = 0;  // of an array (and of int2vector, oidvector); else 0
  TypeOid array = 0;    // the array type over this one; 0 = none
  char align = 'i';     // pg_type.typalign
  bool by_value = false;
  char type_type = 'b';  // pg_type.typtype: b(ase), c(omposite), d(omain), e(num) or p(seudo)
  bool collatable = false;

  // Text and binary formats. The typmod is applied to the result of input and receive afterwards.
  // Output and send append. A null function makes the conversion an error.
  SqlResult<Datum> (*input)(const Type&, std::string_view text, const IoContext&) = nullptr;
  void (*output)(const Type&, const Datum&, std::string* out, const IoContext&) = nullptr;
  SqlResult<Datum> (*receive)(const Type&, std::string_view bytes, const IoContext&) = nullptr;
  SqlStatus (*send)(const Type&, const Datum&, std::string* out, const IoContext&) = nullptr;
  // Returns whether the meaning of a literal depends on the session or the clock. Such a literal is
  // read when the statement runs. Null means never.
  bool (*input_is_stable)(const Type&, std::string_view text) = nullptr;

  // Type modifiers; all null for a type that takes none. `modifiers` is not empty, and the typmod
  // is not negative. format_typmod returns the whole name: "time(3) with time zone".
  SqlResult<int32_t> (*make_typmod)(const TypeInfo&, std::span<const int32_t> modifiers) = nullptr;
  std::string (*format_typmod)(const TypeInfo&, int32_t typmod) = nullptr;
  SqlResult<Datum> (*apply_typmod)(const Type&, Datum value, bool explicit_cast) = nullptr;

  // Returns <0, 0 or >0. A type that has it gets the six comparison operators. CompareByKind
  // (registry.h) serves a type whose bytes or integers are in the order of its values.
  int (*compare)(const Type&, const Datum& a, const Datum& b) = nullptr;
  // Equal values must have equal hashes. Null selects HashDatum().
  uint64_t (*hash)(const Type&, const Datum&) = nullptr;
  // Appends bytes that sort as `compare` does, and that are equal for equal values; key.cc delimits
  // them. A type with CompareByKind needs none; any other without it cannot be indexed.
  void (*encode_key)(const Type&, const Datum&, std::string* out) = nullptr;

  // Subscripts of a type that is no array (jsonb). Each is an int4 or a text, or null. Fetch is not
  // called with a null container or subscript; assign may get a null container and value.
  SqlStatus (*fetch_subscript)(const Datum& container, std::span<const Datum> subscripts,
                               Datum* out) = nullptr;
  SqlStatus (*assign_subscript)(const Datum& container, std::span<const Datum> subscripts,
                                const Datum& value, Datum* out) = nullptr;

  // The names of the comparison functions start with this; empty means "<name>_".
  std::string_view operator_prefix = {};
};

// The type of a column or expression. Pass it on whole: the OID alone does not describe a
// user-defined type.
struct Type {
  TypeOid oid = oid::kUnknown;
  int32_t typmod = -1;
  // Set for enums, domains, row types and their arrays. It is shared with the catalog, because
  // plans and prepared statements outlive the snapshot that they were bound in.
  TypeDefinitionPtr definition = {};
  CollationPtr collation = {};  // null: the database's default
  // Compares OIDs, typmods and collations.
  friend bool operator==(const Type& a, const Type& b);
};

// Returns the definition of any type; null for a user-defined one that lacks it.
const TypeInfo* FindType(const Type& type);
// Returns the type under all domains, with the domain's typmod; any other type as it is.
const Type& BaseType(const Type& type);
// Returns the element type of an array or of a domain over one, with the array's typmod and
// collation. The OID is 0 for any other type.
Type ElementType(const Type& array);
// Returns the array type over `element`, with its typmod and collation. 42704 if there is none.
SqlResult<Type> ArrayType(const Type& element);
// These look through domains.
bool IsArrayType(const Type& type);
bool IsRecordType(const Type& type);  // record or a composite type
bool IsCollatable(const Type& type);
// Returns whether values can be compared, and so sorted, grouped and hashed.
bool IsOrdered(const Type& type);
// Returns the name for messages and SQL text, with the typmod.
std::string FormatType(const Type& type);
// Returns the name without the typmod.
std::string TypeName(const Type& type);

// The functions that take an OID know built-in types only. Null when the OID is unknown.
const TypeInfo* FindType(TypeOid oid);
// By pg_type.typname ("int4", "_text") or one-word SQL name ("integer", "decimal"); null if none.
const TypeInfo* FindType(std::string_view name);
// All types, in the order of their OIDs.
const std::vector<TypeInfo>& AllTypes();

inline bool IsArrayType(TypeOid oid) {
  const TypeInfo* info = FindType(oid);
  return info != nullptr && info->element != 0;
}
// varchar, char, text, name, "char", unknown and pg_node_tree.
bool IsStringType(TypeOid oid);

// format_type(): "character varying(10)", "numeric(10,2)", "integer[]", "???" for an unknown OID.
std::string FormatType(TypeOid oid, int32_t typmod = -1);

// The typmod of a type written with modifiers: (kVarchar, {10}) -> 14. Errors: 22023 out of range,
// 42601 for a type that takes none.
SqlResult<int32_t> MakeTypmod(TypeOid oid, const std::vector<int32_t>& modifiers);
// Of varchar and bpchar: the length, -1 when unlimited.
inline int32_t TypmodLength(int32_t typmod) {
  return typmod < 4 ? -1 : typmod - 4;
}
// Of numeric. Requires typmod >= 4.
inline int32_t TypmodPrecision(int32_t typmod) {
  return ((typmod - 4) >> 16) & 0xffff;
}
inline int32_t TypmodScale(int32_t typmod) {
  return (((typmod - 4) & 0x7ff) ^ 1024) - 1024;
}
// Of interval: the fields that "interval day to second" names, as PostgreSQL's grammar numbers
// them.
enum IntervalField : int32_t {
  kMonthField = 1 << 1,
  kYearField = 1 << 2,
  kDayField = 1 << 3,
  kHourField = 1 << 10,
  kMinuteField = 1 << 11,
  kSecondField = 1 << 12,
  kAllIntervalFields = 0x7fff
};
inline constexpr int32_t kFullIntervalPrecision = 0xffff;
inline int32_t TypmodFields(int32_t typmod) {
  return typmod < 0 ? kAllIntervalFields : typmod >> 16;
}
inline int32_t TypmodSecondsPrecision(int32_t typmod) {
  return typmod < 0 ? kFullIntervalPrecision : typmod & kFullIntervalPrecision;
}

}  // namespace borealis::sql
