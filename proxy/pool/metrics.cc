#include "proxy/pool/metrics.h"

namespace borealis::proxy {
namespace {

obs::Counter& ResolvedCounter(obs::Registry& registry, const char* outcome) {
  return registry.AddCounter("borealis_proxy_resolved_commits_total",
                             "Commits whose outcome was looked up after their writer was lost.",
                             {{"outcome", outcome}});
}

obs::Counter& ClosedCounter(obs::Registry& registry, const char* reason) {
  return registry.AddCounter("borealis_proxy_closed_connections_total",
                             "Connections that could not move when their writer stopped.",
                             {{"reason", reason}});
}

obs::Counter& RejectedCounter(obs::Registry& registry, const char* reason) {
  return registry.AddCounter("borealis_proxy_rejections_total",
                             "Connections and requests that failed with SQLSTATE 53300.",
                             {{"reason", reason}});
}

}  // namespace

Metrics::Metrics(obs::Registry& r)
    : connections(r.AddCounter("borealis_proxy_connections_total", "Connections accepted.")),
      resumes(r.AddCounter("borealis_proxy_resumes_total", "Sessions resumed at a writer.")),
      lost_transactions(r.AddCounter("borealis_proxy_lost_transactions_total",
                                     "Transactions rolled back by the loss of their writer.")),
      resolved_committed(ResolvedCounter(r, "committed")),
      resolved_aborted(ResolvedCounter(r, "aborted")),
      unknown_outcomes(r.AddCounter("borealis_proxy_unknown_outcomes_total",
                                    "Requests that the proxy failed with SQLSTATE 08007.")),
      closed_pinned(ClosedCounter(r, "pinned")),
      closed_interrupted(ClosedCounter(r, "interrupted")),
      rejected_clients(RejectedCounter(r, "max_clients")),
      rejected_queue_full(RejectedCounter(r, "max_waiting")),
      rejected_timeout(RejectedCounter(r, "wait_timeout")),
      wait_micros(r.AddHistogram("borealis_proxy_wait_seconds",
                                 "Time that a queued request or login waited for a writer.",
                                 1e-6)) {}

}  // namespace borealis::proxy
