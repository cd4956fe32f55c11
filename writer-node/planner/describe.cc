#include "writer-node/planner/describe.h"

#include <algorithm>
#include <utility>

#include "writer-node/planner/plan_family.h"
#include "writer-node/planner/select.h"

namespace borealis::planner {
namespace {

using Texts = std::vector<std::string>;

// An expression's text contains those of the columns it reads, which can double at each level.
constexpr size_t kColumnTextBytesMax = 1024;

std::string ExprText(const sql::Expr& e, const Texts& columns = {}) {
  return sql::ToString(e, [&](const sql::Expr& column) -> std::string {
    const bool known =
        column.slot < columns.size() && columns[column.slot].size() <= kColumnTextBytesMax;
    return known ? columns[column.slot] : "$" + std::to_string(column.slot);
  });
}

std::string Joined(const Texts& parts, const char* separator) {
  std::string out;
  for (const std::string& part : parts) out += (out.empty() ? "" : separator) + part;
  return out;
}

Texts ExprTexts(const std::vector<ExprPtr>& exprs, const Texts& columns = {}) {
  Texts out;
  out.reserve(exprs.size());
  for (const ExprPtr& e : exprs) out.push_back(ExprText(*e, columns));
  return out;
}

std::string CallText(const AggregateCall& call, const Texts& columns) {
  return std::string(call.aggregate->name) + (call.distinct ? "(DISTINCT " : "(") +
         (call.args.empty() ? "*" : Joined(ExprTexts(call.args, columns), ", ")) + ")";
}

const TableAccess* ScanOf(const PlanNode& node) {
  if (node.kind == NodeKind::kTableScan) return static_cast<const TableScan*>(&node);
  if (node.kind == NodeKind::kIndexScan) return static_cast<const IndexScan*>(&node);
  if (node.kind == NodeKind::kPointGet) return static_cast<const PointGet*>(&node);
  if (node.kind == NodeKind::kVirtualScan) return static_cast<const VirtualScan*>(&node);
  return nullptr;
}

Texts TableTexts(const TableAccess& access, bool qualified) {
  Texts out;
  for (const auto& column : access.table->columns) {
    out.push_back(qualified ? access.alias + "." + column.name : column.name);
  }
  return out;
}

// Returns the texts of the row that the node's expressions read.
Texts InputTexts(const PlanNode& node, bool qualified) {
  if (const TableAccess* scan = ScanOf(node)) return TableTexts(*scan, qualified);
  Texts out;
  for (const PlanNode* child : Children(node)) {
    for (std::string& text : ColumnTexts(*child, qualified)) out.push_back(std::move(text));
  }
  if (node.kind == NodeKind::kLookupJoin) {
    for (std::string& text : TableTexts(static_cast<const LookupJoin&>(node), true)) {
      out.push_back(std::move(text));
    }
  }
  return out;
}

bool ChangesRows(const PlanNode& node) {
  return node.kind == NodeKind::kInsert || node.kind == NodeKind::kUpdate ||
         node.kind == NodeKind::kDelete || node.kind == NodeKind::kMerge;
}

class Describer {
 public:
  Describer(const Plan& plan, const PlanNode& node, bool qualified)
      : plan_(plan), node_(node), input_(InputTexts(node, qualified)) {}

  NodeDescription Describe() {
    DescribeKind();
    if (const TableAccess* scan = ScanOf(node_)) {
      On(*scan);
      Condition("Filter", scan->filter, input_);
    }
    return std::move(out_);
  }

 private:
  template <typename Node>
  const Node& As() const {
    return static_cast<const Node&>(node_);
  }

  void Type(const std::string& type, const std::string& heading = "") {
    out_.type = type;
    out_.heading = heading.empty() ? type : heading;
  }
  void Identity(const char* name, const std::string& value) {
    out_.identity.push_back({name, {value}});
  }
  void Detail(const char* name, const std::string& value) {
    if (!value.empty()) out_.details.push_back({name, {value}});
  }
  void List(const char* name, Texts values) {
    if (!values.empty()) out_.details.push_back({name, std::move(values), true});
  }
  void Condition(const char* name, const ExprPtr& e, const Texts& columns) {
    if (e != nullptr) Detail(name, ExprText(*e, columns));
  }

  void On(const char* property, const std::string& name, const std::string& alias) {
    out_.heading += " on " + name + (alias == name || alias.empty() ? "" : " " + alias);
    Identity(property, name);
    Identity("Alias", alias.empty() ? name : alias);
  }
  void On(const TableAccess& access) { On("Relation Name", access.table->name, access.alias); }

  void Using(const TableAccess& access, IndexId id) {
    index_ = access.table->FindIndex(id);
    table_ = access.table.get();
    out_.heading += " using " + index_->name;
    Identity("Index Name", index_->name);
  }

