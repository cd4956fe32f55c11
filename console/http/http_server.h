// An HTTP server whose handlers may block, over libmicrohttpd. Each connection has a thread.
// Bounded: 256 connections, 32 KiB of headers, 1 MiB of body, 30 s of silence.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "common/base/status.h"

namespace borealis::console {

struct Request {
  std::string method = {};
  std::string path = {};                            // decoded, without the query
  std::map<std::string, std::string> query = {};    // decoded
  std::map<std::string, std::string> headers = {};  // names in lower case; repeats joined by ", "
  std::string body = {};

  // These return "" for what is missing.
  std::string Header(const std::string& name) const;
  std::string Query(const std::string& name) const;
};

struct Response {
  int status = 200;
  std::string body = {};
  std::map<std::string, std::string> headers = {};
};

struct HttpOptions {
  std::string address = "127.0.0.1";  // an IPv4 or IPv6 address; "" is all interfaces
  uint16_t port = 0;                  // 0 picks a free one
  std::string certificate_pem = {};   // with these two it serves HTTPS only
  std::string key_pem = {};
  // Both are called on many threads. `screen` sees the request before its body is read, and
  // refuses it by returning a response.
  std::function<std::optional<Response>(const Request&)> screen = {};
  std::function<Response(const Request&)> handle = {};
};

class HttpServer {
 public:
  static Result<std::unique_ptr<HttpServer>> Start(HttpOptions options);
  ~HttpServer();  // closes all connections, and waits for the handlers that run

  uint16_t port() const;

 private:
  struct Impl;
  explicit HttpServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace borealis::console
