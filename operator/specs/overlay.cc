#include "operator/specs/overlay.h"

#include <algorithm>

namespace borealis::specs {
namespace {

// Unlike a merge patch, this copies nulls.
void DeepUpdate(Json& into, const Json& from) {
  if (!from.is_object()) {
    into = from;
    return;
  }
  if (!into.is_object()) into = Json::object();
  for (const auto& [key, value] : from.items()) DeepUpdate(into[key], value);
}

// Returns `value` without nulls and empty objects; null if nothing is left.
Json Pruned(const Json& value) {
  if (!value.is_object()) return value;
  Json kept;
  for (const auto& [key, field] : value.items()) {
    if (Json rest = Pruned(field); !rest.is_null()) kept[key] = std::move(rest);
  }
  return kept;
}

// Returns the same tree with null for every leaf.
Json Skeleton(const Json& value) {
  Json skeleton;
  if (!value.is_object()) return skeleton;
  for (const auto& [key, field] : value.items()) skeleton[key] = Skeleton(field);
  return skeleton;
}

Json AppliedFields(const Json& object) {
  const Json text = object.value("/metadata/annotations"_json_pointer, Json::object())
                        .value(kAppliedAnnotation, Json("{}"));
  const Json fields = Json::parse(text.get<std::string>(), nullptr, false);
  // Anybody may have edited the annotation: it can remove fields, but never set one.
  return fields.is_object() && !fields.empty() ? Skeleton(fields) : Json::object();
}

const char* MergeKeyOf(const std::string& list) {
  for (const char* name : {"containers", "initContainers", "volumes", "env", "imagePullSecrets"}) {
    if (list == name) return "name";
  }
  if (list == "volumeMounts") return "mountPath";
  return list == "ports" ? "containerPort" : nullptr;
}

void MergeList(Json& list, const Json& overlay, const char* key) {
  for (const Json& item : overlay) {
    const auto same = std::find_if(list.begin(), list.end(), [&](const Json& have) {
      return key != nullptr && item.is_object() && have.is_object() &&
             have.value(key, Json()) == item.value(key, Json());
    });
    if (same == list.end()) {
      list.push_back(item);
    } else {
      MergePodSpec(*same, item);
    }
  }
}

}  // namespace

void Overlay(Json& object, const Json& overlay) {
  const Json given = Pruned(overlay);
  if (given.is_null()) return;
  Json applied = AppliedFields(object);
  DeepUpdate(applied, Skeleton(given));
  DeepUpdate(object, given);
  object["metadata"]["annotations"][kAppliedAnnotation] = applied.dump();
}

Json MergePatchFor(const Json& actual, const Json& wanted) {
  Json patch = AppliedFields(actual);
  if (!patch.empty()) DeepUpdate(patch["metadata"]["annotations"], {{kAppliedAnnotation, nullptr}});
  DeepUpdate(patch, wanted);
  return patch;
}

void MergePodSpec(Json& spec, const Json& overlay) {
  if (!overlay.is_object()) return;
  for (const auto& [name, value] : overlay.items()) {
    if (value.is_null()) {
      spec.erase(name);
      continue;
    }
    Json& field = spec[name];
    const char* key = MergeKeyOf(name);
    if (value.is_object() && field.is_object()) {
      MergePodSpec(field, value);
    } else if (value.is_array() && field.is_array() && (key != nullptr || name == "tolerations")) {
      MergeList(field, value, key);
    } else {
      field = value;
    }
  }
}

}  // namespace borealis::specs
