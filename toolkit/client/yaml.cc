#include "toolkit/client/yaml.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <cctype>
#include <string_view>

namespace borealis::plugin {
namespace {

// Aliases can form cycles, and can expand a small file without bound.
constexpr int kYamlDepthMax = 100;
constexpr int kYamlNodesMax = 1'000'000;

kube::Json ScalarToJson(const YAML::Node& node) {
  if (node.Tag() != "?") return node.Scalar();  // quoted or tagged
  if (bool value = false; YAML::convert<bool>::decode(node, value)) return value;
  kube::Json number = kube::Json::parse(node.Scalar(), nullptr, false);
  return number.is_number() ? number : kube::Json(node.Scalar());
}

Result<kube::Json> NodeToJson(const YAML::Node& node, int depth, int* nodes) {
  if (depth > kYamlDepthMax || ++*nodes > kYamlNodesMax) {
    return InvalidArgument("the document is too large or too deeply nested");
  }
  if (node.IsScalar()) return ScalarToJson(node);
  kube::Json result;
  if (node.IsMap()) {
    result = kube::Json::object();
    for (const auto& entry : node) {
      ASSIGN_OR_RETURN(result[entry.first.Scalar()], NodeToJson(entry.second, depth + 1, nodes));
    }
  } else if (node.IsSequence()) {
    result = kube::Json::array();
    for (const YAML::Node& item : node) {
      ASSIGN_OR_RETURN(result.emplace_back(), NodeToJson(item, depth + 1, nodes));
    }
  }
  return result;
}

// Numbers and times begin with something other than a letter, which leaves YAML 1.1's keywords.
// The emitter itself quotes what would break the syntax.
void EmitString(YAML::Emitter& out, const std::string& text) {
  static constexpr std::string_view kKeywords[] = {"y",   "n",    "yes",   "no",  "on",
                                                   "off", "true", "false", "null"};
  std::string lower = text;
  for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  const bool plain = !lower.empty() && lower[0] >= 'a' && lower[0] <= 'z' &&
                     std::ranges::count(kKeywords, lower) == 0 &&
                     lower.find_first_of("\r\n\t") == std::string::npos;
  if (!plain) out << YAML::DoubleQuoted;
  out << text;
}

void EmitValue(YAML::Emitter& out, const kube::Json& value) {
  if (value.is_structured() && value.empty()) out << YAML::Flow;
  if (value.is_object()) {
    out << YAML::BeginMap;
    for (const auto& [key, item] : value.items()) {
      EmitString(out << YAML::Key, key);
      EmitValue(out << YAML::Value, item);
    }
    out << YAML::EndMap;
  } else if (value.is_array()) {
    out << YAML::BeginSeq;
    for (const kube::Json& item : value) EmitValue(out, item);
    out << YAML::EndSeq;
  } else if (value.is_string()) {
    EmitString(out, value.get_ref<const std::string&>());
  } else if (value.is_null()) {
    out << YAML::Null;
  } else {
    // YAML 1.1 reads 1e-05 as a string: a float needs a decimal point.
    std::string text = value.dump();
    if (value.is_number_float() && text.find('.') == std::string::npos) {
      text.insert(std::min(text.find('e'), text.size()), ".0");
    }
    out << text;
  }
}

}  // namespace

Result<kube::Json> ParseYaml(const std::string& text) {
  try {
    int nodes = 0;
    return NodeToJson(YAML::Load(text), 0, &nodes);
  } catch (const YAML::Exception& e) {
    return InvalidArgument(e.what());
  }
}

std::string ToYaml(const kube::Json& value) {
  YAML::Emitter out;
  EmitValue(out, value);
  return std::string(out.c_str()) + "\n";
}

}  // namespace borealis::plugin
