#include "proxy/protocol/messages.h"

#include <algorithm>
#include <cctype>
#include <optional>

#include "common/pooling/startup_options.h"

namespace borealis::proxy {
namespace {

void AppendMessage(Bytes* out, char type, ByteView body) {
  out->push_back(type);
  PutU32BE(out, static_cast<uint32_t>(body.size() + 4));
  out->append(body);
}

void AppendErrorResponse(Bytes* out, std::string_view severity, const ClientError& error) {
  Bytes body;
  const auto field = [&body](char code, std::string_view text) {
    if (!text.empty()) body.append(1, code).append(text).append(1, '\0');
  };
  field('S', severity);
  field('V', severity);
  field('C', error.sqlstate);
  field('M', error.message);
  field('D', error.detail);
  field('H', error.hint);
  AppendMessage(out, 'E', body.append(1, '\0'));
}

std::vector<std::pair<ByteView, ByteView>> StartupParameters(ByteView packet) {
  ByteView rest = packet.substr(std::min<size_t>(packet.size(), 8));
  const auto next = [&rest] {
    const ByteView text = rest.substr(0, rest.find('\0'));
    rest.remove_prefix(std::min(rest.size(), text.size() + 1));
    return text;
  };
  std::vector<std::pair<ByteView, ByteView>> parameters;
  while (!rest.empty()) {
    const ByteView name = next();
    parameters.emplace_back(name, next());
  }
  return parameters;
}

}  // namespace

std::string UserOfStartup(ByteView packet) {
  for (const auto& [name, value] : StartupParameters(packet)) {
    if (name == "user") return std::string(value);
  }
  return "";
}

// As on the writer, the last value counts, and a parameter of its own overrides `options`.
std::string AffinityOfStartup(ByteView packet) {
  const auto is_affinity = [](ByteView name) {
    return std::ranges::equal(name, pooling::kAffinitySetting, {},
                              [](unsigned char c) { return std::tolower(c); });
  };
  std::optional<std::string> named;
  std::string in_options;
  for (const auto& [name, value] : StartupParameters(packet)) {
    if (is_affinity(name)) named = value;
    if (name != "options") continue;
    for (ByteView word : pooling::SplitStartupOptions(value)) {
      if (word.starts_with("-c") || word.starts_with("--")) word.remove_prefix(2);
      const size_t equals = word.find('=');
      if (equals != ByteView::npos && is_affinity(word.substr(0, equals)))
        in_options = word.substr(equals + 1);
    }
  }
  return named.value_or(in_options);
}

void AppendError(Bytes* out, const ClientError& error) {
  AppendErrorResponse(out, "ERROR", error);
}

void AppendFatal(Bytes* out, const ClientError& error) {
  AppendErrorResponse(out, "FATAL", error);
}

void AppendReadyForQuery(Bytes* out, char status) {
  AppendMessage(out, 'Z', ByteView(&status, 1));
}

}  // namespace borealis::proxy
