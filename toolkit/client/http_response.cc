#include "toolkit/client/http_response.h"

#include <cctype>
#include <cstdlib>
#include <string>

namespace borealis::plugin {

std::optional<ApiResponse> ParseHttpResponse(std::string_view received) {
  const size_t end = received.find("\r\n\r\n");
  if (end == std::string_view::npos) return std::nullopt;
  std::string head(received.substr(0, end));
  for (char& c : head) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  std::string_view body = received.substr(end + 4);
  constexpr std::string_view kLength = "\r\ncontent-length:";
  const size_t space = head.find(' '), length_at = head.find(kLength);
  const int code = space == std::string::npos ? 0 : std::atoi(&head[space]);
  if (length_at != std::string::npos && code != 101) {
    const size_t length = std::strtoull(&head[length_at + kLength.size()], nullptr, 10);
    if (body.size() < length) return std::nullopt;
    body = body.substr(0, length);
  }
  return ApiResponse{code, std::string(body)};
}

}  // namespace borealis::plugin
