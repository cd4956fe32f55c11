#include "toolkit/client/encoding.h"

#include <curl/curl.h>
#include <openssl/evp.h>

#include <algorithm>
#include <cstdio>
#include <cstring>

namespace borealis::plugin {

std::string UrlEscape(std::string_view text) {
  if (text.empty()) return "";
  char* escaped = curl_easy_escape(nullptr, text.data(), static_cast<int>(text.size()));
  BOREALIS_CHECK(escaped != nullptr);
  std::string result = escaped;
  curl_free(escaped);
  return result;
}

std::string ToBase64(std::string_view bytes) {
  std::string text(bytes.size() / 3 * 4 + 5, '\0');
  const int size = EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                                   reinterpret_cast<const unsigned char*>(bytes.data()),
                                   static_cast<int>(bytes.size()));
  text.resize(static_cast<size_t>(size));
  return text;
}

std::string ToJson(const kube::Json& value, int indent) {
  return value.dump(indent, ' ', false, kube::Json::error_handler_t::replace);
}

int64_t UnixNanoseconds(const std::string& time) {
  constexpr int64_t kYear2200 = 7'258'118'400;
  int64_t seconds = std::min(kube::ParseTime(time), kYear2200), nanoseconds = 0;
  size_t at = std::strlen("2026-05-01T12:30:00");
  if (seconds <= 0 || time.size() <= at) return 0;
  if (time[at] == '.') {
    for (int64_t unit = 100'000'000; time[++at] >= '0' && time[at] <= '9'; unit /= 10) {
      nanoseconds += unit * (time[at] - '0');
    }
  }
  char sign = 0;
  int hours = 0, minutes = 0;
  if (std::sscanf(&time[at], "%c%2d:%2d", &sign, &hours, &minutes) == 3 &&
      (sign == '+' || sign == '-')) {
    seconds += (sign == '-' ? 1 : -1) * (hours * 3600 + minutes * 60);
  } else if (time.substr(at) != "Z") {
    return 0;
  }
  return seconds * 1'000'000'000 + nanoseconds;
}

bool LineSplitter::Feed(std::string_view data,
                        const std::function<bool(std::string_view)>& on_line) {
  constexpr size_t kLineBytesMax = 16 << 20;
  while (!data.empty()) {
    const size_t end = data.find('\n');
    rest_ += data.substr(0, end);
    data.remove_prefix(end == std::string_view::npos ? data.size() : end + 1);
    if (end == std::string_view::npos && rest_.size() <= kLineBytesMax) break;
    const bool go_on = on_line(rest_);
    rest_.clear();
    if (!go_on) return false;
  }
  return true;
}

}  // namespace borealis::plugin
