// Defines the digests, password hashes and random values of the extensions pgcrypto and uuid-ossp.
#include <crypt.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <algorithm>
#include <cstdlib>
#include <memory>

#include "common/base/work_context.h"
#include "common/sql/functions_internal.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql {
namespace {

// A password hash cannot be interrupted, so its cost is bounded: bcrypt takes about a second at 14.
constexpr int kBcryptCostMax = 14;

SqlStatus CryptoError(const std::string& message) {
  return {"39000", message};
}

SqlResult<std::string> SecureRandomBytes(size_t count) {
  std::string bytes(count, '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(count)) == 1) {
    return bytes;
  }
  return CryptoError("could not generate random bytes");
}

// Returns the HMAC if there is a key, else the digest.
SqlResult<std::string> HashWith(std::string_view algorithm, std::string_view data,
                                const Datum* key) {
  const EVP_MD* md = EVP_get_digestbyname(ascii::Lower(algorithm).c_str());
  unsigned char hash[EVP_MAX_MD_SIZE];
  unsigned int size = 0;
  const auto* bytes = reinterpret_cast<const unsigned char*>(data.data());
  if (md != nullptr && key != nullptr) {
    const std::string_view secret = key->string_value();
    HMAC(md, secret.data(), static_cast<int>(secret.size()), bytes, data.size(), hash, &size);
  } else if (md != nullptr) {
    EVP_Digest(bytes, data.size(), hash, &size, md, nullptr);
  }
  if (size > 0) return std::string(reinterpret_cast<const char*>(hash), size);
  return SqlStatus("22023",
                   "Cannot use \"" + std::string(algorithm) + "\": No such hash algorithm");
}

SqlStatus DigestOrHmac(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(
      const std::string hash,
      HashWith(a[n - 1].string_value(), a[0].string_value(), n > 2 ? &a[1] : nullptr));
  *out = Datum::String(hash);
  return {};
}

SqlStatus HashPassword(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::string password(a[0].string_value()), salt(a[1].string_value());
  const bool bcrypt = salt.starts_with("$2") && salt.size() > 6;
  if (bcrypt && std::strtol(salt.c_str() + 4, nullptr, 10) > kBcryptCostMax) {
    return {"54000", "the cost of a bf hash must be at most " + std::to_string(kBcryptCostMax)};
  }
  // The library knows further methods, whose cost the salt could set at will.
  const bool known = bcrypt || salt.starts_with("$1$") || !salt.starts_with('$');
  SpendWork(WorkWatch::kLoopCostMax + 1);  // moves it to a side thread
  const auto state = std::make_unique<crypt_data>();
  const char* hash = known ? crypt_rn(password.substr(0, bcrypt ? 72 : std::string::npos).c_str(),
                                      salt.c_str(), state.get(), sizeof(crypt_data))
                           : nullptr;
  if (hash == nullptr) return {"22023", "invalid salt"};
  *out = Datum::String(hash);
  return {};
}

SqlStatus GenerateSalt(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::string method = ascii::Lower(a[0].string_value());
  const char* prefix = method == "bf"     ? "$2a$"
                       : method == "md5"  ? "$1$"
                       : method == "xdes" ? "_"
                                          : "";
  if (*prefix == '\0' && method != "des") return {"22023", "gen_salt: Unknown salt algorithm"};
  int64_t rounds = n > 1 ? a[1].int_value() : 0;
  if (method == "md5" || method == "des") rounds = 0;
  if (method == "bf" && rounds == 0) rounds = 6;
  SQL_ASSIGN_OR_RETURN(const std::string random, SecureRandomBytes(16));
  char salt[CRYPT_GENSALT_OUTPUT_SIZE];
  if (rounds < 0 || crypt_gensalt_rn(prefix, static_cast<uint64_t>(rounds), random.data(), 16, salt,
                                     sizeof(salt)) == nullptr) {
    return {"22023", "gen_salt: Incorrect number of rounds"};
  }
  *out = Datum::String(salt);
  return {};
}

// Sets the version and the variant of RFC 4122.
Datum StampUuid(std::string bytes, int version) {
  bytes.resize(16);
  bytes[6] = static_cast<char>((bytes[6] & 0x0f) | version << 4);
  bytes[8] = static_cast<char>((bytes[8] & 0x3f) | 0x80);
  return Datum::String(bytes);
}

SqlStatus RandomUuid(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(std::string bytes, SecureRandomBytes(16));
  *out = StampUuid(std::move(bytes), 4);
  return {};
}

template <int kVersion>
SqlStatus NameBasedUuid(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::string name = std::string(a[0].string_value()).append(a[1].string_value());
  SQL_ASSIGN_OR_RETURN(std::string hash, HashWith(kVersion == 3 ? "md5" : "sha1", name, nullptr));
  *out = StampUuid(std::move(hash), kVersion);
  return {};
}

// Writers share no clock sequence and have no stable address, so both are random.
SqlStatus TimeBasedUuid(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  const int64_t micros = session->ClockTimestamp() - DaysFromCivil(1582, 10, 15) * kMicrosPerDay;
  const auto ticks = static_cast<uint64_t>(micros) * 10;
  std::string bytes;
  PutU64BE(&bytes, ticks << 32 | (ticks >> 32 & 0xffff) << 16 | ticks >> 48);
  SQL_ASSIGN_OR_RETURN(const std::string random, SecureRandomBytes(8));
  bytes += random;
  bytes[10] |= 3;  // a local multicast address
  *out = StampUuid(std::move(bytes), 1);
  return {};
}

// The name spaces of RFC 4122 differ in one digit.
template <char kDigit>
SqlStatus UuidNameSpace(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::string text = std::string("6ba7b81") + kDigit + "-9dad-11d1-80b4-00c04fd430c8";
  SQL_ASSIGN_OR_RETURN(*out, TextInput({oid::kUuid}, text));
  return {};
}

}  // namespace

