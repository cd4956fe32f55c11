// Converts CREATE, ALTER and DROP PUBLICATION.
#include <memory>
#include <string>

// Last: it includes PostgreSQL's headers.
#include "writer-node/parser/convert_publication.h"

namespace borealis::parser {
namespace {

void ConvertPublicationOptions(const ::List* options, PublicationStmt* out) {
  ForEach<::DefElem>(options, [&](const ::DefElem* option) {
    const std::string name = Text(option->defname);
    if (name != "publish" && name != "publish_via_partition_root") {
      Fail("42601", "unrecognized publication parameter: \"" + name + "\"");
    }
    if (name == "publish" ? out->publish.has_value() : out->via_root.has_value()) {
      Fail("42601", "conflicting or redundant options", option->location);
    }
    if (option->arg == nullptr && name == "publish") Fail("42601", "publish requires a parameter");
    // The grammar reads a bare word as the name of a type.
    const bool word = option->arg != nullptr && Tag(option->arg) == T_TypeName;
    if (name == "publish") {
      out->publish =
          word ? NameText(ConvertName(As<::TypeName>(option->arg)->names)) : ValueText(option->arg);
    } else if (word && NameText(ConvertName(As<::TypeName>(option->arg)->names)) == "off") {
      out->via_root = false;
    } else {
      out->via_root = BooleanOption(option);
    }
  });
}

template <typename RawPublication>
std::unique_ptr<PublicationStmt> ConvertPublication(Converter& c, const RawPublication* node) {
  auto out = std::make_unique<PublicationStmt>();
  out->names = {Text(node->pubname)};
  out->all_tables = node->for_all_tables;
  ConvertPublicationOptions(node->options, out.get());
  ForEach<::PublicationObjSpec>(node->pubobjects, [&](const ::PublicationObjSpec* object) {
    if (object->pubobjtype != PUBLICATIONOBJ_TABLE) {
      out->schemas.push_back(Text(object->name));
      return;
    }
    const ::PublicationTable* table = object->pubtable;
    out->tables.push_back({ConvertRelation(table->relation), !table->relation->inh,
                           ConvertStrings(table->columns),
                           c.OptionalExpression(table->whereClause)});
  });
  return out;
}

}  // namespace

StatementPtr ConvertPublicationStatement(Converter& c, const ::Node* node) {
  using Action = PublicationStmt::Action;
  if (Tag(node) == T_CreatePublicationStmt) {
    return ConvertPublication(c, As<::CreatePublicationStmt>(node));
  }
  if (Tag(node) == T_AlterPublicationStmt) {
    const auto* alter = As<::AlterPublicationStmt>(node);
    auto out = ConvertPublication(c, alter);
    out->action = alter->options != nullptr        ? Action::kSetOptions
                  : alter->action == AP_AddObjects ? Action::kAddObjects
                  : alter->action == AP_SetObjects ? Action::kSetObjects
                                                   : Action::kDropObjects;
    return out;
  }
  if (Tag(node) == T_DropStmt && As<::DropStmt>(node)->removeType == OBJECT_PUBLICATION) {
    auto out = std::make_unique<PublicationStmt>();
    out->action = Action::kDrop;
    out->names = ConvertStrings(As<::DropStmt>(node)->objects);
    out->if_exists = As<::DropStmt>(node)->missing_ok;
    return out;
  }
  if (Tag(node) == T_RenameStmt && As<::RenameStmt>(node)->renameType == OBJECT_PUBLICATION) {
    auto out = std::make_unique<PublicationStmt>();
    out->action = Action::kRename;
    out->names = {ValueText(As<::RenameStmt>(node)->object).value_or("")};
    out->new_name = Text(As<::RenameStmt>(node)->newname);
    return out;
  }
  return nullptr;
}

}  // namespace borealis::parser
