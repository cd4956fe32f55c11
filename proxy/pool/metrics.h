// The proxy's counters and histograms: borealis_proxy_*. Its gauges are read from the Pool.
#pragma once

#include "common/obs/metrics.h"

namespace borealis::proxy {

struct Metrics {
  explicit Metrics(obs::Registry& registry);

  obs::Counter& connections;
  obs::Counter& resumes;
  obs::Counter& lost_transactions;
  obs::Counter& resolved_committed;
  obs::Counter& resolved_aborted;
  obs::Counter& unknown_outcomes;
  obs::Counter& closed_pinned;
  obs::Counter& closed_interrupted;
  obs::Counter& rejected_clients;
  obs::Counter& rejected_queue_full;
  obs::Counter& rejected_timeout;
  obs::Histogram& wait_micros;
};

}  // namespace borealis::proxy
