// Sums the usage counters of all writers, and answers the others' questions about this one's.
#pragma once

#include <map>
#include <vector>

#include "common/env/loop.h"
#include "writer-node/catalog/usage_rows.h"
#include "writer-node/storage_client/peers.h"

namespace borealis::session {

class SessionManager;

// Owned by the session manager. Calls need the loop lock, block the fiber, and leave out the
// writers that cannot be reached.
class ClusterUsage {
 public:
  explicit ClusterUsage(SessionManager* sessions);
  ~ClusterUsage();
  ClusterUsage(const ClusterUsage&) = delete;
  ClusterUsage& operator=(const ClusterUsage&) = delete;

  Result<catalog::RelationUsages> Relations(catalog::Oid database);
  Result<catalog::DatabaseUsages> Databases();
  Result<std::vector<catalog::SessionDetails>> Sessions();
  // A `relation` of 0 stands for the whole database.
  Status Reset(catalog::Oid database, catalog::Oid relation);

 private:
  using Topic = storage_client::PeerTopic;

  Result<std::vector<Bytes>> Ask(Topic topic, ByteView question);
  Bytes AnswerRelations(ByteView question) const;
  Bytes AnswerDatabases() const;
  Bytes AnswerSessions() const;
  Bytes AnswerReset(ByteView question) const;
  void PruneLater();

  SessionManager* const sessions_;
  storage_client::Peers* const peers_;  // null if this writer is the only one
  std::map<Topic, storage_client::Peers::Handler> handlers_;
  env::TimerId timer_ = env::TimerId::kNone;
};

}  // namespace borealis::session
