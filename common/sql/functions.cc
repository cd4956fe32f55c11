// The registry of functions, operators and casts.
#include "common/sql/functions.h"

#include <algorithm>
#include <map>
#include <set>
#include <unordered_map>

#include "common/sql/functions_internal.h"

namespace borealis::sql {
namespace {

using FunctionIndex = std::unordered_map<std::string_view, std::vector<const Function*>>;

std::vector<TypeOid> Generalized(std::vector<TypeOid> types) {
  std::replace(types.begin(), types.end(), oid::kAnyCompatible, oid::kAnyElement);
  std::replace(types.begin(), types.end(), oid::kAnyCompatibleArray, oid::kAnyArray);
  return types;
}

struct FunctionTable {
  RegistryBuilder builder;  // owns the interned names
  std::vector<Function> functions;
  FunctionIndex by_name, by_op;
  std::unordered_map<uint32_t, const Function*> by_id;
  std::vector<CastEntry> casts;
  std::map<std::pair<TypeOid, TypeOid>, CastEntry> cast_by_types;

  FunctionTable() {
    RegisterAll(&builder);
    // A family may refine a general definition, such as a comparison: the later one counts.
    std::set<std::pair<std::string_view, std::vector<TypeOid>>> seen;
    for (auto f = builder.functions.rbegin(); f != builder.functions.rend(); ++f) {
      if (f->oid == 0) f->oid = FunctionId(f->name, f->args);
      if (!f->default_values.empty()) f->defaults = static_cast<uint8_t>(f->default_values.size());
      const bool new_name = seen.emplace(f->name, Generalized(f->args)).second;
      const bool new_op = !f->op.empty() && seen.emplace(f->op, Generalized(f->args)).second;
      if (!new_name && !new_op) continue;
      functions.push_back(*f);
      if (!new_op) functions.back().op = {};
      if (!new_name) {
        // One function serves two operators.
        functions.back().name = builder.Intern(std::string(f->name) + std::string(f->op));
        functions.back().oid = FunctionId(functions.back().name, f->args);
      }
    }
    std::reverse(functions.begin(), functions.end());
    for (const Function& f : functions) {
      by_name[f.name].push_back(&f);
      if (!f.op.empty()) by_op[f.op].push_back(&f);
      by_id.emplace(f.oid, &f);
    }
    for (const CastEntry& cast : builder.casts) cast_by_types[{cast.from, cast.to}] = cast;
    for (const auto& [types, cast] : cast_by_types) casts.push_back(cast);
  }
};

const FunctionTable& GetFunctionTable() {
  static const FunctionTable* table = new FunctionTable;
  return *table;
}

std::span<const Function* const> Overloads(const FunctionIndex& index, std::string_view name) {
  const auto it = index.find(name);
  if (it == index.end()) return {};
  return it->second;
}

const Function* OperatorOf(std::string_view op, const Type& type) {
  if (!IsOrdered(type)) return nullptr;
  const Type both[] = {type, type};
  auto resolved = ResolveOperator(op, both);
  return resolved.ok() ? resolved->function : nullptr;
}

SqlStatus RefuseSet(CallInfo&, const Datum*, size_t, Datum*) {
  return SqlStatus("0A000", "set-valued function called in context that cannot accept a set");
}

constexpr std::string_view kPairs[][3] = {
    // operator, commuted, negated
    {"=", "=", "<>"},    {"<>", "<>", "="},   {"<", ">", ">="},  {">", "<", "<="},
    {"<=", ">=", ">"},   {">=", "<=", "<"},   {"~~", "", "!~~"}, {"!~~", "", "~~"},
    {"~~*", "", "!~~*"}, {"!~~*", "", "~~*"}, {"~", "", "!~"},   {"!~", "", "~"},
    {"~*", "", "!~*"},   {"!~*", "", "~*"},   {"+", "+", ""},    {"*", "*", ""}};

}  // namespace

Function& RegistryBuilder::Add(std::string_view name, std::vector<TypeOid> args, TypeOid result,
                               FunctionBody body) {
  Function& f = functions.emplace_back();
  f.name = name;
  f.args = std::move(args);
  f.result = result;
  f.body = body;
  return f;
}

Function& RegistryBuilder::Stable(std::string_view name, std::vector<TypeOid> args, TypeOid result,
                                  FunctionBody body) {
  Function& f = Add(name, std::move(args), result, body);
  f.volatility = Volatility::kStable;
  return f;
}

Function& RegistryBuilder::Volatile(std::string_view name, std::vector<TypeOid> args,
                                    TypeOid result, FunctionBody body) {
  Function& f = Add(name, std::move(args), result, body);
  f.volatility = Volatility::kVolatile;
  return f;
}

Function& RegistryBuilder::Op(std::string_view op, std::string_view name, std::vector<TypeOid> args,
                              TypeOid result, FunctionBody body, uint8_t fast) {
  Function& f = Add(name, std::move(args), result, body);
  f.op = op;
  f.fast = fast;
  return f;
}

Function& RegistryBuilder::Set(std::string_view name, std::vector<TypeOid> args, TypeOid result,
                               TableFunctionBody open) {
  Function& f = Stable(name, std::move(args), result, RefuseSet);
  f.returns_set = true;
  f.open = open;
  return f;
}

Function& RegistryBuilder::Table(std::string_view name, std::vector<TypeOid> args,
                                 std::vector<OutParameter> columns, TableFunctionBody open) {
  Function& f =
      Set(name, std::move(args), columns.size() == 1 ? columns[0].type : oid::kRecord, open);
  f.columns = std::move(columns);
  return f;
}

Function& RegistryBuilder::AddCast(TypeOid from, TypeOid to, CastContext context,
                                   FunctionBody body) {
  const TypeInfo* target = FindType(to);
  BOREALIS_CHECK(target != nullptr);
  Function& f = Add(target->name, {from}, to, body);
  casts.push_back({from, to, context, {CastMethod::kFunction, &f}});
  return f;
}

void RegistryBuilder::AddRelabel(TypeOid from, TypeOid to, CastContext context) {
  casts.push_back({from, to, context, {CastMethod::kRelabel, nullptr}});
}

void RegistryBuilder::AddIoCast(TypeOid from, TypeOid to, CastContext context) {
  casts.push_back({from, to, context, {CastMethod::kIo, nullptr}});
}

// FNV-1a, folded into [2^30, 2^31): a positive int4 far above the OIDs of user objects.
uint32_t FunctionId(std::string_view name, std::span<const TypeOid> args) {
  uint64_t hash = 0xcbf29ce484222325;
  const auto mix = [&hash](uint64_t value) { hash = (hash ^ value) * 0x100000001b3; };
  for (char c : name) mix(static_cast<uint8_t>(c));
  mix(0);
  for (TypeOid arg : args) {
    mix(arg >> 8);
    mix(arg & 0xff);
  }
  return (static_cast<uint32_t>(hash ^ hash >> 32) & 0x3fffffff) | 0x40000000;
}

std::span<const Function> AllFunctions() {
  return GetFunctionTable().functions;
}

std::span<const Function* const> FunctionsNamed(std::string_view name) {
  return Overloads(GetFunctionTable().by_name, name);
}

std::span<const Function* const> OperatorsNamed(std::string_view op) {
  return Overloads(GetFunctionTable().by_op, op);
}

const Function* FindFunction(uint32_t id) {
  const auto& by_id = GetFunctionTable().by_id;
  const auto it = by_id.find(id);
  return it == by_id.end() ? nullptr : it->second;
}

const Function* FindFunction(std::string_view name, std::span<const TypeOid> exact_args) {
  for (const Function* f : FunctionsNamed(name)) {
    if (std::equal(f->args.begin(), f->args.end(), exact_args.begin(), exact_args.end())) return f;
  }
  return nullptr;
}

bool FunctionExists(std::string_view name) {
  return !FunctionsNamed(name).empty();
}

std::span<const CastEntry> AllCasts() {
  return GetFunctionTable().casts;
}

const CastEntry* FindCastEntry(TypeOid from, TypeOid to) {
  const auto& by_types = GetFunctionTable().cast_by_types;
  const auto it = by_types.find({from, to});
  return it == by_types.end() ? nullptr : &it->second;
}

const Function* EqualityOf(const Type& type) {
  return OperatorOf("=", type);
}

const Function* LessThanOf(const Type& type) {
  return OperatorOf("<", type);
}

const Function* EqualityOf(TypeOid type) {
  return EqualityOf(Type{type, -1});
}

const Function* LessThanOf(TypeOid type) {
  return LessThanOf(Type{type, -1});
}

std::string_view CommutedOperator(std::string_view op) {
  for (const auto& row : kPairs) {
    if (row[0] == op) return row[1];
  }
  return {};
}

std::string_view NegatedOperator(std::string_view op) {
  for (const auto& row : kPairs) {
    if (row[0] == op) return row[2];
  }
  return {};
}

}  // namespace borealis::sql
