// Declares one call of a routine: its variables, and the interpreter of its statements. Private to
// this module.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "writer-node/plpgsql/instance.h"
#include "writer-node/plpgsql/runtime.h"

namespace borealis::plpgsql {

// What the caller gives and wants. Everything is borrowed.
struct CallSite {
  std::span<const Datum> arguments = {};  // one for each passed parameter
  const sql::Type* result = nullptr;      // may tell the fields of a result of type record
  executor::RowStore* rows = nullptr;     // receives the rows of a set-returning function
  const executor::TriggerCall* trigger = nullptr;
  bool atomic = true;  // the code must not end the transaction
};

class Frame {
 public:
  Frame(Runtime* runtime, Instance* instance, const CallSite& site);

  SqlStatus Run(Datum* out);
  const executor::TriggerCall* trigger() const { return site_.trigger; }

 private:
  enum class Flow : uint8_t { kNext, kExit, kContinue, kReturn };

  // ---- frame.cc: the call, its result and the context of its errors
  void SetTriggerVariables();
  SqlStatus RunProcedural(Datum* out);
  SqlStatus RunSqlFunction(Datum* out);
  SqlStatus RunFinalStatement(const Sql& sql, Datum* out);
  Value Outputs() const;
  SqlStatus ConvertResult(Value* value, std::string_view mismatch);
  // Adds a value of the result's type to the function's rows.
  SqlStatus AppendResult(Datum value);
  // Returns the lines that say where this call is, and with `callers` where those around it are.
  std::string Context(bool callers) const;
  void AddContext(SqlStatus* error);

  // ---- frame_sql.cc: expressions and commands
  void RefreshEpoch();
  SqlResult<Prepared*> Prepare(const Sql& sql);
  SqlResult<Prepared*> Plan(const Sql& sql);
  // Computes an expression. *type stays valid until the next one is computed.
  SqlStatus Evaluate(const Sql& sql, Datum* value, const sql::Type** type) {
    const Prepared& prepared = instance_.prepared[sql.id];
    if (prepared.pure_epoch != epoch_) return PlanAndEvaluate(sql, value, type);
    *type = &prepared.simple->type;
    return sql::EvalInto(*prepared.simple, eval_, nullptr, value);
  }
  SqlStatus PlanAndEvaluate(const Sql& sql, Datum* value, const sql::Type** type);
  SqlStatus EvaluateAsQuery(const Sql& sql, Datum* value);
  SqlResult<Value> Evaluate(const Sql& sql);
  SqlResult<Datum> EvaluateAs(const Sql& sql, const sql::Type& type);
  SqlResult<bool> Holds(const Sql& condition);
  SqlResult<std::string> TextOf(const Value& value);
  using Runner = std::function<SqlStatus(const QueryRun&)>;
  // Calls `runner` for the command's statement; for each one, if its text is computed.
  SqlStatus WithQuery(const Sql& sql, const Runner& runner);
  SqlStatus WithQuery(const Command& command, const Runner& runner);
  SqlStatus RunCommand(const Command& command, QueryResult* result, const RowSink& sink);
  SqlStatus RunCall(const Sql& sql);
  // Returns the type of a record with the result's columns. `sql` is its statement, or null.
  sql::Type RowType(const Sql* sql, const QueryResult& result);
  SqlStatus StrictFailure(const Execute& execute, bool too_many);

  // ---- frame_assign.cc
  SqlStatus Store(const Target& target, Datum value, const sql::Type& type);
  SqlStatus StorePart(std::span<const Step> path, const std::string& name, const sql::Type& type,
                      Value value, Datum* container);
  SqlStatus StoreField(std::span<const Step> path, const std::string& name, const sql::Type& type,
                       Value value, Datum* record);
  SqlStatus StoreElement(std::span<const Step> path, const sql::Type& type, Value value,
                         Datum* array);
  SqlStatus StoreSlice(const Step& step, const sql::Type& type, Value value, Datum* array);
  SqlStatus StoreByKeys(const Step& step, const sql::Type& type, Value value, Datum* container);
  // Returns false, with nothing done, unless the assignment appends an element to its own array.
  SqlResult<bool> AppendInPlace(const Assign& assign);
  // Gives a row to one record variable, or its values to several variables.
  SqlStatus StoreRow(const std::vector<Target>& targets, sql::Row row, const sql::Type& row_type);
  void SetFound(bool found) {
    values_[static_cast<size_t>(program_.found_variable)] = Datum::Bool(found);
  }

  // ---- frame_control.cc
  SqlStatus Exec(const Body& body);
  SqlStatus Exec(const Block& block);
  SqlStatus Initialize(int variable);
  SqlStatus Handle(const Block& block, SqlStatus error);
  SqlStatus Exec(const Choice& choice);
  // Runs the body of a loop once. Returns whether the loop goes on.
  SqlResult<bool> Iterate(int id, const Body& body);
  SqlStatus Exec(const Loop& loop);
  SqlStatus Exec(const ForRange& loop);
  SqlStatus Exec(const ForRows& loop);
  SqlStatus LoopOverCursor(const ForRows& loop, const std::string& name);
  SqlStatus Exec(const ForEach& loop);
  SqlStatus Exec(const Jump& jump);
  SqlStatus Exec(const Return& statement);
  SqlStatus Exec(const ReturnQuery& statement);

  // ---- frame_commands.cc
  SqlStatus Exec(const Assign& assign);
  SqlStatus Exec(const Raise& raise);
  SqlResult<std::string> FormatMessage(const Raise& raise);
  SqlStatus ApplyRaiseOptions(const Raise& raise, sql::SqlError* error);
  SqlStatus Exec(const Assert& check);
  SqlStatus Exec(const Execute& execute);
  SqlStatus Exec(const Diagnostics& diagnostics);
  SqlStatus Exec(const Open& open) { return OpenCursor(open, false).status(); }
  SqlResult<std::string> OpenCursor(const Open& open, bool pinned);
  SqlResult<std::string> CursorName(int cursor) const;
  SqlStatus Exec(const Fetch& fetch);
  SqlStatus Exec(const Close& close);
  SqlStatus Exec(const EndTransaction& end);

  Runtime& runtime_;
  Host& host_;
  Instance& instance_;
  const Program& program_;
  const CallSite site_;
  const sql::Type& result_type_;
  const bool read_only_;
  std::vector<Datum> values_;  // of the variables; expressions read them as parameters
  sql::EvalContext eval_;
  uint64_t epoch_ = 0;   // Host::NamesEpoch(), asked again after whatever can change it
  sql::Type last_type_;  // of an expression whose plan might be replaced

  Flow flow_ = Flow::kNext;
  int flow_to_ = 0;  // the block or loop that EXIT or CONTINUE names
  Datum returned_;
  uint64_t row_count_ = 0;
  int subtransactions_ = 0;
  const SqlStatus* handled_ = nullptr;  // the error whose handler is running

  // Where it is. An error leaves them as they are, so that they can be reported.
  const Statement* statement_ = nullptr;
  const Sql* running_sql_ = nullptr;
  std::string running_text_;  // of a computed statement
  const Variable* initializing_ = nullptr;
  bool has_context_ = false;  // the error that is on its way has this call's lines already
};

}  // namespace borealis::plpgsql
