// Advisory locks (PostgreSQL 15, chapter 9.27.10), which the session takes, and who blocks whom.
#include <algorithm>

#include "common/sql/functions_internal.h"
#include "common/sql/lock_view.h"

namespace borealis::sql {
namespace {

using namespace oid;

// Of one bigint, or of two integers, which are another space.
AdvisoryLock LockOf(const Datum* a, size_t n) {
  AdvisoryLock lock;
  lock.two_keys = n == 2;
  lock.key = a[0].int_value();
  if (n == 2) {
    const auto high = static_cast<uint64_t>(static_cast<uint32_t>(a[0].int_value()));
    lock.key = static_cast<int64_t>(high << 32 | static_cast<uint32_t>(a[1].int_value()));
  }
  return lock;
}

template <bool kOfTransaction, bool kShared, bool kWait>
SqlStatus Lock(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  AdvisoryLock lock = LockOf(a, n);
  lock.of_transaction = kOfTransaction;
  lock.shared = kShared;
  lock.wait = kWait;
  SQL_ASSIGN_OR_RETURN(const bool held, session->LockAdvisory(lock));
  *out = kWait ? Datum::String("") : Datum::Bool(held);  // void is sent as nothing
  return {};
}

template <bool kShared>
SqlStatus Unlock(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  AdvisoryLock lock = LockOf(a, n);
  lock.shared = kShared;
  SQL_ASSIGN_OR_RETURN(const bool held, session->UnlockAdvisory(lock));
  *out = Datum::Bool(held);
  return {};
}

SqlResult<std::vector<Datum>> BlockersOfPid(SessionContext* session, int64_t pid) {
  SQL_ASSIGN_OR_RETURN(const std::vector<LockRow> locks, LocksOf(session));
  std::vector<Datum> blockers;
  for (const LockRow& lock : locks) {
    if (lock.pid != pid) continue;
    for (const int32_t blocker : lock.blockers) blockers.push_back(Datum::Int(blocker));
  }
  return blockers;
}

SqlStatus BlockingPids(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  SQL_ASSIGN_OR_RETURN(std::vector<Datum> blockers, BlockersOfPid(session, a[0].int_value()));
  *out = Datum::Array(kInt4, std::move(blockers));
  return {};
}

SqlStatus IsBlockedByAny(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  SQL_ASSIGN_OR_RETURN(const std::vector<Datum> blockers, BlockersOfPid(session, a[0].int_value()));
  *out = Datum::Bool(std::ranges::any_of(a[1].array_value().elements, [&](const Datum& pid) {
    return !pid.is_null() && std::ranges::count(blockers, pid.int_value(), &Datum::int_value) > 0;
  }));
  return {};
}

void AddBoth(RegistryBuilder* b, std::string_view name, TypeOid result, FunctionBody body) {
  b->Volatile(name, {kInt8}, result, body);
  b->Volatile(name, {kInt4, kInt4}, result, body);
}

}  // namespace

void RegisterLockFunctions(RegistryBuilder* b) {
  AddBoth(b, "pg_advisory_lock", kVoid, Lock<false, false, true>);
  AddBoth(b, "pg_advisory_lock_shared", kVoid, Lock<false, true, true>);
  AddBoth(b, "pg_advisory_xact_lock", kVoid, Lock<true, false, true>);
  AddBoth(b, "pg_advisory_xact_lock_shared", kVoid, Lock<true, true, true>);
  AddBoth(b, "pg_try_advisory_lock", kBool, Lock<false, false, false>);
  AddBoth(b, "pg_try_advisory_lock_shared", kBool, Lock<false, true, false>);
  AddBoth(b, "pg_try_advisory_xact_lock", kBool, Lock<true, false, false>);
  AddBoth(b, "pg_try_advisory_xact_lock_shared", kBool, Lock<true, true, false>);
  AddBoth(b, "pg_advisory_unlock", kBool, Unlock<false>);
  AddBoth(b, "pg_advisory_unlock_shared", kBool, Unlock<true>);
  b->Volatile(
      "pg_advisory_unlock_all", {}, kVoid, SQL_BODY {
        SQL_SESSION_OR_RETURN(session);
        SQL_RETURN_IF_ERROR(session->UnlockAllAdvisory());
        *out = Datum::String("");
        return {};
      });
  b->Volatile("pg_blocking_pids", {kInt4}, kInt4Array, BlockingPids);
  b->Volatile("pg_isolation_test_session_is_blocked", {kInt4, kInt4Array}, kBool, IsBlockedByAny);
}

}  // namespace borealis::sql
