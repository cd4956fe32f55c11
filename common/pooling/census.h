// How a writer learns which clients count against a CONNECTION LIMIT. It asks its proxies, and the
// other writers, and takes the union of the cancel keys that they answer with.
#pragma once

#include <cstdint>
#include <set>

#include "common/base/bytes.h"
#include "common/pooling/notes.h"

namespace borealis::pooling {

// Asks for the clients of one role, or for those of one database. The other OID is 0.
struct CensusQuestion {
  bool Covers(const Admission& client) const {
    return role != 0 ? client.role == role : client.database == database;
  }

  uint32_t role = 0;
  uint32_t database = 0;
};

inline Bytes EncodeCensusQuestion(const CensusQuestion& question) {
  Bytes out;
  PutU32(&out, question.role);
  PutU32(&out, question.database);
  return out;
}

inline CensusQuestion DecodeCensusQuestion(ByteView payload) {
  ByteReader in(payload);
  CensusQuestion question;
  question.role = in.U32();
  question.database = in.U32();
  return question;
}

// An answer is a u64 cancel key for each client.
inline void AddCensusAnswer(ByteView answer, std::set<uint64_t>* keys) {
  for (ByteReader in(answer); in.left() >= sizeof(uint64_t);) keys->insert(in.U64());
}

}  // namespace borealis::pooling
