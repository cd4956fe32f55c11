// The entries of inverted indexes, which serve the methods gin, gist and spgist.
//
//   key = prefix(index), u8 column, term, 00 01, the primary key's columns     value empty
//
// A zero byte in the term is written 00 FF. So the entries of a term lie together, in the order of
// the rows, and two transactions that change different rows never write the same entry.
#pragma once

#include <vector>

#include "common/sql/search/terms.h"
#include "writer-node/catalog/row_keys.h"

namespace borealis::catalog {

sql::TermSource TermSourceOf(const TableDescriptor& table, const IndexColumn& column);

// Returns the entries, sorted, of a row whose index columns have these values.
std::vector<IndexEntry> InvertedEntries(const TableCodec& codec, const IndexDescriptor& index,
                                        const sql::Row& values, const sql::Datum* row);

// Returns what the keys of a term's entries begin with, or without `whole` those of all terms that
// begin with `term`.
Bytes TermPrefix(ByteView index_prefix, size_t column, ByteView term, bool whole);
// Returns the primary key's columns from the key of an entry.
ByteView RowOfInvertedEntry(ByteView key);

}  // namespace borealis::catalog
