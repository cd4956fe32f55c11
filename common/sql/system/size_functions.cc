// The sizes of relations, and the spelling of sizes.
#include <algorithm>
#include <cstdlib>

#include "common/sql/relation_sizes.h"
#include "common/sql/system/function_support.h"
#include "common/sql/system/system_views.h"

namespace borealis::sql::sysinfo {
namespace {

constexpr std::string_view kSizeUnits[] = {"bytes", "kB", "MB", "GB", "TB", "PB"};

SqlResult<RelationSizes*> SizesOf(const CallInfo& call) {
  auto* sizes = dynamic_cast<RelationSizes*>(call.context.session);
  if (sizes == nullptr) return FeatureNotSupported("measuring relations here");
  return sizes;
}

template <bool kOwn, bool kIndexes>
SqlStatus RelationSize(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  SQL_ASSIGN_OR_RETURN(RelationSizes* const sizes, SizesOf(call));
  SQL_ASSIGN_OR_RETURN(const auto own, sizes->RelationBytes(OidOf(a[0])));
  if (!own) return {};
  const std::string_view fork = n > 1 ? a[1].string_value() : "main";
  if (fork == "fsm" || fork == "vm" || fork == "init") return ReturnInt(0, out);
  if (fork != "main") {
    return SqlStatus("22023", "invalid fork name")
        .WithHint(R"(Valid fork names are "main", "fsm", "vm", and "init".)");
  }
  int64_t bytes = kOwn ? *own : 0;
  if (!kIndexes) return ReturnInt(bytes, out);
  SQL_ASSIGN_OR_RETURN(const auto indexes,
                       catalog->Select("pg_index", "indrelid", OidOf(a[0]), {"indexrelid"}));
  for (const CatalogLookup::TextRow& row : indexes) {
    const auto index = static_cast<uint32_t>(std::stoul(row[0].value_or("0")));
    SQL_ASSIGN_OR_RETURN(const auto more, sizes->RelationBytes(index));
    bytes += more.value_or(0);
  }
  return ReturnInt(bytes, out);
}

SqlStatus DatabaseSize(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  std::optional<uint32_t> database;
  if (a[0].kind() == DatumKind::kInt) {
    database = OidOf(a[0]);
  } else {
    const std::string name(a[0].string_value());
    database = catalog->Find(ObjectClass::kDatabase, {name});
    if (!database) return {"3D000", "database \"" + name + "\" does not exist"};
  }
  // Of other databases, the statistics have to do: listing all must not read them all.
  if (database !=
      catalog->Find(ObjectClass::kDatabase, {call.context.session->CurrentDatabase()})) {
    return ReturnInt(catalog->DatabaseBytes(*database), out);
  }
  SQL_ASSIGN_OR_RETURN(RelationSizes* const sizes, SizesOf(call));
  SQL_ASSIGN_OR_RETURN(const int64_t bytes, sizes->OwnDatabaseBytes());
  return ReturnInt(bytes, out);
}

// Everything is in pg_default, which any role may measure, as it is that of its database.
SqlStatus TablespaceSize(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  constexpr uint32_t kDefault = 1663, kGlobal = 1664;
  SQL_CATALOG_OR_RETURN(catalog);
  const bool by_name = a[0].kind() == DatumKind::kString;
  const std::string name(by_name ? a[0].string_value() : "");
  if (by_name ? name == "pg_global" : OidOf(a[0]) == kGlobal) return ReturnInt(0, out);
  if (by_name && name != "pg_default")
    return {"42704", "tablespace \"" + name + "\" does not exist"};
  if (!by_name && OidOf(a[0]) != kDefault) return {};
  SQL_ASSIGN_OR_RETURN(const auto databases, ReadView(call.context, {"pg_database", {"oid"}}));
  int64_t bytes = 0;
  for (const Row& database : databases)
    bytes += catalog->DatabaseBytes(OidOf(database[0])).value_or(0);
  return ReturnInt(bytes, out);
}

// Moves to the next unit from 10240 on, and rounds halves away from zero.
std::string PrettySize(int64_t bytes) {
  constexpr int64_t kLimit = int64_t{10} * 1024;
  if (bytes > -kLimit && bytes < kLimit) return std::to_string(bytes) + " bytes";
  int64_t halves = bytes / 512;
  size_t unit = 1;
  for (; unit + 1 < std::size(kSizeUnits) && std::abs(halves) >= 2 * kLimit - 1; ++unit) {
    halves /= 1024;
  }
  return std::to_string((halves + (halves < 0 ? -1 : 1)) / 2) + " " + std::string(kSizeUnits[unit]);
}

SqlStatus SizePretty(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (a[0].kind() == DatumKind::kInt) return ReturnText(PrettySize(a[0].int_value()), out);
  const std::string text = ToText(Type{oid::kNumeric}, a[0]);
  SQL_ASSIGN_OR_RETURN(const Datum whole,
                       TextInput(Type{oid::kInt8}, text.substr(0, text.find('.'))));
  const std::string pretty = PrettySize(whole.int_value());
  return ReturnText(pretty.ends_with("bytes") ? text + " bytes" : pretty, out);
}

SqlStatus SizeBytes(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  constexpr std::string_view kBlanks = " \t\n\r";
  const std::string_view given = a[0].string_value();
  const std::string_view text = given.substr(0, given.find_last_not_of(kBlanks) + 1);
  const size_t unit_at = text.find_last_of("0123456789.") + 1;
  std::string_view unit = text.substr(unit_at);
  unit.remove_prefix(std::min(unit.find_first_not_of(kBlanks), unit.size()));
  SqlStatus invalid("22023", "invalid size: \"" + std::string(given) + "\"");
  const auto number = TextInput(Type{oid::kNumeric}, text.substr(0, unit_at));
  if (!number.ok()) return invalid;
  const auto same_letter = [](char x, char y) { return (x | 0x20) == (y | 0x20); };
  for (size_t i = 0; i < std::size(kSizeUnits); ++i) {
    if (!unit.empty() && !std::ranges::equal(unit, kSizeUnits[i], same_letter)) continue;
    const Numeric factor = Numeric::FromInt(int64_t{1} << (10 * i));
    SQL_ASSIGN_OR_RETURN(const Numeric bytes, Numeric::Multiply(number->numeric_value(), factor));
    SQL_ASSIGN_OR_RETURN(const int64_t whole, bytes.ToInt64());
    return ReturnInt(whole, out);
  }
  return std::move(invalid)
      .WithDetail("Invalid size unit: \"" + std::string(unit) + "\".")
      .WithHint(R"(Valid units are "bytes", "kB", "MB", "GB", "TB", and "PB".)");
}

}  // namespace
}  // namespace borealis::sql::sysinfo

