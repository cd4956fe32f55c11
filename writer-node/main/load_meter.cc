#include "writer-node/main/load_meter.h"

#include "common/env/cpu_time.h"
#include "common/env/fiber.h"

namespace borealis::writer_main {
namespace {

constexpr env::Duration kLoadPeriod = std::chrono::seconds(5);

}  // namespace

void LoadMeter::Run() {
  const env::Clock& clock = sessions_->services().loop->clock();
  for (;;) {
    const env::MonotonicTime began = clock.Monotonic();
    const env::Duration cpu_before = env::ProcessCpuTime();
    if (!env::FiberSleep(kLoadPeriod).ok()) return;
    cpu_millicores_ = static_cast<uint32_t>((env::ProcessCpuTime() - cpu_before) * 1000 /
                                            (clock.Monotonic() - began));
    commit_p99_us_ = sessions_->TakeRecentCommits()->Quantile(0.99);
  }
}

void LoadMeter::Describe(v1::WriterLoad* out) const {
  const session::SessionMetrics& metrics = sessions_->metrics();
  out->set_cpu_millicores(cpu_millicores_);
  out->set_commit_p99_us(commit_p99_us_);
  out->set_sessions_max(static_cast<uint32_t>(sessions_->options().connections_max));
  out->set_statements(metrics.statements.value());
  out->set_statement_us(metrics.statement_micros.sum());
  out->set_errors(metrics.errors.value() - metrics.conflicts.value() +
                  metrics.login_failures.value());
}

}  // namespace borealis::writer_main
