#include "writer-node/binder/print_view.h"

namespace borealis::binder {

sql::SqlResult<std::string> PrintView(sql::SessionContext* session,
                                      const catalog::SnapshotPtr& catalog,
                                      const catalog::TableDescriptor& view, bool pretty) {
  return " " + view.view.sql + ";";
}

}  // namespace borealis::binder
