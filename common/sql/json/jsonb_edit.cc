#include "common/sql/json/jsonb_edit.h"

#include <algorithm>
#include <charconv>
#include <set>

namespace borealis::sql {
namespace {

class JsonbEditor {
 public:
  JsonbEditor(const JsonSteps& path, JsonbEdit edit, Jsonb value)
      : path_(path), edit_(edit), value_(value) {}

  // Recurses once for each level of `target`.
  SqlResult<Bytes> Edit(Jsonb target, size_t level) const {
    if (!path_[level]) return StepError("22004", level, "is null");
    if (target.is_object()) return EditObject(target, level);
    if (target.is_array()) return EditArray(target, level);
    if (edit_ != JsonbEdit::kAssign) return Bytes(target.bytes());
    return SqlStatus("22023", "cannot replace existing key")
        .WithDetail("The path assumes key is a composite object, but it is a scalar value.");
  }

 private:
  static SqlStatus StepError(std::string_view sqlstate, size_t level, const std::string& what) {
    return {sqlstate, "path element at position " + std::to_string(level + 1) + " " + what};
  }
  static SqlStatus PadWithNulls(int64_t count, JsonbBuilder* array) {
    constexpr int64_t kPaddingMax = 1 << 24;
    if (count > kPaddingMax) return {"54000", "number of jsonb array elements exceeds the maximum"};
    for (int64_t i = 0; i < count; ++i) array->Append(Jsonb().bytes());
    return {};
  }
  bool IsLast(size_t level) const { return level + 1 == path_.size(); }
  bool Inserts() const {
    return edit_ == JsonbEdit::kInsertBefore || edit_ == JsonbEdit::kInsertAfter;
  }
  bool AddsMissing(size_t level) const {
    return edit_ == JsonbEdit::kAssign ||
           (IsLast(level) && (Inserts() || edit_ == JsonbEdit::kCreate));
  }

  // Wraps the value in a new container for each step after `level`.
  SqlResult<Bytes> NewBranch(size_t level) const {
    Bytes branch(value_.bytes());
    for (size_t i = path_.size() - 1; i > level; --i) {
      if (!path_[i]) return StepError("22004", i, "is null");
      const std::optional<int32_t> index = ParseJsonIndex(*path_[i]);
      JsonbBuilder builder(index ? JsonKind::kArray : JsonKind::kObject);
      if (index) {
        SQL_RETURN_IF_ERROR(PadWithNulls(*index, &builder));
        builder.Append(branch);
      } else {
        builder.Set(*path_[i], branch);
      }
      SQL_ASSIGN_OR_RETURN(branch, builder.Finish());
    }
    return branch;
  }

  SqlResult<Bytes> EditObject(Jsonb target, size_t level) const {
    const std::string& key = *path_[level];
    const std::optional<Jsonb> old = target.Find(key);
    if (!old && !AddsMissing(level)) return Bytes(target.bytes());
    if (old && IsLast(level) && Inserts()) return ExistingKey();
    JsonbBuilder builder(JsonKind::kObject);
    for (size_t i = 0; i < target.size(); ++i) {
      if (target.key(i) != key) builder.Set(target.key(i), target[i].bytes());
    }
    if (!IsLast(level) || edit_ != JsonbEdit::kDelete) {
      SQL_ASSIGN_OR_RETURN(const Bytes part,
                           old && !IsLast(level) ? Edit(*old, level + 1) : NewBranch(level));
      builder.Set(key, part);
    }
    return builder.Finish();
  }

  static SqlStatus ExistingKey() {
    return SqlStatus("22023", "cannot replace existing key")
        .WithHint("Try using the function jsonb_set to replace key value.");
  }

  // Returns the position that the step names, which may lie outside the array.
  SqlResult<int64_t> Position(size_t level, int64_t size) const {
    const std::optional<int32_t> index = ParseJsonIndex(*path_[level]);
    if (!index) return StepError("22P02", level, "is not an integer: \"" + *path_[level] + "\"");
    const int64_t position = *index < 0 ? *index + size : *index;
    if (position < 0 && edit_ == JsonbEdit::kAssign) {
      return StepError("22023", level, "is out of range: " + std::to_string(*index));
    }
    return position;
  }

