// One TCP connection to a port of a pod, through the API server's portforward subresource.
//
// It is a WebSocket (RFC 6455) with the subprotocol v4.channel.k8s.io. The first byte of each
// message names a channel: 0 for data, 1 for an error text. The server begins each channel with the
// port number in two bytes (k8s.io/kubelet, pkg/cri/streaming/portforward/websocket.go).
#pragma once

#include <array>
#include <memory>
#include <string>
#include <string_view>

#include "common/base/status.h"
#include "common/env/clock.h"

namespace borealis::plugin {

// The connection under a tunnel. No call blocks.
class RawConnection {
 public:
  virtual ~RawConnection() = default;
  virtual int descriptor() const = 0;
  // Returns how many bytes were taken. After 0 the same buffer must be offered again, as TLS
  // requires.
  virtual Result<size_t> Write(std::string_view data) = 0;
  // Appends some of what has arrived and returns how much. The end of the stream is kUnavailable.
  virtual Result<size_t> Read(std::string* out) = 0;
};

// Not thread-safe. Only Wait() blocks.
class Tunnel {
 public:
  // `received` holds what followed the HTTP upgrade on the connection.
  Tunnel(std::unique_ptr<RawConnection> connection, std::string received);

  // These queue a message, which Flush() sends.
  void Send(std::string_view data);
  void Ping();
  void Close();

  // Writes as much of the queue as the connection takes.
  Status Flush();
  bool flushed() const { return sending_.empty() && queued_.empty(); }

  // Appends data from the pod. If it appends nothing, nothing more has arrived. Fails with
  // kUnavailable when the connection breaks or the pod's port cannot be reached.
  Status Receive(std::string* out);
  // Returns whether the server has closed the tunnel in an orderly way.
  bool ended() const { return ended_; }

  // Waits until Receive() or Flush() can go on, or until `timeout`.
  void Wait(env::Duration timeout) const;
  int descriptor() const { return connection_->descriptor(); }

 private:
  void Queue(uint8_t opcode, std::string_view payload);
  Status TakeFrames(std::string* out);
  Status TakeData(bool first, std::string_view payload, std::string* out);

  std::unique_ptr<RawConnection> connection_;
  std::string received_;  // not yet a whole frame
  std::string sending_;   // does not move until all of it is written
  size_t sent_ = 0;
  std::string queued_;
  int channel_ = -1;  // of the current message; -1 until its first byte
  std::array<size_t, 2> port_bytes_left_ = {2, 2};
  std::string error_;
  bool ended_ = false;
};

}  // namespace borealis::plugin
