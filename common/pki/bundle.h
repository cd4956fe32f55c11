// Inspects PEM files with several certificates, for whoever decides when to renew them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/base/status.h"
#include "common/pki/issue.h"

namespace borealis::pki {

// Returns each certificate of the text in canonical PEM form, so that equal ones compare equal.
std::vector<std::string> SplitCertificates(const std::string& pem);

// These look at the first certificate of each text, and treat unreadable input as a mismatch.
bool IsSignedBy(const std::string& certificate_pem, const std::string& authority_pem);
bool IsAuthority(const std::string& certificate_pem);
bool KeyMatches(const KeyPair& pair);
std::vector<std::string> DnsNamesOf(const std::string& certificate_pem);

// Returns the SHA-256 hash in hexadecimal.
std::string Sha256Hex(std::string_view data);
// Returns the digest by which a program reports the certificate files that it has loaded.
std::string FilesDigest(const std::string& ca_pem, const std::string& certificate_pem);

}  // namespace borealis::pki
