#include "writer-node/main/ctl_fault.h"

#include <cctype>
#include <charconv>

namespace borealis::ctl {

std::optional<v1::InjectRequest> ParseFault(const std::vector<std::string>& words) {
  std::string name = words.at(0);
  for (char& c : name) {
    c = c == '-' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  }
  v1::InjectRequest::Type type = v1::InjectRequest::UNSPECIFIED;
  if (!v1::InjectRequest::Type_Parse(name, &type)) return std::nullopt;
  v1::InjectRequest request;
  request.set_type(type);
  for (size_t i = 1; i < words.size(); ++i) {
    const size_t equals = words[i].find('=');
    if (equals == std::string::npos) return std::nullopt;
    const std::string key = words[i].substr(0, equals);
    const std::string value = words[i].substr(equals + 1);
    uint32_t number = 0;
    const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), number);
    const bool numeric = error == std::errc() && end == value.data() + value.size();
    if (key == "peer") {
      request.add_peers(value);
    } else if (key == "duration-ms" && numeric) {
      request.set_duration_ms(number);
    } else if (key == "delay-ms" && numeric) {
      request.set_delay_ms(number);
    } else {
      return std::nullopt;
    }
  }
  return request;
}

}  // namespace borealis::ctl
