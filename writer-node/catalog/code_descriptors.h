// Describes the code that a database holds: routines, triggers, policies and extensions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "writer-node/catalog/access_descriptors.h"

namespace borealis::catalog {

inline constexpr Oid kInternalLanguageOid = 12;
inline constexpr Oid kSqlLanguageOid = 14;
inline constexpr Oid kPlpgsqlLanguageOid = 13567;
inline constexpr Oid kPlpgsqlExtensionOid = 13563;

// The letters of pg_proc.proargmodes.
enum class ParameterMode : char {
  kIn = 'i',
  kOut = 'o',
  kInOut = 'b',
  kVariadic = 'v',
  kTable = 't'
};

struct RoutineParameter {
  std::string name = {};  // may be empty
  Oid type = 0;           // of a variadic parameter: the array type
  ParameterMode mode = ParameterMode::kIn;
  std::string default_sql = {};  // a stored expression; empty: none

  bool is_input() const { return mode != ParameterMode::kOut && mode != ParameterMode::kTable; }
  bool is_output() const { return mode != ParameterMode::kIn && mode != ParameterMode::kVariadic; }
  friend bool operator==(const RoutineParameter&, const RoutineParameter&) = default;
};

// The letters of pg_proc.prokind.
enum class RoutineKind : char { kFunction = 'f', kProcedure = 'p', kAggregate = 'a' };

// Functions are given by OID, and may be built in. 0 stands for none.
struct AggregateDefinition {
  Oid transition = 0;
  Oid final = 0;
  Oid combine = 0;
  Oid state_type = 0;
  std::optional<std::string> initial = {};
  bool final_extra = false;  // the final function also takes a null for each argument
  friend bool operator==(const AggregateDefinition&, const AggregateDefinition&) = default;
};

// A function, procedure or aggregate. Its schema, name and input types identify it.
struct RoutineDescriptor {
  Oid oid = 0;
  Oid database = kDefaultDatabaseOid;
  Oid schema_oid = kPublicSchemaOid;
  std::string schema = "public";
  std::string name = {};
  Oid owner = kBootstrapRoleOid;
  RoutineKind kind = RoutineKind::kFunction;
  Oid language = kSqlLanguageOid;
  std::vector<RoutineParameter> parameters = {};
  Oid result = 0;  // record if there are several outputs
  bool returns_set = false;
  std::string source = {};
  // The source is "RETURN ..." or "BEGIN ATOMIC ... END". Its names are those of a stored
  // expression, and `references` has the OIDs of what they mean.
  bool standard_body = false;
  std::vector<Oid> references = {};
  char volatility = 'v';  // pg_proc.provolatile
  char parallel = 'u';    // pg_proc.proparallel
  bool strict = false;
  bool security_definer = false;
  bool leakproof = false;
  float cost = 100;
  float rows = 0;
  std::vector<NamedValue> settings = {};
  AggregateDefinition aggregate = {};
  Acl acl = {};
  std::string comment = {};

  std::vector<Oid> InputTypes() const {
    std::vector<Oid> types;
    for (const RoutineParameter& parameter : parameters) {
      if (parameter.is_input()) types.push_back(parameter.type);
    }
    return types;
  }
  // Returns whether CREATE TYPE ... AS RANGE has made it. It is then a part of its result type.
  bool is_range_constructor() const {
    return language == kInternalLanguageOid && source.find("range_constructor") != source.npos;
  }
  // Returns whether a call has an argument for the parameter. CALL has one for each output too.
  bool IsPassed(const RoutineParameter& parameter) const {
    return parameter.is_input() || kind == RoutineKind::kProcedure;
  }
  friend bool operator==(const RoutineDescriptor&, const RoutineDescriptor&) = default;
};

// The bits of pg_trigger.tgtype. A trigger with neither timing bit fires AFTER.
inline constexpr uint32_t kTriggerForEachRow = 1, kTriggerBefore = 2, kTriggerOnInsert = 4,
                          kTriggerOnDelete = 8, kTriggerOnUpdate = 16, kTriggerOnTruncate = 32,
                          kTriggerInstead = 64;

struct TriggerDescriptor {
  Oid oid = 0;
  std::string name = {};
  Oid function = 0;
  uint32_t type = 0;
  char enabled = 'O';                  // pg_trigger.tgenabled
  std::vector<ColumnId> columns = {};  // UPDATE OF
  std::string when_sql = {};           // a stored expression over `old` and `new`; empty: none
  std::vector<std::string> arguments = {};
  std::string old_table = {};  // the names of the transition tables; empty: none
  std::string new_table = {};
  // Of a constraint trigger: its entry among the table's constraints, and the relation after FROM.
  Oid constraint = 0;
  Oid referenced = 0;
  std::string comment = {};
  Oid parent = 0;  // the trigger of the partitioned table that it is a copy of

  friend bool operator==(const TriggerDescriptor&, const TriggerDescriptor&) = default;
};

struct ExtensionDescriptor {
  Oid oid = 0;
  Oid database = kDefaultDatabaseOid;
  Oid schema_oid = kPublicSchemaOid;  // where its objects go
  std::string name = {};
  Oid owner = kBootstrapRoleOid;
  std::string version = {};
  bool relocatable = false;
  std::vector<Oid> members = {};   // relations, sequences, types, routines, collations, schemas
  std::vector<Oid> required = {};  // other extensions
  // The tables whose rows pg_dump saves, each with a WHERE clause that may be empty.
  std::vector<Oid> config_tables = {};
  std::vector<std::string> config_conditions = {};
  std::string comment = {};
  friend bool operator==(const ExtensionDescriptor&, const ExtensionDescriptor&) = default;
};

}  // namespace borealis::catalog