void RegisterPgcryptoFunctions(RegistryBuilder* b) {
  using namespace oid;
  for (const TypeOid data : {kText, kBytea}) {
    b->Add("pgcrypto.digest", {data, kText}, kBytea, DigestOrHmac);
    b->Add("pgcrypto.hmac", {data, data, kText}, kBytea, DigestOrHmac);
  }
  b->Add("pgcrypto.crypt", {kText, kText}, kText, HashPassword);
  b->Volatile("pgcrypto.gen_salt", {kText}, kText, GenerateSalt);
  b->Volatile("pgcrypto.gen_salt", {kText, kInt4}, kText, GenerateSalt);
  b->Volatile("pgcrypto.gen_random_uuid", {}, kUuid, RandomUuid);
  b->Volatile(
      "pgcrypto.gen_random_bytes", {kInt4}, kBytea, SQL_BODY {
        if (a[0].int_value() < 1 || a[0].int_value() > 1024)
          return CryptoError("Length not in range");
        SQL_ASSIGN_OR_RETURN(const std::string bytes,
                             SecureRandomBytes(static_cast<size_t>(a[0].int_value())));
        *out = Datum::String(bytes);
        return {};
      });
}

void RegisterUuidOsspFunctions(RegistryBuilder* b) {
  using namespace oid;
  b->Volatile("uuid-ossp.uuid_generate_v1", {}, kUuid, TimeBasedUuid);
  b->Volatile("uuid-ossp.uuid_generate_v1mc", {}, kUuid, TimeBasedUuid);
  b->Add("uuid-ossp.uuid_generate_v3", {kUuid, kText}, kUuid, NameBasedUuid<3>);
  b->Volatile("uuid-ossp.uuid_generate_v4", {}, kUuid, RandomUuid);
  b->Add("uuid-ossp.uuid_generate_v5", {kUuid, kText}, kUuid, NameBasedUuid<5>);
  b->Add("uuid-ossp.uuid_ns_dns", {}, kUuid, UuidNameSpace<'0'>);
  b->Add("uuid-ossp.uuid_ns_url", {}, kUuid, UuidNameSpace<'1'>);
  b->Add("uuid-ossp.uuid_ns_oid", {}, kUuid, UuidNameSpace<'2'>);
  b->Add("uuid-ossp.uuid_ns_x500", {}, kUuid, UuidNameSpace<'4'>);
  b->Add(
      "uuid-ossp.uuid_nil", {}, kUuid, SQL_BODY {
        *out = Datum::String(std::string(16, '\0'));
        return {};
      });
}

}  // namespace borealis::sql
