// The functions that report properties of indexes, relations and sequences.
#include <algorithm>
#include <sstream>

#include "common/sql/collation.h"
#include "common/sql/system/display_names.h"
#include "common/sql/system/function_support.h"

namespace borealis::sql::sysinfo {
namespace {

SqlStatus IndexColumnProperty(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  SQL_ASSIGN_OR_RETURN(const auto rows, catalog->Select("pg_index", "indexrelid", OidOf(a[0]),
                                                        {"indoption", "indnatts"}));
  const int64_t column = a[1].int_value();
  if (rows.empty() || column < 1 || column > std::stoi(rows[0][1].value_or("0"))) return {};
  const std::string_view property = a[2].string_value();
  if (property == "returnable") return ReturnBool(true, out);
  std::istringstream options(rows[0][0].value_or(""));
  int option = 0;
  for (int64_t i = 0; i < column; ++i) options >> option;
  if (property == "orderable") return ReturnBool(!options.fail(), out);
  if (options.fail()) return {};  // an INCLUDE column
  if (property == "asc") return ReturnBool((option & 1) == 0, out);
  if (property == "desc") return ReturnBool((option & 1) != 0, out);
  if (property == "nulls_first") return ReturnBool((option & 2) != 0, out);
  if (property == "nulls_last") return ReturnBool((option & 2) == 0, out);
  if (property == "search_array" || property == "search_nulls") return ReturnBool(true, out);
  return property == "distance_orderable" ? ReturnBool(false, out) : SqlStatus();
}

SqlResult<std::string> KindOfRelation(CallInfo& call, uint32_t relation) {
  SQL_CATALOG_OR_RETURN(catalog);
  SQL_ASSIGN_OR_RETURN(const auto rows,
                       catalog->Select("pg_class", "oid", relation, {"relkind", "relpersistence"}));
  return rows.empty() ? std::string() : rows[0][0].value_or("") + rows[0][1].value_or("");
}

SqlStatus IsUpdatable(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  constexpr int64_t kUpdate = 1 << 2, kInsert = 1 << 3, kDelete = 1 << 4;
  SQL_CATALOG_OR_RETURN(catalog);
  const std::optional<std::vector<int>> columns = catalog->WritableColumns(OidOf(a[0]));
  if (n == 3) return ReturnBool(columns && std::ranges::count(*columns, a[1].int_value()) > 0, out);
  if (!columns) return ReturnInt(0, out);
  return ReturnInt(columns->empty() ? kDelete : kUpdate | kInsert | kDelete, out);
}

SqlStatus IsPublishable(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  constexpr uint32_t kFirstCreatedOid = 16384;
  SQL_ASSIGN_OR_RETURN(const std::string kind, KindOfRelation(call, OidOf(a[0])));
  if (kind.empty()) return {};
  return ReturnBool(kind == "rp" && OidOf(a[0]) >= kFirstCreatedOid, out);
}

// Every index is stored as an ordered one, whatever method it names.
SqlStatus IndexProperty(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const std::string kind, KindOfRelation(call, OidOf(a[0])));
  if (!kind.starts_with('i')) return {};
  for (const std::string_view held :
       {"clusterable", "index_scan", "bitmap_scan", "backward_scan"}) {
    if (a[1].string_value() == held) return ReturnBool(true, out);
  }
  return {};
}

SqlStatus MethodProperty(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  SQL_ASSIGN_OR_RETURN(const auto rows,
                       catalog->Select("pg_am", "oid", OidOf(a[0]), {"amname", "amtype"}));
  if (rows.empty() || rows[0][1] != "i") return {};
  const std::string_view property = a[1].string_value();
  if (property == "can_order" || property == "can_unique" || property == "can_include") {
    return ReturnBool(rows[0][0] == "btree", out);
  }
  if (property == "can_multi_col") return ReturnBool(rows[0][0] != "hash", out);
  return property == "can_exclude" ? ReturnBool(false, out) : SqlStatus();
}

SqlStatus SequenceLastValue(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_SESSION_OR_RETURN(session);
  SQL_ASSIGN_OR_RETURN(const auto state, session->SequenceState(OidOf(a[0])));
  return state.second ? ReturnInt(state.first, out) : SqlStatus();
}

SqlStatus CollationFor(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  const Expr& arg = *call.args[0];
  if (arg.type.oid == oid::kUnknown || arg.collation_conflict) return {};
  if (!IsCollatable(arg.type)) {
    return {"42804", "collations are not supported by type " + TypeName(arg.type)};
  }
  const auto name =
      catalog->NameOf(ObjectClass::kCollation, CollationOid(arg.type.collation.get()));
  return name ? ReturnText(DisplayName(*name), out) : SqlStatus();
}

// No access is counted, as in PostgreSQL with track_counts off.
SqlStatus ScanCount(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return ReturnInt(0, out);
}

// Serves the questions about features that are never on: row security and JIT compilation.
SqlStatus Inactive(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  return ReturnBool(false, out);
}

}  // namespace
}  // namespace borealis::sql::sysinfo

namespace borealis::sql {

void RegisterPropertyFunctions(RegistryBuilder* b) {
  using namespace oid;
  using namespace sysinfo;
  b->Stable("pg_index_column_has_property", {kRegclass, kInt4, kText}, kBool, IndexColumnProperty);
  b->Stable("pg_index_has_property", {kRegclass, kText}, kBool, IndexProperty);
  b->Stable("pg_indexam_has_property", {kOid, kText}, kBool, MethodProperty);
  b->Stable("pg_relation_is_updatable", {kRegclass, kBool}, kInt4, IsUpdatable);
  b->Stable("pg_column_is_updatable", {kRegclass, kInt2, kBool}, kBool, IsUpdatable);
  b->Stable("pg_relation_is_publishable", {kRegclass}, kBool, IsPublishable);
  b->Volatile("pg_sequence_last_value", {kRegclass}, kInt8, SequenceLastValue);
  b->Stable("pg_collation_for", {kAny}, kText, CollationFor).strict = false;
  b->Stable("pg_stat_get_numscans", {kOid}, kInt8, ScanCount);

  b->Volatile("pg_jit_available", {}, kBool, Inactive);
}

}  // namespace borealis::sql
