// Declares the syntax tree of the statements on publications.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "writer-node/parser/ast.h"

namespace borealis::parser {

struct PublicationTableDef {
  RelationName name = {};
  bool only = false;                      // without the tables that inherit from it
  std::vector<std::string> columns = {};  // empty: all
  ExprPtr filter = {};
};

struct PublicationStmt final : Statement {
  PublicationStmt() : Statement(StatementKind::kPublication) {}
  enum class Action : uint8_t {
    kCreate,
    kSetOptions,
    kAddObjects,
    kSetObjects,
    kDropObjects,
    kRename,
    kDrop
  };
  Action action = Action::kCreate;
  std::vector<std::string> names;  // only DROP has several
  std::string new_name;
  bool all_tables = false;
  std::vector<PublicationTableDef> tables;
  std::vector<std::string> schemas;  // "" is CURRENT_SCHEMA
  std::optional<std::string> publish;
  std::optional<bool> via_root;
  bool if_exists = false;
};

}  // namespace borealis::parser
