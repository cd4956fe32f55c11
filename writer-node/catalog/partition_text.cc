#include "writer-node/catalog/partition_text.h"

#include <algorithm>
#include <vector>

#include "writer-node/catalog/inheritance.h"
#include "writer-node/catalog/partition_map.h"
#include "writer-node/catalog/virtual_objects.h"

namespace borealis::catalog {
namespace {

using Terms = std::vector<std::string>;

std::string JoinTerms(const Terms& terms, const char* separator) {
  std::string out;
  for (const std::string& term : terms) out += (out.empty() ? "" : separator) + term;
  return "(" + out + ")";
}

// Only a constant that reads back as its own type goes without quotes.
std::string BoundValueText(const sql::Type& type, const BoundValue& value,
                           const sql::IoContext& io) {
  if (value.kind == BoundValue::Kind::kMinValue) return "MINVALUE";
  if (value.kind == BoundValue::Kind::kMaxValue) return "MAXVALUE";
  const sql::Datum datum = DatumOf(value);
  if (datum.is_null()) return "NULL";
  if (type.oid == sql::oid::kBool) return datum.bool_value() ? "true" : "false";
  std::string text = sql::ToText(type, datum, io);
  const bool digits = !text.empty() && text[0] >= '0' && text[0] <= '9';
  const bool fraction = type.oid == sql::oid::kNumeric && text.find('.') != std::string::npos;
  return digits && (type.oid == sql::oid::kInt4 || fraction) ? text : sql::QuoteLiteral(text);
}

// Writes the conditions for the partitions of one table, in the shape that PostgreSQL gives them.
class BoundConditionWriter {
 public:
  BoundConditionWriter(const CatalogSnapshot& catalog, const TableDescriptor& parent)
      : parent_(parent), map_(catalog.PartitionsOf(parent)) {
    for (const PartitionColumn& part : parent.partition_key) {
      std::string key = part.column ? sql::QuoteIdentifier(parent.FindColumn(part.column)->name)
                                    : "(" + part.expression_sql + ")";
      const std::optional<CollationEntry> collation = FindCollationEntry(catalog, part.collation);
      if (collation && part.column) {
        key = "(" + key + " COLLATE " + sql::QuoteIdentifier(collation->schema) + "." +
              sql::QuoteIdentifier(collation->name) + ")";
      }
      keys_.push_back(std::move(key));
    }
  }

  void Add(const PartitionBound& bound, Terms* all) const {
    if (bound.is_default) {
      if (map_->partitions().size() > 1) all->push_back("NOT " + JoinTerms(OfOthers(), " AND "));
    } else if (parent_.partition_strategy == PartitionStrategy::kList) {
      AddList(bound.values, all);
    } else if (parent_.partition_strategy == PartitionStrategy::kRange) {
      AddNotNull(all);
      AddRange(bound, all);
    } else {
      Terms arguments = {"'" + std::to_string(parent_.oid) + "'::oid",
                         std::to_string(bound.modulus), std::to_string(bound.remainder)};
      arguments.insert(arguments.end(), keys_.begin(), keys_.end());
      all->push_back("satisfies_hash_partition" + JoinTerms(arguments, ", "));
    }
  }

 private:
  std::string Literal(size_t key, const BoundValue& value) const {
    return sql::QuoteLiteral(sql::ToText(map_->key_types()[key], DatumOf(value)));
  }
  std::string Comparison(size_t key, const char* op, const BoundValue& value) const {
    return keys_[key] + " " + op + " " + Literal(key, value);
  }

  void AddNotNull(Terms* all) const {
    for (const std::string& key : keys_) all->push_back(key + " IS NOT NULL");
  }

  void AddList(const std::vector<BoundValue>& values, Terms* all) const {
    Terms literals;
    for (const BoundValue& value : values) {
      if (!value.datum.empty()) literals.push_back(Literal(0, value));
    }
    const std::string listed = literals.size() == 1 ? keys_[0] + " = " + literals[0]
                                                    : keys_[0] + " IN " + JoinTerms(literals, ", ");
    if (literals.size() == values.size()) {
      AddNotNull(all);
      all->push_back(listed);
    } else {
      all->push_back("(" + keys_[0] + " IS NULL" + (literals.empty() ? "" : " OR " + listed) + ")");
    }
  }

