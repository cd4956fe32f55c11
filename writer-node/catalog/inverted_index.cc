#include "writer-node/catalog/inverted_index.h"

namespace borealis::catalog {
namespace {

constexpr ByteView kEndOfTerm("\x00\x01", 2);

}  // namespace

sql::TermSource TermSourceOf(const TableDescriptor& table, const IndexColumn& column) {
  return {table.KeyType(column), column.opclass};
}

std::vector<IndexEntry> InvertedEntries(const TableCodec& codec, const IndexDescriptor& index,
                                        const sql::Row& values, const sql::Datum* row) {
  Bytes row_columns;
  codec.primary().AppendColumns(row, &row_columns);
  const ByteView prefix = codec.index(index.id).prefix();
  std::vector<IndexEntry> entries;
  for (size_t i = 0; i < values.size(); ++i) {
    for (const Bytes& term :
         sql::TermsOf(TermSourceOf(codec.table(), index.columns[i]), values[i])) {
      entries.emplace_back().key = TermPrefix(prefix, i, term, true) + row_columns;
    }
  }
  return entries;
}

Bytes TermPrefix(ByteView index_prefix, size_t column, ByteView term, bool whole) {
  Bytes key(index_prefix);
  PutU8(&key, static_cast<uint8_t>(column));
  for (const char byte : term) {
    key += byte;
    if (byte == '\0') key += '\xff';
  }
  if (whole) key += kEndOfTerm;
  return key;
}

ByteView RowOfInvertedEntry(ByteView key) {
  const ByteView suffix = wire::KeySuffix(key);
  const size_t end = suffix.find(kEndOfTerm, 1);
  return end == ByteView::npos ? ByteView() : suffix.substr(end + kEndOfTerm.size());
}

}  // namespace borealis::catalog
