// What functions need of the session, the catalog and the node they run on. The writer's session
// implements it; the defaults answer for a place that has none (storage nodes, constant folding,
// tests).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/sql/error.h"
#include "common/sql/types.h"

namespace borealis::sql {

class CatalogLookup;
class HistoryAccess;
class ReplicationAccess;
class RoutineRunner;
struct DateTimeSettings;

enum class NoticeLevel : uint8_t { kDebug, kInfo, kNotice, kWarning };

struct AdvisoryLock {
  int64_t key = 0;
  bool two_keys = false;  // made of two integers
  bool shared = false;
  bool of_transaction = false;  // given up at its end, not by pg_advisory_unlock
  bool wait = true;
};

class SessionContext {
 public:
  virtual ~SessionContext() = default;

  // ---- identity
  virtual std::string CurrentUser() { return "postgres"; }
  virtual std::string SessionUser() { return CurrentUser(); }
  virtual std::string CurrentDatabase() { return "postgres"; }
  // Returns the OID of the role whose privileges apply: CurrentUser()'s.
  virtual uint32_t CurrentRoleOid() { return 10; }
  // Returns whether the database's default case mapping and character classes are Unicode's;
  // otherwise they are those of the C locale.
  virtual bool UnicodeAware() { return false; }
  // search_path, existing schemas only; with_implicit adds pg_catalog in front.
  virtual std::vector<std::string> SearchPath(bool with_implicit) { return {"public"}; }
  virtual std::string WriterName() { return ""; }
  virtual int32_t BackendPid() { return 0; }
  virtual std::string ServerVersion() { return "15.0"; }                      // server_version
  virtual std::string VersionText() { return "PostgreSQL 15.0 (Borealis)"; }  // version()

  // Return "host:port" of the two ends of the client's connection; empty when there is none.
  virtual std::string ClientAddress() { return ""; }
  virtual std::string ServerAddress() { return ""; }
  // Returns the text that the client sent last.
  virtual std::string CurrentQuery() { return ""; }
  // Sends a NoticeResponse, unless client_min_messages suppresses its level.
  virtual void Notify(NoticeLevel level, const SqlError& notice) {}

  // ---- time (microseconds since 2000-01-01 UTC) and chance
  virtual int64_t TransactionTimestamp() { return 0; }
  virtual int64_t StatementTimestamp() { return TransactionTimestamp(); }
  virtual int64_t ClockTimestamp() { return TransactionTimestamp(); }
  virtual int64_t ServerStartTimestamp() { return 0; }
  virtual uint64_t RandomBits() { return 0; }
  // Returns bits that setseed() has no influence on.
  virtual uint64_t UnseededRandomBits() { return 0; }
  virtual void SetSeed(double seed) {}
  virtual SqlStatus Sleep(double seconds) { return FeatureNotSupported("pg_sleep here"); }
  // 57014 once the statement was cancelled; asked for between batches.
  virtual SqlStatus CheckCancel() { return {}; }

  // ---- the sessions of all writers
  // pg_cancel_backend, pg_terminate_backend; false when there is no such session. A termination
  // with a timeout waits that long for the session's end, and answers false when it has not come.
  // 42501.
  virtual SqlResult<bool> SignalBackend(int32_t pid, bool terminate, int64_t timeout_ms) {
    return FeatureNotSupported("signalling a session here");
  }
  virtual SqlStatus SendNotification(std::string_view channel, std::string_view payload) {
    return FeatureNotSupported("pg_notify here");
  }
  virtual std::vector<std::string> ListeningChannels() { return {}; }
  virtual double NotificationQueueUsage() { return 0; }
  virtual SqlResult<std::string> ExportSnapshot() {
    return FeatureNotSupported("pg_export_snapshot here");
  }
  // An argument that is 0 matches all entries.
  virtual SqlStatus ResetStatementStatistics(uint32_t role, uint32_t database, int64_t query_id) {
    return FeatureNotSupported("pg_stat_statements_reset here");
  }

  // ---- settings
  // None: unknown and missing_ok. 42704 otherwise.
  virtual SqlResult<std::optional<std::string>> GetSetting(std::string_view name, bool missing_ok) {
    return FeatureNotSupported("current_setting here");
  }
  // Returns the new value. No value resets the setting.
  virtual SqlResult<std::string> SetSetting(std::string_view name,
                                            const std::optional<std::string>& value,
                                            bool is_local) {
    return FeatureNotSupported("set_config here");
  }

  // Returns TimeZone, DateStyle and IntervalStyle, valid until a setting changes. Null stands for
  // the defaults: UTC, "ISO, MDY" and "postgres".
  virtual const DateTimeSettings* DateTime() { return nullptr; }
  // Returns whether bytea_output is "escape" rather than "hex".
  virtual bool ByteaEscape() { return false; }
  // Returns PostgreSQL's name of client_encoding.
  virtual std::string ClientEncoding() { return "UTF8"; }

  // ---- sequences, by OID of the relation
  virtual SqlResult<int64_t> NextVal(uint32_t sequence) {
    return FeatureNotSupported("nextval here");
  }
  virtual SqlResult<int64_t> CurrVal(uint32_t sequence) {
    return FeatureNotSupported("currval here");
  }
  virtual SqlResult<int64_t> LastVal() { return FeatureNotSupported("lastval here"); }
  virtual SqlStatus SetVal(uint32_t sequence, int64_t value, bool is_called) {
    return FeatureNotSupported("setval here");
  }
  // Returns last_value and is_called, as SELECT from the sequence shows them.
  virtual SqlResult<std::pair<int64_t, bool>> SequenceState(uint32_t sequence) {
    return FeatureNotSupported("reading a sequence here");
  }

  // ---- transactions
  virtual bool TransactionReadOnly() { return false; }
  // The transaction's id; assigns one if asked to. None: no id and assign is false.
  virtual SqlResult<std::optional<int64_t>> CurrentXactId(bool assign) {
    return FeatureNotSupported("transaction ids here");
  }
  // "committed", "aborted", "in progress"; none when it is too old to be known.
  virtual SqlResult<std::optional<std::string>> XactStatus(int64_t xact_id) {
    return FeatureNotSupported("pg_xact_status here");
  }

  // ---- advisory locks
  // False: it is not to be had at once, and the call does not wait.
  virtual SqlResult<bool> LockAdvisory(const AdvisoryLock& lock) {
    return FeatureNotSupported("advisory locks here");
  }
  // False, with a warning: the session does not hold it.
  virtual SqlResult<bool> UnlockAdvisory(const AdvisoryLock& lock) {
    return FeatureNotSupported("advisory locks here");
  }
  virtual SqlStatus UnlockAllAdvisory() { return FeatureNotSupported("advisory locks here"); }

  // Returns the catalog of the running statement; null where there is none.
  virtual CatalogLookup* Catalog() { return nullptr; }
  // Returns what runs user-defined functions; null where they cannot run.
  virtual RoutineRunner* Routines() { return nullptr; }
  // Returns what reads the past; null where that is not possible.
  virtual HistoryAccess* History() { return nullptr; }
  // Returns what reaches replication slots; null where there are none.
  virtual ReplicationAccess* Replication() { return nullptr; }
  // Makes pg_dump include the rows of a table of the extension whose script is running.
  virtual SqlStatus DumpExtensionTable(uint32_t table, std::string_view condition) {
    return FeatureNotSupported("an extension here");
  }
};

}  // namespace borealis::sql
