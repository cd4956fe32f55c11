#include "operator/runtime/informer.h"

#include <malloc.h>

#include <algorithm>
#include <utility>

#include "common/env/clock.h"
#include "common/env/random.h"

namespace borealis::runtime {
namespace {

// What no reconciler reads, and what makes up half of an object.
void Slim(Json& object) {
  const auto metadata = object.find("metadata");
  if (metadata == object.end() || !metadata->is_object()) return;
  metadata->erase("managedFields");
  const auto annotations = metadata->find("annotations");
  if (annotations == metadata->end() || !annotations->is_object()) return;
  annotations->erase("kubectl.kubernetes.io/last-applied-configuration");
}

bool IsCustom(const kube::Resource& resource) {
  return resource.group.find('.') != std::string::npos && !resource.group.ends_with(".k8s.io");
}

// Returns between half of `wait` and all of it.
std::chrono::milliseconds Jittered(std::chrono::milliseconds wait) {
  const auto half = static_cast<uint64_t>(wait.count() / 2);
  return std::chrono::milliseconds(half + env::SystemRandom().Uniform(half + 1));
}

}  // namespace

std::vector<Json> Reader::OfCluster(const kube::Resource& resource, const std::string& ns,
                                    const std::string& cluster) const {
  std::vector<Json> all = List(resource, ns);
  std::erase_if(all,
                [&](const Json& object) { return kube::Label(object, kIndexLabel) != cluster; });
  return all;
}

void Informer::Store::Put(const Json& object) {
  const Key key{kube::Namespace(object), kube::Name(object)};
  Erase(key);
  std::vector<uint8_t> bytes = Json::to_msgpack(object);
  bytes.shrink_to_fit();
  const std::string cluster = kube::Label(object, kIndexLabel);
  objects[key] = {cluster, std::make_shared<const std::vector<uint8_t>>(std::move(bytes))};
  if (!cluster.empty()) index.insert({{key.first, cluster}, key.second});
}

void Informer::Store::Erase(const Key& key) {
  const auto found = objects.find(key);
  if (found == objects.end()) return;
  index.erase({{key.first, found->second.cluster}, key.second});
  objects.erase(found);
}

Informer::Informer(kube::Api& api, const kube::Resource& resource, std::string ns,
                   std::string selector, OnChange on_change, obs::Logger logger,
                   obs::Registry& metrics)
    : api_(api),
      resource_(resource),
      ns_(resource.namespaced ? std::move(ns) : ""),
      selector_(std::move(selector)),
      on_change_(std::move(on_change)),
      logger_(logger),
      lists_(metrics.AddCounter("borealis_operator_lists_total", "Lists from the API server.",
                                {{"resource", resource.plural}})),
      restarts_(metrics.AddCounter("borealis_operator_watch_restarts_total",
                                   "Lists and watches that ended with an error.",
                                   {{"resource", resource.plural}})) {}

Informer::~Informer() {
  Stop();
}

void Informer::Start() {
  thread_ = env::Thread("inf-" + resource_.plural, [this] { Run(); });
}

void Informer::Stop() {
  stopper_.Stop();
  if (thread_.joinable()) thread_.Join();
}

void Informer::Run() {
  std::chrono::milliseconds wait{200};
  bool interrupted = false;  // the last watch failed
  while (!stopper_.stopped()) {
    bool heard = false;
    if (version_.empty()) interrupted = false;
    Status status = version_.empty() ? ListOnce() : Status::Ok();
    if (status.ok()) {
      const env::MonotonicTime began = env::SystemClock().Monotonic();
      status = api_.Watch(
          resource_, ns_, selector_, version_,
          [this, &wait, &heard](kube::WatchEvent event) {
            heard = true;
            wait = std::chrono::milliseconds(200);
            Apply(std::move(event));
          },
          stopper_);
      // A kind in which nothing changes gets no bookmarks either. That is no reason to back off.
      if (env::SystemClock().Monotonic() - began > std::chrono::minutes(1)) {
        wait = std::chrono::milliseconds(200);
      }
    }
    if (status.code() == Code::kCancelled) continue;
    // After an interruption the server's store may have been restored from a backup, and know no
    // such version yet. Then nothing would ever come (kubernetes/kubernetes#107457). Without an
    // interruption, a watch that ends with nothing said only means that nothing has changed.
    const bool unconfirmed = std::exchange(interrupted, !status.ok()) && status.ok() && !heard;
    const bool silent = status.code() == Code::kDeadlineExceeded;
    if (unconfirmed || silent || status.code() == Code::kBelowHorizon) version_.clear();
    // A server that ends each watch at once, with nothing said, is not asked in a tight loop.
    if (status.ok() && heard) continue;
    // The other kinds do not wait for a definition, or a right, that is installed later.
    const bool missing = IsCustom(resource_) && (status.code() == Code::kNotFound ||
                                                 status.code() == Code::kUnauthenticated);
    if (missing) {
      version_.clear();
      served_ = false;
      synced_ = true;
    }
    if (missing && resource_.optional) {
      WaitUntilWanted();
    } else if (!status.ok()) {
      restarts_.Add();
      logger_.Warning("watch ended", {{"resource", resource_.plural}, {"why", status}});
    }
    if (stopper_.WaitFor(Jittered(wait))) return;
    wait = std::min(wait * 2, std::chrono::milliseconds(30000));
  }
}

void Informer::WaitUntilWanted() {
  while (!wanted_.exchange(false)) {
    if (stopper_.WaitFor(std::chrono::milliseconds(500))) return;
  }
}

Status Informer::ListOnce() {
  lists_.Add();
  ASSIGN_OR_RETURN(kube::ListResult list, api_.List(resource_, ns_, selector_));
  Store store;
  for (Json& item : list.items) {
    Slim(item);
    store.Put(item);
  }
  list.items = {};
  malloc_trim(0);  // the parsed list was many times larger than what stays
  std::vector<Packed> changed;
  {
    std::lock_guard lock(mu_);
    for (const auto& [key, old] : store_.objects) {
      if (store.objects.count(key) == 0) changed.push_back(old.object);
    }
    for (const auto& [key, entry] : store.objects) {
      const auto old = store_.objects.find(key);
      if (old == store_.objects.end() || *old->second.object != *entry.object) {
        changed.push_back(entry.object);
      }
    }
    store_ = std::move(store);
  }
  version_ = list.resource_version;
  served_ = true;
  synced_ = true;
  for (const Packed& object : changed) on_change_(resource_, Json::from_msgpack(*object));
  return Status::Ok();
}

void Informer::Apply(kube::WatchEvent event) {
  const std::string version = kube::TextAt(event.object, {"metadata", "resourceVersion"});
  if (!version.empty()) version_ = version;
  if (event.type == kube::WatchEvent::Type::kBookmark) return;
  Slim(event.object);
  {
    std::lock_guard lock(mu_);
    if (event.type == kube::WatchEvent::Type::kDeleted) {
      store_.Erase({kube::Namespace(event.object), kube::Name(event.object)});
    } else {
      store_.Put(event.object);
    }
  }
  on_change_(resource_, event.object);
}

std::vector<Json> Informer::List(const std::string& ns, const std::string& cluster) const {
  std::vector<Packed> found;
  std::unique_lock lock(mu_);
  if (cluster.empty()) {
    for (auto at = store_.objects.lower_bound({ns, ""});
         at != store_.objects.end() && (ns.empty() || at->first.first == ns); ++at) {
      found.push_back(at->second.object);
    }
  } else {
    const Key owner{ns, cluster};
    for (auto at = store_.index.lower_bound({owner, ""});
         at != store_.index.end() && at->first == owner; ++at) {
      found.push_back(store_.objects.at({ns, at->second}).object);
    }
  }
  lock.unlock();
  std::vector<Json> result;
  result.reserve(found.size());
  for (const Packed& object : found) result.push_back(Json::from_msgpack(*object));
  return result;
}

Json Informer::Get(const std::string& ns, const std::string& name) const {
  std::unique_lock lock(mu_);
  const auto found = store_.objects.find({ns, name});
  if (found == store_.objects.end()) return nullptr;
  const Packed object = found->second.object;
  lock.unlock();
  return Json::from_msgpack(*object);
}

Caches::Caches(kube::Api& api, std::string ns, obs::Logger logger, obs::Registry& metrics)
    : api_(api), ns_(std::move(ns)), logger_(logger), metrics_(metrics) {}

void Caches::Add(const kube::Resource& resource, const std::string& selector) {
  for (const Informer* informer : Of(resource)) {
    if (informer->selector() == selector) return;
  }
  const auto confined = confined_.find(resource);
  for (const std::string& ns : confined == confined_.end() ? std::set{ns_} : confined->second) {
    informers_.emplace(resource, std::make_unique<Informer>(
                                     api_, resource, ns, selector,
                                     [this](const kube::Resource& r, const Json& object) {
                                       on_change_(r, object);
                                     },
                                     logger_, metrics_));
  }
}

void Caches::Confine(const kube::Resource& resource, std::set<std::string> namespaces) {
  confined_[resource] = std::move(namespaces);
}

void Caches::Start(Informer::OnChange on_change) {
  on_change_ = std::move(on_change);
  for (auto& [resource, informer] : informers_) informer->Start();
}

void Caches::Stop() {
  for (auto& [resource, informer] : informers_) informer->Stop();
}

bool Caches::synced() const {
  return std::all_of(informers_.begin(), informers_.end(),
                     [](const auto& entry) { return entry.second->synced(); });
}

std::vector<const Informer*> Caches::Of(const kube::Resource& resource) const {
  std::vector<const Informer*> found;
  for (auto [at, end] = informers_.equal_range(resource); at != end; ++at) {
    found.push_back(at->second.get());
  }
  return found;
}

std::vector<Json> Caches::List(const kube::Resource& resource, const std::string& ns) const {
  return OfCluster(resource, ns, "");
}

std::vector<Json> Caches::OfCluster(const kube::Resource& resource, const std::string& ns,
                                    const std::string& cluster) const {
  std::vector<Json> all;
  std::set<std::string> seen;
  for (const Informer* informer : Of(resource)) {
    for (Json& object : informer->List(ns, cluster)) {
      const bool first = seen.insert(kube::Namespace(object) + "/" + kube::Name(object)).second;
      if (first) all.push_back(std::move(object));
    }
  }
  return all;
}

Json Caches::Get(const kube::Resource& resource, const std::string& ns,
                 const std::string& name) const {
  for (const Informer* informer : Of(resource)) {
    if (Json object = informer->Get(ns, name); !object.is_null()) return object;
  }
  return nullptr;
}

bool Caches::Serves(const kube::Resource& resource) const {
  const std::vector<const Informer*> informers = Of(resource);
  for (const Informer* informer : informers) informer->Want();
  return !informers.empty() && informers.front()->served();
}

}  // namespace borealis::runtime
