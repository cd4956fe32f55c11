// Tells which certificate a SQL client has shown, and what its handshake has agreed on.
#pragma once

#include <optional>
#include <string>

#include "common/env/net.h"

namespace borealis::tls {

// Returns the common name of the client's certificate, which the handshake has verified against the
// CA for clients. The name is empty unless the certificate has exactly one. Returns none for a
// plain stream, and for a client that has shown no certificate. Defined in tls_stream.cc.
std::optional<std::string> ClientCertificateName(env::Stream& stream);

struct Handshake {
  std::string version;
  std::string cipher;
  int cipher_bits = 0;
  // These are empty without a verified certificate.
  std::string subject;
  std::string serial;  // decimal
  std::string issuer;
};
// Returns an empty one for a plain stream.
Handshake HandshakeOf(env::Stream& stream);

}  // namespace borealis::tls
