// Reads and writes Secrets. The operator caches only those with specs::kWatchedLabel.
#pragma once

#include <string>
#include <vector>

#include "operator/reconcile/controller.h"
#include "operator/specs/secrets.h"

namespace borealis::reconcile {

// Returns the watch that keeps the cache; a change reconciles the object that `owner_label` names.
Watched WatchedSecrets(const std::string& owner_label);

// Returns the Secret, or null if the API server has none.
Result<Json> ReadSecret(const Context& context, const std::string& ns, const std::string& name);
// Does the same for a Secret of the user's, and labels it so that its changes are seen at once.
Result<Json> ReadGivenSecret(const Context& context, const std::string& ns,
                             const std::string& name);
// Returns the decoded entries; none for null.
specs::SecretData DataOf(const Json& secret);
// Returns the entry, or "".
std::string EntryOf(const specs::SecretData& data, const std::string& key);

struct WantedSecret {
  Json metadata;
  std::string type;  // counts at creation only
  specs::SecretData data;
  std::vector<std::string> removed = {};  // other keys than these and those of `data` stay
};
// Creates the Secret if `present` is null, or patches what differs. Returns it as it is afterwards.
// Fails with kConflict if it has changed since `present` was read.
Result<Json> WriteSecret(const Context& context, const Json& present, const WantedSecret& wanted);
Status AnnotateSecret(const Context& context, const Json& secret, const std::string& key,
                      const std::string& value);

// Returns a connection Secret for the login.
WantedSecret ConnectionSecret(const Context& context, const api::Cluster& cluster, Json metadata,
                              const specs::Login& login);

std::string NewPassword(env::Random& random);
// Returns the password under that key without a final line break, as the writers read it. Returns
// "" if there is none that a client could send.
std::string PasswordIn(const Json& secret, const std::string& key = "password");
// Reads the password that a passwordSecretRef names. kNotFound says what is missing.
Result<std::string> ReadGivenPassword(const Context& context, const std::string& ns,
                                      const Json& reference);

}  // namespace borealis::reconcile
