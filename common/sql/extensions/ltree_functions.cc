// Defines the types, operators and functions of the extension ltree.
#include <algorithm>

#include "common/base/work_context.h"
#include "common/sql/extensions/extension_types.h"
#include "common/sql/extensions/ltree.h"
#include "common/sql/functions_internal.h"

namespace borealis::sql::ltree {
namespace {

using namespace oid;

constexpr TypeOid kLtreeArray = kLtree + 1, kLqueryArray = kLquery + 1;
constexpr char kBinaryVersion = 1;  // precedes the text

template <SqlResult<std::string> (*kNormal)(std::string_view)>
TypeInfo& AddType(TypeBuilder* b, TypeOid type, std::string_view name) {
  TypeInfo& info = b->Add(type, type + 1, name);
  info.input = [](const Type&, std::string_view text, const IoContext&) -> SqlResult<Datum> {
    SQL_ASSIGN_OR_RETURN(const std::string normal, kNormal(text));
    return Datum::String(normal);
  };
  info.output = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    *out += value.string_value();
  };
  info.receive = [](const Type& own, ByteView bytes, const IoContext& io) -> SqlResult<Datum> {
    if (!bytes.starts_with(kBinaryVersion))
      return SqlStatus("22P03", "unsupported " + TypeName(own) + " version number");
    return TextInput(own, bytes.substr(1), io);
  };
  info.send = [](const Type&, const Datum& value, std::string* out, const IoContext&) {
    (*out += kBinaryVersion) += value.string_value();
    return SqlStatus();
  };
  return info;
}

// Returns the elements of an array, or else the one value.
SqlResult<std::span<const Datum>> OneOrMany(const Datum& value) {
  if (value.kind() != DatumKind::kArray) return std::span(&value, 1);
  const ArrayValue& array = value.array_value();
  if (array.rank() > 1) return SqlStatus("2202E", "array must be one-dimensional");
  if (std::ranges::any_of(array.elements, &Datum::is_null))
    return SqlStatus("22004", "array must not contain nulls");
  return std::span(array.elements);
}

using Test = SqlResult<bool> (*)(std::string_view path, std::string_view other);
SqlResult<bool> Descends(std::string_view path, std::string_view other) {
  return IsWithin(path, other);
}
SqlResult<bool> Encloses(std::string_view outer, std::string_view inner) {
  return IsWithin(inner, outer);
}

// Returns whether any path passes against any other operand, or else the first path that does.
template <Test kTest, size_t kPathSide>
SqlStatus FindPath(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const auto paths, OneOrMany(a[kPathSide]));
  SQL_ASSIGN_OR_RETURN(const auto others, OneOrMany(a[1 - kPathSide]));
  const bool tests = call.function.result == kBool;
  for (const Datum& path : paths) {
    for (const Datum& other : others) {
      SQL_ASSIGN_OR_RETURN(const bool passes, kTest(path.string_value(), other.string_value()));
      if (!passes) continue;
      *out = tests ? Datum::Bool(true) : path;
      return {};
    }
  }
  if (tests) *out = Datum::Bool(false);
  return {};
}

// Also serves the conversions from and to text.
SqlStatus JoinPaths(CallInfo&, const Datum* a, size_t n, Datum* out) {
  std::string path(a[0].string_value());
  if (n > 1 && !a[1].string_value().empty())
    path.append(path.empty() ? "" : ".").append(a[1].string_value());
  *out = Datum::String(path);
  return NormalPath(path).status();
}

Datum PathOf(std::span<const std::string_view> labels) {
  return Datum::String(
      labels.empty() ? "" : std::string_view(labels.front().begin(), labels.back().end()));
}

// subpath counts negative numbers from the end, and takes a length; subltree takes the end.
template <bool kByLength>
SqlStatus PartOfPath(CallInfo&, const Datum* a, size_t n, Datum* out) {
  const Labels labels = LabelsOf(a[0].string_value());
  const int64_t count = std::ssize(labels);
  int64_t start = a[1].int_value(), end = n > 2 ? a[2].int_value() : count;
  if (kByLength && start < 0) start += start < -count ? 2 * count : count;
  if (kByLength) end += end < 0 ? count : start;
  if (start < 0 || start >= count || end < start) return {"22023", "invalid positions"};
  *out = PathOf({labels.begin() + start, labels.begin() + std::min(end, count)});
  return {};
}

SqlStatus IndexInPath(CallInfo&, const Datum* a, size_t n, Datum* out) {
  const Labels labels = LabelsOf(a[0].string_value()), wanted = LabelsOf(a[1].string_value());
  int64_t at = n > 2 ? a[2].int_value() : 0;
  if (at < 0) at = std::max<int64_t>(at + std::ssize(labels), 0);
  *out = Datum::Int(-1);
  for (; !wanted.empty() && at + std::ssize(wanted) <= std::ssize(labels); ++at) {
    SpendWork(a[1].string_value().size());
    if (!std::equal(wanted.begin(), wanted.end(), labels.begin() + at)) continue;
    *out = Datum::Int(at);
    break;
  }
  return {};
}

