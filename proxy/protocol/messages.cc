#include "proxy/protocol/messages.h"

#include <algorithm>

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

}  // namespace

std::string UserOfStartup(ByteView packet) {
  ByteView rest = packet.substr(std::min<size_t>(packet.size(), 8));
  const auto next = [&rest] {
    const ByteView text = rest.substr(0, rest.find('\0'));
    rest.remove_prefix(std::min(rest.size(), text.size() + 1));
    return text;
  };
  while (!rest.empty()) {
    const ByteView name = next();
    const ByteView value = next();
    if (name == "user") return std::string(value);
  }
  return "";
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
