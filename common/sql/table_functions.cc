// Functions in FROM: generate_series, pg_options_to_table and their like.
#include <algorithm>

#include "common/sql/call_body.h"
#include "common/sql/functions_internal.h"
#include "common/sql/keywords.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

using namespace oid;

class IntSeries : public TableFunctionRows {
 public:
  IntSeries(int64_t first, int64_t last, int64_t step) : next_(first), last_(last), step_(step) {}
  SqlResult<bool> Next(Row* row) override {
    if (done_ || (step_ > 0 ? next_ > last_ : next_ < last_)) return false;
    row->assign(1, Datum::Int(next_));
    done_ = __builtin_add_overflow(next_, step_, &next_);
    return true;
  }

 private:
  int64_t next_, last_, step_;
  bool done_ = false;
};

// Rows known at once.
class FixedRows : public TableFunctionRows {
 public:
  explicit FixedRows(std::vector<Row> rows) : rows_(std::move(rows)) {}
  ~FixedRows() override { DisposeIfLarge(&rows_); }
  SqlResult<bool> Next(Row* row) override {
    if (at_ >= rows_.size()) return false;
    *row = std::move(rows_[at_++]);
    return true;
  }

 private:
  std::vector<Row> rows_;
  size_t at_ = 0;
};

Row KeywordRow(const Keyword& keyword) {
  const char c = keyword.category;
  const char* category = c == 'U'   ? "unreserved"
                         : c == 'C' ? "unreserved (cannot be function or type name)"
                         : c == 'T' ? "reserved (can be function or type name)"
                                    : "reserved";
  return {Datum::String(keyword.word), Datum::String({&c, 1}), Datum::Bool(keyword.bare_label),
          Datum::String(category),
          Datum::String(keyword.bare_label ? "can be bare label" : "requires AS")};
}

SqlResult<TableFunctionRowsPtr> OpenIntSeries(TableCall& call) {
  const int64_t step = call.args.size() > 2 ? call.args[2].int_value() : 1;
  if (step == 0) return SqlStatus("22023", "step size cannot equal zero");
  return TableFunctionRowsPtr(
      std::make_unique<IntSeries>(call.args[0].int_value(), call.args[1].int_value(), step));
}

SqlResult<TableFunctionRowsPtr> OptionRows(TableCall& call) {
  std::vector<Row> rows;
  for (const Datum& option : call.args[0].array_value().elements) {
    if (option.is_null()) continue;
    const std::string_view text = option.string_value();
    const size_t at = text.find('=');
    rows.push_back({Datum::String(text.substr(0, at)),
                    at == std::string_view::npos ? Datum() : Datum::String(text.substr(at + 1))});
  }
  return MakeFixedRows(std::move(rows));
}

SqlResult<TableFunctionRowsPtr> KeywordRows(TableCall& call) {
  std::vector<Row> rows;
  for (const Keyword& keyword : Keywords()) rows.push_back(KeywordRow(keyword));
  return MakeFixedRows(std::move(rows));
}

}  // namespace

void RegisterCoreTableFunctions(RegistryBuilder* b) {
  for (TypeOid t : {kInt4, kInt8}) {
    b->Set("generate_series", {t, t, t}, t, OpenIntSeries).defaults = 1;
  }
  b->Table("pg_options_to_table", {kTextArray}, {{"option_name", kText}, {"option_value", kText}},
           OptionRows);
  b->Table("pg_get_keywords", {},
           {{"word", kText},
            {"catcode", kChar},
            {"barelabel", kBool},
            {"catdesc", kText},
            {"baredesc", kText}},
           KeywordRows);
}

TableFunctionRowsPtr MakeFixedRows(std::vector<Row> rows) {
  return std::make_unique<FixedRows>(std::move(rows));
}

bool IsTableFunction(std::string_view name) {
  const auto overloads = FunctionsNamed(name);
  return std::any_of(overloads.begin(), overloads.end(),
                     [](const Function* f) { return f->returns_set; });
}

std::vector<TableFunctionColumn> TableFunctionColumns(const ResolvedFunction& resolved) {
  const Function& f = *resolved.function;
  std::vector<TableFunctionColumn> columns;
  if (const std::vector<RecordField>* fields = FieldsOf(resolved.result_type)) {
    for (const RecordField& field : *fields) columns.push_back({field.name, field.type});
  } else if (resolved.result_type.oid != kRecord) {
    columns.push_back(
        {std::string(f.columns.empty() ? f.name : f.columns[0].name), resolved.result_type});
  }
  return columns;
}

SqlResult<TableFunctionRowsPtr> OpenTableFunction(TableCall call) {
  const auto is_null = [](const Datum& arg) { return arg.is_null(); };
  if (call.function.strict && std::any_of(call.args.begin(), call.args.end(), is_null)) {
    return MakeFixedRows({});
  }
  TableFunctionRowsPtr rows;
  SQL_RETURN_IF_ERROR(CallBody(call.function, call.context, call.args, [&]() -> SqlStatus {
    TableCall attempt = call;  // a body may move from its arguments
    SQL_ASSIGN_OR_RETURN(rows, call.function.open(attempt));
    return {};
  }));
  return rows;
}

}  // namespace borealis::sql
