#include "writer-node/session/temporary_objects.h"

#include "writer-node/session/ddl.h"

namespace borealis::session {

const std::string& TemporarySchemaName(StatementContext& context) {
  return context.Hooks<TemporaryObjects>().schema();
}

}  // namespace borealis::session
