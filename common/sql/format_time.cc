// Helpers for the templates of to_char().
#include "common/sql/functions_internal.h"

namespace borealis::sql {

std::string_view OrdinalSuffix(int64_t number) {
  const int64_t n = (number < 0 ? -number : number) % 100;
  if (n >= 11 && n <= 13) return "th";
  return n % 10 == 1 ? "st" : n % 10 == 2 ? "nd" : n % 10 == 3 ? "rd" : "th";
}

std::string TakeFormatText(std::string_view* format) {
  std::string out;
  const auto take = [&] {
    out += format->front();
    format->remove_prefix(1);
  };
  if (format->front() == '\\' && format->substr(1, 1) == "\"")
    format->remove_prefix(1);
  else if (format->front() == '"') {
    format->remove_prefix(1);
    while (!format->empty() && format->front() != '"') {
      if (format->front() == '\\' && format->size() > 1) format->remove_prefix(1);
      take();
    }
    if (!format->empty()) format->remove_prefix(1);
    return out;
  }
  take();
  return out;
}

}  // namespace borealis::sql
