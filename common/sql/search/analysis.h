// Turns documents into vectors.
#pragma once

#include <span>
#include <string_view>

#include "common/sql/datum.h"
#include "common/sql/search/configuration.h"

namespace borealis::sql {

// Returns the tsvector of a document that consists of these texts, one after the other.
SqlResult<Datum> TextsToTsVector(const TsConfiguration& config,
                                 std::span<const std::string_view> texts);

}  // namespace borealis::sql
