#include "backup/archive/keyring.h"

#include <sstream>

#include "backup/object_store/sigv4.h"

namespace borealis::backup {

Keyring::Keyring() : keys_({{Bytes(kIdBytes, '\0'), ""}}) {}

Result<Keyring> Keyring::Parse(std::string_view text) {
  Keyring ring;
  const Key none = ring.current();
  ring.keys_.clear();
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    line.erase(line.find_last_not_of(" \t\r") + 1);
    if (line == "none") {
      ring.keys_.push_back(none);
    } else if (line.size() >= kKeyCharactersMin) {
      ring.keys_.push_back({HmacSha256(line, "borealis key id").substr(0, kIdBytes), line});
    } else if (!line.empty()) {
      return InvalidArgument("a key must have at least 32 characters; use openssl rand -hex 32");
    }
  }
  if (ring.keys_.empty()) return InvalidArgument("the key file is empty");
  return ring;
}

Result<const Keyring::Key*> Keyring::Find(ByteView id) const {
  for (const Key& key : keys_) {
    if (key.id == id) return &key;
  }
  if (id == Bytes(kIdBytes, '\0')) {
    return Status(Code::kUnauthenticated,
                  "it is not encrypted; to accept that, add the line \"none\" to the key file");
  }
  return Status(Code::kUnauthenticated,
                "wrong or missing key: it is encrypted with the key whose id is " + ToHex(id));
}

}  // namespace borealis::backup
