// Ties the life of a session's temporary objects to the session and its transactions.
#pragma once

#include <string>

#include "writer-node/session/statement_context.h"

namespace borealis::session {

class TemporaryObjects final : public TransactionHooks {
 public:
  explicit TemporaryObjects(StatementContext& context) : context_(context) {}

  const std::string& schema() const { return schema_; }

 private:
  [[maybe_unused]] StatementContext& context_;
  std::string schema_;
};

}  // namespace borealis::session
