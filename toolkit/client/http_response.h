// Parses HTTP/1.1 responses on connections that libcurl does not interpret: the upgrade to a
// WebSocket, and requests through a tunnel.
#pragma once

#include <optional>
#include <string_view>

#include "toolkit/client/kube_client.h"

namespace borealis::plugin {

// Returns the response if `received` holds all of it. Without a Content-Length, which is the case
// for 101, the body is whatever follows the head so far.
std::optional<ApiResponse> ParseHttpResponse(std::string_view received);

}  // namespace borealis::plugin
