// Asks all writers of the cluster a question, through a member. docs/design/one-server.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/status.h"

namespace borealis::storage_client {

class Members;

// The numbers are part of the protocol between writers.
enum class PeerTopic : uint8_t {
  kPidSlot = 1,
  kSessions = 2,
  kSignal = 3,
  kStatements = 4,
  kResetStatements = 5,
  kExportedSnapshot = 6,
  kIndexBuilds = 7,
  kSlotUsers = 8,
  kClients = 9,
  kLocks = 16,
  kConflicts = 17,
  kThroughput = 18,
  kHotKeys = 19,
  kRelationUsage = 20,
  kDatabaseUsage = 21,
  kResetUsage = 22,
  kSessionDetails = 23,
};

// Owned by the storage client. Loop thread only.
class Peers {
 public:
  // Runs on the loop and must not block. It may get a question twice.
  using Handler = std::function<Bytes(ByteView question)>;

  explicit Peers(Members* members) : members_(members) {}

  // Sets who answers a topic for this writer. Without a handler the answer is empty.
  void Handle(PeerTopic topic, Handler handler);
  // Returns one answer for each writer, this one's first. A writer that does not answer within two
  // seconds is left out. Needs no quorum; if no member can be reached, all others are left out.
  Result<std::vector<Bytes>> Ask(PeerTopic topic, ByteView question);

  // ---- for the storage client
  void OnUp(MemberId member);
  void OnRequest(MemberId from, ByteView payload);

 private:
  Bytes Answer(ByteView body) const;

  Members* const members_;
  std::map<PeerTopic, Handler> handlers_;
};

}  // namespace borealis::storage_client
