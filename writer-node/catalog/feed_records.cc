#include "writer-node/catalog/feed_records.h"

#include <algorithm>
#include <string_view>

#include "writer-node/catalog/tagged.h"

namespace borealis::catalog {

template <typename V>
void Fields(V& v, FeedColumn*) {
  v(1, &FeedColumn::name);
  v(2, &FeedColumn::type);
  v(3, &FeedColumn::typmod);
  v(4, &FeedColumn::collation);
  v(5, &FeedColumn::value_type);
  v(6, &FeedColumn::type_schema);
  v(7, &FeedColumn::type_name);
  v(8, &FeedColumn::identity);
  v(9, &FeedColumn::generated);
}

template <typename V>
void Fields(V& v, FeedRoute*) {
  v(1, &FeedRoute::publication);
  v(2, &FeedRoute::publication_name);
  v(3, &FeedRoute::actions);
  v(4, &FeedRoute::level);
  v(5, &FeedRoute::root);
  v(6, &FeedRoute::root_schema);
  v(7, &FeedRoute::root_name);
  v(8, &FeedRoute::filter_sql);
  v(9, &FeedRoute::columns);
}

template <typename V>
void Fields(V& v, FeedRelation*) {
  v(1, &FeedRelation::schema);
  v(2, &FeedRelation::name);
  v(3, &FeedRelation::replica_identity);
  v(4, &FeedRelation::columns);
  v(5, &FeedRelation::routes);
}

Bytes EncodeFeedRelation(const FeedRelation& relation) {
  return tagged::Encode(relation);
}

Result<FeedRelation> DecodeFeedRelation(ByteView bytes) {
  FeedRelation relation;
  bool ok = tagged::Decode(bytes, &relation);
  for (const FeedRoute& route : relation.routes) {
    ok = ok && std::ranges::all_of(route.columns, [&](uint32_t position) {
           return position < relation.columns.size();
         });
  }
  if (!ok) return Corruption("change feed: the description of a table is malformed");
  return relation;
}

void AppendFeedRecord(const FeedRecord& record, Bytes* out) {
  out->push_back(static_cast<char>(record.kind));
  PutVarint(out, record.table);
  tagged::PutSized(out, record.before);
  tagged::PutSized(out, record.after);
}

Result<FeedRecord> DecodeFeedRecord(ByteReader* in) {
  FeedRecord record;
  const auto kind = static_cast<char>(in->U8());
  record.kind = static_cast<FeedRecord::Kind>(kind);
  record.table = static_cast<Oid>(in->Varint());
  record.before = in->Take(in->Varint());
  record.after = in->Take(in->Varint());
  if (!in->ok() || std::string_view("RIUDT").find(kind) == std::string_view::npos) {
    return Corruption("change feed: a record is malformed");
  }
  return record;
}

}  // namespace borealis::catalog
