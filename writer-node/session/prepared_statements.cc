#include "writer-node/session/prepared_statements.h"

#include "common/sql/sqlstate.h"

namespace borealis::session {

sql::SqlStatus PreparedStatements::CheckCanAdd(const std::string& name) const {
  if (statements_.contains(name)) {
    return {sql::sqlstate::kDuplicatePreparedStatement,
            "prepared statement \"" + name + "\" already exists"};
  }
  if (statements_.size() < kStatementsMax) return {};
  return {sql::sqlstate::kInsufficientResources, "too many prepared statements"};
}

sql::SqlStatus PreparedStatements::Add(const std::string& name, Prepared prepared) {
  SQL_RETURN_IF_ERROR(CheckCanAdd(name));
  if (!name.empty()) prepared.history = std::make_shared<PlanHistory>();
  statements_.emplace(name, std::make_shared<Prepared>(std::move(prepared)));
  if (changed_) changed_(name);
  return {};
}

sql::SqlResult<PreparedPtr> PreparedStatements::Find(std::string_view name) const {
  if (const auto found = statements_.find(name); found != statements_.end()) return found->second;
  return sql::SqlStatus(sql::sqlstate::kInvalidSqlStatementName,
                        name.empty()
                            ? "unnamed prepared statement does not exist"
                            : "prepared statement \"" + std::string(name) + "\" does not exist");
}

void PreparedStatements::Drop(const std::string& name) {
  if (statements_.erase(name) > 0 && changed_) changed_(name);
}

void PreparedStatements::DropNamed() {
  for (auto next = statements_.upper_bound(""); next != statements_.end();) {
    const std::string name = (next++)->first;
    Drop(name);
  }
}

std::vector<catalog::PreparedRow> PreparedStatements::Rows() const {
  std::vector<catalog::PreparedRow> rows;
  for (const auto& [name, prepared] : statements_) {
    if (name.empty()) continue;
    rows.push_back({name, std::string(std::string_view(prepared->query->text)), prepared->created,
                    prepared->param_types, prepared->from_sql, prepared->history->generic_plans(),
                    prepared->history->custom_plans()});
  }
  return rows;
}

}  // namespace borealis::session