  SqlResult<Bytes> EditArray(Jsonb target, size_t level) const {
    const auto size = static_cast<int64_t>(target.size());
    SQL_ASSIGN_OR_RETURN(const int64_t at, Position(level, size));
    const bool exists = at >= 0 && at < size;
    if (!exists && !AddsMissing(level)) return Bytes(target.bytes());
    SQL_ASSIGN_OR_RETURN(const Bytes part, exists && !IsLast(level)
                                               ? Edit(target[static_cast<size_t>(at)], level + 1)
                                               : NewBranch(level));
    // The new part takes the place of the elements [from, to).
    int64_t from = std::clamp<int64_t>(at, 0, size), to = from;
    if (exists && (!IsLast(level) || !Inserts())) ++to;
    if (exists && IsLast(level) && edit_ == JsonbEdit::kInsertAfter) to = ++from;
    JsonbBuilder builder(JsonKind::kArray);
    for (int64_t i = 0; i < from; ++i) builder.Append(target[static_cast<size_t>(i)].bytes());
    if (edit_ == JsonbEdit::kAssign) SQL_RETURN_IF_ERROR(PadWithNulls(at - size, &builder));
    if (!IsLast(level) || edit_ != JsonbEdit::kDelete) builder.Append(part);
    for (int64_t i = to; i < size; ++i) builder.Append(target[static_cast<size_t>(i)].bytes());
    return builder.Finish();
  }

  const JsonSteps& path_;
  JsonbEdit edit_;
  Jsonb value_;
};

}  // namespace

std::optional<int32_t> ParseJsonIndex(std::string_view step) {
  step.remove_prefix(std::min(step.find_first_not_of(" \t\n\v\f\r"), step.size()));
  if (step.starts_with('+') && !step.starts_with("+-")) step.remove_prefix(1);
  int32_t index = 0;
  const char* end = step.data() + step.size();
  const std::from_chars_result read = std::from_chars(step.data(), end, index);
  if (read.ec != std::errc() || read.ptr != end) return std::nullopt;
  return index;
}

SqlResult<Bytes> EditJsonb(Jsonb target, const JsonSteps& path, JsonbEdit edit, Jsonb value) {
  if (target.is_scalar() && edit != JsonbEdit::kAssign) {
    return SqlStatus("22023", edit == JsonbEdit::kDelete ? "cannot delete path in scalar"
                                                         : "cannot set path in scalar");
  }
  const bool adds = edit != JsonbEdit::kReplace && edit != JsonbEdit::kDelete;
  if (path.empty() || (target.size() == 0 && !adds)) return Bytes(target.bytes());
  return JsonbEditor(path, edit, value).Edit(target, 0);
}

SqlResult<Bytes> ConcatJsonb(Jsonb a, Jsonb b) {
  const JsonKind kind = a.is_object() && b.is_object() ? JsonKind::kObject : JsonKind::kArray;
  JsonbBuilder builder(kind);
  for (const Jsonb& side : {a, b}) {
    if (side.kind() == kind) {
      builder.AddAll(side);
    } else {
      builder.Append(side.bytes());
    }
  }
  return builder.Finish();
}

SqlResult<Bytes> DeleteJsonbKeys(Jsonb target, const JsonSteps& keys) {
  if (target.is_scalar()) return SqlStatus("22023", "cannot delete from scalar");
  std::set<std::string_view> unwanted;
  for (const std::optional<std::string>& key : keys) {
    if (key) unwanted.insert(*key);
  }
  JsonbBuilder builder(target.kind());
  for (size_t i = 0; i < target.size(); ++i) {
    const Jsonb part = target[i];
    if (target.is_object()) {
      if (!unwanted.contains(target.key(i))) builder.Set(target.key(i), part.bytes());
    } else if (part.kind() != JsonKind::kString || !unwanted.contains(part.string())) {
      builder.Append(part.bytes());
    }
  }
  return builder.Finish();
}

SqlResult<Bytes> StripJsonbNulls(Jsonb target) {
  if (target.is_scalar()) return Bytes(target.bytes());
  JsonbBuilder builder(target.kind());
  for (size_t i = 0; i < target.size(); ++i) {
    if (target.is_object() && target[i].kind() == JsonKind::kNull) continue;
    SQL_ASSIGN_OR_RETURN(const Bytes part, StripJsonbNulls(target[i]));
    if (target.is_object()) builder.Append(target.key(i));
    builder.Append(part);
  }
  return builder.Finish();
}

}  // namespace borealis::sql
