// Helpers for the bodies of string and pattern functions.
#pragma once

#include <cstring>
#include <initializer_list>
#include <string_view>

#include "common/sql/collation.h"
#include "common/sql/functions_internal.h"
#include "common/sql/long_work.h"
#include "common/sql/text/unicode.h"

namespace borealis::sql {

// Returns the case mapping and classes of a call's collation; null is the database's default.
inline CharacterRules RulesOf(const Collation* collation, const EvalContext& context) {
  using Kind = CharacterRules::Kind;
  if (collation != nullptr && collation->provider == 'i') return {Kind::kIcu, collation->locale};
  const bool unicode = collation != nullptr && collation->provider != 'd'
                           ? collation->unicode
                           : context.session != nullptr && context.session->UnicodeAware();
  return {unicode ? Kind::kUnicode : Kind::kAscii};
}

// Fails with 0A000 if strings with different bytes may be equal, which searching cannot honor.
inline SqlStatus RequireDeterministic(const Collation* collation, std::string_view purpose) {
  if (collation == nullptr || collation->deterministic) return {};
  return SqlStatus("0A000",
                   "nondeterministic collations are not supported for " + std::string(purpose));
}

// Stores a text or bytea result. Fails with 54000 if it is too long.
inline SqlStatus YieldText(std::string_view text, Datum* out) {
  if (text.size() > ResultBytesMax()) return TooLong();
  *out = Datum::String(text);
  return {};
}
inline SqlStatus YieldCount(size_t count, Datum* out) {
  *out = Datum::Int(static_cast<int64_t>(count));
  return {};
}

// As text.find(part, from), but in linear time whatever the input.
inline size_t FindBytes(std::string_view text, std::string_view part, size_t from = 0) {
  if (part.empty()) return from;
  const void* found = memmem(text.data() + from, text.size() - from, part.data(), part.size());
  if (found == nullptr) return std::string_view::npos;
  return static_cast<const char*>(found) - text.data();
}

// Collects the values of an array or a set, within the size that one call may produce.
class ValueList {
 public:
  SqlStatus Add(Datum value) {
    bytes_ += value.memory_bytes();
    if (bytes_ > ResultBytesMax()) return TooLong();
    values_.push_back(std::move(value));
    return {};
  }
  Datum TakeTextArray() { return Datum::Array(oid::kText, std::move(values_)); }
  TableFunctionRowsPtr TakeRows() { return std::make_unique<Rows>(std::move(values_)); }

 private:
  class Rows : public TableFunctionRows {
   public:
    explicit Rows(std::vector<Datum> values) : values_(std::move(values)) {}
    ~Rows() override { DisposeIfLarge(&values_); }
    SqlResult<bool> Next(Row* row) override {
      if (next_ == values_.size()) return false;
      row->assign(1, values_[next_++]);
      return true;
    }

   private:
    std::vector<Datum> values_;
    size_t next_ = 0;
  };

  std::vector<Datum> values_;
  size_t bytes_ = 0;
};

// Adds one function for each number of arguments from `required` to all of them.
inline void AddOverloads(RegistryBuilder* builder, std::string_view name,
                         std::initializer_list<TypeOid> args, size_t required, TypeOid result,
                         FunctionBody body) {
  for (size_t count = required; count <= args.size(); ++count) {
    builder->Add(name, std::vector<TypeOid>(args.begin(), args.begin() + count), result, body);
  }
}

}  // namespace borealis::sql
