#include "operator/reconcile/cluster/quota.h"

#include <cstdlib>
#include <map>
#include <sstream>

#include "operator/api/cluster.h"

namespace borealis::reconcile {
namespace {

double QuotaAmount(const std::string& text) {
  if (text.ends_with('m')) return std::strtod(text.c_str(), nullptr) / 1000;
  const auto amount = api::ParseQuantity(text);
  return amount.ok() ? *amount : 0;
}

// Returns the list "A=1,B=2" that follows `heading`.
std::map<std::string, double> QuotaList(const std::string& refusal, const std::string& heading) {
  std::map<std::string, double> amounts;
  const size_t at = refusal.find(heading);
  if (at == std::string::npos) return amounts;
  const size_t from = at + heading.size();
  std::istringstream list(refusal.substr(from, refusal.find(' ', from) - from));
  for (std::string item; std::getline(list, item, ',');) {
    const size_t equals = item.find('=');
    amounts[item.substr(0, equals)] = QuotaAmount(item.substr(equals + 1));
  }
  return amounts;
}

// `name` is "pods", "count/pods", "cpu", "requests.cpu", "limits.memory" and so on.
double QuotaUsage(const kube::Json& pod, const std::string& name) {
  if (name == "pods" || name == "count/pods") return 1;
  const char* kind = name.starts_with("limits.") ? "limits" : "requests";
  const std::string resource = name.substr(name.find('.') + 1);
  double sum = 0;
  for (const kube::Json& container : kube::At(pod, {"spec", "containers"})) {
    sum += QuotaAmount(kube::TextAt(container, {"resources", kind, resource.c_str()}));
  }
  return sum;
}

}  // namespace

bool FitsQuotaWithout(const std::string& refusal, const kube::Json& old_pod) {
  if (old_pod.is_null() || refusal.find("exceeded quota") == std::string::npos) return false;
  auto used = QuotaList(refusal, "used: "), limited = QuotaList(refusal, "limited: ");
  const auto requested = QuotaList(refusal, "requested: ");
  for (const auto& [name, amount] : requested) {
    constexpr double kRounding = 1e-6;
    if (used[name] - QuotaUsage(old_pod, name) + amount > limited[name] + kRounding) return false;
  }
  return !requested.empty();
}

}  // namespace borealis::reconcile
