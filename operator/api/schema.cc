#include "operator/api/schema.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <map>
#include <sstream>

#include "common/base/check.h"

namespace borealis::api {
namespace {

Json JsonOfYaml(const YAML::Node& node) {
  if (node.IsMap()) {
    Json object = Json::object();
    for (const auto& entry : node) object[entry.first.Scalar()] = JsonOfYaml(entry.second);
    return object;
  }
  if (node.IsSequence()) {
    Json list = Json::array();
    for (const YAML::Node& item : node) list.push_back(JsonOfYaml(item));
    return list;
  }
  if (!node.IsScalar()) return nullptr;
  if (node.Tag() == "!") return node.Scalar();  // quoted
  Json value = Json::parse(node.Scalar(), nullptr, false);
  return value.is_number() || value.is_boolean() ? value : Json(node.Scalar());
}

const Json& SpecSchemaOf(const std::string& kind) {
  static const std::map<std::string, Json> schemas = [] {
    std::map<std::string, Json> all;
    for (const YAML::Node& crd : YAML::LoadAll(DefinitionsYaml())) {
      const YAML::Node root = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"];
      all[crd["spec"]["names"]["kind"].Scalar()] = JsonOfYaml(root["properties"]["spec"]);
    }
    return all;
  }();
  const auto found = schemas.find(kind);
  BOREALIS_CHECK(found != schemas.end());
  return found->second;
}

// Returns "1, 3 or 6".
std::string Alternatives(const Json& values) {
  std::string text;
  for (size_t i = 0; i < values.size(); ++i) {
    text += i == 0 ? "" : i + 1 == values.size() ? " or " : ", ";
    text += values[i].is_string() ? values[i].get<std::string>() : values[i].dump();
  }
  return text;
}

// These return what is wrong with the value, or "".
std::string NumberFault(const Json& schema, const Json& value) {
  const bool low = schema.contains("minimum"), high = schema.contains("maximum");
  const bool typed = schema["type"] == "integer" ? value.is_number_integer() : value.is_number();
  if (typed && !(low && value < schema["minimum"]) && !(high && value > schema["maximum"])) {
    return "";
  }
  return "must be a number" + (low ? " from " + schema["minimum"].dump() : "") +
         (high ? (low ? " to " : " up to ") + schema["maximum"].dump() : "");
}

std::string TextFault(const Json& schema, const Json& value) {
  if (!value.is_string()) return "must be a string";
  const auto& text = value.get_ref<const std::string&>();
  const int64_t length = std::count_if(text.begin(), text.end(), [](char byte) {
    return (static_cast<unsigned char>(byte) & 0xc0) != 0x80;  // not a UTF-8 continuation
  });
  if (length < schema.value("minLength", int64_t{0})) {
    return "must have at least " + schema["minLength"].dump() + " characters";
  }
  if (length > schema.value("maxLength", length)) {
    return "must have at most " + schema["maxLength"].dump() + " characters";
  }
  return "";
}

std::string TypeFault(const Json& schema, const Json& value) {
  const std::string type = schema.value("type", "");
  if (type == "integer" || type == "number") return NumberFault(schema, value);
  if (type == "string") return TextFault(schema, value);
  if (type == "boolean" && !value.is_boolean()) return "must be true or false";
  if (type == "object" && !value.is_object()) return "must be an object";
  if (type != "array") return "";
  if (!value.is_array()) return "must be a list";
  if (value.size() < schema.value("minItems", size_t{0})) {
    return "must be a list of at least " + schema["minItems"].dump();
  }
  if (value.size() > schema.value("maxItems", value.size())) {
    return "must be a list of at most " + schema["maxItems"].dump();
  }
  return "";
}

Status Conform(const Json& schema, const std::string& path, Json& value);

Status ConformFields(const Json& schema, const std::string& path, Json& object) {
  if (schema.contains("properties")) {
    for (const auto& [name, field] : schema["properties"].items()) {
      if (object.contains(name) && object[name].is_null()) object.erase(name);
      if (!object.contains(name) && field.contains("default")) object[name] = field["default"];
      if (object.contains(name)) RETURN_IF_ERROR(Conform(field, path + "." + name, object[name]));
    }
  }
  for (const Json& name : schema.value("required", Json::array())) {
    const auto& key = name.get_ref<const std::string&>();
    if (!object.contains(key)) return InvalidArgument(path + "." + key + " is missing");
  }
  const auto values = schema.find("additionalProperties");
  if (values == schema.end() || !values->is_object()) return Status::Ok();
  for (auto entry = object.begin(); entry != object.end(); ++entry) {
    RETURN_IF_ERROR(Conform(*values, path + "." + entry.key(), entry.value()));
  }
  return Status::Ok();
}

// Checks `value` and fills in the defaults below it.
Status Conform(const Json& schema, const std::string& path, Json& value) {
  if (const std::string fault = TypeFault(schema, value); !fault.empty()) {
    return InvalidArgument(path + " " + fault);
  }
  const auto choices = schema.find("enum");
  if (choices != schema.end() && std::count(choices->begin(), choices->end(), value) == 0) {
    return InvalidArgument(path + " must be " + Alternatives(*choices));
  }
  if (value.is_object()) return ConformFields(schema, path, value);
  for (size_t i = 0; value.is_array() && schema.contains("items") && i < value.size(); ++i) {
    RETURN_IF_ERROR(Conform(schema["items"], path + "[" + std::to_string(i) + "]", value[i]));
  }
  return Status::Ok();
}

}  // namespace

Result<Json> ReadSpec(const std::string& kind, const Json& object) {
  const bool given = object.is_object() && object.contains("spec") && !object["spec"].is_null();
  Json spec = given ? object["spec"] : Json::object();
  RETURN_IF_ERROR(Conform(SpecSchemaOf(kind), "spec", spec));
  return spec;
}

Json DefaultOf(const std::string& kind, const std::string& pointer) {
  const Json* schema = &SpecSchemaOf(kind);
  std::istringstream names(pointer.substr(1));
  for (std::string name; std::getline(names, name, '/');) {
    schema = &schema->at("properties").at(name);
  }
  return schema->at("default");
}

}  // namespace borealis::api
