// Declares the functions that system columns and TABLESAMPLE are bound to. SQL cannot name them.
#pragma once

#include <span>
#include <vector>

#include "common/sql/functions.h"
#include "writer-node/binder/row_location.h"
#include "writer-node/catalog/descriptors.h"

namespace borealis::binder {

// In the arguments, `table` is an OID and `key...` are the columns of its primary key.
enum class RowFunction : uint8_t {
  kCtid,         // (table, key...)
  kRoughCtid,    // the same, but only the block is exact
  kMemberCtid,   // (table, its whole row as a record)
  kKeyAt,        // (table, tid, n): column n of the key, or NULL if no row can have that ctid
  kKeysAt,       // (table, tid[]): the first column of each key
  kXmin,         // (a column that is NULL where an outer join found no row, the row's stamp)
  kOwnXmin,      // (): that of a row which the transaction writes
  kCatalogXmin,  // (all columns)
  kSampled,      // (percent, whether there is a seed, seed, what identifies the row...)
};

const sql::Function& FunctionOf(RowFunction which);
// Returns whether the expression calls any of them.
bool IsRowFunction(const sql::Expr& expr);
// `type` is needed only for a key.
sql::ExprPtr CallOf(RowFunction which, std::vector<sql::ExprPtr> args, const sql::Type& type = {});

template <typename... Args>
std::vector<sql::ExprPtr> ExprList(Args... args) {
  std::vector<sql::ExprPtr> list;
  (list.push_back(std::move(args)), ...);
  return list;
}

// What they need of the execution. Calls may block the fiber.
class RowLocator {
 public:
  virtual ~RowLocator() = default;
  virtual sql::SqlResult<RowLocation> Locate(catalog::Oid table, std::span<const sql::Datum> key,
                                             bool exactly) = 0;
  virtual sql::Row KeyOfRow(catalog::Oid table, const sql::Row& row) = 0;
  // Returns no values if no row of the table can be there.
  virtual sql::SqlResult<sql::Row> KeyAt(catalog::Oid table, RowLocation location) = 0;
  // Fails with 55000 while rows get no stamps.
  virtual sql::SqlResult<int32_t> OwnStamp() = 0;
  // Returns a random number that stays the same during the execution.
  virtual uint64_t SampleSeed() = 0;
};

// The EvalContext::subplans of an execution is one.
class LocatingRunner : public sql::SubplanRunner {
 public:
  virtual RowLocator& locator() = 0;
};

}  // namespace borealis::binder
