#include "writer-node/planner/explain.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "writer-node/planner/describe.h"
#include "writer-node/planner/parallel.h"
#include "writer-node/planner/parallel_fragment.h"
#include "writer-node/planner/planner_impl.h"

namespace borealis::planner {
namespace {

std::string Decimal(double value, int digits) {
  char text[64];
  std::snprintf(text, sizeof text, "%.*f", digits, std::min(value, 1e30));
  return text;
}

std::string Milliseconds(int64_t microseconds, uint64_t loops = 1) {
  return Decimal(static_cast<double>(microseconds) / 1000 / static_cast<double>(loops), 3);
}

// A value of the structured formats: a scalar, or a list or map of further values.
struct Element {
  enum class Kind : uint8_t { kString, kNumber, kList, kMap };
  Kind kind = Kind::kMap;
  std::string name;  // within a map its key; within a list its tag in XML
  std::string text = {};
  std::vector<Element> children = {};

  void Add(Kind child_kind, std::string key, std::string value) {
    children.push_back({child_kind, std::move(key), std::move(value)});
  }
  bool is_scalar() const { return kind == Kind::kString || kind == Kind::kNumber; }
};

std::string ScalarAsJson(const Element& e) {
  if (e.kind == Element::Kind::kNumber) return e.text;
  std::string out = "\"";
  for (const char c : e.text) {
    if (static_cast<unsigned char>(c) < ' ') {
      char escape[8];
      std::snprintf(escape, sizeof escape, "\\u%04x", c);
      out += escape;
      continue;
    }
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + "\"";
}

void WriteJson(const Element& e, const std::string& indent, std::string* out) {
  if (e.is_scalar()) {
    *out += ScalarAsJson(e);
    return;
  }
  const bool map = e.kind == Element::Kind::kMap;
  const std::string inner = indent + "  ";
  *out += map ? "{" : "[";
  for (const Element& child : e.children) {
    *out += (&child == e.children.data() ? "\n" : ",\n") + inner;
    if (map) *out += "\"" + child.name + "\": ";
    WriteJson(child, inner, out);
  }
  *out += "\n" + indent + (map ? "}" : "]");
}

// The first line continues the current one.
void WriteYaml(const Element& e, const std::string& indent, std::string* out) {
  if (e.is_scalar()) *out += ScalarAsJson(e);
  const std::string inner = indent + "  ";
  for (const Element& child : e.children) {
    if (&child != e.children.data()) *out += "\n" + indent;
    const bool map = e.kind == Element::Kind::kMap;
    *out += map ? child.name + ": " : "- ";
    if (map && !child.is_scalar()) *out += "\n" + inner;
    WriteYaml(child, inner, out);
  }
}

void WriteXml(const Element& e, const std::string& indent, std::string* out) {
  std::string tag = e.name;
  std::replace(tag.begin(), tag.end(), ' ', '-');
  *out += indent + "<" + tag + ">";
  for (const char c : e.text) {
    *out += c == '<' ? "&lt;" : c == '>' ? "&gt;" : c == '&' ? "&amp;" : std::string(1, c);
  }
  if (!e.is_scalar()) *out += "\n";
  for (const Element& child : e.children) WriteXml(child, indent + "  ", out);
  *out += (e.is_scalar() ? "" : indent) + "</" + tag + ">\n";
}

class Explainer {
 public:
  Explainer(const Plan& plan, const parser::ExplainStmt& options, const Profile& profile)
      : plan_(plan), options_(options), profile_(profile) {}

  std::vector<std::string> Lines() {
    if (!profile_.query_text.empty()) lines_.push_back("Query Text: " + profile_.query_text);
    AddLines(*plan_.root, 0, false);
    for (const auto& [name, plan] : SidePlans()) {
      lines_.push_back("  " + name);
      AddLines(*plan, 1, false);
    }
    for (const auto& [name, time] : Summary()) lines_.push_back(name + ": " + time + " ms");
    return std::move(lines_);
  }

  Element Document() const {
    Element query{Element::Kind::kMap, "Query"};
    if (!profile_.query_text.empty())
      query.Add(Element::Kind::kString, "Query Text", profile_.query_text);
    query.children.push_back(ElementOf(*plan_.root, false, "", ""));
    for (const auto& [name, time] : Summary()) query.Add(Element::Kind::kNumber, name, time);
    return {Element::Kind::kList, "explain", "", {std::move(query)}};
  }

 private:
  std::vector<std::pair<std::string, const PlanNode*>> SidePlans() const {
    std::vector<std::pair<std::string, const PlanNode*>> out;
    for (const PlannedCte& cte : plan_.ctes) out.emplace_back("CTE " + cte.name, cte.plan.get());
    for (size_t i = 0; i < plan_.subplans.size(); ++i) {
      out.emplace_back("SubPlan " + std::to_string(i + 1), plan_.subplans[i].plan.get());
    }
    return out;
  }

  std::vector<std::pair<std::string, std::string>> Summary() const {
    std::vector<std::pair<std::string, std::string>> out;
    if (!options_.summary) return out;
    out.emplace_back("Planning Time", Milliseconds(profile_.planning_us));
    if (options_.analyze) out.emplace_back("Execution Time", Milliseconds(profile_.execution_us));
    return out;
  }

  // A projection is part of the node below, as in PostgreSQL, unless everything is wanted.
  const PlanNode& Shown(const PlanNode& node) const {
    const bool hidden = node.kind == NodeKind::kFinishWith ||
                        (node.kind == NodeKind::kProject && !options_.verbose);
    return hidden ? Shown(*static_cast<const UnaryNode&>(node).child) : node;
  }

  NodeDescription Describe(const PlanNode& node, bool* qualified) const {
    *qualified |= Children(node).size() > 1 || node.kind == NodeKind::kLookupJoin;
    NodeDescription description = DescribeNode(plan_, node, *qualified);
    if (node.kind == NodeKind::kTableScan) {
      DescribeParallel(node, static_cast<const TableScan&>(node), &description);
    } else if (node.kind == NodeKind::kIndexScan) {
      DescribeParallel(node, static_cast<const IndexScan&>(node), &description);
    }
    if (options_.verbose && !node.columns.empty()) {
      description.details.insert(description.details.begin(),
                                 {"Output", ColumnTexts(node, *qualified), true});
    }
    return description;
  }

  void DescribeParallel(const PlanNode& node, const TableAccess& scan,
                        NodeDescription* description) const {
    if (!IsParallel(scan, profile_.parallel_query)) return;
    description->heading.insert(0, "Parallel ");
    const fragment::Fragment sent =
        MakeFragment(scan, ConsumerOf(plan_, node), scan.partial_aggregation, {});
    NodeProperty steps{"On Members", {}, true};
    if (sent.filter != nullptr) steps.values.emplace_back("filter");
    if (!sent.joins.empty()) steps.values.emplace_back("join");
    steps.values.emplace_back(sent.aggregates ? "partial aggregation" : "projection");
    if (sent.reduction == fragment::Reduction::kTop) steps.values.emplace_back("top-N");
    if (sent.reduction == fragment::Reduction::kDistinct) steps.values.emplace_back("distinct");
    description->details.push_back(std::move(steps));
    if (!options_.analyze) return;
    const NodeProfile measured = Measured(node);
    description->details.push_back({"Member Pieces", {std::to_string(measured.member_pieces)}});
    description->details.push_back({"Local Pieces", {std::to_string(measured.local_pieces)}});
    description->details.push_back({"Member Rows", {std::to_string(measured.member_rows)}});
    if (measured.column_rows == 0 && measured.skipped_segments == 0) return;
    description->details.push_back({"Column Rows", {std::to_string(measured.column_rows)}});
    description->details.push_back(
        {"Skipped Segments", {std::to_string(measured.skipped_segments)}});
  }

  // An index condition comes before the policy, so the count would tell how many hidden rows match.
  static bool HidesRows(const PlanNode& node) {
    const auto* access = dynamic_cast<const TableAccess*>(&node);
    return access != nullptr && access->hides_rows && node.kind != NodeKind::kTableScan;
  }

  struct Total {
    const char* key;    // in the structured formats
    const char* label;  // in the text
    int64_t count;
  };

  // Returns what BUFFERS shows of the whole statement, at its top node.
  std::vector<Total> Totals() const {
    if (!options_.analyze || !options_.buffers) return {};
    const auto grown = [this](int64_t IoCounts::*counter) {
      return profile_.io_after.*counter - profile_.io_before.*counter;
    };
    constexpr int64_t kBlockBytes = 8192;
    return {{"Shared Hit Blocks", " shared hit=", grown(&IoCounts::pool_hits)},
            {"Shared Read Blocks", " read=", grown(&IoCounts::member_reads)},
            {"Temp Written Blocks",
             ", temp written=", (grown(&IoCounts::temp_bytes) + kBlockBytes - 1) / kBlockBytes},
            {"Lock Requests", ", lock requests=", grown(&IoCounts::lock_requests)},
            {"Read Rounds", ", read rounds=", grown(&IoCounts::read_rounds)}};
  }

  NodeProfile Measured(const PlanNode& node) const {
    const auto found = profile_.nodes.find(&node);
    return found == profile_.nodes.end() ? NodeProfile() : found->second;
  }

  // Returns what ANALYZE has counted for a node that reads a table, as totals over all loops.
  std::vector<std::pair<const char*, uint64_t>> Counts(const PlanNode& node, bool rows_read) const {
    std::vector<std::pair<const char*, uint64_t>> counts;
    if (!options_.analyze || HidesRows(node)) return counts;
    const NodeProfile measured = Measured(node);
    const bool reads = node.kind == NodeKind::kTableScan || node.kind == NodeKind::kIndexScan ||
                       node.kind == NodeKind::kPointGet || node.kind == NodeKind::kLookupJoin;
    if (reads && rows_read) counts.emplace_back("Rows Read", measured.rows_read);
    if (measured.hashed_loops > 0) counts.emplace_back("Hashed Loops", measured.hashed_loops);
    if (measured.helper_pieces > 0) counts.emplace_back("Helper Pieces", measured.helper_pieces);
    return counts;
  }

  static std::string RowsPerLoop(const NodeProfile& measured) {
    const uint64_t loops = std::max<uint64_t>(measured.loops, 1);
    return std::to_string((measured.rows + loops / 2) / loops);
  }

  static int Width(const PlanNode& node) {
    int bytes = 0;
    for (const OutputColumn& column : node.columns) {
      const sql::TypeInfo* type = sql::FindType(column.type);
      bytes += type != nullptr && type->length > 0 ? type->length : 32;
    }
    return bytes;
  }

  std::string ActualText(const NodeProfile& measured) const {
    if (measured.loops == 0) return " (never executed)";
    std::string text = " (actual ";
    if (options_.timing) {
      text += "time=" + Milliseconds(measured.startup_us, measured.loops) + ".." +
              Milliseconds(measured.total_us, measured.loops) + " ";
    }
    return text + "rows=" + RowsPerLoop(measured) + " loops=" + std::to_string(measured.loops) +
           ")";
  }

  void AddLines(const PlanNode& top, size_t depth, bool qualified) {
    const PlanNode& node = Shown(top);
    const NodeDescription description = Describe(node, &qualified);
    std::string line = depth == 0 ? "" : std::string(depth * 6 - 4, ' ') + "->  ";
    line += description.heading;
    if (options_.costs) {
      line += "  (cost=" + Decimal(node.startup_cost, 2) + ".." + Decimal(node.cost, 2) +
              " rows=" + Decimal(node.rows, 0) + " width=" + std::to_string(Width(node)) + ")";
    }
    if (options_.analyze) line += ActualText(Measured(node));
    lines_.push_back(std::move(line));
    for (const NodeProperty& detail : description.details) {
      line = std::string(depth * 6 + 2, ' ') + detail.name + ": ";
      for (const std::string& value : detail.values) {
        line += (&value == detail.values.data() ? "" : ", ") + value;
      }
      lines_.push_back(std::move(line));
    }
    for (const auto& [name, count] : Counts(node, options_.verbose)) {
      lines_.push_back(std::string(depth * 6 + 2, ' ') + name + ": " + std::to_string(count));
    }
    if (const std::vector<Total> totals = Totals(); &top == plan_.root.get() && !totals.empty()) {
      lines_.emplace_back("  Buffers:");
      for (const Total& total : totals) lines_.back() += total.label + std::to_string(total.count);
    }
    for (const PlanNode* child : Children(node)) AddLines(*child, depth + 1, qualified);
  }

  void AddNumbers(const PlanNode& node, Element* out) const {
    const auto add = [out](const char* name, std::string value) {
      out->Add(Element::Kind::kNumber, name, std::move(value));
    };
    if (options_.costs) {
      add("Startup Cost", Decimal(node.startup_cost, 2));
      add("Total Cost", Decimal(node.cost, 2));
      add("Plan Rows", Decimal(node.rows, 0));
      add("Plan Width", std::to_string(Width(node)));
    }
    if (!options_.analyze) return;
    const NodeProfile measured = Measured(node);
    const uint64_t loops = std::max<uint64_t>(measured.loops, 1);
    if (options_.timing) {
      add("Actual Startup Time", Milliseconds(measured.startup_us, loops));
      add("Actual Total Time", Milliseconds(measured.total_us, loops));
    }
    add("Actual Rows", RowsPerLoop(measured));
    add("Actual Loops", std::to_string(measured.loops));
    for (const auto& [name, count] : Counts(node, true)) add(name, std::to_string(count));
  }

  static void AddProperties(const std::vector<NodeProperty>& properties, Element* out) {
    for (const NodeProperty& property : properties) {
      if (!property.is_list) {
        out->Add(Element::Kind::kString, property.name, property.values[0]);
        continue;
      }
      out->Add(Element::Kind::kList, property.name, "");
      for (const std::string& value : property.values) {
        out->children.back().Add(Element::Kind::kString, "Item", value);
      }
    }
  }

  Element ElementOf(const PlanNode& top, bool qualified, const std::string& relationship,
                    const std::string& name) const {
    const PlanNode& node = Shown(top);
    const NodeDescription description = Describe(node, &qualified);
    Element out{Element::Kind::kMap, "Plan"};
    out.Add(Element::Kind::kString, "Node Type", description.type);
    if (!relationship.empty()) out.Add(Element::Kind::kString, "Parent Relationship", relationship);
    if (!name.empty()) out.Add(Element::Kind::kString, "Subplan Name", name);
    AddProperties(description.identity, &out);
    AddNumbers(node, &out);
    AddProperties(description.details, &out);
    Element plans{Element::Kind::kList, "Plans"};
    for (const PlanNode* child : Children(node)) {
      plans.children.push_back(
          ElementOf(*child, qualified, plans.children.empty() ? "Outer" : "Inner", ""));
    }
    if (relationship.empty()) {
      for (const Total& total : Totals())
        out.Add(Element::Kind::kNumber, total.key, std::to_string(total.count));
      for (const auto& [side_name, plan] : SidePlans()) {
        plans.children.push_back(ElementOf(*plan, false, "SubPlan", side_name));
      }
    }
    if (!plans.children.empty()) out.children.push_back(std::move(plans));
    return out;
  }

  const Plan& plan_;
  const parser::ExplainStmt& options_;
  const Profile& profile_;
  std::vector<std::string> lines_;
};

}  // namespace

std::vector<std::string> ExplainPlan(const Plan& plan, const parser::ExplainStmt& options,
                                     const Profile& profile) {
  Explainer explainer(plan, options, profile);
  std::string text;
  switch (options.format) {
    case parser::ExplainFormat::kText:
      return explainer.Lines();
    case parser::ExplainFormat::kJson:
      WriteJson(explainer.Document(), "", &text);
      break;
    case parser::ExplainFormat::kYaml:
      WriteYaml(explainer.Document(), "", &text);
      break;
    case parser::ExplainFormat::kXml:
      text = "<explain xmlns=\"http://www.postgresql.org/2009/explain\">\n";
      WriteXml(explainer.Document().children[0], "  ", &text);
      text += "</explain>";
      break;
  }
  return {text};
}

std::vector<std::string> ExplainPlan(const Plan& plan, bool costs, bool verbose) {
  parser::ExplainStmt options;
  options.costs = costs;
  options.verbose = verbose;
  return ExplainPlan(plan, options, Profile());
}

}  // namespace borealis::planner
