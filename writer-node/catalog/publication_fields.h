// Assigns the tags under which the descriptors of publication_descriptors.h are stored (tagged.h).
// Only encoding.cc includes this.
#pragma once

#include "writer-node/catalog/publication_descriptors.h"

namespace borealis::catalog {

template <typename V>
void Fields(V& v, PublishedSchema*) {
  v(1, &PublishedSchema::oid);
  v(2, &PublishedSchema::schema);
}

template <typename V>
void Fields(V& v, PublicationDescriptor*) {
  v(1, &PublicationDescriptor::oid);
  v(2, &PublicationDescriptor::database);
  v(3, &PublicationDescriptor::name);
  v(4, &PublicationDescriptor::owner);
  v(5, &PublicationDescriptor::all_tables);
  v(6, &PublicationDescriptor::actions);
  v(7, &PublicationDescriptor::via_root);
  v(8, &PublicationDescriptor::schemas);
  v(9, &PublicationDescriptor::comment);
}

template <typename V>
void Fields(V& v, PublicationMember*) {
  v(1, &PublicationMember::oid);
  v(2, &PublicationMember::publication);
  v(3, &PublicationMember::filter_sql);
  v(4, &PublicationMember::columns);
}

}  // namespace borealis::catalog
