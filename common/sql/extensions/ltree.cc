#include "common/sql/extensions/ltree.h"

#include <unicode/uchar.h>
#include <unicode/utf8.h>

#include <algorithm>
#include <optional>

#include "common/base/work_context.h"
#include "common/sql/io.h"
#include "common/sql/text/ascii.h"
#include "common/sql/text/unicode.h"

namespace borealis::sql::ltree {
namespace {

constexpr size_t kLabelCharactersMax = 255;

Labels Split(std::string_view text, char separator) {
  Labels parts;
  for (size_t at = 0, end = 0; at < text.size(); at = end + 1) {
    end = std::min(text.find(separator, at), text.size());
    if (end > at) parts.push_back(text.substr(at, end - at));
  }
  return parts;
}

// A label in a pattern or search, with its modifiers.
struct Word {
  std::string_view text;
  bool by_words = false;  // %
  bool any_case = false;  // @
  bool prefix = false;    // *

  std::string Printed() const {
    return std::string(text) + (by_words ? "%" : "") + (any_case ? "@" : "") + (prefix ? "*" : "");
  }

  bool Matches(std::string_view label) const {
    SpendWork(16 + text.size());
    if (any_case) {
      const CharacterRules rules{CharacterRules::Kind::kUnicode};
      return Word{LowerCase(text, rules), by_words, false, prefix}.Matches(LowerCase(label, rules));
    }
    if (!by_words) return prefix ? label.starts_with(text) : label == text;
    const Labels present = Split(label, '_');
    return std::ranges::all_of(Split(text, '_'), [&](std::string_view wanted) {
      const Word part{wanted, false, false, prefix};
      return std::ranges::any_of(present,
                                 [&](std::string_view each) { return part.Matches(each); });
    });
  }
};

class Cursor {
 public:
  Cursor(const char* type, std::string_view text) : type_(type), text_(text) {}

  bool at_end() const { return at_ == text_.size(); }
  SqlStatus Error() const {
    return {"42601", std::string(type_) + " syntax error" +
                         (at_end() ? ""
                                   : " at character " +
                                         std::to_string(Utf8Length(text_.substr(0, at_)) + 1))};
  }
  bool Take(char wanted) {
    if (at_end() || text_[at_] != wanted) return false;
    ++at_;
    return true;
  }
  Cursor& SkipSpace() {
    while (!at_end() && ascii::IsSpace(text_[at_])) ++at_;
    return *this;
  }

  std::optional<size_t> TakeCount() {
    std::optional<size_t> count;
    for (; !at_end() && ascii::IsDigit(text_[at_]); ++at_)
      count =
          std::min(count.value_or(0) * 10 + static_cast<size_t>(text_[at_] - '0'), kLevelsMax + 1);
    return count;
  }

  SqlResult<std::string_view> TakeLabel() {
    const size_t start = at_;
    for (size_t next = at_, characters = 0; !at_end(); at_ = next) {
      UChar32 c = 0;
      U8_NEXT(text_.data(), next, text_.size(), c);
      if (c != '_' && u_isalnum(c) == 0) break;
      if (++characters > kLabelCharactersMax) return SqlStatus("42622", "label string is too long");
    }
    if (at_ == start) return Error();
    return text_.substr(start, at_ - start);
  }

  SqlResult<Word> TakeWord() {
    Word word;
    SQL_ASSIGN_OR_RETURN(word.text, TakeLabel());
    for (size_t before = 0; std::exchange(before, at_) != at_;) {
      word.by_words |= Take('%');
      word.any_case |= Take('@');
      word.prefix |= Take('*');
    }
    return word;
  }

 private:
  const char* const type_;
  const std::string_view text_;
  size_t at_ = 0;
};

SqlStatus TooManyLevels() {
  return {"54000",
          "number of levels exceeds the maximum allowed (" + std::to_string(kLevelsMax) + ")"};
}

// What stands between two dots of a pattern.
struct Item {
  std::vector<Word> words;  // none for *
  bool negated = false;
  bool counted = false;
  size_t least = 1, most = 1;

  bool Matches(std::string_view label) const {
    return words.empty() ||
           std::ranges::any_of(words, [&](const Word& w) { return w.Matches(label); }) != negated;
  }

  std::string Printed() const {
    std::string text = words.empty() ? "*" : (negated ? "!" : "");
    for (const Word& word : words) text += (&word == words.data() ? "" : "|") + word.Printed();
    if (!counted || (words.empty() && least == 0 && most == kLevelsMax)) return text;
    if (least == most) return text + "{" + std::to_string(least) + "}";
    return text + "{" + (least > 0 ? std::to_string(least) : "") + "," +
           (most < kLevelsMax ? std::to_string(most) : "") + "}";
  }
};

SqlResult<Item> ParseItem(Cursor& in) {
  Item item;
  if (in.Take('*')) {
    item.least = 0;
    item.most = kLevelsMax;
  } else {
    item.negated = in.Take('!');
    do {
      SQL_ASSIGN_OR_RETURN(item.words.emplace_back(), in.TakeWord());
    } while (in.Take('|'));
  }
  item.counted = in.Take('{');
  if (!item.counted) return item;
  const std::optional<size_t> least = in.TakeCount();
  const bool is_range = in.Take(',');
  item.least = least.value_or(0);
  item.most = is_range ? in.TakeCount().value_or(kLevelsMax) : item.least;
  if (std::max(item.least, item.most) > kLevelsMax) return TooManyLevels();
  if ((!least && !is_range) || item.least > item.most || !in.Take('}')) return in.Error();
  return item;
}

SqlResult<std::vector<Item>> ParsePattern(std::string_view text) {
  Cursor in("lquery", text);
  std::vector<Item> items;
  do {
    if (items.size() == kLevelsMax) return TooManyLevels();
    SQL_ASSIGN_OR_RETURN(items.emplace_back(), ParseItem(in));
  } while (in.Take('.'));
  if (!in.at_end()) return in.Error();
  return items;
}

// Prints a search and tests it against the labels, as it reads it.
class SearchReader {
 public:
  struct Part {
    std::string text;
    bool holds = false;
    char op = 0;  // 0 for a word
    std::string Enclosed(bool wanted) const { return wanted ? "( " + text + " )" : text; }
  };

