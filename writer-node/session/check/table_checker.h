// Compares the stored rows of one table with its definition and its indexes
// (docs/design/table-checks.md).
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "writer-node/binder/table_rules.h"
#include "writer-node/executor/executor.h"
#include "writer-node/spill/spill_map.h"

namespace borealis::session {

enum class ProblemKind : uint8_t {
  kUnreadableRow,
  kMisplacedRow,
  kInvalidValue,
  kNotNull,
  kCheck,
  kGenerated,
  kPartitionBound,
  kForeignKey,
  kUnique,
  kExclusion,
  kMissingEntry,
  kStrayEntry,
};
// Returns the name that borealis.check_table shows.
std::string_view ProblemName(ProblemKind kind);

struct TableProblem {
  ProblemKind kind = ProblemKind::kUnreadableRow;
  std::string object;  // the column, constraint or index; empty for the row as a whole
  std::string key;     // of the row, as "(id)=(1)"; empty if it is not known
  std::string detail;
};
// An error ends the check.
using ProblemSink = std::function<sql::SqlStatus(TableProblem)>;

// Reads at the transaction's snapshot, which must be that of `context.snapshot`, and changes
// nothing. Memory beyond work_mem goes to temporary files. Borrows its arguments; used once.
class TableChecker {
 public:
  // `rules` are those of a table that holds rows itself.
  TableChecker(const executor::ExecContext& context, const binder::TableRules& rules,
               const ProblemSink& sink);

  // Checks the rows, the validated constraints, and all indexes that are in use.
  sql::SqlStatus CheckAll();
  // Checks that the rows can be read, and one index, which may be the primary one.
  sql::SqlStatus CheckOneIndex(IndexId index);

 private:
  // A row's reference to a parent, which waits to be looked up with others.
  struct Reference {
    std::string constraint;
    Bytes row_key;
    std::string if_missing;  // the detail of the problem
  };
  using EntryVisitor = std::function<sql::SqlStatus(const txn::KeyValue&)>;

  // ---- table_checker.cc
  sql::SqlStatus Run();
  sql::SqlStatus Scan(ByteView prefix, const EntryVisitor& visit);
  sql::SqlStatus Report(ProblemKind kind, std::string object, ByteView row_key, std::string detail);
  // Reports an error of an expression as a problem if the row caused it, and else returns it.
  sql::SqlStatus ReportFailure(ProblemKind kind, std::string object, sql::SqlStatus error);
  // Decodes the row into row_, and returns whether it is safe to compute with.
  sql::SqlResult<bool> ReadRow(const txn::KeyValue& stored);
  sql::SqlStatus CheckColumns();
  sql::SqlStatus CheckExpressions();
  sql::SqlStatus NoteReference(const binder::ForeignKeyRule& rule);
  sql::SqlStatus LookUpParents();

  // ---- index_checks.cc. `position` is one in table_.secondary.
  sql::SqlStatus NoteEntries(size_t position);
  sql::SqlStatus CheckRivals(const catalog::IndexDescriptor& index, const sql::Row& values);
  sql::SqlStatus CompareIndex(const catalog::IndexDescriptor& index);
  sql::SqlStatus ReportStray(const catalog::IndexDescriptor& index, const txn::KeyValue& entry);

  const executor::ExecContext& context_;
  const binder::TableRules& rules_;
  const catalog::TableDescriptor& table_;
  const ProblemSink& sink_;
  const catalog::TableCodec codec_;
  const sql::RowDecoder decoder_;
  sql::EvalContext eval_;
  bool with_constraints_ = false;
  std::vector<size_t> indexes_;  // the positions of those that are checked

  sql::Row row_;  // the current one
  Bytes row_key_;

  // The entries that the rows should have, to their row's key and their value.
  spill::SpillMap expected_;
  // The values of unique indexes, to the first row that has them, and the keys of the rows that are
  // not safe to compute with. Their index prefixes keep them apart.
  spill::SpillMap seen_;
  std::vector<Bytes> parent_keys_;
  std::vector<Reference> references_;  // parallel to parent_keys_
  std::map<std::pair<TableId, IndexId>, catalog::IndexCodec> parent_codecs_;
};

}  // namespace borealis::session
