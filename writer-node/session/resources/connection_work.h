// Accounts for what one connection uses, and holds it to the limits of the writer, its role and its
// database (docs/design/memory.md).
#pragma once

#include <memory>
#include <string_view>

#include "common/base/io_counts.h"
#include "common/base/work_context.h"
#include "writer-node/parser/parser.h"
#include "writer-node/session/client_identity.h"
#include "writer-node/session/resources/shared_resources.h"
#include "writer-node/session/running_statement.h"
#include "writer-node/session/settings.h"
#include "writer-node/spill/workspace.h"

namespace borealis::session {

class SideCall;

// Owned by the session, and used by its fiber. It borrows all that it is given.
class ConnectionWork final : public CountingOwner {
 public:
  ConnectionWork(SharedResources* shared, spill::Workspace* workspace, const Settings* settings,
                 const RunningStatement* statement);
  ~ConnectionWork() override;
  ConnectionWork(const ConnectionWork&) = delete;
  ConnectionWork& operator=(const ConnectionWork&) = delete;

  // Makes this the owner of the fiber's work, once the client has logged in. Idempotent.
  void Begin(const ClientIdentity& client);
  // Notes what the connection keeps while it waits for its client.
  void NoteIdle();

  // Fails with 53200 if the connection keeps too much memory, unless the statement frees some.
  sql::SqlStatus CheckKeptMemory(const parser::Statement& statement);
  // Does the same, and counts the statement as running until EndStatement(). Fails with 53400 if
  // the role or the database runs too many.
  sql::SqlStatus Admit(const parser::Statement& statement);
  void EndStatement();

  // Returns kResourceExhausted if the connection may not allocate so many more bytes.
  Status CheckMemory(size_t more_bytes);

  // ---- WorkOwner
  Status RunOnSideThread(const std::function<void()>& work) override;
  void RunOnFiber(const std::function<void()>& work) override;
  Status Check(size_t more_bytes) override;
  void GiveWay() override;
  void Dispose(std::shared_ptr<void> garbage) override;
  std::shared_ptr<FileQuota> file_quota() override;

 private:
  size_t HeldBytes() const;
  // Tells the role, the database and the writer what the connection holds.
  void Report(size_t bytes);
  Status CheckTenantMemory(const Usage& usage, SettingId limit, std::string_view tenant) const;
  Status CheckConnectionsMemory(size_t held) const;

  SharedResources& shared_;
  spill::Workspace& workspace_;
  const Settings& settings_;
  const RunningStatement& statement_;
  const MemoryAccount::Ptr account_ = MemoryAccount::Open();
  std::shared_ptr<Usage> role_;      // null before Begin()
  std::shared_ptr<Usage> database_;  // likewise
  size_t reported_bytes_ = 0;
  size_t idle_bytes_ = 0;
  bool admitted_ = false;
  SideCall* side_call_ = nullptr;  // the innermost one
};

}  // namespace borealis::session
