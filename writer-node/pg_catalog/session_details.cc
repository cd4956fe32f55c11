// The views of the sessions' encryption, and of the progress of their commands.
#include <algorithm>

#include "common/sql/io.h"
#include "writer-node/pg_catalog/row_maker.h"

namespace borealis::catalog {
namespace {

std::vector<SessionDetails> DetailsOfSessions(RowMaker& rows) {
  UsageSource* const source = rows.context().usage;
  if (source == nullptr) return {};
  return FromAllWriters<SessionDetails>(rows, [source] { return source->Sessions(); });
}

void PgStatSsl(RowMaker& rows) {
  for (const SessionDetails& session : DetailsOfSessions(rows)) {
    if (!SeesWorkOf(rows, session.role)) continue;
    rows.Add().Int("pid", session.pid).Bool("ssl", session.tls);
    rows.NonEmpty("version", session.tls_version).NonEmpty("cipher", session.cipher);
    rows.NonEmpty("client_dn", session.client_dn).NonEmpty("issuer_dn", session.issuer_dn);
    if (session.cipher_bits != 0) rows.Int("bits", session.cipher_bits);
    const auto serial = sql::TextInput({sql::oid::kNumeric}, session.client_serial);
    if (serial.ok()) rows.Set("client_serial", *serial);
  }
}

void PgStatGssapi(RowMaker& rows) {
  for (const SessionDetails& session : DetailsOfSessions(rows)) {
    if (!SeesWorkOf(rows, session.role)) continue;
    rows.Add().Int("pid", session.pid).Bool("gss_authenticated", false).Bool("encrypted", false);
  }
}

// Returns whether the current role may see more than that the command runs.
bool AddProgressRow(RowMaker& rows, const SessionDetails& session) {
  rows.Add().Int("pid", session.pid).Int("datid", session.database);
  if (const auto database = rows.catalog().FindDatabaseByOid(session.database))
    rows.Str("datname", database->name);
  if (!SeesWorkOf(rows, session.role)) return false;
  rows.ZeroCounters().Int("relid", session.progress.relation);
  return true;
}

void PgStatProgressCopy(RowMaker& rows) {
  using enum Progress::Command;
  for (const SessionDetails& session : DetailsOfSessions(rows)) {
    const Progress& progress = session.progress;
    if (progress.command != kCopyFrom && progress.command != kCopyTo) continue;
    if (!AddProgressRow(rows, session)) continue;
    rows.Str("command", progress.command == kCopyFrom ? "COPY FROM" : "COPY TO")
        .Str("type", "PIPE");
    rows.Int("bytes_processed", progress.bytes).Int("tuples_processed", progress.rows);
    rows.Int("tuples_excluded", progress.excluded);
  }
}

void PgStatProgressAnalyze(RowMaker& rows) {
  for (const SessionDetails& session : DetailsOfSessions(rows)) {
    const Progress& progress = session.progress;
    if (progress.command != Progress::Command::kAnalyze || !AddProgressRow(rows, session)) continue;
    rows.Str("phase", "acquiring sample rows").Int("sample_blks_scanned", progress.pages);
    rows.Int("sample_blks_total", std::max(progress.pages, progress.pages_total));
    rows.Int("current_child_table_relid", 0);
  }
}

}  // namespace

std::vector<VirtualSource> SessionDetailSources() {
  return {{"pg_stat_ssl", PgStatSsl},
          {"pg_stat_gssapi", PgStatGssapi},
          {"pg_stat_progress_copy", PgStatProgressCopy},
          {"pg_stat_progress_analyze", PgStatProgressAnalyze}};
}

}  // namespace borealis::catalog
