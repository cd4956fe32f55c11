#include "console/http/http_server.h"

#include <arpa/inet.h>
#include <microhttpd.h>
#include <netinet/in.h>

#include <cctype>
#include <cerrno>
#include <cstring>
#include <exception>
#include <vector>

namespace borealis::console {
namespace {

constexpr size_t kBodyBytesMax = 1 << 20;
constexpr intptr_t kHeadBytesMax = 32 << 10;
constexpr intptr_t kConnectionsMax = 256;
constexpr intptr_t kSilenceSeconds = 30;

std::string ValueOr(const std::map<std::string, std::string>& values, const std::string& name) {
  const auto found = values.find(name);
  return found == values.end() ? "" : found->second;
}

MHD_Result AddValue(void* to, MHD_ValueKind kind, const char* key, const char* value) {
  auto* request = static_cast<Request*>(to);
  const std::string text = value == nullptr ? "" : value;
  if (kind == MHD_GET_ARGUMENT_KIND) {
    request->query[key] = text;
    return MHD_YES;
  }
  std::string name = key;
  for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  const auto [header, added] = request->headers.emplace(name, text);
  if (!added) header->second += ", " + text;
  return MHD_YES;
}

MHD_Result Reply(MHD_Connection* connection, Response response) {
  MHD_Response* reply = MHD_create_response_from_buffer(response.body.size(), response.body.data(),
                                                        MHD_RESPMEM_MUST_COPY);
  if (reply == nullptr) return MHD_NO;
  for (const auto& [name, value] : response.headers) {
    MHD_add_response_header(reply, name.c_str(), value.c_str());
  }
  const MHD_Result queued = MHD_queue_response(connection, response.status, reply);
  MHD_destroy_response(reply);
  return queued;
}

// The state of a request between the library's calls.
struct Upload {
  Request request;
  bool too_large = false;
};

// The library calls this once for the head, once for each piece of the body, and once at the end.
MHD_Result OnRequest(void* context, MHD_Connection* connection, const char* path,
                     const char* method, const char* /*version*/, const char* data, size_t* size,
                     void** state) try {
  const auto& options = *static_cast<const HttpOptions*>(context);
  auto* upload = static_cast<Upload*>(*state);
  if (upload == nullptr) {
    *state = upload = new Upload{.request = {.method = method, .path = path}};
    MHD_get_connection_values(connection, MHD_HEADER_KIND, AddValue, &upload->request);
    MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, AddValue, &upload->request);
    std::optional<Response> refusal = options.screen(upload->request);
    return refusal ? Reply(connection, std::move(*refusal)) : MHD_YES;
  }
  if (*size > 0) {
    upload->too_large |= upload->request.body.size() + *size > kBodyBytesMax;
    if (!upload->too_large) upload->request.body.append(data, *size);
    *size = 0;
    return MHD_YES;
  }
  if (upload->too_large) {
    return Reply(connection, {.status = MHD_HTTP_CONTENT_TOO_LARGE,
                              .body = R"({"error": "the request is larger than 1 MiB"})",
                              .headers = {{"Content-Type", "application/json"}}});
  }
  return Reply(connection, options.handle(upload->request));
} catch (const std::exception&) {
  return MHD_NO;  // closes the connection; an exception must not pass through the library's C
}

void OnRequestDone(void*, MHD_Connection*, void** state, MHD_RequestTerminationCode) {
  delete static_cast<Upload*>(*state);
  *state = nullptr;
}

// Returns null and leaves the reason in errno if it cannot listen.
MHD_Daemon* StartDaemon(HttpOptions& options, const std::string& address) {
  sockaddr_in v4 = {};
  v4.sin_family = AF_INET;
  v4.sin_port = htons(options.port);
  sockaddr_in6 v6 = {};
  v6.sin6_family = AF_INET6;
  v6.sin6_port = v4.sin_port;
  const bool is_v6 = inet_pton(AF_INET6, address.c_str(), &v6.sin6_addr) == 1;
  errno = EINVAL;
  if (!is_v6 && inet_pton(AF_INET, address.c_str(), &v4.sin_addr) != 1) return nullptr;

  unsigned flags = MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD;
  if (is_v6) flags |= MHD_USE_DUAL_STACK;
  std::vector<MHD_OptionItem> items = {
      {MHD_OPTION_SOCK_ADDR, 0, is_v6 ? static_cast<void*>(&v6) : static_cast<void*>(&v4)},
      {MHD_OPTION_CONNECTION_LIMIT, kConnectionsMax, nullptr},
      {MHD_OPTION_CONNECTION_MEMORY_LIMIT, kHeadBytesMax, nullptr},
      {MHD_OPTION_CONNECTION_TIMEOUT, kSilenceSeconds, nullptr}};
  if (!options.certificate_pem.empty()) {
    flags |= MHD_USE_TLS;
    items.push_back({MHD_OPTION_HTTPS_MEM_CERT, 0, options.certificate_pem.data()});
    items.push_back({MHD_OPTION_HTTPS_MEM_KEY, 0, options.key_pem.data()});
  }
  items.push_back({MHD_OPTION_END, 0, nullptr});
  return MHD_start_daemon(flags, options.port, nullptr, nullptr, OnRequest, &options,
                          MHD_OPTION_NOTIFY_COMPLETED, OnRequestDone, nullptr, MHD_OPTION_ARRAY,
                          items.data(), MHD_OPTION_END);
}

}  // namespace

std::string Request::Header(const std::string& name) const {
  return ValueOr(headers, name);
}

std::string Request::Query(const std::string& name) const {
  return ValueOr(query, name);
}

struct HttpServer::Impl {
  HttpOptions options;
  MHD_Daemon* daemon = nullptr;
};

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

HttpServer::~HttpServer() {
  MHD_stop_daemon(impl_->daemon);
}

Result<std::unique_ptr<HttpServer>> HttpServer::Start(HttpOptions options) {
  auto impl = std::make_unique<Impl>(Impl{std::move(options), nullptr});
  const std::string& address = impl->options.address;
  impl->daemon = StartDaemon(impl->options, address.empty() ? "::" : address);
  if (impl->daemon == nullptr && address.empty()) {
    impl->daemon = StartDaemon(impl->options, "0.0.0.0");  // a machine without IPv6
  }
  if (impl->daemon != nullptr) return std::unique_ptr<HttpServer>(new HttpServer(std::move(impl)));
  const bool maybe_tls = !impl->options.certificate_pem.empty() && errno == EINVAL;
  const std::string why = maybe_tls ? "invalid address, certificate or key" : std::strerror(errno);
  return IoError("cannot listen on " + address + ":" + std::to_string(impl->options.port) + ": " +
                 why);
}

uint16_t HttpServer::port() const {
  return MHD_get_daemon_info(impl_->daemon, MHD_DAEMON_INFO_BIND_PORT)->port;
}

}  // namespace borealis::console
