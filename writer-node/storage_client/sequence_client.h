// Talks to the leader's dispenser of sequence values. docs/design/sequences.md.
#pragma once

#include "common/wire/sequences.h"

namespace borealis::storage_client {

class Members;

// Owned by the storage client. Calls block the fiber.
class SequenceClient {
 public:
  explicit SequenceClient(Members* members) : members_(members) {}

  // Sends a request that may be repeated, until a leader answers. kUnavailable.
  Result<wire::SequenceReply> Ask(const wire::SequenceRequest& request);
  // Sends kDeposit or kGiveBack exactly once, because a repeated one could put values into
  // circulation twice. If it is lost, they are a gap.
  void Tell(const wire::SequenceRequest& request);

 private:
  Members* const members_;
};

}  // namespace borealis::storage_client
