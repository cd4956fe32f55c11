// Runs DDL in unit tests, as the superuser and without a session.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "writer-node/ddl/ddl.h"
#include "writer-node/parser/parser.h"

namespace borealis::ddl {

// Has no queries and no temporary schema, and discards notices. Borrows both arguments.
class TestHost final : public Host {
 public:
  TestHost(catalog::Catalog* catalog, txn::Txn* txn) : catalog_(catalog), txn_(txn) {}

  // Runs the statements of `text` in the transaction, and returns the tag of the last.
  sql::SqlResult<std::string> Run(std::string_view text) {
    SQL_ASSIGN_OR_RETURN(const auto statements, parser::Parse(text));
    std::string tag;
    for (const parser::ParsedStatement& one : statements) {
      SQL_RETURN_IF_ERROR(Execute(*this, *one.statement, text, &tag));
    }
    return tag;
  }

  txn::Txn* txn() override { return txn_; }
  catalog::Catalog* catalog() override { return catalog_; }
  sql::SessionContext* functions() override { return nullptr; }
  sql::SqlResult<catalog::SnapshotPtr> ExactCatalog() override {
    SQL_ASSIGN_OR_RETURN_BASE(catalog::SnapshotPtr snapshot, catalog_->ForTxn(txn_));
    return snapshot;
  }
  binder::BindOptions BindOptionsFor(const catalog::SnapshotPtr& catalog,
                                     std::string_view text) override {
    binder::BindOptions options;
    options.catalog = catalog;
    options.text = text;
    return options;
  }
  void Notice(std::string, std::string, std::string) override {}
  void Warn(std::string, std::string) override {}

 private:
  catalog::Catalog* const catalog_;
  txn::Txn* const txn_;
};

}  // namespace borealis::ddl
