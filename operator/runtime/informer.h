// Caches of objects, kept true by list and watch.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "common/env/thread.h"
#include "common/obs/log.h"
#include "common/obs/metrics.h"
#include "operator/kube/api.h"

namespace borealis::runtime {

using kube::Json;

constexpr char kIndexLabel[] = "borealisdb.io/cluster";

// What reconcilers read from. Objects are copies, without managedFields. Thread-safe.
class Reader {
 public:
  virtual ~Reader() = default;
  virtual std::vector<Json> List(const kube::Resource& resource, const std::string& ns) const = 0;
  // null when there is none.
  virtual Json Get(const kube::Resource& resource, const std::string& ns,
                   const std::string& name) const = 0;
  // Returns the objects whose label kIndexLabel is `cluster`.
  virtual std::vector<Json> OfCluster(const kube::Resource& resource, const std::string& ns,
                                      const std::string& cluster) const;
  // False for a custom kind whose definition is not installed, or that the operator may not list.
  // An optional kind that is missing is looked for again only after this was asked.
  virtual bool Serves(const kube::Resource&) const { return true; }
};

// One kind: lists, then watches from there; a watch that ends goes on from the last version or
// bookmark, and 410 lists again, as does a failure that only silence follows. Failures back off
// from 0.2 s to 30 s, with jitter. Own thread.
//
// Objects are kept as MessagePack, a tenth of the size of a JSON tree. Readers share the bytes and
// decode them outside the lock.
class Informer {
 public:
  // Called on the informer's thread with the new (or last known) object of each change.
  using OnChange = std::function<void(const kube::Resource&, const Json& object)>;

  Informer(kube::Api& api, const kube::Resource& resource, std::string ns, std::string selector,
           OnChange on_change, obs::Logger logger, obs::Registry& metrics);
  ~Informer();  // stops

  void Start();
  void Stop();
  // The first list is in.
  bool synced() const { return synced_; }
  bool served() const { return served_; }
  // Lets an optional kind that is not served be listed once more, after the back-off.
  void Want() const { wanted_ = true; }
  const std::string& selector() const { return selector_; }
  // Returns the objects of `ns` (empty: all), and with `cluster` only those that carry its label.
  std::vector<Json> List(const std::string& ns, const std::string& cluster = "") const;
  Json Get(const std::string& ns, const std::string& name) const;

 private:
  using Key = std::pair<std::string, std::string>;  // namespace, name
  using Packed = std::shared_ptr<const std::vector<uint8_t>>;
  struct Store {
    struct Entry {
      std::string cluster;
      Packed object;
    };
    std::map<Key, Entry> objects;
    std::set<std::pair<Key, std::string>> index;  // (namespace, cluster), name
    void Put(const Json& object);
    void Erase(const Key& key);
  };

  void Run();
  Status ListOnce();
  void WaitUntilWanted();
  void Apply(kube::WatchEvent event);

  // Constant after construction.
  kube::Api& api_;
  const kube::Resource& resource_;
  const std::string ns_, selector_;
  const OnChange on_change_;
  const obs::Logger logger_;
  obs::Counter& lists_;
  obs::Counter& restarts_;

  kube::Stopper stopper_;
  std::atomic<bool> synced_{false}, served_{false};
  mutable std::atomic<bool> wanted_{false};
  std::string version_;  // informer's thread only
  mutable std::mutex mu_;
  Store store_;  // guarded by mu_
  env::Thread thread_;
};

// The informers of several kinds.
class Caches final : public Reader {
 public:
  Caches(kube::Api& api, std::string ns, obs::Logger logger, obs::Registry& metrics);
  // Before Start(). A kind may be added with several selectors; readers see the union.
  void Add(const kube::Resource& resource, const std::string& selector);
  // Before Add(). The kind is cached in these namespaces only.
  void Confine(const kube::Resource& resource, std::set<std::string> namespaces);
  void Start(Informer::OnChange on_change);
  void Stop();
  bool synced() const;
  std::vector<Json> List(const kube::Resource& resource, const std::string& ns) const override;
  Json Get(const kube::Resource& resource, const std::string& ns,
           const std::string& name) const override;
  std::vector<Json> OfCluster(const kube::Resource& resource, const std::string& ns,
                              const std::string& cluster) const override;
  bool Serves(const kube::Resource& resource) const override;

 private:
  std::vector<const Informer*> Of(const kube::Resource& resource) const;

  kube::Api& api_;
  const std::string ns_;
  const obs::Logger logger_;
  obs::Registry& metrics_;
  Informer::OnChange on_change_;
  std::map<kube::Resource, std::set<std::string>> confined_;
  std::multimap<kube::Resource, std::unique_ptr<Informer>> informers_;
};

}  // namespace borealis::runtime
