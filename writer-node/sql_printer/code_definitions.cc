#include "writer-node/sql_printer/code_definitions.h"

#include <algorithm>
#include <sstream>

#include "common/sql/io.h"
#include "common/sql/system/display_names.h"
#include "writer-node/binder/bind_triggers.h"
#include "writer-node/binder/binder_impl.h"
#include "writer-node/binder/guard.h"
#include "writer-node/catalog/virtual_objects.h"
#include "writer-node/sql_printer/definitions.h"
#include "writer-node/sql_printer/print_expr.h"

namespace borealis::binder {
namespace {

using catalog::ParameterMode;
using catalog::RoutineParameter;

std::string PlainLiteral(std::string_view text) {
  std::string out = "'";
  for (const char c : text) out.append(c == '\'' ? 2 : 1, c);
  return out + "'";
}

class RoutinePrinter {
 public:
  RoutinePrinter(sql::SessionContext* session, const catalog::SnapshotPtr& catalog,
                 const catalog::RoutineDescriptor& routine)
      : session_(session), definitions_(session, catalog, false), routine_(routine) {}

  sql::SqlResult<std::string> Default(const RoutineParameter& parameter) const {
    const auto form = sql::IsPolymorphic(parameter.type) ? catalog::TreeForm::kCondition
                                                         : catalog::TreeForm::kValue;
    return definitions_.Expression(catalog::MakeTree(form, parameter.type, parameter.default_sql),
                                   nullptr);
  }

  sql::SqlResult<std::string> Arguments(bool with_defaults) const {
    std::string text;
    for (const RoutineParameter& parameter : routine_.parameters) {
      if (parameter.mode == ParameterMode::kTable) continue;
      if (!text.empty()) text += ", ";
      text += parameter.mode == ParameterMode::kOut        ? "OUT "
              : parameter.mode == ParameterMode::kInOut    ? "INOUT "
              : parameter.mode == ParameterMode::kVariadic ? "VARIADIC "
              : is_procedure()                             ? "IN "
                                                           : "";
      text += Named(parameter);
      if (!with_defaults || parameter.default_sql.empty()) continue;
      SQL_ASSIGN_OR_RETURN(const std::string value, Default(parameter));
      text += " DEFAULT " + value;
    }
    return text;
  }

  std::string Result() const {
    std::string columns;
    for (const RoutineParameter& parameter : routine_.parameters) {
      if (parameter.mode == ParameterMode::kTable)
        columns += (columns.empty() ? "" : ", ") + Named(parameter);
    }
    return !columns.empty() ? "TABLE(" + columns + ")"
                            : (routine_.returns_set ? "SETOF " : "") + TypeText(routine_.result);
  }

  sql::SqlResult<std::string> Whole() const {
    if (routine_.kind == catalog::RoutineKind::kAggregate)
      return sql::SqlStatus("42809", "\"" + routine_.name + "\" is an aggregate function");
    SQL_ASSIGN_OR_RETURN(const std::string arguments, Arguments(true));
    std::string text =
        std::string("CREATE OR REPLACE ") + (is_procedure() ? "PROCEDURE " : "FUNCTION ") +
        sql::DisplayName({routine_.schema.starts_with("pg_temp_") ? "pg_temp" : routine_.schema,
                          routine_.name, false}) +
        "(" + arguments + ")\n";
    if (!is_procedure()) text += " RETURNS " + Result() + "\n";
    text += " LANGUAGE " +
            session_->Catalog()->NameOf(sql::ObjectClass::kLanguage, routine_.language)->name +
            "\n" + Attributes();
    for (const auto& [name, value] : routine_.settings)
      text += " SET " + sql::QuoteIdentifier(name) + " TO " + SettingText(name, value) + "\n";
    if (routine_.standard_body) return text + routine_.source + "\n";
    std::string quote = is_procedure() ? "$procedure" : "$function";
    while (routine_.source.find(quote) != std::string::npos) quote += 'x';
    return text + "AS " + quote + "$" + routine_.source + quote + "$\n";
  }

  bool is_procedure() const { return routine_.kind == catalog::RoutineKind::kProcedure; }

 private:
  std::string TypeText(catalog::Oid type) const {
    return type == sql::oid::kBpchar ? "character" : sql::DisplayType(session_->Catalog(), type);
  }
  std::string Named(const RoutineParameter& parameter) const {
    return (parameter.name.empty() ? "" : sql::QuoteIdentifier(parameter.name) + " ") +
           TypeText(parameter.type);
  }

