// What one subscriber has asked for, and how it wants values.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "common/sql/datum.h"
#include "common/sql/error.h"
#include "common/sql/session_context.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::replication {

struct Subscription {
  // The subscriber's database. Row filters use only built-in objects, so any version will do.
  catalog::SnapshotPtr catalog;
  // A publication counts if it had one of these names when the change was made, or has one today.
  std::set<std::string> publication_names;
  std::set<catalog::Oid> publication_oids;
  bool binary = false;

  sql::SessionContext* session = nullptr;  // evaluates row filters; may be null
  // Appends a value that is not null, in the client's encoding and formats.
  std::function<sql::SqlStatus(const sql::Type&, bool binary, const sql::Datum&, Bytes*)>
      append_value;
  // Converts a name to the client's encoding.
  std::function<std::string(std::string_view)> client_name;

  // A planted bug for tests: the row change with this number, from 1, is left out.
  int64_t skipped_change = 0;
};

}  // namespace borealis::replication