  std::string KeyCondition(size_t position, const char* op, const std::string& value) const {
    const auto* column = table_->FindColumn(index_->columns[position].column);
    return "(" + (column == nullptr ? "expr" : column->name) + " " + op + " " + value + ")";
  }
  void IndexCondition(const Texts& parts) {
    if (!parts.empty()) Detail("Index Cond", "(" + Joined(parts, " AND ") + ")");
  }

  void DescribeSearch(const TableScan& scan) {
    Type("Inverted Index Scan");
    const IndexSearch* first = &*scan.search;
    while (first->argument == nullptr) first = &first->parts.front();
    Using(scan, first->index);
    IndexCondition({SearchText(*scan.search)});
  }

  std::string SearchText(const IndexSearch& search) {
    if (search.argument != nullptr) {
      index_ = table_->FindIndex(search.index);
      return KeyCondition(search.column, std::string(search.op).c_str(),
                          ExprText(*search.argument));
    }
    Texts parts;
    for (const IndexSearch& part : search.parts) parts.push_back("(" + SearchText(part) + ")");
    return Joined(parts, search.any_of ? " OR " : " AND ");
  }

  void DescribePointGet(const PointGet& get) {
    Type("Point Get");
    Using(get, get.index);
    Texts parts;
    for (size_t i = 0; !get.keys.empty() && i < get.keys[0].size(); ++i) {
      Texts values;
      for (const auto& key : get.keys) values.push_back(ExprText(*key[i]));
      std::string value = Joined(values, ", ");
      if (get.array_column == static_cast<int>(i)) value = "ANY (" + value + ")";
      parts.push_back(KeyCondition(i, "=", values.size() > 1 ? "ANY {" + value + "}" : value));
    }
    IndexCondition(parts);
  }

  void DescribeIndexScan(const IndexScan& scan) {
    Type(scan.index_only ? "Index Only Scan" : "Index Scan");
    if (scan.backward) out_.heading += " Backward";
    Identity("Scan Direction", scan.backward ? "Backward" : "Forward");
    Using(scan, scan.index);
    IndexCondition(RangeConditions(scan, scan.skipped_columns));
    if (scan.skipped_columns > 0) Detail("Skipped Columns", std::to_string(scan.skipped_columns));
    DescribeJumps(scan.distinct_columns);
    for (const IndexRange& range : scan.alternatives) {
      index_ = table_->FindIndex(range.index);
      Detail("Or Index Cond", index_->name + " (" + Joined(RangeConditions(range), " AND ") + ")");
    }
  }

  void DescribeJumps(size_t distinct_columns) {
    if (distinct_columns > 0) Detail("Distinct Columns", std::to_string(distinct_columns));
  }

  Texts RangeConditions(const IndexRange& range, size_t skipped = 0) const {
    std::string any = Joined(ExprTexts(range.any), ", ");
    any = range.any_is_array ? "ANY (" + any + ")" : "ANY {" + any + "}";
    Texts parts;
    for (const ExprPtr& value : range.equal) {
      const size_t i = parts.size();
      parts.push_back(
          i < range.is_null.size() && range.is_null[i]
              ? KeyCondition(skipped + i, "IS", "NULL")
              : KeyCondition(skipped + i, "=", value == nullptr ? any : ExprText(*value)));
    }
    const auto bound = [&](const sql::Expr& value, const char* op) {
      parts.push_back(KeyCondition(skipped + range.equal.size(), op, ExprText(value)));
    };
    if (range.lower) bound(*range.lower->value, range.lower->inclusive ? ">=" : ">");
    if (range.upper) bound(*range.upper->value, range.upper->inclusive ? "<=" : "<");
    if (range.like_pattern != nullptr) bound(*range.like_pattern, "~~");
    if (range.not_null)
      parts.push_back(KeyCondition(skipped + range.equal.size(), "IS", "NOT NULL"));
    return parts;
  }

  void JoinType(const std::string& method, const std::string& inner_name) {
    constexpr const char* kNames[] = {"Inner", "Left", "Right", "Full", "Semi", "Anti"};
    const JoinKind kind = As<JoinNode>().join;
    const std::string name = kNames[static_cast<size_t>(kind)];
    Type(inner_name, kind == JoinKind::kInner ? inner_name : method + " " + name + " Join");
    Identity("Join Type", name);
  }

  void DescribeLookupJoin(const LookupJoin& join) {
    JoinType("Lookup", "Lookup Join");
    Using(join, join.index);
    if (join.index_only) Detail("Index Only", "true");
    On(join);
    Texts parts;
    for (const std::string& key : ExprTexts(join.keys, input_)) {
      parts.push_back(KeyCondition(parts.size(), "=", key));
    }
    IndexCondition(parts);
    Condition("Filter", join.filter, TableTexts(join, false));
    Condition("Join Filter", join.condition, input_);
  }

