// Names the results of BindDdl() and BindCopy(), which binder.h still declares.
#pragma once

#include "writer-node/binder/bound.h"
#include "writer-node/catalog/ddl.h"

namespace borealis::catalog {
struct NewColumn;
}  // namespace borealis::catalog

namespace borealis::binder {

struct RelationRef;
struct BoundDrop;
struct AlterAddColumn;
struct BoundAlterTable;
struct BoundDdl;
struct BoundCopy;

}  // namespace borealis::binder
