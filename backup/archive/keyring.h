// The keys of an archive (docs/formats/archive.md).
#pragma once

#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/status.h"

namespace borealis::backup {

class Keyring {
 public:
  static constexpr size_t kIdBytes = 8;
  static constexpr size_t kKeyCharactersMin = 32;

  struct Key {
    Bytes id;      // all zero for "none"
    Bytes secret;  // empty for "none"
  };

  // Returns the keyring that neither encrypts nor reads encrypted objects.
  Keyring();
  // Parses a key file: one key a line. The first encrypts, and all of them decrypt. The line "none"
  // stands for no encryption; without it a plain object is refused, as anybody could have made it.
  static Result<Keyring> Parse(std::string_view text);

  const Key& current() const { return keys_.front(); }
  // Returns the key with that id, or kUnauthenticated.
  Result<const Key*> Find(ByteView id) const;

 private:
  std::vector<Key> keys_;
};

}  // namespace borealis::backup
