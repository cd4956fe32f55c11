// Tells which certificate a SQL client has shown.
#pragma once

#include <optional>
#include <string>

#include "common/env/net.h"

namespace borealis::tls {

// Returns the common name of the client's certificate, which the handshake has verified against the
// CA for clients. The name is empty unless the certificate has exactly one. Returns none for a
// plain stream, and for a client that has shown no certificate. Defined in tls_stream.cc.
std::optional<std::string> ClientCertificateName(env::Stream& stream);

}  // namespace borealis::tls
