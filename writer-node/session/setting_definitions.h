// Declares the table of run-time settings, and how their values are read and shown.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/sql/error.h"

namespace borealis::session {

// The settings that the writer itself reads. Others are found by name.
enum class SettingId : uint8_t {
  kApplicationName,
  kAsOf,
  kAuditLog,
  kAuditLogCatalog,
  kAuditLogClient,
  kAuditLogLevel,
  kAuditLogParameter,
  kAuditLogRelation,
  kAuditLogStatement,
  kAuditLogStatementOnce,
  kAuditRole,
  kByteaOutput,
  kBytesMax,
  kClientEncoding,
  kClientMinMessages,
  kCollate,
  kCtype,
  kDatabaseMemoryLimit,
  kDatabaseStatementLimit,
  kDatabaseTempFileLimit,
  kDateStyle,
  kDefaultTransactionDeferrable,
  kDefaultTransactionIsolation,
  kDeadlockTimeout,
  kLocks,
  kDefaultTransactionReadOnly,
  kExplainAnalyze,
  kExplainFormat,
  kExplainLevel,
  kExplainMinDuration,
  kExplainNested,
  kExplainSampleRate,
  kExplainTiming,
  kExplainVerbose,
  kExtraFloatDigits,
  kIdleInTransactionSessionTimeout,
  kIdleSessionTimeout,
  kInHotStandby,
  kIntervalStyle,
  kIsSuperuser,
  kLockTimeout,
  kLogConnections,
  kLogDisconnections,
  kLogLockWaits,
  kLogMinDurationStatement,
  kLogStatement,
  kMaxConnections,
  kMaxSlotKeepSize,
  kMaxSlots,
  kFaultSkipChange,
  kWalSenderTimeout,
  kPlanCacheMode,
  kQuorumWait,
  kReadConsistency,
  kRetriesMax,
  kRole,
  kRoleMemoryLimit,
  kRoleStatementLimit,
  kRoleTempFileLimit,
  kSearchPath,
  kServerVersion,
  kSessionAuthorization,
  kSsl,
  kStatementTimeout,
  kTempFileLimit,
  kTimeZone,
  kTransactionDeferrable,
  kTransactionIsolation,
  kTransactionReadOnly,
  kWorkMem,
  kHelpersMax,
  kWriter,
  kAffinity,
  kOther,
};

enum class SettingType : uint8_t { kBool, kInt, kReal, kString, kEnum };
enum class SettingUnit : uint8_t { kNone, kMilliseconds, kSeconds, kKilobytes, kBlocks };
enum class SettingContext : uint8_t {
  kUser,       // anybody may SET it
  kSuperuser,  // 42501 for others
  kInternal,   // only the server sets it: 55P02
};

struct SettingDefinition {
  SettingId id = SettingId::kOther;
  std::string_view name;  // as PostgreSQL spells it
  SettingType type = SettingType::kString;
  SettingUnit unit = SettingUnit::kNone;
  SettingContext context = SettingContext::kUser;
  bool report = false;  // ParameterStatus
  // PostgreSQL has other values, but only the default is implemented: 0A000.
  bool only_default = false;
  std::string_view default_text;
  double min = 0;
  double max = 0;
  std::vector<std::string_view> choices = {};  // kEnum; in the form that is shown
  std::string_view description;
};

// Returns all definitions, sorted by name without regard to case.
const std::vector<SettingDefinition>& SettingDefinitions();
// Looks a name up without regard to case; null if there is none.
const SettingDefinition* FindSettingDefinition(std::string_view name);

// Returns the value as it is stored, numbers in the setting's unit. Fails with 22023 or 0A000.
// DateStyle is returned as it is, because its meaning depends on the value that it replaces.
sql::SqlResult<std::string> CanonicalSettingValue(const SettingDefinition& definition,
                                                  std::string_view text);
// Returns a stored value as SHOW displays it: "1500" milliseconds as "1500ms".
std::string ShownSettingValue(const SettingDefinition& definition, const std::string& value);
// Returns "ms", "s", "kB", "8kB" or "".
std::string_view SettingUnitName(SettingUnit unit);
// Joins the values that SET lists into one text. Fails with 22023 for a setting that is no list.
sql::SqlResult<std::string> JoinSettingValues(std::string_view name,
                                              const std::vector<std::string>& values);

// Returns the OID of bigint if a value of borealis.as_of is a version, else that of timestamptz.
uint32_t AsOfType(std::string_view text);
// Reads PostgreSQL's spellings of a Boolean: "on", "tru", "0".
std::optional<bool> ParseSettingBool(std::string_view text);
// Splits 'a, "B c", d' into names; none when it is malformed.
std::optional<std::vector<std::string>> SplitNames(std::string_view list);
// Folds the ASCII letters of a setting's name or value to lower case.
std::string FoldSettingText(std::string_view text);

}  // namespace borealis::session
