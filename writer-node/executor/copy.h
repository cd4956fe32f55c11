// COPY: text, CSV and PostgreSQL's binary format, in both directions.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/bytes.h"
#include "common/sql/io.h"
#include "writer-node/binder/copy_options.h"
#include "writer-node/executor/executor.h"
#include "writer-node/executor/plan_source.h"

namespace borealis::executor {

// COPY table FROM STDIN: takes the client's bytes in any pieces, and inserts rows in batches.
// Constraints, defaults and indexes are those of INSERT. Errors carry a CONTEXT such as
// "COPY t, line 3, column a: ...".
class CopyIn {
 public:
  // Returns the plan for the catalog at the transaction's present snapshot.
  using Replan = std::function<sql::SqlResult<PlanSource::Choice>()>;

  // `plan` is that of binder::BindCopyStmt(). The caller has begun the statement, and the plan is
  // of the catalog at the snapshot that it took: a newer snapshot could lie behind a change of the
  // table (a new index, say) that the plan does not know of and that nothing would refuse.
  // Without `replan`, a row for a partition that has changed since fails with 40001.
  static sql::SqlResult<std::unique_ptr<CopyIn>> Start(planner::PlanRef plan,
                                                       std::vector<sql::Type> field_types,
                                                       binder::CopyFileOptions options,
                                                       const ExecContext& context,
                                                       Replan replan = nullptr);
  virtual ~CopyIn() = default;
  // After an error nothing more is accepted, and nothing of the COPY remains in the transaction.
  virtual sql::SqlStatus Data(ByteView bytes) = 0;
  // Ends the data, and returns the number of rows.
  virtual sql::SqlResult<uint64_t> Finish() = 0;
  // Sets the numbers of rows that were taken and left out so far.
  virtual void ReportRows(catalog::Progress* progress) const = 0;
};

// COPY ... TO STDOUT: one CopyData payload for each row.
class CopyOut {
 public:
  // `columns` may be more than the options name; the rest is not written.
  CopyOut(std::vector<planner::OutputColumn> columns, binder::CopyFileOptions options,
          const sql::IoContext& io);
  // Returns the header line; empty if there is none.
  sql::SqlResult<Bytes> Begin();
  // In the binary format the first payload, be it a row or the end, starts with the file's header.
  sql::SqlResult<Bytes> EncodeRow(const sql::Row& row);
  Bytes End();

 private:
  void AppendField(size_t field, std::string_view value, bool may_force, Bytes* out) const;
  sql::SqlResult<Bytes> EndLine(Bytes line) const;
  sql::SqlResult<Bytes> EncodeTuple(const sql::Row& row);

  std::vector<planner::OutputColumn> columns_;
  binder::CopyFileOptions options_;
  sql::IoContext io_;
  Bytes unsent_header_;
};

}  // namespace borealis::executor
