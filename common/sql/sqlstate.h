// Names the SQLSTATEs of PostgreSQL 15 (appendix A of its manual), in the order of their codes.
#pragma once

namespace borealis::sql::sqlstate {

inline constexpr char kConnectionFailure[] = "08006";
inline constexpr char kProtocolViolation[] = "08P01";
inline constexpr char kNumericValueOutOfRange[] = "22003";
inline constexpr char kSequenceGeneratorLimitExceeded[] = "2200H";
inline constexpr char kInvalidParameterValue[] = "22023";
inline constexpr char kInvalidCursorState[] = "24000";
inline constexpr char kReadOnlySqlTransaction[] = "25006";
inline constexpr char kNoActiveSqlTransaction[] = "25P01";
inline constexpr char kInvalidSqlStatementName[] = "26000";
inline constexpr char kInvalidCursorName[] = "34000";
inline constexpr char kSerializationFailure[] = "40001";
inline constexpr char kInsufficientPrivilege[] = "42501";
inline constexpr char kWrongObjectType[] = "42809";
inline constexpr char kUndefinedTable[] = "42P01";
inline constexpr char kUndefinedParameter[] = "42P02";
inline constexpr char kDuplicateCursor[] = "42P03";
inline constexpr char kDuplicatePreparedStatement[] = "42P05";
inline constexpr char kInsufficientResources[] = "53000";
inline constexpr char kOutOfMemory[] = "53200";
inline constexpr char kObjectNotInPrerequisiteState[] = "55000";
inline constexpr char kLockNotAvailable[] = "55P03";
inline constexpr char kQueryCanceled[] = "57014";
inline constexpr char kAdminShutdown[] = "57P01";
inline constexpr char kCannotConnectNow[] = "57P03";
inline constexpr char kDataCorrupted[] = "XX001";

}  // namespace borealis::sql::sqlstate
