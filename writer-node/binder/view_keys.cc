#include "writer-node/binder/view_keys.h"

#include <algorithm>
#include <set>

#include "writer-node/binder/guard.h"
#include "writer-node/binder/views.h"

namespace borealis::binder {
namespace {

using Addresses = std::set<sql::ObjectAddress>;

void CollectGroupingKeys(const Query* query, Addresses* found);

void CollectGroupingKeys(const Query& query, const From& from, Addresses* found) {
  if (from.kind == FromKind::kJoin) {
    CollectGroupingKeys(query, *from.left, found);
    CollectGroupingKeys(query, *from.right, found);
  }
  if (from.view == nullptr) CollectGroupingKeys(from.query.get(), found);
  if (from.table == nullptr) return;
  for (const GroupKey& key : query.group_by) {
    if (!key.dependent ||
        std::ranges::count(from.columns, static_cast<int>(key.expr->slot), &BoundColumn::id) == 0) {
      continue;
    }
    if (const auto* constraint = from.table->ConstraintOf(from.table->primary.id)) {
      found->insert({sql::ObjectClass::kConstraint, constraint->oid});
    }
  }
}

void CollectGroupingKeys(const Query* query, Addresses* found) {
  if (query == nullptr) return;
  for (const FromPtr& from : query->from) CollectGroupingKeys(*query, *from, found);
  CollectGroupingKeys(query->left.get(), found);
  CollectGroupingKeys(query->right.get(), found);
}

}  // namespace

sql::SqlResult<std::vector<sql::ObjectAddress>> GroupingConstraints(
    const catalog::SnapshotPtr& catalog, const catalog::TableDescriptor& view) {
  BindOptions options;
  options.catalog = catalog;
  return Guard<std::vector<sql::ObjectAddress>>(options, [&] {
    Binder binder(options);
    binder.defining_view_ = true;  // it may read materialized views that are not populated
    Addresses found;
    CollectGroupingKeys(ExpandView(binder, view).get(), &found);
    for (const Subquery& subquery : binder.out_->subqueries) {
      CollectGroupingKeys(subquery.query.get(), &found);
    }
    for (const auto& table : binder.out_->ctes) CollectGroupingKeys(table->query.get(), &found);
    return std::vector<sql::ObjectAddress>(found.begin(), found.end());
  });
}

}  // namespace borealis::binder
