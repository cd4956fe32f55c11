#include "writer-node/executor/column_probe.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>

#include "common/env/fiber.h"
#include "common/env/loop_lock.h"
#include "writer-node/storage_client/fragment_client.h"

namespace borealis::executor {
namespace {

constexpr double kCoveredShareMin = 0.9;
// The wait grows with what is at stake: by about the time that a scan of the pool would take.
constexpr env::Duration kProbeWaitMin = std::chrono::milliseconds(20);
constexpr env::Duration kProbeWaitMax = std::chrono::milliseconds(500);
constexpr double kProbeWaitUsPerRow = 0.05;
// Once one member is ready, the others have this long to answer.
constexpr env::Duration kProbeGrace = std::chrono::milliseconds(3);

// Is shared with the calls, which may outlive the wait.
struct ProbeAnswers {
  explicit ProbeAnswers(env::Loop& loop) : arrived(loop) {}
  env::FiberEvent arrived;
  size_t count = 0;
  std::set<MemberId> ready;
};

bool SaysReady(const Result<Bytes>& payload, double rows) {
  if (!payload.ok()) return false;
  const Result<fragment::Reply> reply = fragment::DecodeFragmentReply(*payload);
  if (!reply.ok() || !reply->counts) return false;
  return reply->counts->covered ||
         static_cast<double>(reply->counts->column_rows) >= rows * kCoveredShareMin;
}

}  // namespace

SqlResult<std::vector<MemberId>> MembersWithColumns(ExecState* state,
                                                    storage_client::FragmentClient* client,
                                                    const fragment::Fragment& fragment,
                                                    Version version, const KeyRange& range,
                                                    double rows) {
  fragment::Fragment probe;
  probe.columns = fragment.columns;
  probe.column_use = fragment.column_use;
  const Bytes request = fragment::EncodeFragmentRequest(
      {version, range.start, range.end, 0, fragment::EncodeFragment(probe)});
  env::Loop& loop = env::CurrentFiberLoop();
  const auto answers = std::make_shared<ProbeAnswers>(loop);
  std::vector<MemberId> members = client->Workers();
  for (const MemberId member : members) {
    client->Start(member, request, [answers, member, rows](const Result<Bytes>& payload) {
      ++answers->count;
      if (SaysReady(payload, rows)) answers->ready.insert(member);
      answers->arrived.Notify();
    });
  }
  const env::Duration by_rows(static_cast<int64_t>(std::min(rows, 1e9) * kProbeWaitUsPerRow));
  env::MonotonicTime deadline =
      loop.clock().Monotonic() + std::clamp(by_rows, kProbeWaitMin, kProbeWaitMax);
  while (answers->count < members.size()) {
    const env::MonotonicTime now = loop.clock().Monotonic();
    if (!answers->ready.empty()) deadline = std::min(deadline, now + kProbeGrace);
    if (now >= deadline) break;
    const Status waited = answers->arrived.WaitFor(deadline - now);
    if (waited.code() == Code::kCancelled) return sql::FromStatus(waited);
    SQL_RETURN_IF_ERROR(state->context.session->CheckCancel());
    env::HoldLoopLock();  // other fibers fill in the answers
  }
  std::erase_if(members, [&answers](MemberId member) { return !answers->ready.contains(member); });
  return members;
}

}  // namespace borealis::executor
