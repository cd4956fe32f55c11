#include "operator/reconcile/manager.h"

namespace borealis::reconcile {
namespace {

// A run that waits for a node or the API server holds up no other object.
constexpr int kMainWorkers = 4, kOtherWorkers = 2;

std::string WorkKey(size_t controller, const std::string& ns, const std::string& name) {
  const bool qualified = name.find('/') != std::string::npos;
  return std::to_string(controller) + "/" + (qualified ? name : ns + "/" + name);
}

std::string ObjectKey(const kube::Resource& resource, const std::string& ns,
                      const std::string& name) {
  return resource.group + "/" + resource.plural + "/" + (resource.namespaced ? ns : "") + "/" +
         name;
}

// An object that came past the schema must not end the operator, and with it all clusters' care.
template <typename Body>
Status Guarded(const Body& body) {
  try {
    body();
    return Status::Ok();
  } catch (const std::exception& e) {
    return Internal(std::string("an object of unexpected form: ") + e.what());
  }
}

}  // namespace

Manager::Manager(runtime::Caches& caches, std::function<bool()> leads, obs::Logger logger,
                 obs::Registry& metrics)
    : caches_(caches),
      leads_(std::move(leads)),
      logger_(std::move(logger)),
      metrics_(metrics),
      seconds_(metrics.AddHistogram("borealis_operator_reconcile_seconds", "Of one run.", 1e-6)),
      errors_(metrics.AddCounter("borealis_operator_reconcile_errors_total", "Failed runs.")) {}

void Manager::Start(std::vector<Controller> controllers) {
  controllers_ = std::move(controllers);
  std::map<std::string, bool> on_standby;
  for (const Controller& controller : controllers_) {
    caches_.Add(*controller.kind, "");
    for (const Watched& watched : controller.watches) {
      caches_.Add(*watched.resource, watched.selector);
    }
    queues_[controller.queue] = std::make_unique<runtime::WorkQueue>(env::SystemClock());
    on_standby[controller.queue] = controller.on_standby;
  }
  metrics_.AddCallback("borealis_operator_queue_depth", "Keys that wait.", {}, [this] {
    size_t depth = 0;
    for (const auto& [name, queue] : queues_) depth += queue->size();
    return static_cast<double>(depth);
  });
  caches_.Start([this](const kube::Resource& resource, const Json& object) {
    const Status routed = Guarded([&] { OnChange(resource, object); });
    if (!routed.ok()) logger_.Warning("a change was dropped", {{"why", routed}});
  });
  for (const auto& [name, queue] : queues_) {
    for (int i = 0; i < (name == "main" ? kMainWorkers : kOtherWorkers); ++i) {
      workers_.emplace_back(
          name, [this, &work = *queue, always = on_standby[name]] { Work(work, always); });
    }
  }
}

void Manager::Stop() {
  stopper_.Stop();
  for (env::Thread& worker : workers_) worker.Join();
  caches_.Stop();
}

void Manager::Enqueue(const std::string& key) {
  queues_.at(controllers_[std::stoul(key)].queue)->Add(key);
}

void Manager::EnqueueAll() {
  for (size_t i = 0; i < controllers_.size(); ++i) {
    for (const Json& object : caches_.List(*controllers_[i].kind, "")) {
      Enqueue(WorkKey(i, kube::Namespace(object), kube::Name(object)));
    }
  }
}

void Manager::OnHeartbeat(const std::string& cluster) {
  for (size_t i = 0; i < controllers_.size(); ++i) {
    if (controllers_[i].follows_heartbeats) Enqueue(WorkKey(i, "", cluster));
  }
}

void Manager::IndexReferences(size_t controller, const Json& object) {
  const Controller& c = controllers_[controller];
  const std::string ns = kube::Namespace(object), name = kube::Name(object);
  const bool gone = caches_.Get(*c.kind, ns, name).is_null();
  const std::vector<Reference> targets = gone ? std::vector<Reference>() : c.references(object);
  const std::string key = WorkKey(controller, ns, name);
  std::lock_guard lock(mu_);
  for (auto at = references_.lower_bound({key, ""}); at != references_.end() && at->first == key;) {
    referrers_.erase({at->second, key});
    at = references_.erase(at);
  }
  for (const Reference& target : targets) {
    const std::string referred = ObjectKey(*target.resource, ns, target.name);
    references_.emplace(key, referred);
    referrers_.emplace(referred, key);
  }
}

void Manager::OnChange(const kube::Resource& resource, const Json& object) {
  const std::string ns = kube::Namespace(object), name = kube::Name(object);
  for (size_t i = 0; i < controllers_.size(); ++i) {
    const Controller& controller = controllers_[i];
    if (resource == *controller.kind) {
      // The index first: a referred object that changes after the run has read it must find it.
      if (controller.references) (void)Guarded([&] { IndexReferences(i, object); });
      Enqueue(WorkKey(i, ns, name));
    }
    for (const Watched& watched : controller.watches) {
      if (!(resource == *watched.resource)) continue;
      std::vector<std::string> owners = {kube::Label(object, watched.owner_label)};
      if (watched.owners) {
        for (std::string& owner : watched.owners(object)) owners.push_back(std::move(owner));
      }
      for (const std::string& owner : owners) {
        if (!owner.empty()) Enqueue(WorkKey(i, ns, owner));
      }
    }
  }
  const std::string changed = ObjectKey(resource, ns, name);
  std::lock_guard lock(mu_);
  for (auto at = referrers_.lower_bound({changed, ""});
       at != referrers_.end() && at->first == changed; ++at) {
    Enqueue(at->second);
  }
}

void Manager::Work(runtime::WorkQueue& queue, bool on_standby) {
  while (!stopper_.stopped()) {
    if (!(on_standby || leads_()) || !caches_.synced()) {
      stopper_.WaitFor(std::chrono::milliseconds(100));
    } else if (const auto key = queue.Take(std::chrono::milliseconds(200))) {
      Process(queue, *key);
      queue.Done(*key);
    }
  }
}

void Manager::Process(runtime::WorkQueue& queue, const std::string& key) {
  const Controller& controller = controllers_[std::stoul(key)];
  const size_t first = key.find('/') + 1, second = key.find('/', first);
  const std::string ns = key.substr(first, second - first), name = key.substr(second + 1);
  const auto began = env::SystemClock().Monotonic();
  Next next;
  const Status ran = Guarded([&] { next = controller.reconcile(ns, name); });
  if (!ran.ok()) next.status = ran;
  seconds_.Record(static_cast<uint64_t>((env::SystemClock().Monotonic() - began).count()));
  if (next.status.ok()) {
    queue.Forget(key);
    if (!caches_.Get(*controller.kind, ns, name).is_null()) queue.AddAfter(key, next.again);
    return;
  }
  errors_.Add();
  logger_.Warning(
      "a run failed",
      {{"controller", controller.name}, {"object", ns + "/" + name}, {"why", next.status}});
  queue.AddRateLimited(key);
}

}  // namespace borealis::reconcile
