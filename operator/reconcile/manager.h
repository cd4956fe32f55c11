// Runs controllers: turns changes in the caches into keys, and keys into reconciliations.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "common/env/thread.h"
#include "operator/reconcile/controller.h"
#include "operator/runtime/workqueue.h"

namespace borealis::reconcile {

// Thread-safe once started. Work that is queued while another operator leads waits in its queue.
class Manager {
 public:
  // All arguments outlive this object.
  Manager(runtime::Caches& caches, std::function<bool()> leads, obs::Logger logger,
          obs::Registry& metrics);

  // Starts the caches that the controllers need, and the workers. Call it once.
  void Start(std::vector<Controller> controllers);
  // Waits for running reconciliations, and stops the caches.
  void Stop();
  // Queues every object again, for when this operator begins to lead.
  void EnqueueAll();
  // `cluster` is "namespace/name".
  void OnHeartbeat(const std::string& cluster);

 private:
  void OnChange(const kube::Resource& resource, const Json& object);
  void IndexReferences(size_t controller, const Json& object);
  void Enqueue(const std::string& key);
  void Work(runtime::WorkQueue& queue, bool on_standby);
  void Process(runtime::WorkQueue& queue, const std::string& key);

  runtime::Caches& caches_;
  const std::function<bool()> leads_;
  const obs::Logger logger_;
  obs::Registry& metrics_;
  obs::Histogram& seconds_;
  obs::Counter& errors_;

  // Constant after Start(). A key is "<index of the controller>/<namespace>/<name>".
  std::vector<Controller> controllers_;
  std::map<std::string, std::unique_ptr<runtime::WorkQueue>> queues_;
  std::vector<env::Thread> workers_;

  kube::Stopper stopper_;
  std::mutex mu_;
  // Both directions of all references, as (key, object) and (object, key). Guarded by mu_.
  std::set<std::pair<std::string, std::string>> references_, referrers_;
};

}  // namespace borealis::reconcile