  SearchReader(std::string_view text, Labels labels)
      : in_("ltxtquery", text), labels_(std::move(labels)) {}

  SqlResult<Part> Read() {
    SqlResult<Part> all = Chain('|', 0);
    if (all.ok() && !in_.at_end()) return in_.Error();
    return all;
  }

 private:
  static constexpr int kDepthMax = 200;

  SqlResult<Part> Chain(char op, int depth) {
    const auto next = [&] { return op == '|' ? Chain('&', depth) : Operand(depth); };
    SQL_ASSIGN_OR_RETURN(Part left, next());
    while (in_.SkipSpace().Take(op)) {
      SQL_ASSIGN_OR_RETURN(const Part right, next());
      if (left.op == '|') left.text = left.Enclosed(true);
      left.text += std::string{' ', op, ' '} + right.Enclosed(right.op == '|');
      left.holds = op == '|' ? left.holds || right.holds : left.holds && right.holds;
      left.op = op;
      if (op == '|') ++depth;  // it is printed in one more pair of parentheses
    }
    return left;
  }

  SqlResult<Part> Operand(int depth) {
    if (depth > kDepthMax) return SqlStatus("54001", "ltxtquery is nested too deeply");
    if (in_.SkipSpace().Take('!')) {
      SQL_ASSIGN_OR_RETURN(const Part inner, Operand(depth + 1));
      return Part{"!" + inner.Enclosed(inner.op != 0), !inner.holds, '!'};
    }
    if (in_.Take('(')) {
      SqlResult<Part> inner = Chain('|', depth + 1);
      if (inner.ok() && !in_.Take(')')) return in_.Error();
      return inner;
    }
    SQL_ASSIGN_OR_RETURN(const Word word, in_.TakeWord());
    return Part{word.Printed(), std::ranges::any_of(labels_, [&](std::string_view label) {
                  return word.Matches(label);
                })};
  }

  Cursor in_;
  const Labels labels_;
};

}  // namespace

Labels LabelsOf(std::string_view path) {
  return Split(path, '.');
}

bool IsWithin(std::string_view path, std::string_view ancestor) {
  return ancestor.empty() || path == ancestor ||
         (path.starts_with(ancestor) && path[ancestor.size()] == '.');
}

SqlResult<std::string> NormalPath(std::string_view text) {
  Cursor in("ltree", text);
  for (size_t levels = 0; !in.at_end(); ++levels) {
    if (levels == kLevelsMax) return TooManyLevels();
    if (levels > 0 && !in.Take('.')) return in.Error();
    SQL_RETURN_IF_ERROR(in.TakeLabel().status());
  }
  return std::string(text);
}

SqlResult<std::string> NormalPattern(std::string_view text) {
  SQL_ASSIGN_OR_RETURN(const std::vector<Item> items, ParsePattern(text));
  std::string printed;
  for (const Item& item : items) printed += (printed.empty() ? "" : ".") + item.Printed();
  return printed;
}

// What is stored must be readable again, though it may have more parentheses.
SqlResult<std::string> NormalSearch(std::string_view text) {
  SQL_ASSIGN_OR_RETURN(const SearchReader::Part all, SearchReader(text, {}).Read());
  SQL_RETURN_IF_ERROR(SearchReader(all.text, {}).Read().status());
  return all.text;
}

// Tracks after how many labels the items so far can end, so there is no backtracking. Of the starts
// from which an item has its least length, the latest is best: it has to match the fewest labels.
SqlResult<bool> MatchesPattern(std::string_view path, std::string_view pattern) {
  SQL_ASSIGN_OR_RETURN(const std::vector<Item> items, ParsePattern(pattern));
  const Labels labels = LabelsOf(path);
  std::vector<bool> starts(labels.size() + 1), ends(starts.size());
  ends[0] = true;
  for (const Item& item : items) {
    SpendWork(4 * starts.size());
    starts.swap(ends);
    size_t latest = SIZE_MAX;
    for (size_t end = 0, run = 0; end < starts.size(); ++end) {
      run = end > 0 && item.Matches(labels[end - 1]) ? run + 1 : 0;
      if (end >= item.least && starts[end - item.least]) latest = end - item.least;
      ends[end] = latest <= end && end - latest <= std::min(run, item.most);
    }
  }
  return static_cast<bool>(ends.back());
}

SqlResult<bool> MatchesSearch(std::string_view path, std::string_view search) {
  SQL_ASSIGN_OR_RETURN(const SearchReader::Part all, SearchReader(search, LabelsOf(path)).Read());
  return all.holds;
}

std::string_view FixedStartOf(std::string_view pattern) {
  const size_t special = pattern.find_first_of("*%@|!{");
  if (special == std::string_view::npos) return pattern;
  const size_t dot = pattern.rfind('.', special);
  return pattern.substr(0, dot == std::string_view::npos ? 0 : dot);
}

}  // namespace borealis::sql::ltree
