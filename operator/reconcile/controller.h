// A controller reconciles the objects of one kind. registry.cc lists them all.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "operator/reconcile/context.h"

namespace borealis::reconcile {

// An object in the namespace of the one that refers to it. Its kind must be cached: as the kind of
// a controller, or as a Watched.
struct Reference {
  const kube::Resource* resource;
  std::string name;
};

// Objects that are cached for a controller. A change of one reconciles its owners.
struct Watched {
  const kube::Resource* resource;
  std::string selector = {};
  std::string owner_label = {};  // holds the name of an owner in the same namespace
  // Returns more owners: "name" in the same namespace, or "namespace/name".
  std::function<std::vector<std::string>(const Json& object)> owners = {};
};

struct Controller {
  std::string name;
  const kube::Resource* kind;
  // Never runs twice at a time for one object. Also runs once after the object is gone.
  std::function<Next(const std::string& ns, const std::string& name)> reconcile;
  // Returns the objects whose changes reconcile this one.
  std::function<std::vector<Reference>(const Json& object)> references = {};
  std::vector<Watched> watches = {};
  // Each queue has its own threads, so that slow work holds up no other.
  std::string queue = "main";
  // Whether a turn in the heartbeats of a cluster reconciles the object of that name.
  bool follows_heartbeats = false;
  // Whether it also runs while another operator leads. All controllers of a queue agree on it.
  bool on_standby = false;
};

// Returns all controllers. They keep copies of `context`.
std::vector<Controller> Controllers(const Context& context);

}  // namespace borealis::reconcile
