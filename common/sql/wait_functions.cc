// pg_sleep and its variants.
#include <limits>

#include "common/sql/functions_internal.h"

namespace borealis::sql {
namespace {

// As in PostgreSQL, infinity lasts until the statement is cancelled, and NaN does not wait.
SqlStatus SleepSeconds(SessionContext* session, double seconds, Datum* out) {
  if (seconds > 0) SQL_RETURN_IF_ERROR(session->Sleep(seconds));
  *out = Datum::String("");
  return {};
}

SqlStatus SleepUntilMoment(SessionContext* session, int64_t moment, Datum* out) {
  const int64_t now = session->ClockTimestamp();
  const double seconds = moment == kTimestampInfinity ? std::numeric_limits<double>::infinity()
                         : moment <= now              ? 0
                                                      : static_cast<double>(moment - now) / 1e6;
  return SleepSeconds(session, seconds, out);
}

}  // namespace

void RegisterWaitFunctions(RegistryBuilder* b) {
  using namespace oid;
  b->Volatile(
      "pg_sleep", {kFloat8}, kVoid, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        return SleepSeconds(session, a[0].double_value(), out);
      });
  b->Volatile(
      "pg_sleep_for", {kInterval}, kVoid, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        SQL_ASSIGN_OR_RETURN(const int64_t moment,
                             AddInterval(session->ClockTimestamp(), ToInterval(a[0])));
        return SleepUntilMoment(session, moment, out);
      });
  b->Volatile(
      "pg_sleep_until", {kTimestamptz}, kVoid, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        return SleepUntilMoment(session, a[0].int_value(), out);
      });
}

}  // namespace borealis::sql
