// COPY: its options, its columns, and the statement that reads or writes its rows.
#include <algorithm>
#include <set>

#include "writer-node/binder/binder_impl.h"
#include "writer-node/binder/guard.h"

namespace borealis::binder {
namespace {

char OneCharacter(const parser::Option& option) {
  const std::string text = option.value.value_or("");
  if (text.size() != 1) {
    Fail("0A000", "COPY " + option.name + " must be a single one-byte character", option.location);
  }
  return text[0];
}

bool IsTrue(const parser::Option& option) {
  const std::string text = option.value.value_or("true");
  if (text == "true" || text == "on" || text == "1") return true;
  if (text == "false" || text == "off" || text == "0") return false;
  Fail("42601", option.name + " requires a Boolean value", option.location);
}

void CheckCopyOptions(const CopyOptions& out, bool quoted) {
  const bool csv = out.format == CopyFormat::kCsv;
  if (!csv && quoted) Fail("0A000", "COPY quote and escape available only in CSV mode");
  if (!csv &&
      (!out.force_quote.empty() || !out.force_not_null.empty() || !out.force_null.empty())) {
    Fail("0A000", "COPY force options available only in CSV mode");
  }
  if (out.delimiter == '\n' || out.delimiter == '\r') {
    Fail("22023", "COPY delimiter cannot be newline or carriage return");
  }
  if (out.null_text.find_first_of("\r\n") != std::string::npos) {
    Fail("22023", "COPY null representation cannot use newline or carriage return");
  }
  if (!csv && std::string_view("\\.abcdefghijklmnopqrstuvwxyz0123456789").find(out.delimiter) !=
                  std::string_view::npos) {
    Fail("22023", std::string("COPY delimiter cannot be \"") + out.delimiter + "\"");
  }
  if (out.null_text.find(out.delimiter) != std::string::npos) {
    Fail("22023", "COPY delimiter must not appear in the NULL specification");
  }
  if (csv && out.delimiter == out.quote) {
    Fail("22023", "COPY delimiter and quote must be different");
  }
  if (csv && out.null_text.find(out.quote) != std::string::npos) {
    Fail("22023", "CSV quote character must not appear in the NULL specification");
  }
}

// FREEZE only saves PostgreSQL later work on its heap; it is harmless to leave it out.
CopyOptions BindCopyOptions(const parser::CopyStmt& copy) {
  CopyOptions out;
  bool delimiter = false, null = false, quote = false, escape = false;
  for (const parser::Option& option : copy.options) {
    const std::string& name = option.name;
    if (name == "format") {
      const std::string format = option.value.value_or("");
      if (format == "binary") Unsupported("COPY in binary format", option.location);
      if (format != "text" && format != "csv") {
        Fail("22023", "COPY format \"" + format + "\" not recognized", option.location);
      }
      out.format = format == "csv" ? CopyFormat::kCsv : CopyFormat::kText;
    } else if (name == "freeze") {
      (void)IsTrue(option);
    } else if (name == "delimiter") {
      out.delimiter = OneCharacter(option);
      delimiter = true;
    } else if (name == "null") {
      out.null_text = option.value.value_or("");
      null = true;
    } else if (name == "header") {
      out.header_match = option.value.value_or("") == "match";
      out.header = out.header_match || IsTrue(option);
    } else if (name == "quote") {
      out.quote = OneCharacter(option);
      quote = true;
    } else if (name == "escape") {
      out.escape = OneCharacter(option);
      escape = true;
    } else if (name == "force_quote") {
      out.force_quote = option.list;
    } else if (name == "force_not_null") {
      out.force_not_null = option.list;
    } else if (name == "force_null") {
      out.force_null = option.list;
    } else if (name == "encoding") {
      std::string encoding = option.value.value_or("");
      std::transform(encoding.begin(), encoding.end(), encoding.begin(), ::tolower);
      if (encoding != "utf8" && encoding != "utf-8") {
        Unsupported("COPY with the encoding " + encoding, option.location);
      }
    } else {
      Fail("42601", "option \"" + name + "\" not recognized", option.location);
    }
  }
  if (out.format == CopyFormat::kCsv) {
    if (!delimiter) out.delimiter = ',';
    if (!null) out.null_text = "";
    if (!escape) out.escape = out.quote;
  }
  CheckCopyOptions(out, quote || escape);
  return out;
}

std::vector<int> CopyPositions(const parser::CopyStmt& copy, const catalog::TableDescriptor& table,
                               std::vector<std::string>* names) {
  std::vector<int> out;
  if (copy.columns.empty()) {
    for (size_t i = 0; i < table.columns.size(); ++i) {
      if (table.columns[i].hidden) continue;
      out.push_back(static_cast<int>(i));
      names->push_back(table.columns[i].name);
    }
  }
  std::set<std::string> seen;
  for (const std::string& name : copy.columns) {
    const auto* column = table.FindColumn(name);
    if (column == nullptr) {
      Fail("42703", "column \"" + name + "\" of relation \"" + table.name + "\" does not exist");
    }
    if (!seen.insert(name).second) {
      Fail("42701", "column \"" + name + "\" specified more than once");
    }
    out.push_back(table.ColumnPosition(column->id));
    names->push_back(name);
  }
  return out;
}

// COPY t (a, b) TO STDOUT as SELECT a, b FROM s.t.
parser::SelectPtr CopySelect(const catalog::TableDescriptor& table,
                             const std::vector<std::string>& columns) {
  auto select = std::make_unique<parser::SelectStmt>();
  for (const std::string& name : columns) {
    auto ref = std::make_unique<parser::ColumnRef>(-1);
    ref->name = {table.name, name};
    select->targets.push_back({name, std::move(ref), -1});
  }
  auto from = std::make_unique<parser::FromTable>(-1);
  from->table.schema = table.schema;
  from->table.name = table.name;
  select->from.push_back(std::move(from));
  return select;
}

}  // namespace

sql::SqlResult<BoundCopy> BindCopy(const parser::CopyStmt& copy, const BindOptions& options) {
  return Guard<BoundCopy>(options, [&] {
    Binder binder(options);
    BoundCopy out;
    out.from = copy.from;
    out.options = BindCopyOptions(copy);
    if (copy.query != nullptr) {
      binder.BindStatement(*copy.query);
    } else {
      out.table = binder.RequireTable(*copy.table);
      const std::vector<int> positions = CopyPositions(copy, *out.table, &out.columns);
      for (int position : positions) {
        const auto& column = out.table->columns[static_cast<size_t>(position)];
        out.column_types.push_back({column.type_oid, column.typmod});
      }
      if (!copy.from) {
        binder.BindStatement(*CopySelect(*out.table, out.columns));
      } else if (out.table->is_virtual) {
        Fail("42501", "permission denied: \"" + out.table->name + "\" is a system catalog",
             copy.table->location);
      } else {
        binder.BindCopyFrom(copy, out.table, positions);
      }
    }
    out.statement = binder.Finish();
    if (copy.query != nullptr) {
      const Query& query = *out.statement->select;
      for (size_t i = 0; i < query.visible; ++i) {
        out.columns.push_back(query.outputs[i].name);
        out.column_types.push_back(query.outputs[i].type);
      }
    }
    return out;
  });
}

}  // namespace borealis::binder
