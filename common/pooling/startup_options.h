// What both the proxy and the writer read of a startup packet's settings.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace borealis::pooling {

inline constexpr std::string_view kAffinitySetting = "borealis.affinity";

// Splits the parameter `options` at white space that no backslash escapes.
inline std::vector<std::string> SplitStartupOptions(std::string_view text) {
  std::vector<std::string> words(1);
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size()) {
      words.back() += text[++i];
    } else if (text[i] != ' ' && text[i] != '\t' && text[i] != '\n') {
      words.back() += text[i];
    } else if (!words.back().empty()) {
      words.emplace_back();
    }
  }
  if (words.back().empty()) words.pop_back();
  return words;
}

}  // namespace borealis::pooling
