// Defines FOR VALUES, and checks rows against it.
#include <algorithm>
#include <set>

#include "common/sql/row.h"
#include "writer-node/binder/bind_family.h"
#include "writer-node/catalog/inheritance.h"
#include "writer-node/ddl/expressions.h"
#include "writer-node/ddl/inheritance.h"
#include "writer-node/ddl/partitions.h"
#include "writer-node/ddl/rows.h"

namespace borealis::ddl {
namespace {

using catalog::BoundValue;
using catalog::PartitionBound;

class BoundBuilder {
 public:
  BoundBuilder(Context& c, const TableDescriptor& parent, const std::string& name,
               const parser::PartitionBoundSpec& spec)
      : c_(c), parent_(parent), name_(name), spec_(spec), map_(c.catalog().PartitionsOf(parent)) {}

  SqlResult<PartitionBound> Build() {
    using enum catalog::PartitionStrategy;
    const catalog::PartitionStrategy strategy = parent_.partition_strategy;
    if (spec_.is_default) {
      if (strategy == kHash) {
        return SqlStatus("42P16", "a hash-partitioned table may not have a default partition");
      }
      if (const TablePtr other = map_->default_partition()) {
        return Invalid("42P17", "partition " + Quoted(name_) +
                                    " conflicts with existing default partition " +
                                    Quoted(other->name));
      }
      return PartitionBound{.is_default = true};
    }
    if (spec_.strategy != static_cast<char>(strategy)) {
      const std::string kind = strategy == kHash ? "hash" : (strategy == kList ? "list" : "range");
      return Invalid("42P16", "invalid bound specification for a " + kind + " partition");
    }
    SQL_RETURN_IF_ERROR(strategy == kHash ? SetHash()
                                          : (strategy == kList ? SetList() : SetRange()));
    if (const TablePtr other = map_->FindOverlap(bound_)) {
      return Invalid("42P17", "partition " + Quoted(name_) + " would overlap partition " +
                                  Quoted(other->name));
    }
    return std::move(bound_);
  }

 private:
  SqlStatus Invalid(std::string_view sqlstate, std::string message) const {
    return c_.At(spec_.location, {sqlstate, std::move(message)});
  }

  // The expression is evaluated once, now.
  SqlResult<BoundValue> Evaluate(const parser::Expr& expr, size_t key) {
    const catalog::PartitionColumn& part = parent_.partition_key[key];
    const std::string column =
        part.column ? parent_.FindColumn(part.column)->name : part.expression_sql;
    const sql::Type& type = map_->key_types()[key];
    auto bound =
        binder::BindRowExpr(expr, {RowExprUse::kDefault, nullptr, column, type}, c_.options());
    if (!bound.ok()) {
      std::string& message = bound.status().mutable_error().message;
      if (const size_t at = message.find("DEFAULT"); at != std::string::npos) {
        message.replace(at, sizeof("DEFAULT") - 1, "partition bound");
      }
      if (message.find("but default expression") == std::string::npos) return bound.status();
      return c_.At(expr.location,
                   {"42804", "specified value cannot be cast to type " + sql::TypeName(type) +
                                 " for column " + Quoted(column)});
    }
    SQL_ASSIGN_OR_RETURN(const sql::Datum value, sql::Eval(**bound, *c_.eval(), nullptr));
    BoundValue out;
    if (!value.is_null()) sql::EncodeDatum(value, &out.datum);
    return out;
  }

  SqlStatus SetList() {
    std::set<Bytes> seen;
    for (const parser::ExprPtr& expr : spec_.values) {
      SQL_ASSIGN_OR_RETURN(BoundValue value, Evaluate(*expr, 0));
      if (seen.insert(value.datum).second) bound_.values.push_back(std::move(value));
    }
    return {};
  }

  static BoundValue::Kind KindOfBoundValue(const parser::Expr& expr) {
    if (expr.kind != parser::ExprKind::kColumnRef) return BoundValue::Kind::kValue;
    const parser::QualifiedName& name = static_cast<const parser::ColumnRef&>(expr).name;
    if (name == parser::QualifiedName{"minvalue"}) return BoundValue::Kind::kMinValue;
    return name == parser::QualifiedName{"maxvalue"} ? BoundValue::Kind::kMaxValue
                                                     : BoundValue::Kind::kValue;
  }

