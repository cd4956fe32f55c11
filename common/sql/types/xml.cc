// libxml2 checks that a value is well formed. It reads the text as a stream, and is asked neither
// to load a DTD nor to replace entities, so it opens no file or URL.
#include "common/sql/types/xml.h"

#include <libxml/xmlreader.h>

#include <memory>

#include "common/base/work_context.h"
#include "common/sql/functions_internal.h"
#include "common/sql/text/ascii.h"

namespace borealis::sql::xml {
namespace {

// Returns "<?xml ...?>" if the text begins with that.
std::string_view DeclarationOf(std::string_view text) {
  if (text.size() < 6 || !text.starts_with("<?xml") || !ascii::IsSpace(text[5])) return {};
  const size_t end = text.find("?>");
  return text.substr(0, end == std::string_view::npos ? 0 : end + 2);
}

// Requires a valid declaration. Returns "" if it lacks the name.
std::string DeclaredValue(std::string_view declaration, std::string_view name) {
  const size_t quote = declaration.find_first_of("\"'", declaration.find(name));
  if (quote == std::string_view::npos) return "";
  return std::string(
      declaration.substr(quote + 1, declaration.find(declaration[quote], quote + 1) - quote - 1));
}

// The library compares each attribute of an element with all others, and cannot be interrupted.
SqlStatus CheckAttributeCount(std::string_view text) {
  constexpr size_t kAttributesMax = 1000;
  size_t count = 0;
  bool in_tag = false;
  char quote = 0;
  for (size_t i = 0; i + 1 < text.size(); ++i) {
    const char c = text[i];
    if (c == '<') {
      in_tag = text[i + 1] != '!' && text[i + 1] != '?';
      count = 0;
      quote = 0;
    } else if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == '>') {
      in_tag = false;
    } else if (in_tag && (c == '"' || c == '\'')) {
      quote = c;
      if (++count > kAttributesMax)
        return {"54000", "an XML element has more than 1000 attributes"};
    }
  }
  return {};
}

SqlResult<bool> IsDocument(std::string_view text) {
  constexpr size_t kCostOfByte = 100, kCostOfNode = 1000;
  [[maybe_unused]] static const bool initialized = (xmlInitParser(), true);
  SQL_RETURN_IF_ERROR(CheckAttributeCount(text));
  SpendWork(kCostOfByte * text.size());
  const std::unique_ptr<xmlTextReader, decltype(&xmlFreeTextReader)> reader(
      xmlReaderForMemory(text.data(), static_cast<int>(text.size()), nullptr, "UTF-8",
                         XML_PARSE_NONET | XML_PARSE_IGNORE_ENC),
      xmlFreeTextReader);
  if (reader == nullptr || text.empty()) return false;
  xmlTextReaderSetStructuredErrorHandler(
      reader.get(), [](void*, auto*) {}, nullptr);
  int read = 0;
  while ((read = xmlTextReaderRead(reader.get())) == 1) SpendWork(kCostOfNode);
  return read == 0;
}

enum class Form : uint8_t { kDocument, kContent, kBySetting };

bool WantsDocument(Form form, SessionContext* session) {
  if (form != Form::kBySetting || session == nullptr) return form == Form::kDocument;
  bool wanted = false;
  RunShared([&] {
    const auto option = session->GetSetting("xmloption", true);
    wanted = option.ok() && *option == "document";
  });
  return wanted;
}

// Content cannot close the element that it is put into: a document has only one at the top.
SqlResult<bool> IsWellFormed(std::string_view text, Form form, SessionContext* session) {
  SQL_ASSIGN_OR_RETURN(const bool document, IsDocument(text));
  if (document || WantsDocument(form, session)) return document;
  const std::string declaration(DeclarationOf(text));
  return IsDocument((declaration + "<a>").append(text.substr(declaration.size())) + "</a>");
}

SqlResult<Datum> ReadXml(const Type&, std::string_view text, const IoContext& io) {
  SQL_ASSIGN_OR_RETURN(Datum value, BinaryInput({oid::kText}, text, io));
  SQL_ASSIGN_OR_RETURN(const bool valid, IsWellFormed(text, Form::kBySetting, io.session));
  if (valid) return value;
  return WantsDocument(Form::kBySetting, io.session) ? SqlStatus("2200M", "invalid XML document")
                                                     : SqlStatus("2200N", "invalid XML content");
}

// The declared encoding would be wrong for the client, so it is left out.
void WriteXml(const Type&, const Datum& value, std::string* out, const IoContext&) {
  std::string_view text = value.string_value();
  const std::string_view declaration = DeclarationOf(text);
  text.remove_prefix(declaration.size());
  const std::string version = DeclaredValue(declaration, "version");
  const std::string standalone = DeclaredValue(declaration, "standalone");
  if (!declaration.empty() && (version != "1.0" || !standalone.empty())) {
    *out += "<?xml version=\"" + version +
            (standalone.empty() ? "" : "\" standalone=\"" + standalone) + "\"?>";
  } else if (text.starts_with('\n')) {
    text.remove_prefix(1);
  }
  *out += text;
}

template <Form kForm>
SqlStatus TestForm(CallInfo& call, const Datum* a, size_t, Datum* out) {
  SQL_ASSIGN_OR_RETURN(const bool valid,
                       IsWellFormed(a[0].string_value(), kForm, call.context.session));
  *out = Datum::Bool(valid);
  return {};
}

}  // namespace
}  // namespace borealis::sql::xml

namespace borealis::sql {

void RegisterXmlType(TypeBuilder* b) {
  TypeInfo& info = b->Add(oid::kXml, oid::kXmlArray, "xml");
  info.input = info.receive = xml::ReadXml;
  info.output = xml::WriteXml;
  info.send = [](const Type& type, const Datum& value, std::string* out, const IoContext& io) {
    xml::WriteXml(type, value, out, io);
    return SqlStatus();
  };
  info.input_is_stable = [](const Type&, std::string_view) { return true; };  // by xmloption
}

void RegisterXmlFunctions(RegistryBuilder* b) {
  using namespace oid;
  using enum xml::Form;
  for (const TypeOid text : {kText, kVarchar}) b->AddRelabel(kXml, text, CastContext::kAssignment);
  b->Stable("xml_is_well_formed", {kText}, kBool, xml::TestForm<kBySetting>);
  b->Add("xml_is_well_formed_document", {kText}, kBool, xml::TestForm<kDocument>);
  b->Add("xml_is_well_formed_content", {kText}, kBool, xml::TestForm<kContent>);
}

}  // namespace borealis::sql