  // Compares the keys from `first` on with one end of a range.
  void AddEnd(const std::vector<BoundValue>& end, size_t first, bool lower, Terms* all) const {
    Terms alternatives, equal;
    for (size_t i = first; i < end.size() && end[i].kind == BoundValue::Kind::kValue; ++i) {
      const BoundValue::Kind open =
          lower ? BoundValue::Kind::kMinValue : BoundValue::Kind::kMaxValue;
      const bool inclusive = i + 1 == end.size() ? lower : end[i + 1].kind == open;
      Terms terms = equal;
      terms.push_back(
          Comparison(i, lower ? (inclusive ? ">=" : ">") : (inclusive ? "<=" : "<"), end[i]));
      alternatives.push_back(JoinTerms(terms, " AND "));
      equal.push_back(Comparison(i, "=", end[i]));
    }
    if (!alternatives.empty()) all->push_back(JoinTerms(alternatives, " OR "));
  }

  void AddRange(const PartitionBound& bound, Terms* all) const {
    size_t first = 0;
    for (; first + 1 < keys_.size() && bound.lower[first] == bound.upper[first]; ++first) {
      all->push_back(Comparison(first, "=", bound.lower[first]));
    }
    AddEnd(bound.lower, first, /*lower=*/true, all);
    AddEnd(bound.upper, first, /*lower=*/false, all);
  }

  // Returns the condition for a row to be in any partition but the default one.
  Terms OfOthers() const {
    std::vector<BoundValue> values;
    Terms all, ranges;
    for (const TablePtr& other : map_->partitions()) {
      const PartitionBound& bound = *other->bound;
      values.insert(values.end(), bound.values.begin(), bound.values.end());
      if (bound.lower.empty()) continue;
      Terms terms;
      AddRange(bound, &terms);
      ranges.push_back(terms.empty() ? "true" : JoinTerms(terms, " AND "));
    }
    if (ranges.empty()) {
      std::ranges::sort(values, [this](const BoundValue& a, const BoundValue& b) {
        return sql::CompareForSort(map_->key_types()[0], DatumOf(a), DatumOf(b), false, false) < 0;
      });
      AddList(values, &all);
    } else {
      AddNotNull(&all);
      all.push_back(JoinTerms(ranges, " OR "));
    }
    return all;
  }

  const TableDescriptor& parent_;
  const std::shared_ptr<const PartitionMap> map_;
  Terms keys_;
};

}  // namespace

std::string PartitionBoundText(const CatalogSnapshot& catalog, const TableDescriptor& partition,
                               const sql::IoContext& io) {
  const PartitionBound& bound = *partition.bound;
  if (bound.is_default) return "DEFAULT";
  if (bound.modulus != 0) {
    return "FOR VALUES WITH (modulus " + std::to_string(bound.modulus) + ", remainder " +
           std::to_string(bound.remainder) + ")";
  }
  const auto map = catalog.PartitionsOf(*catalog.FindTable(partition.parents[0]));
  const auto list = [&](const std::vector<BoundValue>& values) {
    Terms texts;
    for (const BoundValue& value : values) {
      const size_t key = bound.values.empty() ? texts.size() : 0;
      texts.push_back(BoundValueText(map->key_types()[key], value, io));
    }
    return JoinTerms(texts, ", ");
  };
  if (!bound.values.empty()) return "FOR VALUES IN " + list(bound.values);
  return "FOR VALUES FROM " + list(bound.lower) + " TO " + list(bound.upper);
}

std::string PartitionConstraintSql(const CatalogSnapshot& catalog, const TableDescriptor& table) {
  const std::vector<TablePtr> ancestors = PartitionAncestorsOf(catalog, table);
  Terms all;
  for (size_t i = ancestors.size(); i-- > 0;) {
    const TableDescriptor& partition = i == 0 ? table : *ancestors[i - 1];
    BoundConditionWriter(catalog, *ancestors[i]).Add(*partition.bound, &all);
  }
  return all.empty() ? "" : JoinTerms(all, " AND ");
}

}  // namespace borealis::catalog
