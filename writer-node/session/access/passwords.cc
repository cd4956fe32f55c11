#include "writer-node/session/access/passwords.h"

#include "common/sql/text/unicode.h"
#include "writer-node/pgwire/scram.h"

namespace borealis::session {
namespace {

std::string PreparedPassword(std::string_view password) {
  return sql::SaslPrep(password).value_or(std::string(password));
}

}  // namespace

Result<std::string> MakePasswordVerifier(std::string_view password, env::Random& random) {
  ASSIGN_OR_RETURN(const pgwire::ScramVerifier verifier,
                   pgwire::MakeScramVerifier(PreparedPassword(password),
                                             random.FillBytes(pgwire::kScramSaltBytes)));
  return verifier.ToString();
}

bool PasswordMatches(std::string_view verifier, std::string_view password) {
  const Result<pgwire::ScramVerifier> parsed = pgwire::ScramVerifier::Parse(verifier);
  return parsed.ok() && pgwire::VerifierMatchesPassword(*parsed, PreparedPassword(password));
}

}  // namespace borealis::session
