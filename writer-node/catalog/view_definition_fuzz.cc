// Checks that a stored view definition survives a round trip, and that its offsets are safe to use.
#include "common/base/check.h"
#include "common/testing/fuzz/fuzz.h"
#include "writer-node/catalog/view_definition.h"

namespace borealis::testing {

void FuzzOne(ByteView input) {
  const auto decoded = catalog::DecodeViewDefinition(input);
  if (!decoded) return;
  const std::string once = catalog::EncodeViewDefinition(*decoded);
  const auto again = catalog::DecodeViewDefinition(once);
  BOREALIS_CHECK(again && catalog::EncodeViewDefinition(*again) == once);
  catalog::ViewQueryText(input, catalog::CatalogSnapshot(), {"renamed"});
}

std::vector<Bytes> FuzzSeeds() {
  catalog::PinnedQuery view;
  view.sql = "SELECT a::mood FROM t";
  view.search_path = {"public"};
  view.output_names = {"a"};
  view.relations.push_back({20, 16400, false, "t", {{ColumnId(1), "a", true}}});
  view.types.push_back({10, 16401});
  return {catalog::EncodeViewDefinition(view)};
}

}  // namespace borealis::testing