  SqlStatus SetRangeEnd(const std::vector<parser::ExprPtr>& exprs, std::vector<BoundValue>* end) {
    for (const parser::ExprPtr& expr : exprs) {
      BoundValue value{KindOfBoundValue(*expr)};
      if (value.kind == BoundValue::Kind::kValue) {
        SQL_ASSIGN_OR_RETURN(value, Evaluate(*expr, end->size()));
        if (value.datum.empty()) return {"42P17", "cannot specify NULL in range bound"};
      }
      if (!end->empty() && end->back().kind != BoundValue::Kind::kValue &&
          end->back().kind != value.kind) {
        const std::string word =
            end->back().kind == BoundValue::Kind::kMinValue ? "MINVALUE" : "MAXVALUE";
        return c_.At(expr->location,
                     {"42804", "every bound following " + word + " must also be " + word});
      }
      end->push_back(std::move(value));
    }
    return {};
  }

  SqlStatus SetRange() {
    const size_t width = parent_.partition_key.size();
    if (spec_.lower.size() != width || spec_.upper.size() != width) {
      return {"42P16", std::string(spec_.lower.size() != width ? "FROM" : "TO") +
                           " must specify exactly one value per partitioning column"};
    }
    SQL_RETURN_IF_ERROR(SetRangeEnd(spec_.lower, &bound_.lower));
    SQL_RETURN_IF_ERROR(SetRangeEnd(spec_.upper, &bound_.upper));
    if (!map_->IsEmptyRange(bound_)) return {};
    return Invalid("42P17", "empty range bound specified for partition " + Quoted(name_))
        .WithDetail("The lower bound is greater than or equal to the upper bound.");
  }

  SqlStatus SetHash() {
    if (spec_.modulus <= 0) {
      return {"42P16", "modulus for hash partition must be an integer value greater than zero"};
    }
    if (spec_.remainder >= spec_.modulus) {
      return {"42P16", "remainder for hash partition must be less than modulus"};
    }
    bound_.modulus = static_cast<uint32_t>(spec_.modulus);
    bound_.remainder = static_cast<uint32_t>(spec_.remainder);
    for (const TablePtr& other : map_->partitions()) {
      const uint32_t modulus = other->bound->modulus;
      if (std::max(modulus, bound_.modulus) % std::min(modulus, bound_.modulus) == 0) continue;
      return SqlStatus("42P17",
                       "every hash partition modulus must be a factor of the next larger modulus")
          .WithDetail("Partition " + Quoted(other->name) + " has the modulus " +
                      std::to_string(modulus) + ".");
    }
    return {};
  }

  Context& c_;
  const TableDescriptor& parent_;
  const std::string& name_;
  const parser::PartitionBoundSpec& spec_;
  const std::shared_ptr<const catalog::PartitionMap> map_;
  PartitionBound bound_;
};

// Gives the partition and those below it new versions, which ends the writers that go by the former
// bounds, and then reads the rows that the others have committed.
SqlStatus ValidatePartitionRows(Context& c, TableId id, bool is_default_beside) {
  SQL_ASSIGN_OR_RETURN(TableDescriptor touched, c.Edit(id));
  SQL_RETURN_IF_ERROR(c.Put(&touched));
  SQL_RETURN_IF_ERROR(TouchPartitions(c, id));
  for (const TablePtr& leaf : catalog::LeavesOf(c.catalog(), c.catalog().FindTable(id))) {
    SQL_ASSIGN_OR_RETURN(const std::vector<binder::PartitionCheck> checks,
                         binder::BindPartitionChecks(leaf, c.StoredOptions()));
    SQL_RETURN_IF_ERROR(ForEachRowAs(c, leaf->owner, *leaf, [&](const sql::Row& row) -> SqlStatus {
      SQL_ASSIGN_OR_RETURN(const bool within, binder::IsWithinBounds(checks, *c.eval(), row));
      if (within) return {};
      const std::string message = is_default_beside
                                      ? "updated partition constraint for default partition " +
                                            Quoted(leaf->name) + " would be violated by some row"
                                      : "partition constraint of relation " + Quoted(leaf->name) +
                                            " is violated by some row";
      return AboutTable({"23514", message}, *leaf, "");
    }));
  }
  return {};
}

}  // namespace

SqlResult<PartitionBound> DefineBound(Context& c, const TableDescriptor& parent,
                                      const std::string& name,
                                      const parser::PartitionBoundSpec& spec) {
  return BoundBuilder(c, parent, name, spec).Build();
}

SqlStatus ValidateBounds(Context& c, TableId partition, bool is_new) {
  const TablePtr parent = c.catalog().FindTable(c.catalog().FindTable(partition)->parents[0]);
  const TablePtr fallback = c.catalog().PartitionsOf(*parent)->default_partition();
  if (!is_new) SQL_RETURN_IF_ERROR(ValidatePartitionRows(c, partition, false));
  if (fallback == nullptr || fallback->id == partition) return {};
  return ValidatePartitionRows(c, fallback->id, true);
}

}  // namespace borealis::ddl