  std::string Attributes() const {
    std::ostringstream text;
    text << (routine_.volatility == 'i'   ? " IMMUTABLE"
             : routine_.volatility == 's' ? " STABLE"
                                          : "")
         << (routine_.parallel == 's'   ? " PARALLEL SAFE"
             : routine_.parallel == 'r' ? " PARALLEL RESTRICTED"
                                        : "")
         << (routine_.strict ? " STRICT" : "")
         << (routine_.security_definer ? " SECURITY DEFINER" : "")
         << (routine_.leakproof ? " LEAKPROOF" : "");
    if (routine_.cost != (routine_.language == catalog::kInternalLanguageOid ? 1.0F : 100.0F))
      text << " COST " << routine_.cost;
    if (routine_.rows > 0 && routine_.rows != 1000) text << " ROWS " << routine_.rows;
    return text.str().empty() ? "" : text.str() + "\n";
  }

  // The search path is stored as a list of identifiers, each of which becomes a literal.
  static std::string SettingText(const std::string& name, const std::string& value) {
    if (name != "search_path") return PlainLiteral(value);
    std::string text, schema;
    bool quoted = false;
    for (size_t i = 0; i <= value.size(); ++i) {
      if (i == value.size() || (value[i] == ',' && !quoted)) {
        text += (text.empty() ? "" : ", ") + PlainLiteral(std::exchange(schema, ""));
      } else if (value[i] == '"') {
        if (!quoted && i > 0 && value[i - 1] == '"') schema += '"';
        quoted = !quoted;
      } else if (quoted || value[i] != ' ') {
        schema += value[i];
      }
    }
    return text;
  }

  sql::SessionContext* const session_;
  const Definitions definitions_;
  const catalog::RoutineDescriptor& routine_;
};

class TriggerConditionPrinter final : public ExprPrinter {
 public:
  TriggerConditionPrinter(sql::SessionContext* session, std::string_view source,
                          const catalog::TableDescriptor& table, bool pretty)
      : ExprPrinter(session, source, pretty), table_(table) {}

 private:
  const char* RowOf(const sql::Expr& column) const {
    return column.slot < table_.columns.size() ? "old." : "new.";
  }
  void PrintColumn(const sql::Expr& column) override {
    out_ += RowOf(column) +
            sql::QuoteIdentifier(table_.columns[column.slot % table_.columns.size()].name);
  }
  void PrintSubquery(const sql::Expr& subplan) override {}  // the binder has refused it
  bool PrintReplaced(const sql::Expr& e) override {
    const bool whole_row = e.kind == sql::ExprKind::kRowValue &&
                           e.type.oid == table_.RowTypeOid() && !e.explicit_cast && !e.args.empty();
    if (whole_row) out_ += std::string(RowOf(*e.args[0])) + "*";
    return whole_row;
  }

