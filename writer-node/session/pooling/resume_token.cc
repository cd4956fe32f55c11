#include "writer-node/session/pooling/resume_token.h"

#include "writer-node/pgwire/scram.h"
#include "writer-node/session/peer_codec.h"

namespace borealis::session {
namespace {

// The same secret makes the salts that anybody is shown for a user name of their choice. No name
// contains a zero byte, so none of those is this key.
Bytes TokenKey(ByteView cluster_secret, ByteView verifier) {
  return pgwire::Sign(cluster_secret, Bytes(1, '\0') + "resume token" + Bytes(verifier));
}

Bytes TokenMessage(ByteView contents, const TokenBearer& bearer) {
  Bytes message;
  PackRecord(&message, bearer);
  return message.append(contents);
}

}  // namespace

Bytes SignToken(const TokenContents& contents, const TokenBearer& bearer, ByteView cluster_secret,
                ByteView verifier) {
  Bytes token;
  PackRecord(&token, contents);
  return token + pgwire::Sign(TokenKey(cluster_secret, verifier), TokenMessage(token, bearer));
}

Result<TokenContents> VerifyToken(ByteView token, const TokenBearer& bearer,
                                  ByteView cluster_secret,
                                  const catalog::CatalogSnapshot& catalog) {
  const Status invalid(Code::kUnauthenticated, "the token is not valid");
  if (token.size() < pgwire::kScramKeyBytes) return invalid;
  const ByteView body = token.substr(0, token.size() - pgwire::kScramKeyBytes);
  std::optional<TokenContents> contents = UnpackQuestion<TokenContents>(body);
  const catalog::RolePtr role = contents ? catalog.FindRoleByOid(contents->role) : nullptr;
  if (role == nullptr) return invalid;
  const auto is_signed_with = [&](ByteView verifier) {
    return !verifier.empty() &&
           pgwire::HasSignature(TokenKey(cluster_secret, verifier), TokenMessage(body, bearer),
                                token.substr(body.size()));
  };
  contents->by_certificate = !is_signed_with(role->scram_verifier);
  if (contents->by_certificate && !is_signed_with(kCertificateVerifier)) return invalid;
  return *std::move(contents);
}

}  // namespace borealis::session
