// TCP sockets without an event loop, for tools that relay between a socket and a library with a
// descriptor of its own. Servers use net.h.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string>
#include <string_view>

#include "common/base/status.h"
#include "common/env/clock.h"

namespace borealis::env {

struct Interest {
  int descriptor = -1;
  bool read = false;
  bool write = false;
};

// Waits until one of the descriptors is ready, until a signal arrives, or until `timeout`.
void WaitForDescriptors(std::initializer_list<Interest> interests, Duration timeout);

// A connected socket whose calls do not block. Not thread-safe. Closed by destruction.
class PolledSocket {
 public:
  explicit PolledSocket(int descriptor) : descriptor_(descriptor) {}
  ~PolledSocket();
  PolledSocket(const PolledSocket&) = delete;
  PolledSocket& operator=(const PolledSocket&) = delete;

  int descriptor() const { return descriptor_; }
  // Appends some of what has arrived and returns how much. The end of the stream is kUnavailable.
  Result<size_t> Read(std::string* out);
  // Returns how many bytes were taken.
  Result<size_t> Write(std::string_view data);

 private:
  const int descriptor_;
};

// Thread-safe.
class PolledListener {
 public:
  // Listens on the first address of `host`. Port 0 picks a free one. Fails with kAlreadyExists if
  // the port is in use.
  static Result<std::unique_ptr<PolledListener>> Listen(const std::string& host, uint16_t port);

  uint16_t port() const { return port_; }
  // Blocks until a client connects. Fails after Shutdown().
  Result<std::unique_ptr<PolledSocket>> Accept();
  void Shutdown();

 private:
  explicit PolledListener(int descriptor) : socket_(descriptor) {}

  PolledSocket socket_;
  uint16_t port_ = 0;
};

}  // namespace borealis::env
