// Reads and follows the logs of a cluster's pods.
#pragma once

#include <functional>
#include <string>

#include "toolkit/client/kube_client.h"

namespace borealis::plugin {

struct LogOptions {
  int64_t tail = -1;          // lines of each pod; -1 for all
  int64_t since_seconds = 0;  // 0 for no limit
  bool previous = false;      // of the container's run before the current one
};

struct LogLine {
  std::string pod;
  std::string time;  // from the container runtime, in RFC 3339
  std::string text;
};
using OnLogLine = std::function<void(LogLine)>;

// Returns whether a container of a pod's spec runs one of Borealis' programs.
bool RunsBorealis(const Json& container);

// Reads the log of the pod's Borealis container.
Status ReadPodLog(KubeClient& client, const Json& pod, const LogOptions& options,
                  const OnLogLine& on_line);

// Follows all pods that match the selectors, also later ones and through restarts, until `stopper`
// stops. `options` applies to the pods that exist at the start. `on_line` is called on several
// threads, but never concurrently.
Status FollowPodLogs(KubeClient& client, const std::string& ns, const std::string& labels,
                     const std::string& fields, const LogOptions& options, const OnLogLine& on_line,
                     kube::Stopper& stopper);

}  // namespace borealis::plugin
