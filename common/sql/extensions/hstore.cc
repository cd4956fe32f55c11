// Defines the type and the functions of the extension hstore.
#include <algorithm>
#include <set>

#include "common/sql/extensions/extension_types.h"
#include "common/sql/functions_internal.h"
#include "common/sql/json/jsonb.h"
#include "common/sql/text/ascii.h"
#include "common/sql/user_types.h"

namespace borealis::sql {
namespace {

// Collects pairs. Of equal keys the first one counts.
class HstoreBuilder {
 public:
  SqlStatus Add(const Datum& key, const Datum& value) {
    if (key.is_null()) return {"22004", "null value not allowed for hstore key"};
    pairs_.emplace_back(key, value);
    return {};
  }
  SqlResult<Datum> Finish() const {
    JsonbBuilder object(JsonKind::kObject);
    for (size_t i = pairs_.size(); i-- > 0;) {
      const auto& [key, value] = pairs_[i];
      object.Set(key.string_value(),
                 value.is_null() ? JsonbNull() : JsonbString(value.string_value()));
    }
    SQL_ASSIGN_OR_RETURN(const Bytes bytes, object.Finish());
    return Datum::String(bytes);
  }
  SqlStatus Finish(Datum* out) const {
    SQL_ASSIGN_OR_RETURN(*out, Finish());
    return {};
  }

