// Reads the name by which a certificate logs in.
#pragma once

#include <string>

struct x509_st;  // OpenSSL's X509

namespace borealis::pki {

// Returns the subject's whole common name in UTF-8; empty if it has none, or several.
std::string CommonNameOf(x509_st* certificate);

}  // namespace borealis::pki
