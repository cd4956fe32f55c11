// The session's time zone, as the JSON functions need it. Timestamps are in microseconds, offsets
// in seconds east of UTC. Without a session the zone is UTC.
#pragma once

#include "common/sql/datetime/settings.h"
#include "common/sql/io.h"
#include "common/sql/session_context.h"

namespace borealis::sql {

inline const TimeZone& JsonTimeZone(SessionContext* session) {
  const DateTimeSettings* settings = session != nullptr ? session->DateTime() : nullptr;
  return (settings != nullptr ? *settings : DefaultDateTimeSettings()).zone;
}

inline int64_t WholeSecondsOf(int64_t timestamp) {
  return timestamp / kMicrosPerSecond - (timestamp % kMicrosPerSecond < 0 ? 1 : 0);
}

inline int32_t SessionOffsetAtInstant(SessionContext* session, int64_t utc) {
  return JsonTimeZone(session).At(WholeSecondsOf(utc)).seconds;
}

inline int32_t SessionOffsetAtLocal(SessionContext* session, int64_t local) {
  return JsonTimeZone(session).OffsetOfLocal(WholeSecondsOf(local));
}

}  // namespace borealis::sql
