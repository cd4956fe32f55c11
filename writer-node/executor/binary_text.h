// Converts the text within PostgreSQL's binary formats between the client's encoding and UTF-8.
// That includes the text in arrays, records, ranges, hstore, tsvector and tsquery.
#pragma once

#include "common/base/bytes.h"
#include "common/sql/io.h"
#include "common/sql/text/encoding.h"

namespace borealis::executor {

// Does what sql::BinaryInput() does, for text in `encoding`. 22021, 22P05.
sql::SqlResult<sql::Datum> ReadBinaryValue(const sql::Encoding& encoding, const sql::Type& type,
                                           ByteView bytes, const sql::IoContext& io);

// Does what sql::BinaryOutput() does, with text in `encoding`. 22P05.
sql::SqlStatus AppendBinaryValue(const sql::Encoding& encoding, const sql::Type& type,
                                 const sql::Datum& value, const sql::IoContext& io, Bytes* out);

}  // namespace borealis::executor
