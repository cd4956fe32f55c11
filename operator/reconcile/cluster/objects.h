// Creates, updates and removes the objects of a cluster.
#pragma once

#include "operator/reconcile/cluster/run.h"

namespace borealis::reconcile {

// Returns whether the object carries the cluster's label. One of the same name may be another's.
bool IsOurs(const Run& run, const Json& object);
// Returns whether the object belongs to a deleted resource of the cluster's name. The garbage
// collector is about to remove it.
bool IsFormer(const Run& run, const Json& object);

// Turns a refusal by the server (a quota, a policy) into an entry of status.waitingFor and returns
// OK: trying again at once would not help, and other work need not wait.
Status Made(Run& run, const std::string& what, const Status& status);
// Keeps the first error of several steps that do not wait for each other.
void KeepFirst(Status* first, const Status& next);
inline Outcome RetryUnlessOk(const Status& status) {
  return status.ok() ? Outcome::Complete() : Outcome::Retry(status);
}

// Returns whether a patch that names a uid found the object gone, or another of its name.
inline bool IsGoneOrSuccessor(const Status& patched) {
  return patched.code() == Code::kNotFound || patched.code() == Code::kConflict ||
         patched.code() == Code::kInvalidArgument;
}

// Creates the object, or patches what differs in it; a null in `wanted` removes a field. An object
// of that name without the cluster's label is left alone and named in status.waitingFor.
Status EnsureObject(Run& run, const kube::Resource& resource, const Json& wanted);
// Deletes the object by its uid. One that is gone already counts as deleted.
Status RemoveObject(Run& run, const kube::Resource& resource, const Json& object);
// Patches the labels and annotations of `actual` where they differ from those in `metadata`.
Status SyncMetadata(Run& run, const kube::Resource& resource, Json& actual, const Json& metadata);
// Makes an object that holds data follow spec.deletionPolicy.
Status Own(Run& run, const kube::Resource& resource, const Json& object);

}  // namespace borealis::reconcile
