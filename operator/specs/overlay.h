// Puts what the user wrote over what the operator builds.
#pragma once

#include "operator/specs/specs.h"

namespace borealis::specs {

// Merges `overlay` into `object`, and lists its fields in the annotation kAppliedAnnotation. Lists
// are replaced. Nulls and empty objects in `overlay` are skipped.
void Overlay(Json& object, const Json& overlay);

// Returns the merge patch that turns `actual` into `wanted`: all of `wanted`, and null for each
// field that an earlier Overlay() set and this one does not. Others' fields stay.
Json MergePatchFor(const Json& actual, const Json& wanted);

// Merges a PodSpec overlay much as a strategic merge patch does. Containers, volumes, environment
// variables and pull secrets are matched by name, mounts by path and ports by number. Tolerations
// are appended, other lists replaced, and null removes a field.
void MergePodSpec(Json& spec, const Json& overlay);

}  // namespace borealis::specs
