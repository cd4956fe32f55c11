// Converts text between the client's encoding and UTF-8.
#pragma once

#include <string>
#include <string_view>

#include "common/sql/io.h"
#include "common/sql/text/encoding.h"
#include "writer-node/pgwire/messages.h"

namespace borealis::session {

// Returns `bytes` itself if it needs no conversion, else a view of `buffer`. 22021, 22P05.
sql::SqlResult<std::string_view> FromClient(const sql::Encoding& encoding, std::string_view bytes,
                                            std::string* buffer);
// Converts a name or a message, which must get through: what the encoding lacks becomes '?'.
std::string ToClientLossy(const sql::Encoding& encoding, std::string_view text);
pgwire::ErrorFields ToClient(const sql::Encoding& encoding, pgwire::ErrorFields fields);

// Reads the value of a parameter, which is not null.
sql::SqlResult<sql::Datum> ReadClientValue(const sql::Encoding& encoding, const sql::Type& type,
                                           pgwire::Format format, std::string_view bytes,
                                           const sql::IoContext& io);
// Appends the value of a column, which is not null.
sql::SqlStatus AppendClientValue(const sql::Encoding& encoding, const sql::Type& type,
                                 pgwire::Format format, const sql::Datum& value,
                                 const sql::IoContext& io, std::string* out);

}  // namespace borealis::session
