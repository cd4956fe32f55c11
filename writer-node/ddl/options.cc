#include "writer-node/ddl/options.h"

#include <algorithm>
#include <charconv>
#include <set>
#include <string>

namespace borealis::ddl {
namespace {

struct Parameter {
  std::string_view target;
  std::string_view name;
  char type;  // b boolean, i integer, r real, e one of a few words
  int64_t min = 0;
  int64_t max = INT32_MAX;
};

constexpr Parameter kParameters[] = {
    {"table", "fillfactor", 'i', 10, 100},
    {"table", "parallel_workers", 'i', 0, 1024},
    {"table", "toast_tuple_target", 'i', 128, 8160},
    {"table", "autovacuum_enabled", 'b'},
    {"table", "autovacuum_vacuum_threshold", 'i'},
    {"table", "autovacuum_vacuum_insert_threshold", 'i', -1},
    {"table", "autovacuum_analyze_threshold", 'i'},
    {"table", "autovacuum_vacuum_scale_factor", 'r', 0, 100},
    {"table", "autovacuum_vacuum_insert_scale_factor", 'r', 0, 100},
    {"table", "autovacuum_analyze_scale_factor", 'r', 0, 100},
    {"table", "autovacuum_vacuum_cost_delay", 'r', 0, 100},
    {"table", "autovacuum_vacuum_cost_limit", 'i', 1, 10000},
    {"table", "autovacuum_freeze_min_age", 'i'},
    {"table", "autovacuum_freeze_max_age", 'i', 100000},
    {"table", "autovacuum_freeze_table_age", 'i'},
    {"table", "autovacuum_multixact_freeze_min_age", 'i'},
    {"table", "autovacuum_multixact_freeze_max_age", 'i', 10000},
    {"table", "autovacuum_multixact_freeze_table_age", 'i'},
    {"table", "log_autovacuum_min_duration", 'i', -1},
    {"table", "vacuum_index_cleanup", 'e'},
    {"table", "vacuum_truncate", 'b'},
    {"table", "columnar", 'b'},
    {"column", "n_distinct", 'r', -1, INT64_MAX},
    {"column", "n_distinct_inherited", 'r', -1, INT64_MAX},
    {"view", "check_option", 'e'},
    {"view", "security_barrier", 'b'},
    {"view", "security_invoker", 'b'},
    {"btree", "fillfactor", 'i', 10, 100},
    {"btree", "deduplicate_items", 'b'},
    {"hash", "fillfactor", 'i', 10, 100},
    {"gist", "fillfactor", 'i', 10, 100},
    {"gist", "buffering", 'e'},
    {"spgist", "fillfactor", 'i', 10, 100},
    {"gin", "fastupdate", 'b'},
    {"gin", "gin_pending_list_limit", 'i', 64},
    {"brin", "pages_per_range", 'i', 1, 131072},
    {"brin", "autosummarize", 'b'},
};

bool IsBooleanWord(std::string value) {
  for (char& c : value) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  constexpr std::string_view kWords[] = {"true", "false", "on", "off", "yes", "no",
                                         "t",    "f",     "y",  "n",   "1",   "0"};
  return std::ranges::find(kWords, value) != std::end(kWords);
}

SqlStatus CheckValue(const Parameter& parameter, const std::string& value) {
  const auto invalid = [&](const std::string& type) {
    return SqlStatus(
        "22023", "invalid value for " + type + " option " + Quoted(parameter.name) + ": " + value);
  };
  if (parameter.type == 'b') return IsBooleanWord(value) ? SqlStatus() : invalid("boolean");
  if (parameter.name == "check_option") {
    if (value == "local" || value == "cascaded") return {};
    return invalid("enum").WithDetail(R"(Valid values are "local" and "cascaded".)");
  }
  if (parameter.type == 'e') {
    return value == "auto" || IsBooleanWord(value) ? SqlStatus() : invalid("enum");
  }
  double number = 0;
  const char* end = value.data() + value.size();
  const auto [stop, error] = std::from_chars(value.data(), end, number);
  if (error != std::errc() || stop != end) {
    return invalid(parameter.type == 'i' ? "integer" : "floating point");
  }
  if (number >= static_cast<double>(parameter.min) &&
      number <= static_cast<double>(parameter.max)) {
    return {};
  }
  return SqlStatus("22023",
                   "value " + value + " out of bounds for option " + Quoted(parameter.name))
      .WithDetail("Valid values are between " + Quoted(std::to_string(parameter.min)) + " and " +
                  Quoted(std::to_string(parameter.max)) + ".");
}

void EraseOption(const std::string& name, std::vector<catalog::NamedValue>* stored) {
  std::erase_if(*stored, [&](const catalog::NamedValue& old) { return old.name == name; });
}

}  // namespace

SqlStatus SetOptions(std::string_view target, const std::vector<parser::Option>& options,
                     std::vector<catalog::NamedValue>* stored) {
  std::set<std::string> seen;
  for (const parser::Option& option : options) {
    const std::string value = option.value.value_or("true");
    if (target == "table" && option.name == "oids") {
      if (value == "false" || value == "0" || value == "off") continue;
      return {"0A000", "tables declared WITH OIDS are not supported"};
    }
    // PostgreSQL keeps this one itself and ignores a given value, but some versions of pg_dump set
    // it.
    if (target == "column" && option.name == "pg_attver") continue;
    const bool toast = target == "table" && option.name.starts_with("toast.");
    const std::string name = toast ? option.name.substr(6) : option.name;
    const auto* parameter = std::ranges::find_if(
        kParameters, [&](const Parameter& p) { return p.target == target && p.name == name; });
    if (parameter == std::end(kParameters))
      return {"22023", "unrecognized parameter " + Quoted(name)};
    if (!seen.insert(option.name).second) {
      return {"22023", "parameter " + Quoted(name) + " specified more than once"};
    }
    SQL_RETURN_IF_ERROR(CheckValue(*parameter, value));
    if (toast) continue;  // PostgreSQL keeps these with the TOAST table, and there is none
    EraseOption(name, stored);
    stored->push_back({name, value});
  }
  return {};
}

SqlStatus ResetOptions(const std::vector<parser::Option>& options,
                       std::vector<catalog::NamedValue>* stored) {
  for (const parser::Option& option : options) {
    if (option.value) return {"42601", "RESET must not include values for parameters"};
    EraseOption(option.name, stored);
  }
  return {};
}

}  // namespace borealis::ddl