namespace borealis::sql {

void RegisterSizeFunctions(RegistryBuilder* b) {
  using namespace oid;
  using sysinfo::RelationSize;
  b->Volatile("pg_relation_size", {kRegclass, kText}, kInt8, RelationSize<true, false>).defaults =
      1;
  b->Volatile("pg_table_size", {kRegclass}, kInt8, RelationSize<true, false>);
  b->Volatile("pg_indexes_size", {kRegclass}, kInt8, RelationSize<false, true>);
  b->Volatile("pg_total_relation_size", {kRegclass}, kInt8, RelationSize<true, true>);
  b->Volatile("pg_database_size", {kOid}, kInt8, sysinfo::DatabaseSize);
  b->Volatile("pg_database_size", {kName}, kInt8, sysinfo::DatabaseSize);
  b->Volatile("pg_tablespace_size", {kOid}, kInt8, sysinfo::TablespaceSize);
  b->Volatile("pg_tablespace_size", {kName}, kInt8, sysinfo::TablespaceSize);
  b->Add("pg_size_bytes", {kText}, kInt8, sysinfo::SizeBytes);
  b->Add("pg_size_pretty", {kInt8}, kText, sysinfo::SizePretty);
  b->Add("pg_size_pretty", {kNumeric}, kText, sysinfo::SizePretty);
}

}  // namespace borealis::sql
