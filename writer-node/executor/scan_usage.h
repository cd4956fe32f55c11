// Counts the reads of one scan for pg_stat_user_tables and its relatives. Internal to the executor.
#pragma once

#include "writer-node/executor/executor.h"

namespace borealis::executor {

// Borrows its arguments.
//
// An index condition is tested before a row security policy, so the number of rows and pages that
// an index has led to would tell how many hidden rows match. Those are not counted.
class ScanUsage {
 public:
  ScanUsage(const ExecContext& context, const planner::TableAccess& access)
      : context_(context), access_(access) {}

  // Counts scans of the index, or of the whole table if it is none. Later reads belong to them.
  void Begin(IndexId index, size_t scans = 1);
  // Does the same for each index of a search.
  void Begin(const planner::IndexSearch& search);
  // Counts rows of the table, or else entries of the index.
  void CountFound(size_t count, bool are_rows) const;

  // Runs a read of such rows or entries, and counts its pool hits and member reads.
  template <typename Work>
  auto Read(bool are_rows, const Work& work) const {
    const IoCounts before = context_.io != nullptr ? *context_.io : IoCounts();
    auto result = work();
    CountPages(before, are_rows);
    return result;
  }

 private:
  void CountPages(const IoCounts& before, bool are_rows) const;
  bool is_secret() const { return access_.hides_rows && index_ != nullptr; }
  catalog::RelationUsage& Scanned() const;

  const ExecContext& context_;
  const planner::TableAccess& access_;
  const catalog::IndexDescriptor* index_ = nullptr;
};

}  // namespace borealis::executor
