// The steps by which a running cluster switches TLS on or off, one program at a time.
#pragma once

#include <cstdint>

namespace borealis::tls {

// A program can exchange frames with those in its own mode and in a neighbouring one. A program
// without a certificate is the other neighbour of kAccept.
enum class Mode : uint8_t {
  kAccept,   // accepts both kinds of connection, dials without TLS
  kDial,     // accepts both, dials with TLS
  kRequire,  // TLS only
};

}  // namespace borealis::tls
