#include "writer-node/session/resources/connection_work.h"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <utility>

#include "common/env/fiber.h"
#include "common/env/give_way.h"
#include "common/env/loop_lock.h"
#include "common/sql/sqlstate.h"
#include "writer-node/session/resources/side_call.h"
#include "writer-node/spill/temp_file.h"

namespace borealis::session {
namespace {

// An account is too coarse to blame a connection that holds less.
constexpr size_t kBlamedBytesMin = 1u << 20;

std::string Mebibytes(size_t bytes) {
  return std::to_string(bytes >> 20) + " MiB";
}

// Returns whether a connection at a limit may still run it, to get below that limit.
bool FreesResources(const parser::Statement& statement) {
  using enum parser::StatementKind;
  if (statement.kind == kTransaction) {
    return static_cast<const parser::TransactionStmt&>(statement).what !=
           parser::TransactionKind::kSavepoint;
  }
  if (statement.kind == kSet) {
    const parser::SetKind what = static_cast<const parser::SetStmt&>(statement).what;
    return what == parser::SetKind::kReset || what == parser::SetKind::kResetAll;
  }
  if (statement.kind == kNotify)
    return static_cast<const parser::NotifyStmt&>(statement).what == parser::NotifyKind::kUnlisten;
  return statement.kind == kDeallocate || statement.kind == kCloseCursor ||
         statement.kind == kDiscard;
}

sql::SqlStatus CheckStatementCount(const Usage& usage, int64_t limit, const std::string& tenant) {
  if (limit < 0) return {};
  env::HoldLoopLock();  // until the statement is counted
  if (usage.statements < limit) return {};
  return sql::SqlStatus("53400", "too many statements of this " + tenant + " are running")
      .WithDetail("borealis." + tenant + "_statement_limit is " + std::to_string(limit) + ".");
}

// Waits until all that has been disposed of so far is freed, which happens in order.
void AwaitDisposal(SharedResources* shared) {
  env::HoldLoopLock();
  env::Loop& loop = env::CurrentFiberLoop();
  env::FiberEvent freed(loop);
  const auto notify = [&](void*) { loop.Post([&freed] { freed.Notify(); }); };
  shared->Dispose(std::shared_ptr<void>(nullptr, notify));
  freed.WaitUncancellable();
}

// Has the limits that were in force when its file was created.
class TenantFileQuota final : public FileQuota {
 public:
  struct Tenant {
    std::shared_ptr<Usage> usage;
    int64_t kilobytes_max = -1;
    std::string_view setting;
  };

  TenantFileQuota(Tenant role, Tenant database) : tenants_{std::move(role), std::move(database)} {}

  Status Check(uint64_t more_bytes) const override {
    for (const Tenant& tenant : tenants_) {
      const int64_t bytes = tenant.usage->file_bytes + static_cast<int64_t>(more_bytes);
      if (tenant.kilobytes_max < 0 || bytes <= tenant.kilobytes_max << 10) continue;
      return spill::OverQuota(tenant.setting, static_cast<uint64_t>(tenant.kilobytes_max) << 10);
    }
    return Status::Ok();
  }
  void Add(int64_t bytes) override {
    for (const Tenant& tenant : tenants_) tenant.usage->file_bytes += bytes;
  }