  void HashCondition(Texts left, const Texts& right) {
    for (size_t i = 0; i < left.size(); ++i) left[i] = "(" + left[i] + " = " + right[i] + ")";
    Detail("Hash Cond", Joined(left, " AND "));
  }

  void DescribeHashJoin(const HashJoin& join) {
    JoinType("Hash", "Hash Join");
    const Texts right(input_.begin() + std::ssize(join.left->columns), input_.end());
    HashCondition(ExprTexts(join.left_keys, input_), ExprTexts(join.right_keys, right));
    Condition("Join Filter", join.condition, input_);
  }

  void DescribeMergeJoin(const MergeJoin& join) {
    JoinType("Merge", "Merge Join");
    Texts parts;
    for (size_t i = 0; i < join.left_keys.size(); ++i) {
      const size_t right = join.left->columns.size() + static_cast<size_t>(join.right_keys[i].slot);
      parts.push_back("(" + input_[static_cast<size_t>(join.left_keys[i].slot)] + " = " +
                      input_[right] + ")");
    }
    Detail("Merge Cond", Joined(parts, " AND "));
    Condition("Join Filter", join.condition, input_);
  }

  void DescribeAggregate(const Aggregate& aggregate) {
    const std::string grouped = aggregate.sorted ? "GroupAggregate" : "HashAggregate";
    Type("Aggregate", aggregate.plain ? "Aggregate" : grouped);
    Identity("Strategy", aggregate.plain ? "Plain" : aggregate.sorted ? "Sorted" : "Hashed");
    const Texts keys = ExprTexts(aggregate.keys, input_);
    if (aggregate.sets.size() == 1) return List("Group Key", keys);
    Texts sets;
    for (const std::vector<int>& set : aggregate.sets) {
      Texts members;
      members.reserve(set.size());
      for (int key : set) members.push_back(keys[static_cast<size_t>(key)]);
      sets.push_back("(" + Joined(members, ", ") + ")");
    }
    List("Grouping Sets", std::move(sets));
  }

  void DescribeSort(const Sort& sort) {
    Type("Sort", sort.limit != nullptr ? "Top-N Sort" : "Sort");
    if (sort.presorted > 0) Type("Incremental Sort");
    const Texts keys = SortKeyTexts(sort.keys);
    List("Sort Key", keys);
    List("Presorted Key", {keys.begin(), keys.begin() + static_cast<ptrdiff_t>(sort.presorted)});
  }

  Texts SortKeyTexts(const std::vector<SortKey>& order) const {
    Texts keys;
    for (const SortKey& key : order) {
      keys.push_back(input_[static_cast<size_t>(key.slot)] + (key.descending ? " DESC" : ""));
      if (key.nulls_first == key.descending) continue;
      keys.back() += key.nulls_first ? " NULLS FIRST" : " NULLS LAST";
    }
    return keys;
  }

  void DescribeSetOp(const SetOp& op) {
    if (!op.order.empty()) {
      Type("Merge Append");
      return List("Sort Key", SortKeyTexts(op.order));
    }
    if (op.op == parser::SetOp::kUnion && op.all) return Type("Append");
    const std::string command = op.op == parser::SetOp::kUnion       ? "Union"
                                : op.op == parser::SetOp::kIntersect ? "Intersect"
                                                                     : "Except";
    Type("SetOp", "HashSetOp " + command + (op.all ? " All" : ""));
    Identity("Command", command + (op.all ? " All" : ""));
  }

  void DescribeFamilyScan(const FamilyScan& scan) {
    Type(scan.order.empty() ? "Append" : "Merge Append");
    const auto holds_rows = [](const binder::FamilyMember& m) { return m.router.map == nullptr; };
    const auto pruned =
        std::ranges::count_if(scan.family->members, holds_rows) - std::ssize(Children(scan));
    if (pruned > 0) Detail("Partitions Pruned", std::to_string(pruned));
    if (!scan.pruning.empty()) Detail("Run-Time Pruning", "true");
  }

  void DescribeChange(const char* operation) {
    Type("ModifyTable", operation);
    Identity("Operation", operation);
    On("Relation Name", As<DmlNode>().table->name, "");
  }

  void DescribeFunctionScan(const FunctionScan& scan) {
    Type("Function Scan");
    const sql::Function* function = scan.calls[0].function;
    On("Function Name", function != nullptr ? std::string(function->name) : scan.alias, scan.alias);
  }

