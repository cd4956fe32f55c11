// The functions that describe partition trees.
#include <algorithm>
#include <vector>

#include "common/sql/key.h"
#include "common/sql/partition_hash.h"
#include "common/sql/system/function_support.h"

namespace borealis::sql {
namespace {

// A table or an index, as pg_class and pg_inherits have it.
struct PartitionFacts {
  bool partitioned = false;
  uint32_t parent = 0;  // of a partition

  bool in_tree() const { return partitioned || parent != 0; }
};

uint32_t OidOfText(const std::optional<std::string>& text) {
  return static_cast<uint32_t>(std::stoul(text.value_or("0")));
}

SqlResult<PartitionFacts> PartitionFactsOf(CatalogLookup& catalog, uint32_t relation) {
  SQL_ASSIGN_OR_RETURN(const auto rows,
                       catalog.Select("pg_class", "oid", relation, {"relkind", "relispartition"}));
  PartitionFacts facts;
  if (rows.empty()) return facts;
  facts.partitioned = rows[0][0] == "p" || rows[0][0] == "I";
  if (rows[0][1] != "t") return facts;
  SQL_ASSIGN_OR_RETURN(const auto parents,
                       catalog.Select("pg_inherits", "inhrelid", relation, {"inhparent"}));
  if (!parents.empty()) facts.parent = OidOfText(parents[0][0]);
  return facts;
}

// Returns the relation and those above it; nothing unless it is in a partition tree.
SqlResult<std::vector<Row>> PathToPartitionRoot(CatalogLookup& catalog, uint32_t relation) {
  std::vector<Row> path;
  while (relation != 0) {
    SQL_ASSIGN_OR_RETURN(const PartitionFacts facts, PartitionFactsOf(catalog, relation));
    if (facts.in_tree()) path.push_back({Datum::Int(relation)});
    relation = facts.parent;
  }
  return path;
}

SqlStatus PartitionRoot(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_CATALOG_OR_RETURN(catalog);
  SQL_ASSIGN_OR_RETURN(const auto path, PathToPartitionRoot(*catalog, sysinfo::OidOf(a[0])));
  if (!path.empty()) *out = path.back()[0];
  return {};
}

SqlResult<TableFunctionRowsPtr> PartitionAncestors(TableCall& call) {
  SQL_CATALOG_OR_RETURN(catalog);
  SQL_ASSIGN_OR_RETURN(auto path, PathToPartitionRoot(*catalog, sysinfo::OidOf(call.args[0])));
  return MakeFixedRows(std::move(path));
}

SqlResult<TableFunctionRowsPtr> PartitionTree(TableCall& call) {
  SQL_CATALOG_OR_RETURN(catalog);
  std::vector<Row> rows;
  std::vector<std::pair<uint32_t, int64_t>> found = {{sysinfo::OidOf(call.args[0]), 0}};
  for (size_t i = 0; i < found.size(); ++i) {
    const auto [relation, level] = found[i];
    SQL_ASSIGN_OR_RETURN(const PartitionFacts facts, PartitionFactsOf(*catalog, relation));
    if (!facts.in_tree()) continue;
    rows.push_back({Datum::Int(relation), facts.parent == 0 ? Datum() : Datum::Int(facts.parent),
                    Datum::Bool(!facts.partitioned), Datum::Int(level)});
    SQL_ASSIGN_OR_RETURN(const auto children,
                         catalog->Select("pg_inherits", "inhparent", relation, {"inhrelid"}));
    for (const auto& child : children) found.emplace_back(OidOfText(child[0]), level + 1);
    std::sort(found.end() - std::ssize(children), found.end());
  }
  return MakeFixedRows(std::move(rows));
}

// The arguments are the partitioned table, the modulus, the remainder and the key.
SqlStatus SatisfiesHashPartition(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  constexpr size_t kKeyBegin = 3;
  if (std::any_of(a, a + kKeyBegin, [](const Datum& value) { return value.is_null(); })) {
    return sysinfo::ReturnBool(false, out);
  }
  const int64_t modulus = a[1].int_value(), remainder = a[2].int_value();
  if (modulus <= 0 || remainder < 0 || remainder >= modulus) {
    return {"22023", "remainder for hash partition must be at least zero and less than modulus"};
  }
  SQL_CATALOG_OR_RETURN(catalog);
  SQL_ASSIGN_OR_RETURN(const auto rows,
                       catalog->Select("pg_partitioned_table", "partrelid", sysinfo::OidOf(a[0]),
                                       {"partstrat", "partnatts"}));
  if (rows.empty() || rows[0][0] != "h")
    return {"22023", "relation is not a hash partitioned table"};
  if (rows[0][1] != std::to_string(n - kKeyBegin)) {
    return {"22023",
            "number of partitioning columns does not match number of partition keys provided"};
  }
  std::vector<Type> types;
  for (size_t i = kKeyBegin; i < n; ++i) {
    types.push_back(call.variadic_array ? ElementType(call.args.back()->type) : call.args[i]->type);
    if (a[i].is_null() || IsKeyType(types.back())) continue;
    return {"22023", "a partition key cannot have type " + TypeName(types.back())};
  }
  const uint64_t hash = PartitionHash(types, {a + kKeyBegin, a + n});
  return sysinfo::ReturnBool(
      hash % static_cast<uint64_t>(modulus) == static_cast<uint64_t>(remainder), out);
}

}  // namespace

void RegisterPartitionFunctions(RegistryBuilder* b) {
  using namespace oid;
  b->Stable("pg_partition_root", {kRegclass}, kRegclass, PartitionRoot);
  b->Table("pg_partition_ancestors", {kRegclass}, {{"relid", kRegclass}}, PartitionAncestors);
  b->Table("pg_partition_tree", {kRegclass},
           {{"relid", kRegclass}, {"parentrelid", kRegclass}, {"isleaf", kBool}, {"level", kInt4}},
           PartitionTree);
  Function& satisfies = b->Stable("satisfies_hash_partition", {kOid, kInt4, kInt4, kAny}, kBool,
                                  SatisfiesHashPartition);
  satisfies.variadic = true;
  satisfies.strict = false;
}

}  // namespace borealis::sql
