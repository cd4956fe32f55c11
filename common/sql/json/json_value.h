// What the functions on json and jsonb share: one view of both types, and conversions from and to
// other SQL values.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/sql/datum.h"
#include "common/sql/io.h"
#include "common/sql/json/json_text.h"
#include "common/sql/json/jsonb_edit.h"

namespace borealis::sql {

// A view of a json or jsonb value, or of a part of one. The Datum must outlive it.
class JsonValue {
 public:
  using Members = std::vector<std::pair<std::string, JsonValue>>;

  JsonValue() = default;
  explicit JsonValue(Jsonb value) : binary_(true), jsonb_(value) {}
  explicit JsonValue(JsonText value) : json_(value) {}
  // Requires that `type` is json or jsonb.
  static JsonValue Of(TypeOid type, const Datum& value);

  bool binary() const { return binary_; }
  JsonKind kind() const { return binary_ ? jsonb_.kind() : json_.kind(); }
  // Returns the value in its own type.
  Datum ToDatum() const { return Datum::String(binary_ ? jsonb_.bytes() : json_.bytes()); }
  std::string ToJson() const { return binary_ ? jsonb_.ToText() : std::string(json_.bytes()); }
  // Returns the value as ->> does: a string without its quotes, and SQL NULL for null.
  SqlResult<Datum> ToText() const;

  // Each requires its kind. The members of json keep their order, and may repeat a key.
  std::vector<JsonValue> Elements() const;
  SqlResult<Members> GetMembers() const;
  // Each returns none for a value of another kind. A negative index counts from the end.
  SqlResult<std::optional<JsonValue>> Find(std::string_view key) const;
  std::optional<JsonValue> At(int64_t index) const;
  SqlResult<std::optional<JsonValue>> Follow(const JsonSteps& path) const;

 private:
  bool binary_ = false;
  Jsonb jsonb_;
  JsonText json_;
};

JsonSteps StepsOfArray(const Datum& text_array);

// Appends any SQL value, or null, as to_json() does. `pretty` puts the outermost elements or fields
// on lines of their own.
SqlStatus AppendAsJson(const Type& type, const Datum& value, const IoContext& io, std::string* out,
                       bool pretty = false);
SqlResult<Bytes> ToJsonb(const Type& type, const Datum& value, const IoContext& io);
// Returns a scalar that is not null as an object key, without quotes. 22023 for other types.
SqlResult<std::string> ToJsonKey(const Type& type, const Datum& value, const IoContext& io);
// Returns the text as a value of type json. 54001 if it is nested too deeply, 54000 if too long.
SqlResult<Datum> MakeJsonDatum(std::string_view text);

}  // namespace borealis::sql
