// The token by which a proxy resumes a session on any writer, without the client's password.
//
// It holds who the session is and its settings, followed by an HMAC-SHA-256. The key is derived
// from the cluster's login secret and the role's SCRAM verifier, so a new password voids the token.
// The signature also covers who may present it, which the token itself does not contain.
#pragma once

#include <string>
#include <tuple>

#include "common/base/bytes.h"
#include "common/base/status.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::session {

struct TokenContents {
  catalog::Oid role = 0;  // the one that logged in
  catalog::Oid database = 0;
  std::string default_role;     // of RESET ROLE
  Bytes settings;               // of Settings::Export
  bool by_certificate = false;  // not stored: VerifyToken tells it by the signature
  static auto Fields(auto& r) { return std::tie(r.role, r.database, r.default_role, r.settings); }
};

struct TokenBearer {
  std::string proxy;  // the name in its certificate
  Bytes client_id;
  std::string user;  // as the client gave it
  static auto Fields(auto& r) { return std::tie(r.proxy, r.client_id, r.user); }
};

// Takes the place of the verifier for a client that has logged in by its certificate.
inline constexpr ByteView kCertificateVerifier = "certificate";

Bytes SignToken(const TokenContents& contents, const TokenBearer& bearer, ByteView cluster_secret,
                ByteView verifier);
// Fails with kUnauthenticated unless the token was signed for this bearer, and with the verifier
// that its role has in `catalog` or with kCertificateVerifier.
Result<TokenContents> VerifyToken(ByteView token, const TokenBearer& bearer,
                                  ByteView cluster_secret, const catalog::CatalogSnapshot& catalog);

}  // namespace borealis::session
