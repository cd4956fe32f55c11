// Defines the settings. docs/design/sessions.md says why those without effect are harmless.
#include <algorithm>
#include <cfloat>
#include <string>

#include "writer-node/session/plan_settings.h"
#include "writer-node/session/setting_definitions.h"

namespace borealis::session {
namespace {

using enum SettingId;
constexpr double kIntMax = 2147483647;

SettingDefinition BoolSetting(SettingId id, std::string_view name, bool value,
                              std::string_view description) {
  return {.id = id,
          .name = name,
          .type = SettingType::kBool,
          .default_text = value ? "on" : "off",
          .description = description};
}

SettingDefinition Milliseconds(SettingId id, std::string_view name, std::string_view value,
                               std::string_view description, double min = 0) {
  return {.id = id,
          .name = name,
          .type = SettingType::kInt,
          .unit = SettingUnit::kMilliseconds,
          .default_text = value,
          .min = min,
          .max = kIntMax,
          .description = description};
}

SettingDefinition Choice(SettingId id, std::string_view name, std::string_view value,
                         std::vector<std::string_view> choices, std::string_view description) {
  return {.id = id,
          .name = name,
          .type = SettingType::kEnum,
          .default_text = value,
          .choices = std::move(choices),
          .description = description};
}

SettingDefinition Text(SettingId id, std::string_view name, std::string_view value,
                       std::string_view description) {
  return {.id = id, .name = name, .default_text = value, .description = description};
}

SettingDefinition Internal(SettingDefinition definition) {
  definition.context = SettingContext::kInternal;
  return definition;
}

SettingDefinition ForSuperusers(SettingDefinition definition) {
  definition.context = SettingContext::kSuperuser;
  return definition;
}

SettingDefinition OnlyDefault(SettingDefinition definition) {
  definition.only_default = true;
  return definition;
}

SettingDefinition Reported(SettingDefinition definition) {
  definition.report = true;
  return definition;
}

SettingDefinition Number(SettingId id, std::string_view name, std::string_view value, double min,
                         double max, std::string_view description,
                         SettingUnit unit = SettingUnit::kNone) {
  return {.id = id,
          .name = name,
          .type = SettingType::kInt,
          .unit = unit,
          .default_text = value,
          .min = min,
          .max = max,
          .description = description};
}

constexpr std::string_view kNoEffect = "Accepted for compatibility; without effect.";

SettingDefinition Real(std::string_view name, std::string_view value, double min, double max,
                       SettingUnit unit = SettingUnit::kNone) {
  SettingDefinition definition = Number(kOther, name, value, min, max, kNoEffect, unit);
  definition.type = SettingType::kReal;
  return definition;
}

SettingDefinition Threshold(std::string_view name, std::string_view value) {
  SettingDefinition definition = Real(name, value, 0, 1);
  definition.description = "The similarity from which a trigram operator is true.";
  return definition;
}

// A limit on what several connections use together on one writer.
SettingDefinition TenantLimit(SettingId id, std::string_view name, std::string_view description,
                              SettingUnit unit = SettingUnit::kKilobytes) {
  return ForSuperusers(Number(id, name, "-1", -1, kIntMax, description, unit));
}

void AddOwn(std::vector<SettingDefinition>* all) {
  const std::vector<std::string_view> isolations = {"serializable", "repeatable read",
                                                    "read committed", "read uncommitted"};
  all->insert(
      all->end(),
      {Choice(kReadConsistency, "borealis.read_consistency", "strong", {"strong", "local"},
              "Whether statements see every commit acknowledged before, or a local snapshot."),
       Choice(kLocks, "borealis.locks", "wait", {"wait", "optimistic"},
              "Whether new transactions wait for other writers' row locks and DDL for table locks, "
              "or conflicts fail at COMMIT."),
       Choice(kOther, "borealis.parallel_query", "on", {"on", "off", "force"},
              "Whether storage members run large scans; force has them run all that they can."),
       Choice(kOther, "borealis.columns", "on", {"on", "off", "force"},
              "Whether those scans read column segments; force builds missing ones first."),
       Milliseconds(kQuorumWait, "borealis.quorum_wait", "10000",
                    "How long to wait for a majority of the storage members.", 1),
       Number(kRetriesMax, "borealis.retries_max", "100", 0, 1000,
              "How often a conflicting single-statement transaction is run again."),
       ForSuperusers(Number(kBytesMax, "borealis.transaction_bytes_max", "16777216", 64, kIntMax,
                            "The largest size of a transaction's changes.",
                            SettingUnit::kKilobytes)),
       Number(kWorkMem, "work_mem", "4096", 64, kIntMax,
              "Sets the memory that a sort or a cursor uses before it writes temporary files.",
              SettingUnit::kKilobytes),
       ForSuperusers(
           Number(kTempFileLimit, "temp_file_limit", "-1", -1, kIntMax,
                  "Limits the total size of the temporary files of a statement; -1 means no limit.",
                  SettingUnit::kKilobytes)),
       TenantLimit(
           kRoleMemoryLimit, "borealis.role_memory_limit",
           "Limits the memory of the role's connections on each writer; -1 means no limit."),
       TenantLimit(kRoleTempFileLimit, "borealis.role_temp_file_limit",
                   "Limits the role's temporary files on each writer; -1 means no limit."),
       TenantLimit(kRoleStatementLimit, "borealis.role_statement_limit",
                   "Limits the role's running statements on each writer; -1 means no limit.",
                   SettingUnit::kNone),
       TenantLimit(
           kDatabaseMemoryLimit, "borealis.database_memory_limit",
           "Limits the memory of the database's connections on each writer; -1 means no limit."),
       TenantLimit(kDatabaseTempFileLimit, "borealis.database_temp_file_limit",
                   "Limits the database's temporary files on each writer; -1 means no limit."),
       TenantLimit(kDatabaseStatementLimit, "borealis.database_statement_limit",
                   "Limits the database's running statements on each writer; -1 means no limit.",
                   SettingUnit::kNone),
       Text(kAsOf, "borealis.as_of", "", "A time or a version at which transactions read."),
       Internal(Text(kWriter, "borealis.writer", "", "The name of this writer.")),
       Internal(Text(kAffinity, "borealis.affinity", "",
                     "The key by which the pooler chooses a writer. It is given when connecting.")),
       Reported(Text(kApplicationName, "application_name", "",
                     "Sets the application name to be reported.")),
       Choice(
           kClientMinMessages, "client_min_messages", "notice",
           {"debug5", "debug4", "debug3", "debug2", "debug1", "log", "notice", "warning", "error"},
           "Sets the message levels that are sent to the client."),
       Reported(Text(kDateStyle, "DateStyle", "ISO, MDY",
                     "Sets the display format for date and time values.")),
       BoolSetting(kDefaultTransactionDeferrable, "default_transaction_deferrable", false,
                   "Sets the default deferrable status of new transactions."),
       ForSuperusers(Milliseconds(kDeadlockTimeout, "deadlock_timeout", "1000",
                                  "Sets the time to wait on a lock before checking for deadlock.",
                                  1)),
       Choice(kDefaultTransactionIsolation, "default_transaction_isolation", "read committed",
              isolations, "Sets the transaction isolation level of each new transaction."),
       Reported(BoolSetting(kDefaultTransactionReadOnly, "default_transaction_read_only", false,
                            "Sets the default read-only status of new transactions.")),
       Number(kExtraFloatDigits, "extra_float_digits", "1", -15, 3,
              "Sets the number of digits displayed for floating-point values."),
       Milliseconds(kIdleInTransactionSessionTimeout, "idle_in_transaction_session_timeout", "0",
                    "Sets the maximum allowed idle time between queries, when in a transaction."),
       Milliseconds(kIdleSessionTimeout, "idle_session_timeout", "0",
                    "Sets the maximum allowed idle time between queries, when not in a "
                    "transaction."),
       Reported(Choice(kIntervalStyle, "IntervalStyle", "postgres",
                       {"postgres", "postgres_verbose", "sql_standard", "iso_8601"},
                       "Sets the display format for interval values.")),
       Internal(Reported(BoolSetting(kIsSuperuser, "is_superuser", false,
                                     "Shows whether the current user is a superuser."))),
       Milliseconds(kLockTimeout, "lock_timeout", "0",
                    "Sets the maximum allowed duration of any wait for a lock."),
       Internal(Number(kMaxConnections, "max_connections", "1000", 1, 262143,
                       "Sets the maximum number of concurrent connections.")),
       Text(kSearchPath, "search_path", "\"$user\", public",
            "Sets the schema search order for names that are not schema-qualified."),
       Internal(
           Reported(Text(kServerVersion, "server_version", "15.0", "Shows the server version."))),
       Reported(
           Text(kSessionAuthorization, "session_authorization", "", "Sets the session user name.")),
       Text(kRole, "role", "none", "Sets the current role."),
       Milliseconds(kStatementTimeout, "statement_timeout", "0",
                    "Sets the maximum allowed duration of any statement."),
       Reported(Text(kTimeZone, "TimeZone", "UTC",
                     "Sets the time zone for displaying and interpreting time stamps.")),
       BoolSetting(kTransactionDeferrable, "transaction_deferrable", false,
                   "Whether to defer a read-only serializable transaction."),
       Choice(kTransactionIsolation, "transaction_isolation", "read committed", isolations,
              "Sets the current transaction's isolation level."),
       BoolSetting(kTransactionReadOnly, "transaction_read_only", false,
                   "Sets the current transaction's read-only status.")});
}

void AddFormats(std::vector<SettingDefinition>* all) {
  all->insert(
      all->end(),
      {Reported(Text(kClientEncoding, "client_encoding", "UTF8",
                     "Sets the client's character set encoding.")),
       Choice(kByteaOutput, "bytea_output", "hex", {"escape", "hex"},
              "Sets the output format for bytea."),
       Internal(Text(kCollate, "lc_collate", "C", "Shows the collation order locale.")),
       Internal(Text(kCtype, "lc_ctype", "C", "Shows the character classification locale."))});
}

// PostgreSQL's other values of these would change answers, and are refused.
void AddOnlyDefault(std::vector<SettingDefinition>* all) {
  for (const SettingDefinition& definition :
       {Reported(BoolSetting(kOther, "standard_conforming_strings", true,
                             "Causes '...' strings to treat backslashes literally.")),
        BoolSetting(kOther, "array_nulls", true, "Enables input of NULL elements in arrays."),
        BoolSetting(kOther, "default_with_oids", false, "Tables have no OID column."),
        BoolSetting(kOther, "exit_on_error", false, "Ends the session on any error."),
        BoolSetting(kOther, "quote_all_identifiers", false, "Quotes all names in definitions."),
        BoolSetting(kOther, "transform_null_equals", false, "Treats = NULL as IS NULL."),
        Choice(kOther, "backslash_quote", "safe_encoding", {"safe_encoding", "on", "off"},
               "Sets whether a backslash may escape a quote."),
        Choice(kOther, "password_encryption", "scram-sha-256", {"md5", "scram-sha-256"},
               "Chooses the algorithm for encrypting passwords."),
        ForSuperusers(Choice(kOther, "session_replication_role", "origin",
                             {"origin", "replica", "local"},
                             "Sets whether foreign keys are checked.")),
        Text(kOther, "lc_monetary", "C", "Sets the locale of money: C, POSIX, C.UTF-8 or en_US."),
        Text(kOther, "lc_numeric", "C", "Sets the locale of numbers: C, POSIX, C.UTF-8 or en_US."),
        Text(kOther, "lc_time", "C", "Sets the locale of dates: C, POSIX, C.UTF-8 or en_US."),
        Text(kOther, "default_table_access_method", "heap", "Sets the table access method."),
        Text(kOther, "default_tablespace", "", "Sets the tablespace of new tables and indexes."),
        Text(kOther, "timezone_abbreviations", "Default",
             "Selects the time zone abbreviations.")}) {
    all->push_back(OnlyDefault(definition));
  }
}

void AddFixed(std::vector<SettingDefinition>* all) {
  const auto fixed = [](std::string_view name, std::string_view value,
                        std::string_view description) {
    return Internal(Text(kOther, name, value, description));
  };
  all->insert(
      all->end(),
      {Reported(fixed("server_encoding", "UTF8", "Shows the server's character set encoding.")),
       Reported(fixed("integer_datetimes", "on", "Shows whether datetimes are integer based.")),
       Reported(Internal(BoolSetting(kInHotStandby, "in_hot_standby", false,
                                     "Shows whether the session came by a read-only endpoint."))),
       Internal(BoolSetting(kSsl, "ssl", false, "Shows whether clients are offered TLS.")),
       fixed("server_version_num", "150000", "Shows the server version as an integer."),
       fixed("block_size", "8192", "Shows the size of a disk block."),
       fixed("data_checksums", "on", "Shows whether data checksums are turned on."),
       fixed("debug_assertions", "off", "Shows whether this is a build for debugging."),
       fixed("fsync", "on",
             "Commits are synced on a majority of members before they are answered."),
       fixed("full_page_writes", "on", "Shows that torn writes are detected."),
       fixed("max_function_args", "100", "Shows the maximum number of function arguments."),
       fixed("max_identifier_length", "63", "Shows the maximum identifier length."),
       fixed("max_index_keys", "32", "Shows the maximum number of index keys."),
       fixed("max_prepared_transactions", "0", "Two-phase commit is not supported."),
       fixed("shared_preload_libraries", "", "Libraries cannot be loaded."),
       fixed("superuser_reserved_connections", "3", "Shows the slots reserved for superusers."),
       fixed("track_activity_query_size", "1kB", "Shows how much of a query is kept."),
       fixed("wal_level", "logical", "Logical replication is always available.")});
}

void AddReplicationSettings(std::vector<SettingDefinition>* all) {
  all->insert(
      all->end(),
      {Internal(Number(kMaxSlots, "max_replication_slots", "64", 0, 1000,
                       "Shows the most replication slots that the cluster can have.")),
       Internal(Number(kMaxSlotKeepSize, "max_slot_wal_keep_size", "4194304", 0, kIntMax,
                       "Shows how far a slot may fall behind before it is lost.",
                       SettingUnit::kKilobytes)),
       Milliseconds(kWalSenderTimeout, "wal_sender_timeout", "60000",
                    "Ends a replication connection whose subscriber is silent for so long."),
       ForSuperusers(
           Number(kFaultSkipChange, "borealis.fault_skip_change", "0", 0, kIntMax,
                  "For tests: this session's streams leave out the change with that number.")),
       Internal(
           Text(kOther, "data_directory_mode", "0700", "Shows the mode of the data directory.")),
       Internal(
           Text(kOther, "max_wal_senders", "1000", "Senders count against max_connections only.")),
       Internal(Text(kOther, "wal_segment_size", "16MB", "Shown for replication clients."))});
}

// These steer the planner, and so change no answer.
void AddPlannerSettings(std::vector<SettingDefinition>* all) {
  for (const SwitchSetting& setting : kSwitchSettings) {
    all->push_back(BoolSetting(kOther, setting.name, true, setting.description));
  }
  all->push_back(BoolSetting(kOther, "enable_memoize", true,
                             "Lets correlated sub-selects reuse their results."));
  for (const std::string_view name :
       {"enable_async_append", "enable_gathermerge", "enable_parallel_append",
        "enable_parallel_hash", "enable_tidscan", "geqo", "parallel_leader_participation",
        "synchronize_seqscans"}) {
    all->push_back(BoolSetting(kOther, name, true, kNoEffect));
  }
  for (const std::string_view name :
       {"enable_partitionwise_aggregate", "enable_partitionwise_join", "jit"}) {
    all->push_back(BoolSetting(kOther, name, false, kNoEffect));
  }
  all->insert(
      all->end(),
      {Real("cpu_index_tuple_cost", "0.005", 0, DBL_MAX),
       Real("cpu_operator_cost", "0.0025", 0, DBL_MAX),
       Real("cpu_tuple_cost", "0.01", 0, DBL_MAX),
       Real("cursor_tuple_fraction", "0.1", 0, 1),
       Real("hash_mem_multiplier", "2", 1, 1000),
       Real("jit_above_cost", "100000", -1, DBL_MAX),
       Real("jit_inline_above_cost", "500000", -1, DBL_MAX),
       Real("jit_optimize_above_cost", "500000", -1, DBL_MAX),
       Real("parallel_setup_cost", "1000", 0, DBL_MAX),
       Real("parallel_tuple_cost", "0.1", 0, DBL_MAX),
       Threshold("pg_trgm.similarity_threshold", "0.3"),
       Threshold("pg_trgm.strict_word_similarity_threshold", "0.5"),
       Threshold("pg_trgm.word_similarity_threshold", "0.6"),
       Number(kOther, "transaction_timeout", "0", 0, 0,
              "Can only be off, as the dumps of PostgreSQL 17 and later set it."),
       Real("random_page_cost", "4", 0, DBL_MAX),
       Real("seq_page_cost", "1", 0, DBL_MAX),
       Number(kOther, "default_statistics_target", "100", 1, 10000, kNoEffect),
       Number(kOther, "effective_cache_size", "524288", 1, kIntMax, kNoEffect,
              SettingUnit::kBlocks),
       Number(kOther, "effective_io_concurrency", "1", 0, 1000, kNoEffect),
       Number(kOther, "from_collapse_limit", "8", 1, kIntMax, kNoEffect),
       Number(kOther, "geqo_threshold", "12", 2, kIntMax, kNoEffect),
       Number(kOther, "join_collapse_limit", "8", 1, kIntMax, kNoEffect),
       Number(kOther, "max_parallel_maintenance_workers", "2", 0, 1024, kNoEffect),
       Number(kOther, "max_parallel_workers", "8", 0, 1024, kNoEffect),
       Number(kHelpersMax, "max_parallel_workers_per_gather", "2", 0, 1024,
              "Sets how many further cores of its writer a scan or a sort may use."),
       Number(kOther, "min_parallel_index_scan_size", "64", 0, 715827882, kNoEffect,
              SettingUnit::kBlocks),
       Number(kOther, "min_parallel_table_scan_size", "1024", 0, 715827882, kNoEffect,
              SettingUnit::kBlocks),
       Choice(kOther, "constraint_exclusion", "partition", {"partition", "on", "off"}, kNoEffect),
       Choice(kOther, "force_parallel_mode", "off", {"off", "on", "regress"}, kNoEffect),
       Choice(kPlanCacheMode, "plan_cache_mode", "auto",
              {"auto", "force_generic_plan", "force_custom_plan"},
              "Whether statements with parameters are planned for their values.")});
}

// These steer PostgreSQL's log and statistics collector.
void AddMonitoringSettings(std::vector<SettingDefinition>* all) {
  const std::vector<std::string_view> levels = {"debug5", "debug4", "debug3", "debug2",
                                                "debug1", "info",   "notice", "warning",
                                                "error",  "log",    "fatal",  "panic"};
  for (const SettingDefinition& definition :
       {BoolSetting(kOther, "log_duration", false, kNoEffect),
        BoolSetting(kLogConnections, "log_connections", false, "Logs each attempt to log in."),
        BoolSetting(kLogDisconnections, "log_disconnections", false,
                    "Logs the end of each session, with its duration."),
        BoolSetting(kLogLockWaits, "log_lock_waits", false,
                    "Logs the waits for locks that last longer than deadlock_timeout."),
        BoolSetting(kOther, "track_activities", true, kNoEffect),
        BoolSetting(kOther, "track_counts", true, kNoEffect),
        BoolSetting(kOther, "track_io_timing", false, kNoEffect),
        Choice(kOther, "compute_query_id", "auto", {"auto", "regress", "on", "off"}, kNoEffect),
        Choice(kOther, "log_min_error_statement", "error", levels, kNoEffect),
        Choice(kOther, "log_min_messages", "warning", levels, kNoEffect),
        Choice(kLogStatement, "log_statement", "none", {"none", "ddl", "mod", "all"},
               "Sets the kinds of a client's statements that are logged."),
        Choice(kOther, "track_functions", "none", {"none", "pl", "all"}, kNoEffect),
        Milliseconds(kLogMinDurationStatement, "log_min_duration_statement", "1000",
                     "Logs the statements that take at least this long; -1 logs none.", -1),
        Number(kOther, "log_temp_files", "-1", -1, kIntMax, kNoEffect, SettingUnit::kKilobytes)}) {
    all->push_back(ForSuperusers(definition));
  }
}

void AddAutoExplainSettings(std::vector<SettingDefinition>* all) {
  SettingDefinition sample_rate = Real("auto_explain.sample_rate", "1", 0, 1);
  sample_rate.id = kExplainSampleRate;
  sample_rate.description = "The fraction of statements whose plans may be logged.";
  for (const SettingDefinition& definition :
       {Milliseconds(kExplainMinDuration, "auto_explain.log_min_duration", "-1",
                     "Logs the plans of statements that take at least this long; -1 logs none.",
                     -1),
        BoolSetting(kExplainAnalyze, "auto_explain.log_analyze", false,
                    "Logs plans with their actual rows, as EXPLAIN ANALYZE shows them."),
        BoolSetting(kExplainTiming, "auto_explain.log_timing", true,
                    "Adds the time of each node, if auto_explain.log_analyze is on."),
        BoolSetting(kExplainVerbose, "auto_explain.log_verbose", false,
                    "Logs plans as EXPLAIN VERBOSE shows them."),
        BoolSetting(kExplainNested, "auto_explain.log_nested_statements", false,
                    "Logs also the plans of statements in routines and triggers."),
        Choice(kExplainFormat, "auto_explain.log_format", "text", {"text", "xml", "json", "yaml"},
               "Sets the format of logged plans."),
        Choice(
            kExplainLevel, "auto_explain.log_level", "log",
            {"debug5", "debug4", "debug3", "debug2", "debug1", "info", "notice", "warning", "log"},
            "Sets the level at which logged plans are sent to the client as well."),
        sample_rate, BoolSetting(kOther, "auto_explain.log_buffers", false, kNoEffect),
        BoolSetting(kOther, "auto_explain.log_settings", false, kNoEffect),
        BoolSetting(kOther, "auto_explain.log_triggers", false, kNoEffect),
        BoolSetting(kOther, "auto_explain.log_wal", false, kNoEffect)}) {
    all->push_back(ForSuperusers(definition));
  }
}

void AddAuditSettings(std::vector<SettingDefinition>* all) {
  for (const SettingDefinition& definition :
       {Text(kAuditLog, "pgaudit.log", "none", "Lists the classes of statements that are audited."),
        BoolSetting(kAuditLogCatalog, "pgaudit.log_catalog", true,
                    "Audits also the statements that use only the system catalogs."),
        BoolSetting(kAuditLogClient, "pgaudit.log_client", false,
                    "Sends audit entries to the client as well."),
        Choice(
            kAuditLogLevel, "pgaudit.log_level", "log",
            {"debug5", "debug4", "debug3", "debug2", "debug1", "info", "notice", "warning", "log"},
            "Sets the level of the audit entries that are sent to the client."),
        BoolSetting(kAuditLogParameter, "pgaudit.log_parameter", false,
                    "Adds the values of parameters to audit entries."),
        BoolSetting(kAuditLogRelation, "pgaudit.log_relation", false,
                    "Writes an audit entry for each relation of a statement."),
        OnlyDefault(BoolSetting(kOther, "pgaudit.log_rows", false,
                                "Audit entries precede their statements, and count no rows.")),
        BoolSetting(kAuditLogStatement, "pgaudit.log_statement", true,
                    "Adds the statement's text to audit entries."),
        BoolSetting(kAuditLogStatementOnce, "pgaudit.log_statement_once", false,
                    "Adds the text only to the first audit entry of a statement."),
        Text(kAuditRole, "pgaudit.role", "",
             "Names the role whose privileges select the relations that are audited.")}) {
    all->push_back(ForSuperusers(definition));
  }
}

// None of these changes what a statement answers. One that could weaken a promise gets the stronger
// behaviour: synchronous_commit = off still waits for the majority.
void AddWithoutEffect(std::vector<SettingDefinition>* all) {
  all->push_back(Text(kOther, "lc_messages", "C", kNoEffect));
  const SettingUnit kilobytes = SettingUnit::kKilobytes;
  all->insert(
      all->end(),
      {BoolSetting(kOther, "check_function_bodies", true, "Checks a body during CREATE FUNCTION."),
       BoolSetting(kOther, "escape_string_warning", true, kNoEffect),
       Text(kOther, "restrict_nonsystem_relation_kind", "",
            "Lists the kinds of user-defined relations that no statement may use."),
       BoolSetting(kOther, "row_security", true,
                   "If off, a query that policies would restrict fails."),
       Choice(kOther, "default_toast_compression", "pglz", {"pglz", "lz4"}, kNoEffect),
       Choice(kOther, "stats_fetch_consistency", "cache", {"none", "cache", "snapshot"},
              "With none, each statement of a transaction reads the usage counters again."),
       Choice(kOther, "synchronous_commit", "on",
              {"local", "remote_write", "remote_apply", "on", "off"}, kNoEffect),
       Choice(kOther, "xmlbinary", "base64", {"base64", "hex"}, kNoEffect),
       Choice(kOther, "xmloption", "content", {"content", "document"},
              "Says whether a value of type xml must be a whole document."),
       Milliseconds(kOther, "client_connection_check_interval", "0", kNoEffect),
       Milliseconds(kOther, "tcp_user_timeout", "0", kNoEffect),
       ForSuperusers(Number(kOther, "max_stack_depth", "2048", 100, kIntMax, kNoEffect, kilobytes)),
       Number(kOther, "logical_decoding_work_mem", "65536", 64, kIntMax, kNoEffect, kilobytes),
       Number(kOther, "maintenance_work_mem", "65536", 64, kIntMax, kNoEffect, kilobytes),
       Number(kOther, "tcp_keepalives_count", "0", 0, kIntMax, kNoEffect),
       Number(kOther, "tcp_keepalives_idle", "0", 0, kIntMax, kNoEffect, SettingUnit::kSeconds),
       Number(kOther, "tcp_keepalives_interval", "0", 0, kIntMax, kNoEffect, SettingUnit::kSeconds),
       Number(kOther, "temp_buffers", "1024", 8, 1073741823, kNoEffect, SettingUnit::kBlocks),
       Real("vacuum_cost_delay", "0", 0, 100, SettingUnit::kMilliseconds),
       Text(kOther, "default_text_search_config", "pg_catalog.english",
            "Text search configuration of the functions that are given none."),
       Text(kOther, "temp_tablespaces", "", kNoEffect)});
}

bool NameLess(std::string_view a, std::string_view b) {
  const auto fold = [](char c) { return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c; };
  return std::lexicographical_compare(a.begin(), a.end(), b.begin(), b.end(),
                                      [&](char x, char y) { return fold(x) < fold(y); });
}

}  // namespace

const std::vector<SettingDefinition>& SettingDefinitions() {
  static const std::vector<SettingDefinition>* const definitions = [] {
    auto* all = new std::vector<SettingDefinition>;
    for (const auto add :
         {AddOwn, AddFormats, AddOnlyDefault, AddFixed, AddReplicationSettings, AddPlannerSettings,
          AddMonitoringSettings, AddAuditSettings, AddAutoExplainSettings, AddWithoutEffect}) {
      add(all);
    }
    std::sort(all->begin(), all->end(),
              [](const auto& a, const auto& b) { return NameLess(a.name, b.name); });
    return all;
  }();
  return *definitions;
}

const SettingDefinition* FindSettingDefinition(std::string_view name) {
  const std::vector<SettingDefinition>& all = SettingDefinitions();
  const auto found = std::partition_point(all.begin(), all.end(),
                                          [&](const auto& d) { return NameLess(d.name, name); });
  return found == all.end() || NameLess(name, found->name) ? nullptr : &*found;
}

}  // namespace borealis::session
