// Accepts connections and takes each as far as its startup packet: through TLS, or to the end of a
// cancel request. Loop thread only.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "common/env/net.h"
#include "common/obs/log.h"
#include "common/tls/credentials.h"
#include "proxy/pool/pool.h"

namespace borealis::proxy {

struct EntranceOptions {
  std::shared_ptr<const tls::Credentials> tls;  // null: SSLRequest is answered 'N'
  bool tls_required = false;
  size_t connections_max = 0;  // here and in the pool together
};

class Entrance {
 public:
  // Borrows the network and the pool.
  Entrance(env::Network& network, Pool* pool, EntranceOptions options, obs::Logger logger);
  ~Entrance();
  Entrance(const Entrance&) = delete;
  Entrance& operator=(const Entrance&) = delete;

  // The error names the address.
  Status Listen(const std::string& address, bool read_only);
  void StopListening() { listeners_.clear(); }

 private:
  class Greeting;

  void Accept(std::unique_ptr<env::Stream> stream, bool read_only);
  // Returns the hash of the certificate for SCRAM's channel binding; empty if it has none.
  const Bytes& BindingOf(const tls::Material& material);

  env::Network& network_;
  Pool& pool_;
  const EntranceOptions options_;
  const obs::Logger logger_;
  std::vector<std::unique_ptr<env::Listener>> listeners_;
  std::list<std::shared_ptr<Greeting>> greetings_;  // oldest first; callbacks hold them weakly
  uint64_t binding_generation_ = 0;
  Bytes binding_;
};

}  // namespace borealis::proxy
