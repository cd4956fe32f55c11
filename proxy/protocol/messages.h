// The little of PostgreSQL's protocol 3.0 that the proxy reads or writes itself. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/bytes.h"

namespace borealis::proxy {

// A type byte and a big-endian length, which counts itself.
inline constexpr size_t kMessageHeaderBytes = 5;
// Returns the size of the whole message that `bytes` starts with. Requires its header.
inline size_t MessageSize(ByteView bytes) {
  return size_t{1} + GetU32BE(bytes.data() + 1);
}

// What stands in a connection's first packets in place of a protocol version.
inline constexpr uint32_t kCancelRequestCode = 80877102;
inline constexpr uint32_t kSslRequestCode = 80877103;
inline constexpr uint32_t kGssRequestCode = 80877104;
inline constexpr size_t kStartupPacketBytesMax = 10000;

// Returns the parameter `user` of a startup packet, or "".
std::string UserOfStartup(ByteView packet);
// Returns the value that it gives to borealis.affinity, or "".
std::string AffinityOfStartup(ByteView packet);

struct ClientError {
  std::string_view sqlstate;
  std::string message;
  std::string detail = {};
  std::string hint = {};
};
void AppendError(Bytes* out, const ClientError& error);
void AppendFatal(Bytes* out, const ClientError& error);
void AppendReadyForQuery(Bytes* out, char status);

}  // namespace borealis::proxy
