// The stored form of a view's query: its SQL text, and what each name in it meant when the view was
// defined. The binder parses the text again for each use, but finds relations and types by OID and
// columns by id. So neither the reader's search path, nor a rename, nor an added column changes the
// meaning of a view.
//
// Encoding: u8 format (1), then the fields in the order below; integers and counts are u32, and a
// string is its u32 length and its bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {

struct PinnedColumn {
  ColumnId id;
  std::string name;  // when the view was defined
  bool used = false;
};

// A table, view or sequence that the text names.
struct PinnedRelation {
  uint32_t offset = 0;  // of its name in the text
  Oid oid = 0;
  bool aliased = false;
  std::string name;
  std::vector<PinnedColumn> columns;  // all that it had; none of a sequence
};

// A user-defined type that the text names.
struct PinnedType {
  uint32_t offset = 0;
  Oid oid = 0;
};

struct PinnedQuery {
  std::string sql;
  std::vector<std::string> search_path;   // for names inside literals, and collations
  std::vector<std::string> output_names;  // as the query calls them
  std::vector<PinnedRelation> relations;
  std::vector<PinnedType> types;
};

std::string EncodeViewDefinition(const PinnedQuery& definition);
// Returns nothing if the bytes are damaged or of a newer format.
std::optional<PinnedQuery> DecodeViewDefinition(std::string_view bytes);

// Returns the query of a CREATE VIEW statement as a part of `text`: what follows the first AS after
// `name_offset`, without a trailing WITH ... CHECK OPTION or WITH [NO] DATA.
std::string_view FindViewQuery(std::string_view text, size_t name_offset);

// Returns SQL, without a semicolon, that means now what the view's query meant when it was defined,
// whatever the search path. If `column_names` are given, its columns have these names. Returns ""
// for a damaged definition.
std::string ViewQueryText(std::string_view definition, const CatalogSnapshot& catalog,
                          const std::vector<std::string>& column_names = {});

}  // namespace borealis::catalog
