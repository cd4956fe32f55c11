// Encodings of text for URLs, headers and bodies.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "operator/kube/api.h"

namespace borealis::plugin {

// Escapes all but the unreserved characters of RFC 3986.
std::string UrlEscape(std::string_view text);
std::string ToBase64(std::string_view bytes);
// Returns JSON text, on one line if `indent` is -1. Invalid UTF-8 is replaced.
std::string ToJson(const kube::Json& value, int indent = -1);
// Parses an RFC 3339 time with its fraction and offset. Returns 0 for anything else. Times after
// 2200 count as that year.
int64_t UnixNanoseconds(const std::string& time);

// Cuts a stream into lines.
class LineSplitter {
 public:
  // Passes each line that `data` completes to `on_line`, without its newline. Returns false as soon
  // as that does. A line of more than 16 MiB is passed in pieces.
  bool Feed(std::string_view data, const std::function<bool(std::string_view)>& on_line);
  // Returns the start of a line that has not ended.
  const std::string& rest() const { return rest_; }

 private:
  std::string rest_;
};

}  // namespace borealis::plugin