 private:
  std::vector<std::pair<Datum, Datum>> pairs_;
};

Jsonb Pairs(const Datum& hstore) {
  return Jsonb(hstore.string_value());
}

Datum HstoreValue(const std::optional<Jsonb>& value) {
  return value && value->kind() == JsonKind::kString ? Datum::String(value->string()) : Datum();
}

// Reads a key or a value, bare or in double quotes. A bare NULL is null if it is a value.
bool ReadHstoreWord(std::string_view* rest, bool is_key, Datum* out) {
  while (!rest->empty() && ascii::IsSpace(rest->front())) rest->remove_prefix(1);
  const bool quoted = rest->starts_with('"');
  if (quoted) rest->remove_prefix(1);
  std::string word;
  for (; !rest->empty(); rest->remove_prefix(1)) {
    const char c = rest->front();
    if (quoted ? c == '"' : ascii::IsSpace(c) || c == (is_key ? '=' : ',')) break;
    if (c == '\\') rest->remove_prefix(1);
    if (rest->empty()) return false;
    word += rest->front();
  }
  if (quoted ? rest->empty() : word.empty()) return false;
  if (quoted) rest->remove_prefix(1);
  while (!rest->empty() && ascii::IsSpace(rest->front())) rest->remove_prefix(1);
  const bool null = !quoted && !is_key && ascii::EqualsIgnoringCase(word, "null");
  *out = null ? Datum() : Datum::String(word);
  return true;
}

SqlResult<Datum> HstoreInput(const Type&, std::string_view text, const IoContext&) {
  HstoreBuilder pairs;
  for (std::string_view rest = text; !ascii::Trim(rest).empty();) {
    Datum key, value;
    bool ok = ReadHstoreWord(&rest, true, &key) && rest.starts_with("=>");
    if (ok) rest.remove_prefix(2);
    ok = ok && ReadHstoreWord(&rest, false, &value) && (rest.empty() || rest.starts_with(','));
    if (!ok) {
      return SqlStatus("42601", "syntax error in hstore at position " +
                                    std::to_string(text.size() - rest.size()));
    }
    if (!rest.empty()) rest.remove_prefix(1);
    SQL_RETURN_IF_ERROR(pairs.Add(key, value));
  }
  return pairs.Finish();
}

void HstoreOutput(const Type&, const Datum& hstore, std::string* out, const IoContext&) {
  const auto quote = [out](std::string_view text) {
    *out += '"';
    for (const char c : text) out->append(c == '"' || c == '\\' ? "\\" : "").push_back(c);
    *out += '"';
  };
  const Jsonb pairs = Pairs(hstore);
  for (size_t i = 0; i < pairs.size(); ++i) {
    if (i > 0) *out += ", ";
    quote(pairs.key(i));
    *out += pairs[i].kind() == JsonKind::kString ? "=>" : "=>NULL";
    if (pairs[i].kind() == JsonKind::kString) quote(pairs[i].string());
  }
}

SqlResult<Datum> HstoreReceive(const Type&, std::string_view bytes, const IoContext& io) {
  ByteReader in(bytes);
  HstoreBuilder pairs;
  for (uint32_t count = in.U32BE(); count > 0 && in.ok(); --count) {
    Datum pair[2];
    for (Datum& text : pair) {
      const uint32_t size = in.U32BE();
      if (size == UINT32_MAX) continue;
      SQL_ASSIGN_OR_RETURN(text, BinaryInput({oid::kText}, in.Take(size), io));
    }
    SQL_RETURN_IF_ERROR(pairs.Add(pair[0], pair[1]));
  }
  if (!in.done()) return SqlStatus("22P03", "incorrect binary data format in an hstore");
  return pairs.Finish();
}

SqlStatus HstoreSend(const Type&, const Datum& hstore, std::string* out, const IoContext& io) {
  const Jsonb pairs = Pairs(hstore);
  PutU32BE(out, static_cast<uint32_t>(pairs.size()));
  for (size_t i = 0; i < pairs.size(); ++i) {
    for (const Datum& text : {Datum::String(pairs.key(i)), HstoreValue(pairs[i])}) {
      Bytes bytes;
      if (!text.is_null()) SQL_RETURN_IF_ERROR(BinaryOutput({oid::kText}, text, &bytes, io));
      PutU32BE(out, text.is_null() ? UINT32_MAX : static_cast<uint32_t>(bytes.size()));
      *out += bytes;
    }
  }
  return {};
}

// Adds the pairs for which keep(key, value) holds.
template <typename Keep>
SqlStatus AddPairs(const Datum& hstore, const Keep& keep, HstoreBuilder* out) {
  const Jsonb pairs = Pairs(hstore);
  for (size_t i = 0; i < pairs.size(); ++i) {
    if (!keep(pairs.key(i), pairs[i])) continue;
    SQL_RETURN_IF_ERROR(out->Add(Datum::String(pairs.key(i)), HstoreValue(pairs[i])));
  }
  return {};
}

bool AnyPair(std::string_view, Jsonb) {
  return true;
}

// Returns the key, or the keys of an array without its nulls.
std::set<std::string_view> HstoreKeys(const Datum& keys) {
  if (keys.kind() != DatumKind::kArray) return {keys.string_value()};
  std::set<std::string_view> set;
  for (const Datum& key : keys.array_value().elements) {
    if (!key.is_null()) set.insert(key.string_value());
  }
  return set;
}

template <bool kKeep>
SqlStatus SelectHstoreKeys(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const std::set<std::string_view> keys = HstoreKeys(a[1]);
  HstoreBuilder pairs;
  const auto keep = [&keys](std::string_view key, Jsonb) { return keys.contains(key) == kKeep; };
  SQL_RETURN_IF_ERROR(AddPairs(a[0], keep, &pairs));
  return pairs.Finish(out);
}

template <bool kAll>
SqlStatus HstoreHasKeys(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const auto has = [a](std::string_view key) { return Pairs(a[0]).Find(key).has_value(); };
  const std::set<std::string_view> keys = HstoreKeys(a[1]);
  *out = Datum::Bool(kAll ? std::ranges::all_of(keys, has) : std::ranges::any_of(keys, has));
  return {};
}

template <size_t kLarger>
SqlStatus HstoreContains(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  *out = Datum::Bool(JsonbContains(Pairs(a[kLarger]), Pairs(a[1 - kLarger])));
  return {};
}

// Returns the keys, the values, or both in turn.
Row HstoreParts(const Datum& hstore, bool keys, bool values) {
  const Jsonb pairs = Pairs(hstore);
  Row parts;
  for (size_t i = 0; i < pairs.size(); ++i) {
    if (keys) parts.push_back(Datum::String(pairs.key(i)));
    if (values) parts.push_back(HstoreValue(pairs[i]));
  }
  return parts;
}

template <bool kKeys, bool kValues>
SqlStatus HstoreToArray(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  *out = Datum::Array(oid::kText, HstoreParts(a[0], kKeys, kValues));
  return {};
}

template <bool kKeys, bool kValues>
SqlResult<TableFunctionRowsPtr> HstoreToRows(TableCall& call) {
  const Row parts = HstoreParts(call.args[0], kKeys, kValues);
  constexpr ptrdiff_t kWidth = kKeys && kValues ? 2 : 1;
  std::vector<Row> rows;
  for (auto at = parts.begin(); at != parts.end(); at += kWidth) rows.emplace_back(at, at + kWidth);
  return MakeFixedRows(std::move(rows));
}

// Takes an array of keys and one of values, or a single array in which they alternate.
SqlStatus HstoreFromArrays(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  if (a[0].is_null()) return {};
  const Row& first = a[0].array_value().elements;
  const Row* second = n > 1 && !a[1].is_null() ? &a[1].array_value().elements : nullptr;
  if (n == 1 && first.size() % 2 != 0) return {"2202E", "array must have even number of elements"};
  if (second != nullptr && second->size() != first.size())
    return {"2202E", "arrays must have same bounds"};
  HstoreBuilder pairs;
  for (size_t i = 0; i < first.size(); i += n == 1 ? 2 : 1) {
    SQL_RETURN_IF_ERROR(pairs.Add(first[i], n == 1              ? first[i + 1]
                                            : second != nullptr ? (*second)[i]
                                                                : Datum()));
  }
  return pairs.Finish(out);
}

SqlStatus HstoreFromRecord(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  const TypeDefinitionPtr type = RecordFields(call.args[0]->type, a[0]);
  HstoreBuilder pairs;
  for (size_t i = 0; i < type->fields.size(); ++i) {
    Datum value = a[0].record_value().fields[i];
    if (!value.is_null())
      value = Datum::String(ToText(type->fields[i].type, value, IoOf(call.context)));
    SQL_RETURN_IF_ERROR(pairs.Add(Datum::String(type->fields[i].name), value));
  }
  return pairs.Finish(out);
}

SqlStatus HstoreToJson(CallInfo& call, const Datum* a, size_t n, Datum* out) {
  *out = call.function.result == oid::kJsonb ? a[0] : Datum::String(Pairs(a[0]).ToText());
  return {};
}

void AddHstoreOperators(RegistryBuilder* b) {
  using namespace oid;
  b->Op("?", "hstore.exist", {kHstore, kText}, kBool, HstoreHasKeys<true>);
  b->Op("?&", "hstore.exists_all", {kHstore, kTextArray}, kBool, HstoreHasKeys<true>);
  b->Op("?|", "hstore.exists_any", {kHstore, kTextArray}, kBool, HstoreHasKeys<false>);
  b->Op("@>", "hstore.hs_contains", {kHstore, kHstore}, kBool, HstoreContains<0>);
  b->Op("<@", "hstore.hs_contained", {kHstore, kHstore}, kBool, HstoreContains<1>);
  b->Op("-", "hstore.delete", {kHstore, kText}, kHstore, SelectHstoreKeys<false>);
  b->Op("-", "hstore.delete", {kHstore, kTextArray}, kHstore, SelectHstoreKeys<false>);
  b->Op("%%", "hstore.hstore_to_array", {kHstore}, kTextArray, HstoreToArray<true, true>);
  b->Op(
      "-", "hstore.delete", {kHstore, kHstore}, kHstore, SQL_BODY {
        HstoreBuilder pairs;
        const auto differs = [a](std::string_view key, Jsonb value) {
          const std::optional<Jsonb> other = Pairs(a[1]).Find(key);
          return !other || other->bytes() != value.bytes();
        };
        SQL_RETURN_IF_ERROR(AddPairs(a[0], differs, &pairs));
        return pairs.Finish(out);
      });
  b->Op(
      "||", "hstore.hs_concat", {kHstore, kHstore}, kHstore, SQL_BODY {
        HstoreBuilder pairs;
        SQL_RETURN_IF_ERROR(AddPairs(a[1], AnyPair, &pairs));
        SQL_RETURN_IF_ERROR(AddPairs(a[0], AnyPair, &pairs));
        return pairs.Finish(out);
      });
  b->Op(
      "->", "hstore.fetchval", {kHstore, kText}, kText, SQL_BODY {
        *out = HstoreValue(Pairs(a[0]).Find(a[1].string_value()));
        return {};
      });
  b->Op(
      "->", "hstore.slice_array", {kHstore, kTextArray}, kTextArray, SQL_BODY {
        Row values;
        for (const Datum& key : a[1].array_value().elements) {
          values.push_back(key.is_null() ? Datum()
                                         : HstoreValue(Pairs(a[0]).Find(key.string_value())));
        }
        *out = Datum::Array(kText, std::move(values), a[1].array_value().dimensions());
        return {};
      });
}

}  // namespace

void RegisterHstoreType(TypeBuilder* b) {
  TypeInfo& info = b->Add(oid::kHstore, oid::kHstoreArray, "hstore");
  info.input = HstoreInput;
  info.output = HstoreOutput;
  info.receive = HstoreReceive;
  info.send = HstoreSend;
  info.compare = CompareByKind;
  info.operator_prefix = "hstore.hstore_";
}

void RegisterHstoreFunctions(RegistryBuilder* b) {
  using namespace oid;
  AddHstoreOperators(b);
  b->Add("hstore.slice", {kHstore, kTextArray}, kHstore, SelectHstoreKeys<true>);
  b->Add("hstore.akeys", {kHstore}, kTextArray, HstoreToArray<true, false>);
  b->Add("hstore.avals", {kHstore}, kTextArray, HstoreToArray<false, true>);
  b->Set("hstore.skeys", {kHstore}, kText, HstoreToRows<true, false>);
  b->Set("hstore.svals", {kHstore}, kText, HstoreToRows<false, true>);
  b->Table("hstore.each", {kHstore}, {{"key", kText}, {"value", kText}}, HstoreToRows<true, true>);
  b->Add("hstore.hstore", {kTextArray, kTextArray}, kHstore, HstoreFromArrays).strict = false;
  b->Add("hstore.hstore", {kRecord}, kHstore, HstoreFromRecord);
  b->AddCast(kTextArray, kHstore, CastContext::kExplicit, HstoreFromArrays).name = "hstore.hstore";
  b->AddCast(kHstore, kJson, CastContext::kExplicit, HstoreToJson).name = "hstore.hstore_to_json";
  b->AddCast(kHstore, kJsonb, CastContext::kExplicit, HstoreToJson).name = "hstore.hstore_to_jsonb";
  b->Add(
       "hstore.hstore", {kText, kText}, kHstore,
       SQL_BODY {
         if (a[0].is_null()) return {};
         HstoreBuilder pairs;
         SQL_RETURN_IF_ERROR(pairs.Add(a[0], a[1]));
         return pairs.Finish(out);
       })
      .strict = false;
  b->Add(
      "hstore.defined", {kHstore, kText}, kBool, SQL_BODY {
        *out = Datum::Bool(!HstoreValue(Pairs(a[0]).Find(a[1].string_value())).is_null());
        return {};
      });
}

}  // namespace borealis::sql
