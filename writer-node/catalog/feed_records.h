// The records of the change feed (docs/formats/feed.md). A transaction describes each table before
// it changes it, so a reader needs no catalog of that time: it may be behind the horizon.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/status.h"
#include "writer-node/catalog/access_descriptors.h"

namespace borealis::catalog {

struct FeedColumn {
  std::string name = {};
  Oid type = 0;  // as declared
  int32_t typmod = -1;
  Oid collation = 0;
  // The built-in type of the recorded values: the type itself, or the base of a domain. Values of
  // other user-defined types are recorded as their text, with 0 here.
  Oid value_type = 0;
  // The name of the type under all domains, unless clients know `type` by its OID.
  std::string type_schema = {};
  std::string type_name = {};
  bool identity = false;   // part of the replica identity
  bool generated = false;  // row filters may read it, but it is not sent
  friend bool operator==(const FeedColumn&, const FeedColumn&) = default;
};

// What one publication makes of a table's changes.
struct FeedRoute {
  Oid publication = 0;
  std::string publication_name = {};
  uint32_t actions = 0;
  // The partitioned table under whose name they are sent, and how far above the table it is. All
  // are empty for the table itself.
  uint32_t level = 0;
  Oid root = 0;
  std::string root_schema = {};
  std::string root_name = {};
  std::string filter_sql = {};
  std::vector<uint32_t> columns = {};  // ascending positions; empty: all
  friend bool operator==(const FeedRoute&, const FeedRoute&) = default;
};

struct FeedRelation {
  std::string schema = {};
  std::string name = {};
  char replica_identity = 'd';
  std::vector<FeedColumn> columns = {};
  std::vector<FeedRoute> routes = {};
};

Bytes EncodeFeedRelation(const FeedRelation& relation);
Result<FeedRelation> DecodeFeedRelation(ByteView bytes);

// The bits of a TRUNCATE's options, as in pgoutput.
inline constexpr uint32_t kTruncateCascade = 1, kTruncateRestartIdentity = 2;

// Rows are encoded by common/sql/row.h, with 1 + position as the id of a column. Both are borrowed.
struct FeedRecord {
  enum class Kind : char {
    kRelation = 'R',  // `after` is a FeedRelation
    kInsert = 'I',
    kUpdate = 'U',  // `before` is empty if the key stays
    kDelete = 'D',
    kTruncate = 'T',  // `table` holds the options, and `after` a u32 OID for each table
  };
  Kind kind = Kind::kInsert;
  Oid table = 0;
  ByteView before = {};  // the columns of the replica identity
  ByteView after = {};
};

void AppendFeedRecord(const FeedRecord& record, Bytes* out);
Result<FeedRecord> DecodeFeedRecord(ByteReader* in);

}  // namespace borealis::catalog
