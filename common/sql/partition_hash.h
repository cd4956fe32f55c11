// Hashes the keys of tables that are partitioned by hash.
#pragma once

#include <cstdint>
#include <span>

#include "common/sql/datum.h"
#include "common/sql/types.h"

namespace borealis::sql {

// Returns the number whose remainder chooses the partition. Stored rows depend on it, so it must
// never change. It is PostgreSQL's value for integers, floats, numeric, boolean, strings, bytea,
// uuid, dates, times and intervals, and for arrays and rows of those. Requires IsKeyType().
uint64_t PartitionHash(std::span<const Type> types, std::span<const Datum> key);

}  // namespace borealis::sql