 private:
  const Tenant tenants_[2];
};

}  // namespace

ConnectionWork::ConnectionWork(SharedResources* shared, spill::Workspace* workspace,
                               const Settings* settings, const RunningStatement* statement)
    : shared_(*shared), workspace_(*workspace), settings_(*settings), statement_(*statement) {}

ConnectionWork::~ConnectionWork() {
  if (role_ == nullptr) return;
  work_context = {};
  EndStatement();
  Report(0);
}

void ConnectionWork::Begin(const ClientIdentity& client) {
  if (role_ != nullptr) return;
  role_ = shared_.tenants().OfRole(client.login_role);
  database_ = shared_.tenants().OfDatabase(client.database_oid);
  shared_.ShareLoop(client.login_role);
  work_context = {.account = account_.get(), .owner = this};
}

// While a shared plan is made, it has an account of its own.
size_t ConnectionWork::HeldBytes() const {
  const MemoryAccount* const current = work_context.account;
  return account_->bytes() +
         (current != nullptr && current != account_.get() ? current->bytes() : 0);
}

// Small changes are left out, since all loops write the same counters.
void ConnectionWork::Report(size_t bytes) {
  constexpr int64_t kChangeReportedMin = 128 << 10;
  const int64_t change = static_cast<int64_t>(bytes) - static_cast<int64_t>(reported_bytes_);
  if (bytes > 0 && std::abs(change) < kChangeReportedMin) return;
  reported_bytes_ = bytes;
  for (Usage* usage : {role_.get(), database_.get(), &shared_.tenants().total()})
    usage->memory_bytes += change;
}

void ConnectionWork::NoteIdle() {
  idle_bytes_ = HeldBytes();
  Report(idle_bytes_);
}

Status ConnectionWork::CheckTenantMemory(const Usage& usage, SettingId limit,
                                         std::string_view tenant) const {
  const int64_t kilobytes_max = settings_.Int(limit);
  const int64_t bytes = usage.memory_bytes;
  if (kilobytes_max < 0 || bytes <= kilobytes_max << 10) return Status::Ok();
  return ResourceExhausted("The " + std::string(tenant) + "'s connections need " +
                           Mebibytes(static_cast<size_t>(bytes)) + ", and borealis." +
                           std::string(tenant) + "_memory_limit is " +
                           Mebibytes(static_cast<size_t>(kilobytes_max) << 10) + ".");
}

// Resident memory shows a block only once it has been written, so connections that allocate at the
// same time would all pass a check of that alone. Each reports before it looks at the sum.
Status ConnectionWork::CheckConnectionsMemory(size_t held) const {
  const size_t sixteenth = workspace_.memory_limit() / 16;
  if (held <= sixteenth / 16) return Status::Ok();
  const size_t bytes_max = sixteenth * (held > sixteenth ? 10 : 11);
  if (static_cast<size_t>(shared_.tenants().total().memory_bytes) <= bytes_max) return Status::Ok();
  return ResourceExhausted("The connection needs " + Mebibytes(held) +
                           ", and all connections together may have " + Mebibytes(bytes_max) + ".");
}

Status ConnectionWork::CheckMemory(size_t more_bytes) {
  const size_t held = HeldBytes() + more_bytes;
  Status status;
  if (role_ != nullptr) Report(held);
  if (role_ != nullptr && held >= kBlamedBytesMin) {
    status = CheckTenantMemory(*role_, SettingId::kRoleMemoryLimit, "role");
    if (status.ok())
      status = CheckTenantMemory(*database_, SettingId::kDatabaseMemoryLimit, "database");
    if (status.ok()) status = CheckConnectionsMemory(held);
  }
  if (status.ok() && !workspace_.HasRoom(held, more_bytes))
    RunShared([&] { status = workspace_.CheckMemory(held, more_bytes); });
  if (!status.ok() && role_ != nullptr) Report(HeldBytes());
  return status;
}

// The last message may still have been held when the connection became idle, and this one is now.
sql::SqlStatus ConnectionWork::CheckKeptMemory(const parser::Statement& statement) {
  // Another thread may still be freeing what the previous statement has left.
  if (std::min(idle_bytes_, HeldBytes()) > workspace_.memory_limit() / 16) AwaitDisposal(&shared_);
  const size_t kept = std::min(idle_bytes_, HeldBytes());
  if (kept < kBlamedBytesMin || FreesResources(statement)) return {};
  const size_t kept_max = workspace_.memory_limit() / 8 * 3;
  const Status status = kept <= kept_max
                            ? CheckMemory(0)
                            : ResourceExhausted("The connection keeps " + Mebibytes(kept) +
                                                ", and may keep " + Mebibytes(kept_max) + ".");
  if (status.ok()) return {};
  return sql::SqlStatus(sql::sqlstate::kOutOfMemory, "out of memory")
      .WithDetail(status.message())
      .WithHint("End the transaction, or free settings, statements and cursors with DISCARD ALL.");
}

sql::SqlStatus ConnectionWork::Admit(const parser::Statement& statement) {
  const env::MayLockSection section;
  SQL_RETURN_IF_ERROR(CheckKeptMemory(statement));
  if (admitted_ || FreesResources(statement)) return {};
  SQL_RETURN_IF_ERROR(
      CheckStatementCount(*role_, settings_.Int(SettingId::kRoleStatementLimit), "role"));
  SQL_RETURN_IF_ERROR(CheckStatementCount(
      *database_, settings_.Int(SettingId::kDatabaseStatementLimit), "database"));
  admitted_ = true;
  ++role_->statements;
  ++database_->statements;
  return {};
}

void ConnectionWork::EndStatement() {
  if (!std::exchange(admitted_, false)) return;
  --role_->statements;
  --database_->statements;
}

Status ConnectionWork::RunOnSideThread(const std::function<void()>& work) {
  env::HoldLoopLock();
  SideCall call(&shared_, role_.get(), &statement_);
  SideCall* const outer = std::exchange(side_call_, &call);
  Status status = call.Run(work);
  side_call_ = outer;
  return status;
}

void ConnectionWork::RunOnFiber(const std::function<void()>& work) {
  side_call_->RunOnFiber(work);
}

Status ConnectionWork::Check(size_t more_bytes) {
  if (work_context.on_side_thread) side_call_->ShareTime();
  if (!statement_.cancelled()) return CheckMemory(more_bytes);
  return Cancelled(work_context.on_side_thread ? "canceling statement"
                                               : statement_.CancelStatus().message());
}

void ConnectionWork::GiveWay() {
  env::GiveWay();
}

void ConnectionWork::Dispose(std::shared_ptr<void> garbage) {
  shared_.Dispose(std::move(garbage));
}

std::shared_ptr<FileQuota> ConnectionWork::file_quota() {
  return std::make_shared<TenantFileQuota>(
      TenantFileQuota::Tenant{role_, settings_.Int(SettingId::kRoleTempFileLimit),
                              "borealis.role_temp_file_limit"},
      TenantFileQuota::Tenant{database_, settings_.Int(SettingId::kDatabaseTempFileLimit),
                              "borealis.database_temp_file_limit"});
}

}  // namespace borealis::session
