// Finds and rewrites the names in a stored expression.
//
// Stored text is what parser::ExprText() wrote, in which the role of a name follows from the tokens
// beside it: key words are in upper case, a type follows "::", and a function precedes "(".
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace borealis::ddl {

struct Reference {
  enum class Kind { kColumn, kType, kRelation, kCollation, kFunction };

  Kind kind = Kind::kColumn;
  std::string schema;  // empty if the name is unqualified
  std::string name;
  // Of a type: the string constant that is cast to it, if there is one.
  std::optional<std::string> literal;
  size_t offset = 0;  // of the name in the text

  // Returns the schema in which the name is found, when bound as stored expressions are.
  std::string ResolvedSchema() const;
  // Returns whether it names that object.
  bool Names(Kind object_kind, std::string_view object_schema, std::string_view object) const;
  // Makes it name that object.
  void Set(const std::string& object_schema, const std::string& object);
  friend bool operator==(const Reference&, const Reference&) = default;
};

// Calls `visit` for each reference, and returns the text with the changes that it made. A relation
// is a constant of type regclass, or the first argument of nextval() and its like.
std::string RewriteReferences(std::string_view text, const std::function<void(Reference*)>& visit);

// Returns whether the text refers to the object. `schema` is ignored for a column.
bool HasReference(std::string_view text, Reference::Kind kind, std::string_view schema,
                  std::string_view name);

// Returns how a stored expression names an object.
std::string StoredName(const std::string& schema, const std::string& name);

// Returns the text with "::<type>" after the string constant that starts at `offset`, unless there
// is no such constant or it has a cast.
std::string AddCast(std::string_view text, size_t offset, const std::string& type);

}  // namespace borealis::ddl
