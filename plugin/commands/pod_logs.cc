#include "plugin/commands/pod_logs.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <optional>
#include <utility>

#include "common/env/thread.h"

namespace borealis::plugin {
namespace {

using kube::At;
using kube::TextAt;

constexpr std::chrono::milliseconds kLogRetryPause{500};

// A sidecar may stand before the program's container.
std::string ProgramContainerName(const Json& pod) {
  std::string name;
  for (const Json& container : At(pod, {"spec", "containers"})) {
    if (name.empty() || RunsBorealis(container)) name = TextAt(container, {"name"});
    if (RunsBorealis(container)) break;
  }
  return name;
}

std::string LogQuery(const LogOptions& options) {
  return (options.tail < 0 ? "" : "&tailLines=" + std::to_string(options.tail)) +
         (options.since_seconds ? "&sinceSeconds=" + std::to_string(options.since_seconds) : "") +
         (options.previous ? "&previous=true" : "");
}

std::string LogPath(const Json& pod, const std::string& query) {
  return PathOf(kube::Pods(), kube::Namespace(pod), kube::Name(pod)) +
         "/log?timestamps=true&container=" + UrlEscape(ProgramContainerName(pod)) + query;
}

// Turns the body of a log into lines.
class LogParser {
 public:
  LogParser(const Json& pod, OnLogLine on_line)
      : pod_(kube::Name(pod)), on_line_(std::move(on_line)) {}

  bool Feed(std::string_view data) {
    return lines_.Feed(data, [this](std::string_view line) {
      Deliver(line);
      return true;
    });
  }
  void Finish() const {
    if (!lines_.rest().empty()) Deliver(lines_.rest());
  }

 private:
  void Deliver(std::string_view line) const {
    const size_t space = line.find(' ');
    std::string time(line.substr(0, space));
    if (space == std::string_view::npos || UnixNanoseconds(time) == 0) {
      on_line_({pod_, "", std::string(line)});  // kubelet's own messages have no time
    } else {
      on_line_({pod_, std::move(time), std::string(line.substr(space + 1))});
    }
  }

  const std::string pod_;
  const OnLogLine on_line_;
  LineSplitter lines_;
};

Status StreamLog(KubeClient& client, const Json& pod, const std::string& query,
                 const OnLogLine& on_line, kube::Stopper& stopper) {
  LogParser parser(pod, on_line);
  RETURN_IF_ERROR(client.Stream(
      LogPath(pod, query), [&parser](std::string_view data) { return parser.Feed(data); },
      stopper));
  parser.Finish();
  return Status::Ok();
}

// Keeps one thread for each pod's name. A stream ends with its container, or when a proxy drops it;
// the thread then asks again from the time of the last line, and skips the lines it has passed on.
class LogFollower {
 public:
  LogFollower(KubeClient& client, const OnLogLine& on_line, kube::Stopper& stopper)
      : client_(client), on_line_(on_line), stopper_(stopper) {}

  // Called on one thread. `query` is for the pods that are new.
  void SetPods(const std::vector<Json>& pods, const std::string& query) {
    const std::lock_guard lock(mu_);
    pods_.clear();
    for (const Json& pod : pods) pods_[kube::Name(pod)] = pod;
    std::erase_if(ended_, [this](const std::string& name) {
      threads_[name].Join();
      threads_.erase(name);
      return true;
    });
    for (const auto& entry : pods_) {
      if (threads_.contains(entry.first)) continue;
      threads_[entry.first] =
          env::Thread("log", [this, name = entry.first, query] { FollowPod(name, query); });
    }
  }

  // Stops all threads, and returns the refusal that ended the following, if one did.
  Status Finish() {
    stopper_.Stop();
    for (auto& [name, thread] : threads_) thread.Join();
    return refusal_;
  }

 private:
  // Returns nothing, and ends the pod's thread, once the pod is gone.
  std::optional<Json> CurrentPod(const std::string& name) {
    const std::lock_guard lock(mu_);
    if (const auto found = pods_.find(name); found != pods_.end()) return found->second;
    ended_.push_back(name);
    return std::nullopt;
  }

  void FollowPod(const std::string& name, std::string query) {
    int64_t newest = 0;
    std::string finished_uid;
    do {
      const std::optional<Json> pod = CurrentPod(name);
      if (!pod) return;
      const std::string phase = TextAt(*pod, {"status", "phase"});
      if (phase == "Pending" || kube::Uid(*pod) == finished_uid) continue;
      const int64_t seen = newest;
      const auto on_line = [&](LogLine line) {
        const int64_t time = UnixNanoseconds(line.time);
        if (time <= seen) return;
        newest = std::max(newest, time);
        const std::lock_guard lock(output_mu_);
        on_line_(std::move(line));
      };
      const int64_t began = env::SystemClock().Wall().time_since_epoch().count() / 1'000'000;
      const Status status = StreamLog(client_, *pod, "&follow=true" + query, on_line, stopper_);
      if (status.code() == Code::kUnauthenticated) return Refuse(status);
      if (status.ok() && phase != "Running") finished_uid = kube::Uid(*pod);
      if (newest != 0 || (status.ok() && query.find("sinceTime") == std::string::npos)) {
        query =
            "&sinceTime=" + UrlEscape(kube::FormatTime(newest ? newest / 1'000'000'000 : began));
      }
    } while (!stopper_.WaitFor(kLogRetryPause));
  }

  void Refuse(const Status& status) {
    const std::lock_guard lock(output_mu_);
    refusal_ = status;
    stopper_.Stop();
  }

  KubeClient& client_;
  const OnLogLine& on_line_;
  kube::Stopper& stopper_;
  std::map<std::string, env::Thread> threads_;
  std::mutex mu_;
  std::map<std::string, Json> pods_;  // guarded by mu_
  std::vector<std::string> ended_;    // guarded by mu_; threads that only have to be joined
  std::mutex output_mu_;
  Status refusal_;  // guarded by output_mu_
};

}  // namespace

bool RunsBorealis(const Json& container) {
  const Json& command = At(container, {"command"});
  return !command.empty() && TextAt(command.front(), {}).starts_with("/usr/bin/borealis");
}

Status ReadPodLog(KubeClient& client, const Json& pod, const LogOptions& options,
                  const OnLogLine& on_line) {
  // Not as a stream, which has no timeout: a node that hangs must not hold up the other pods' logs.
  ASSIGN_OR_RETURN(const ApiResponse response,
                   client.Send({.path = LogPath(pod, LogQuery(options))}));
  if (response.code >= 300) return ErrorOf(response);
  LogParser parser(pod, on_line);
  parser.Feed(response.body);
  parser.Finish();
  return Status::Ok();
}

Status FollowPodLogs(KubeClient& client, const std::string& ns, const std::string& labels,
                     const std::string& fields, const LogOptions& options, const OnLogLine& on_line,
                     kube::Stopper& stopper) {
  LogFollower follower(client, on_line, stopper);
  std::string query = LogQuery(options);
  Status status = client.Follow(
      kube::Pods(), ns, labels, fields,
      [&](const std::vector<Json>& pods) {
        follower.SetPods(pods, std::exchange(query, ""));
        return true;
      },
      stopper);
  RETURN_IF_ERROR(follower.Finish());
  return status.code() == Code::kCancelled ? Status::Ok() : status;
}

}  // namespace borealis::plugin