  void DescribeKind() {
    switch (node_.kind) {
      case NodeKind::kResult:
        return Type("Result");
      case NodeKind::kValues:
        return Type("Values Scan");
      case NodeKind::kTableScan:
        if (As<TableScan>().search) return DescribeSearch(As<TableScan>());
        DescribeJumps(As<TableScan>().distinct_columns);
        return Type("Seq Scan", As<TableScan>().backward ? "Seq Scan Backward" : "");
      case NodeKind::kIndexScan:
        return DescribeIndexScan(As<IndexScan>());
      case NodeKind::kPointGet:
        return DescribePointGet(As<PointGet>());
      case NodeKind::kVirtualScan:
        return Type("Virtual Scan");
      case NodeKind::kFunctionScan:
        return DescribeFunctionScan(As<FunctionScan>());
      case NodeKind::kSequenceScan:
        Type("Seq Scan");
        return On("Relation Name", As<SequenceScan>().sequence->name, "");
      case NodeKind::kCteScan:
        Type("CTE Scan");
        return On("CTE Name", plan_.ctes[As<CteScan>().cte].name, As<CteScan>().alias);
      case NodeKind::kWorkTableScan:
        Type("WorkTable Scan");
        return On("CTE Name", As<WorkTableScan>().alias, "");
      case NodeKind::kFilter:
        Type("Filter");
        return Condition(As<Filter>().once ? "One-Time Filter" : "Filter", As<Filter>().condition,
                         input_);
      case NodeKind::kProject:
        return Type("Project");
      case NodeKind::kProjectSet:
        return Type("ProjectSet");
      case NodeKind::kWindowAgg:
        return Type("WindowAgg");
      case NodeKind::kHashIndex:
        Type("Hash Index");
        return HashCondition(ExprTexts(As<HashIndex>().keys, input_),
                             ExprTexts(As<HashIndex>().probes));
      case NodeKind::kRecursiveUnion:
        return Type("Recursive Union");
      case NodeKind::kFinishWith:
        return Type("Finish With");
      case NodeKind::kNestedLoop:
        JoinType("Nested Loop", "Nested Loop");
        return Condition("Join Filter", As<NestedLoop>().condition, input_);
      case NodeKind::kLookupJoin:
        return DescribeLookupJoin(As<LookupJoin>());
      case NodeKind::kHashJoin:
        return DescribeHashJoin(As<HashJoin>());
      case NodeKind::kMergeJoin:
        return DescribeMergeJoin(As<MergeJoin>());
      case NodeKind::kAggregate:
        return DescribeAggregate(As<Aggregate>());
      case NodeKind::kDistinct:
        return Type("Unique");
      case NodeKind::kSort:
        return DescribeSort(As<Sort>());
      case NodeKind::kLimit:
        return Type("Limit");
      case NodeKind::kSetOp:
        return DescribeSetOp(As<SetOp>());
      case NodeKind::kFamilyScan:
        return DescribeFamilyScan(As<FamilyScan>());
      case NodeKind::kFallback:
        return Type("Fallback");
      case NodeKind::kMaterialize:
        return Type("Materialize");
      case NodeKind::kLockRows:
        return Type("LockRows");
      case NodeKind::kInsert:
        return DescribeChange("Insert");
      case NodeKind::kUpdate:
        return DescribeChange("Update");
      case NodeKind::kDelete:
        return DescribeChange("Delete");
      case NodeKind::kMerge:
        return DescribeChange("Merge");
    }
  }

  const Plan& plan_;
  const PlanNode& node_;
  const Texts input_;
  NodeDescription out_;
  const catalog::TableDescriptor* table_ = nullptr;
  const catalog::IndexDescriptor* index_ = nullptr;
};

}  // namespace

NodeDescription DescribeNode(const Plan& plan, const PlanNode& node, bool qualified) {
  return Describer(plan, node, qualified).Describe();
}

std::vector<std::string> ColumnTexts(const PlanNode& node, bool qualified) {
  const bool own_names = ChangesRows(node) || node.kind == NodeKind::kSetOp ||
                         node.kind == NodeKind::kRecursiveUnion ||
                         node.kind == NodeKind::kFamilyScan;
  Texts out = own_names ? Texts() : InputTexts(node, qualified);
  if (node.kind == NodeKind::kProject)
    return ExprTexts(static_cast<const Project&>(node).exprs, out);
  if (const auto* join = dynamic_cast<const JoinNode*>(&node); join != nullptr && join->output) {
    const Texts input = std::exchange(out, {});
    for (const int slot : *join->output) out.push_back(input[static_cast<size_t>(slot)]);
  }
  if (node.kind == NodeKind::kAggregate) {
    const auto& aggregate = static_cast<const Aggregate&>(node);
    const Texts input = std::move(out);
    out = ExprTexts(aggregate.keys, input);
    for (const AggregateCall& call : aggregate.calls) out.push_back(CallText(call, input));
  }
  while (out.size() < node.columns.size()) out.push_back(node.columns[out.size()].name);
  out.resize(node.columns.size());
  return out;
}

}  // namespace borealis::planner
