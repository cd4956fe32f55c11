#include "writer-node/binder/bind_copy_options.h"

#include <algorithm>
#include <cctype>
#include <map>

#include "writer-node/binder/binder_impl.h"

namespace borealis::binder {
namespace {

using GivenOptions = std::map<std::string, const parser::Option*, std::less<>>;

constexpr std::string_view kCopyOptionNames[] = {
    "format", "freeze",      "delimiter",      "null",       "header",  "quote",
    "escape", "force_quote", "force_not_null", "force_null", "encoding"};

GivenOptions CollectCopyOptions(const parser::CopyStmt& copy) {
  GivenOptions given;
  for (const parser::Option& option : copy.options) {
    if (std::find(std::begin(kCopyOptionNames), std::end(kCopyOptionNames), option.name) ==
        std::end(kCopyOptionNames)) {
      Fail("42601", "option \"" + option.name + "\" not recognized", option.location);
    }
    if (!given.emplace(option.name, &option).second) {
      Fail("42601", "conflicting or redundant options", option.location);
    }
  }
  return given;
}

const std::string& RequiredValue(const parser::Option& option) {
  if (!option.value) Fail("42601", option.name + " requires a parameter");
  return *option.value;
}

std::string FoldedValue(const parser::Option& option) {
  std::string text = option.value.value_or("true");
  for (char& c : text) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return text;
}

std::optional<bool> BooleanValue(const parser::Option& option) {
  const std::string text = FoldedValue(option);
  if (text == "true" || text == "on" || text == "1") return true;
  if (text == "false" || text == "off" || text == "0") return false;
  return std::nullopt;
}

CopyFileFormat FormatOption(const parser::Option& option) {
  const std::string& name = RequiredValue(option);
  if (name == "text") return CopyFileFormat::kText;
  if (name == "csv") return CopyFileFormat::kCsv;
  if (name == "binary") return CopyFileFormat::kBinary;
  Fail("22023", "COPY format \"" + name + "\" not recognized", option.location);
}

CopyHeader HeaderOption(const parser::Option& option, bool from) {
  if (const auto present = BooleanValue(option)) {
    return *present ? CopyHeader::kPresent : CopyHeader::kNone;
  }
  if (FoldedValue(option) != "match") Fail("42601", "header requires a Boolean value or \"match\"");
  if (!from) Fail("0A000", "cannot use \"" + *option.value + "\" with HEADER in COPY TO");
  return CopyHeader::kMatch;
}

const sql::Encoding* EncodingOption(const parser::Option& option) {
  const sql::Encoding* encoding = sql::FindEncoding(RequiredValue(option));
  if (encoding == nullptr) {
    Fail("22023", "argument to option \"encoding\" must be a valid encoding name", option.location);
  }
  if (sql::SqlStatus status = sql::CheckConvertible(*encoding); !status.ok()) {
    Rethrow(std::move(status), option.location);
  }
  return encoding;
}

char CharacterOption(const GivenOptions& given, const std::string& name, char otherwise) {
  const auto found = given.find(name);
  if (found == given.end()) return otherwise;
  const std::string& text = RequiredValue(*found->second);
  if (text.size() != 1) Fail("0A000", "COPY " + name + " must be a single one-byte character");
  return text[0];
}

void BindSeparators(const GivenOptions& given, CopyFileOptions* out) {
  const bool csv = out->format == CopyFileFormat::kCsv;
  if (out->format == CopyFileFormat::kBinary) {
    if (given.contains("delimiter")) Fail("42601", "cannot specify DELIMITER in BINARY mode");
    if (given.contains("null")) Fail("42601", "cannot specify NULL in BINARY mode");
    if (out->header != CopyHeader::kNone) Fail("0A000", "cannot specify HEADER in BINARY mode");
  }
  out->delimiter = CharacterOption(given, "delimiter", csv ? ',' : '\t');
  if (csv) out->null_text.clear();
  if (given.contains("null")) out->null_text = RequiredValue(*given.at("null"));
  if (out->delimiter == '\n' || out->delimiter == '\r') {
    Fail("22023", "COPY delimiter cannot be newline or carriage return");
  }
  if (out->null_text.find_first_of("\r\n") != std::string::npos) {
    Fail("22023", "COPY null representation cannot use newline or carriage return");
  }
  constexpr std::string_view kEscapable = "\\.abcdefghijklmnopqrstuvwxyz0123456789";
  if (!csv && kEscapable.find(out->delimiter) != std::string_view::npos) {
    Fail("22023", std::string("COPY delimiter cannot be \"") + out->delimiter + "\"");
  }
  for (const std::string name : {"quote", "escape"}) {
    if (!csv && given.contains(name)) Fail("0A000", "COPY " + name + " available only in CSV mode");
  }
  out->quote = CharacterOption(given, "quote", '"');
  if (csv && out->delimiter == out->quote) {
    Fail("22023", "COPY delimiter and quote must be different");
  }
  out->escape = CharacterOption(given, "escape", out->quote);
  if (out->null_text.find(out->delimiter) != std::string::npos) {
    Fail("0A000", "COPY delimiter must not appear in the NULL specification");
  }
  if (csv && out->null_text.find(out->quote) != std::string::npos) {
    Fail("0A000", "CSV quote character must not appear in the NULL specification");
  }
}

// Returns for each field whether one of the FORCE options names it.
std::vector<bool> ForcedFields(const parser::Option& option, const CopyFileOptions& options,
                               bool from, const catalog::TableDescriptor* table) {
  const bool for_output = option.name == "force_quote";
  const bool all = for_output && option.list == std::vector<std::string>{"*"};
  if (option.list.empty()) {
    Fail("22023", "argument to option \"" + option.name + "\" must be a list of column names",
         option.location);
  }
  std::string words = option.name;
  std::replace(words.begin(), words.end(), '_', ' ');
  if (options.format != CopyFileFormat::kCsv) {
    Fail("0A000", "COPY " + words + " available only in CSV mode");
  }
  if (for_output == from) {
    Fail("0A000", "COPY " + words + " only available using COPY " + (from ? "TO" : "FROM"));
  }
  std::vector<bool> forced(options.columns.size(), all);
  for (size_t i = 0; !all && i < option.list.size(); ++i) {
    const std::string column = "column \"" + option.list[i] + "\"";
    const auto at = std::find(options.columns.begin(), options.columns.end(), option.list[i]);
    if (at != options.columns.end()) {
      auto named = forced[static_cast<size_t>(at - options.columns.begin())];
      if (named) Fail("42701", column + " specified more than once");
      named = true;
    } else if (table == nullptr || table->FindColumn(option.list[i]) == nullptr) {
      Fail("42703", column + (table == nullptr ? "" : " of relation \"" + table->name + "\"") +
                        " does not exist");
    } else {
      std::string name = option.name;
      for (char& c : name) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
      Fail("42P10", name.append(" ").append(column).append(" not referenced by COPY"));
    }
  }
  return forced;
}

}  // namespace

CopyFileOptions BindCopyOptions(const parser::CopyStmt& copy, std::vector<std::string> columns,
                                const catalog::TableDescriptor* table) {
  const GivenOptions given = CollectCopyOptions(copy);
  CopyFileOptions out;
  out.columns = std::move(columns);
  if (given.contains("format")) out.format = FormatOption(*given.at("format"));
  if (given.contains("header")) out.header = HeaderOption(*given.at("header"), copy.from);
  if (given.contains("encoding")) out.encoding = EncodingOption(*given.at("encoding"));
  // FREEZE only saves PostgreSQL later work on its heap.
  if (given.contains("freeze") && !BooleanValue(*given.at("freeze"))) {
    Fail("42601", "freeze requires a Boolean value");
  }
  BindSeparators(given, &out);
  const auto forced = [&](const char* name) {
    return given.contains(name) ? ForcedFields(*given.at(name), out, copy.from, table)
                                : std::vector<bool>();
  };
  out.force_quote = forced("force_quote");
  out.force_not_null = forced("force_not_null");
  out.force_null = forced("force_null");
  return out;
}

}  // namespace borealis::binder