// No path counts as its own ancestor here, so an empty one has none.
SqlStatus CommonAncestor(CallInfo&, const Datum* a, size_t n, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const auto paths, n == 1 ? OneOrMany(a[0]) : std::span(a, n));
  if (paths.empty()) return {};
  Labels common = LabelsOf(paths[0].string_value());
  for (const Datum& path : paths) {
    Labels above = LabelsOf(path.string_value());
    if (above.empty()) return {};
    above.pop_back();
    common.erase(std::ranges::mismatch(common, above).in1, common.end());
  }
  *out = PathOf(common);
  return {};
}

template <Test kTest>
void AddMatch(RegistryBuilder* b, std::string_view op, const std::string& name,
              const std::string& reversed, TypeOid query) {
  for (const TypeOid paths : {kLtree, kLtreeArray}) {
    const std::string prefix = paths == kLtree ? "ltree." : "ltree._";
    b->Op(op, b->Intern(prefix + name), {paths, query}, kBool, FindPath<kTest, 0>);
    b->Op(op, b->Intern(prefix + reversed), {query, paths}, kBool, FindPath<kTest, 1>);
  }
}

void AddOperators(RegistryBuilder* b) {
  b->Op("@>", "ltree.ltree_isparent", {kLtree, kLtree}, kBool, FindPath<Encloses, 0>);
  b->Op("<@", "ltree.ltree_risparent", {kLtree, kLtree}, kBool, FindPath<Descends, 0>);
  b->Op("@>", "ltree._ltree_isparent", {kLtreeArray, kLtree}, kBool, FindPath<Encloses, 0>);
  b->Op("<@", "ltree._ltree_risparent", {kLtreeArray, kLtree}, kBool, FindPath<Descends, 0>);
  b->Op("<@", "ltree._ltree_r_isparent", {kLtree, kLtreeArray}, kBool, FindPath<Encloses, 1>);
  b->Op("@>", "ltree._ltree_r_risparent", {kLtree, kLtreeArray}, kBool, FindPath<Descends, 1>);
  AddMatch<MatchesPattern>(b, "~", "ltq_regex", "ltq_rregex", kLquery);
  AddMatch<MatchesPattern>(b, "?", "lt_q_regex", "lt_q_rregex", kLqueryArray);
  AddMatch<MatchesSearch>(b, "@", "ltxtq_exec", "ltxtq_rexec", kLtxtquery);
  b->Op("?@>", "ltree._ltree_extract_isparent", {kLtreeArray, kLtree}, kLtree,
        FindPath<Encloses, 0>);
  b->Op("?<@", "ltree._ltree_extract_risparent", {kLtreeArray, kLtree}, kLtree,
        FindPath<Descends, 0>);
  b->Op("?~", "ltree._ltq_extract_regex", {kLtreeArray, kLquery}, kLtree,
        FindPath<MatchesPattern, 0>);
  b->Op("?@", "ltree._ltxtq_extract_exec", {kLtreeArray, kLtxtquery}, kLtree,
        FindPath<MatchesSearch, 0>);
  b->Op("||", "ltree.ltree_addltree", {kLtree, kLtree}, kLtree, JoinPaths);
  b->Op("||", "ltree.ltree_addtext", {kLtree, kText}, kLtree, JoinPaths);
  b->Op("||", "ltree.ltree_textadd", {kText, kLtree}, kLtree, JoinPaths);
}

void AddFunctions(RegistryBuilder* b) {
  constexpr size_t kLcaArgumentsMax = 8;
  b->Add("ltree.text2ltree", {kText}, kLtree, JoinPaths);
  b->Add("ltree.ltree2text", {kLtree}, kText, JoinPaths);
  b->Add("ltree.subltree", {kLtree, kInt4, kInt4}, kLtree, PartOfPath<false>);
  b->Add("ltree.subpath", {kLtree, kInt4, kInt4}, kLtree, PartOfPath<true>);
  b->Add("ltree.subpath", {kLtree, kInt4}, kLtree, PartOfPath<true>);
  b->Add("ltree.index", {kLtree, kLtree}, kInt4, IndexInPath);
  b->Add("ltree.index", {kLtree, kLtree, kInt4}, kInt4, IndexInPath);
  b->Add("ltree.lca", {kLtreeArray}, kLtree, CommonAncestor);
  for (size_t count = 2; count <= kLcaArgumentsMax; ++count)
    b->Add("ltree.lca", std::vector(count, kLtree), kLtree, CommonAncestor);
  b->Add(
      "ltree.nlevel", {kLtree}, kInt4, SQL_BODY {
        *out = Datum::Int(std::ssize(LabelsOf(a[0].string_value())));
        return {};
      });
}

}  // namespace
}  // namespace borealis::sql::ltree

namespace borealis::sql {

void RegisterLtreeTypes(TypeBuilder* b) {
  TypeInfo& path = ltree::AddType<ltree::NormalPath>(b, oid::kLtree, "ltree");
  path.operator_prefix = "ltree.ltree_";
  // The dot sorts before each character of a label, so the text has the order of the labels.
  path.compare = CompareByKind;
  ltree::AddType<ltree::NormalPattern>(b, oid::kLquery, "lquery");
  ltree::AddType<ltree::NormalSearch>(b, oid::kLtxtquery, "ltxtquery");
}

void RegisterLtreeFunctions(RegistryBuilder* b) {
  ltree::AddOperators(b);
  ltree::AddFunctions(b);
}

}  // namespace borealis::sql
