#include "toolkit/clusters/metrics.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <utility>

#include "operator/specs/specs.h"
#include "toolkit/client/http_response.h"

namespace borealis::plugin {
namespace {

constexpr size_t kPageBytesMax = 16 << 20;

// Consumes `name="value",...}`. Returns false if that is not what `rest` begins with.
bool TakeLabels(std::string_view* rest, Sample* sample) {
  while (!rest->starts_with('}')) {
    const size_t equals = rest->find("=\"");
    if (equals == std::string_view::npos) return false;
    std::string& value = sample->labels[std::string(rest->substr(0, equals))];
    size_t at = equals + 2;
    for (; at < rest->size() && (*rest)[at] != '"'; ++at) {
      const bool escaped = (*rest)[at] == '\\' && at + 1 < rest->size();
      if (escaped) ++at;
      value += escaped && (*rest)[at] == 'n' ? '\n' : (*rest)[at];
    }
    if (at == rest->size()) return false;
    rest->remove_prefix(at + 1);
    if (rest->starts_with(',')) rest->remove_prefix(1);
  }
  rest->remove_prefix(1);
  return true;
}

std::optional<Sample> ParseSample(std::string_view line) {
  const size_t end = line.find_first_of("{ ");
  if (line.starts_with('#') || end == 0 || end == std::string_view::npos) return std::nullopt;
  Sample sample;
  sample.name = line.substr(0, end);
  std::string_view rest = line.substr(end + 1);
  if (line[end] == '{' && !TakeLabels(&rest, &sample)) return std::nullopt;
  const std::string number(rest);
  char* after = nullptr;
  sample.value = std::strtod(number.c_str(), &after);
  if (after == number.c_str()) return std::nullopt;
  return sample;
}

}  // namespace

Result<std::string> FetchMetrics(KubeClient& client, const std::string& ns, const std::string& pod,
                                 env::Duration timeout) {
  const env::MonotonicTime deadline = env::SystemClock().Monotonic() + timeout;
  ASSIGN_OR_RETURN(const std::unique_ptr<Tunnel> tunnel,
                   client.OpenTunnel(ns, pod, specs::kHttpPort, timeout));
  tunnel->Send("GET /metrics HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  std::string received;
  while (received.size() <= kPageBytesMax) {
    const size_t before = received.size();
    RETURN_IF_ERROR(tunnel->Flush());
    RETURN_IF_ERROR(tunnel->Receive(&received));
    // Content-Length ends the page: containerd closes a tunnel only a second after the pod does.
    if (std::optional<ApiResponse> response = ParseHttpResponse(received)) {
      if (response->code != 200) return ErrorOf(*response);
      return std::move(response->body);
    }
    if (received.size() > before) continue;
    if (tunnel->ended()) return Unavailable("the pod " + pod + " closed the connection");
    const env::Duration left = deadline - env::SystemClock().Monotonic();
    if (left.count() <= 0) return DeadlineExceeded("the pod " + pod + " did not answer in time");
    tunnel->Wait(left);
  }
  return ResourceExhausted("the metrics of the pod " + pod + " are larger than 16 MiB");
}

std::vector<Sample> ParseMetrics(std::string_view page) {
  std::vector<Sample> samples;
  while (!page.empty()) {
    const std::string_view line = page.substr(0, page.find('\n'));
    page.remove_prefix(std::min(page.size(), line.size() + 1));
    if (std::optional<Sample> sample = ParseSample(line)) samples.push_back(*std::move(sample));
  }
  return samples;
}

}  // namespace borealis::plugin
