// Encodes accepted requests for the applied stream, each once for all subscribers that get it in
// one turn of the loop.
#pragma once

#include <vector>

#include "common/wire/messages.h"
#include "storage-node/apply/state_machine.h"

namespace borealis::service {

class StreamEncoder {
 public:
  // Appends the request as the subscriber `origin` gets it: its own come without accesses.
  void Append(const apply::AcceptedRequest& accepted, Incarnation origin, Bytes* out);

 private:
  struct Place {
    size_t offset = 0;
    size_t size = 0;  // 0: not encoded yet
  };
  void Encode(const apply::AcceptedRequest& accepted, bool own, Bytes* out);

  Version first_;
  std::vector<Place> places_;  // in `encoded_`, of the versions from `first_` on
  Bytes encoded_;
  wire::StreamRequest scratch_;
};

}  // namespace borealis::service
