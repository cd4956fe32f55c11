// Declares a routine as one session runs it: its program with the types and plans for one catalog.
// Private to this module.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "writer-node/executor/code_host.h"
#include "writer-node/plpgsql/host.h"
#include "writer-node/plpgsql/program.h"
#include "writer-node/plpgsql/values.h"

namespace borealis::plpgsql {

// What is kept for one expression or statement of the program.
struct Prepared {
  std::unique_ptr<Query> query;
  // The record variables that its plan reads, with the types that they had then.
  std::vector<std::pair<size_t, sql::Type>> records;
  // Of an expression: the plan, and the Host::NamesEpoch() for which it is known to stand.
  planner::PlanRef plan;
  uint64_t epoch = 0;
  const sql::Expr* simple = nullptr;  // in `plan`, if that only computes one value
  // Equals `epoch` if `simple` can be evaluated without checks: it runs no code, is not volatile,
  // and reads no record variable whose type may change. Else 0.
  uint64_t pure_epoch = 0;
  // The type of the rows of `row_plan`, as a record variable takes them.
  planner::PlanRef row_plan;
  sql::Type row_type;
};

// Shared by the calls that are under way, so a routine may replace itself.
struct Instance {
  catalog::RoutinePtr routine;
  std::shared_ptr<const Program> program;
  std::string signature;  // for the context of an error
  uint64_t catalog_number = 0;
  std::vector<sql::Type> types;    // of the variables
  sql::Type result;                // a record type has its fields if there are OUT parameters
  std::vector<size_t> outputs;     // the variables that are OUT parameters
  binder::RelationLocks locks;     // of the relations whose row types these are
  std::vector<Prepared> prepared;  // by Sql::id
  Converter converter;
  // Of a trigger: the variables that never differ, and the table that they were made for.
  std::vector<Datum> trigger_values;
  catalog::TablePtr trigger_table;
};

// Gives the program's variables their types. `arguments` has one type for each passed parameter;
// it may be empty unless the routine is polymorphic. `table` is that of a trigger, or null.
SqlResult<std::shared_ptr<Instance>> MakeInstance(catalog::RoutinePtr routine,
                                                  std::shared_ptr<const Program> program,
                                                  std::span<const sql::Type> arguments,
                                                  const catalog::TableDescriptor* table,
                                                  const binder::BindOptions& options);

// Shows the binder the variables that one statement of a program sees.
class ProgramVariables final : public binder::Variables {
 public:
  // `values` may be empty. The record variables that are found are added to *records.
  ProgramVariables(const Instance& instance, const Sql& sql, std::span<const Datum> values,
                   std::vector<std::pair<size_t, sql::Type>>* records,
                   const executor::TriggerCall* trigger)
      : instance_(instance), sql_(sql), values_(values), records_(records), trigger_(trigger) {}

  std::optional<Match> Find(const parser::QualifiedName& name) override;
  Conflict conflict() const override { return instance_.program->conflict; }
  bool is_procedural() const override {
    return instance_.routine->language == catalog::kPlpgsqlLanguageOid;
  }
  std::optional<TransitionTable> FindTable(const std::string& name) override;

 private:
  const Instance& instance_;
  const Sql& sql_;
  const std::span<const Datum> values_;
  std::vector<std::pair<size_t, sql::Type>>* const records_;
  const executor::TriggerCall* const trigger_;
};

// Returns the transition table of that name, if `trigger` is not null and has one.
std::optional<binder::Variables::TransitionTable> FindTransitionTable(
    const executor::TriggerCall* trigger, const std::string& name);

// Checks that the last statement of a function in SQL gives its result (42P13). Returns whether the
// columns are the result's fields, rather than one column the result itself.
SqlResult<bool> CheckFinalStatement(const sql::Type& result, bool returns_rows,
                                    std::span<const planner::OutputColumn> columns);

}  // namespace borealis::plpgsql