  const catalog::TableDescriptor& table_;
};

std::string TriggerEvents(const catalog::TableDescriptor& table,
                          const catalog::TriggerDescriptor& trigger) {
  constexpr std::pair<uint32_t, const char*> kEvents[] = {
      {catalog::kTriggerOnInsert, "INSERT"},
      {catalog::kTriggerOnDelete, "DELETE"},
      {catalog::kTriggerOnUpdate, "UPDATE"},
      {catalog::kTriggerOnTruncate, "TRUNCATE"}};
  std::string text;
  for (const auto& [bit, word] : kEvents) {
    if ((trigger.type & bit) == 0) continue;
    text += (text.empty() ? "" : " OR ") + std::string(word);
    for (size_t i = 0; bit == catalog::kTriggerOnUpdate && i < trigger.columns.size(); ++i) {
      text += (i == 0 ? " OF " : ", ") +
              sql::QuoteIdentifier(table.FindColumn(trigger.columns[i])->name);
    }
  }
  return ((trigger.type & catalog::kTriggerBefore) != 0    ? "BEFORE "
          : (trigger.type & catalog::kTriggerInstead) != 0 ? "INSTEAD OF "
                                                           : "AFTER ") +
         text;
}

sql::SqlResult<std::string> TriggerText(sql::SessionContext* session,
                                        const catalog::SnapshotPtr& catalog,
                                        const catalog::TableDescriptor& table,
                                        const catalog::TriggerDescriptor& trigger, bool pretty) {
  const auto name_of = [session](sql::ObjectClass kind, catalog::Oid oid) {
    return sql::DisplayName(*session->Catalog()->NameOf(kind, oid));
  };
  const bool temporary = table.persistence == catalog::Persistence::kTemporary;
  std::string text =
      std::string(trigger.constraint != 0 ? "CREATE CONSTRAINT TRIGGER " : "CREATE TRIGGER ") +
      sql::QuoteIdentifier(trigger.name) + " " + TriggerEvents(table, trigger) + " ON " +
      (pretty ? name_of(sql::ObjectClass::kRelation, table.oid)
              : sql::DisplayName({temporary ? "pg_temp" : table.schema, table.name, false}));
  if (trigger.referenced != 0)
    text += " FROM " + name_of(sql::ObjectClass::kRelation, trigger.referenced);
  for (const catalog::ConstraintDescriptor& constraint : table.constraints) {
    if (constraint.oid != trigger.constraint) continue;
    text += std::string(constraint.deferrable ? "" : " NOT") + " DEFERRABLE INITIALLY " +
            (constraint.initially_deferred ? "DEFERRED" : "IMMEDIATE");
  }
  if (!trigger.old_table.empty() || !trigger.new_table.empty()) text += " REFERENCING";
  if (!trigger.old_table.empty())
    text += " OLD TABLE AS " + sql::QuoteIdentifier(trigger.old_table);
  if (!trigger.new_table.empty())
    text += " NEW TABLE AS " + sql::QuoteIdentifier(trigger.new_table);
  text +=
      (trigger.type & catalog::kTriggerForEachRow) != 0 ? " FOR EACH ROW" : " FOR EACH STATEMENT";
  if (!trigger.when_sql.empty()) {
    BindOptions options;
    options.catalog = catalog;
    SQL_ASSIGN_OR_RETURN(const ExprPtr when, Guard<ExprPtr>(options, [&] {
                           Binder binder(options);
                           return BindTriggerCondition(binder, table, trigger.when_sql);
                         }));
    const std::string source = "SELECT " + trigger.when_sql;
    TriggerConditionPrinter printer(session, source, table, pretty);
    printer.Print(*when, false);
    text += " WHEN (" + printer.Take() + ")";
  }
  text += " EXECUTE FUNCTION " + name_of(sql::ObjectClass::kFunction, trigger.function) + "(";
  for (size_t i = 0; i < trigger.arguments.size(); ++i)
    text += (i > 0 ? ", " : "") + PlainLiteral(trigger.arguments[i]);
  return text + ")";
}

}  // namespace

sql::SqlResult<std::optional<std::string>> CodeDefinition(sql::SessionContext* session,
                                                          const catalog::SnapshotPtr& catalog,
                                                          sql::DefinitionKind kind, uint32_t oid,
                                                          int column, bool pretty) {
  using enum sql::DefinitionKind;
  using Text = std::optional<std::string>;
  const auto present = [](sql::SqlResult<std::string> text) {
    return text.ok() ? sql::SqlResult<Text>(*std::move(text)) : text.status();
  };
  if (kind == kTrigger) {
    for (const auto& [id, table] : catalog->tables()) {
      const auto trigger =
          std::ranges::find(table->triggers, oid, &catalog::TriggerDescriptor::oid);
      if (trigger != table->triggers.end())
        return present(TriggerText(session, catalog, *table, *trigger, pretty));
    }
  }
  const catalog::RoutinePtr routine = catalog->FindRoutineByOid(oid);
  if (routine == nullptr || kind == kTrigger) return Text();
  const RoutinePrinter printer(session, catalog, *routine);
  if (kind == kFunction) return present(printer.Whole());
  if (kind == kFunctionResult) return printer.is_procedure() ? Text() : printer.Result();
  if (kind == kFunctionBody) return routine->standard_body ? routine->source : Text();
  if (kind != kFunctionDefault) return present(printer.Arguments(kind == kFunctionArguments));
  const auto at = static_cast<size_t>(column) - 1;
  if (at >= routine->parameters.size() || routine->parameters[at].default_sql.empty())
    return Text();
  return present(printer.Default(routine->parameters[at]));
}

}  // namespace borealis::binder
