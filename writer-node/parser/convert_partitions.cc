// Converts the clauses of partitioning and inheritance.
#include "writer-node/parser/convert.h"

namespace borealis::parser {

PartitionSpec Converter::ConvertPartitionSpec(const ::PartitionSpec* node) {
  PartitionSpec out;
  out.strategy = Text(node->strategy);
  ForEach<::PartitionElem>(node->partParams, [&](const ::PartitionElem* element) {
    IndexElement& key = out.elements.emplace_back();
    key.column = Text(element->name);
    key.expr = OptionalExpression(element->expr);
    key.opclass = ConvertName(element->opclass);
    key.collation = ConvertName(element->collation);
  });
  return out;
}

PartitionBoundSpec Converter::ConvertPartitionBound(const ::PartitionBoundSpec* node) {
  PartitionBoundSpec out;
  out.is_default = node->is_default;
  out.strategy = node->strategy;
  out.modulus = node->modulus;
  out.remainder = node->remainder;
  out.values = Expressions(node->listdatums);
  out.lower = Expressions(node->lowerdatums);
  out.upper = Expressions(node->upperdatums);
  out.location = node->location;
  return out;
}

bool Converter::ConvertInheritanceCommand(const ::AlterTableCmd* node, AlterCommand* out) {
  const ::AlterTableType type = node->subtype;
  if (type == AT_AddInherit || type == AT_DropInherit) {
    out->action = type == AT_AddInherit ? AlterAction::kInherit : AlterAction::kNoInherit;
    out->other = ConvertRelation(As<::RangeVar>(node->def));
    return true;
  }
  if (type == AT_AttachPartition) {
    out->action = AlterAction::kAttachPartition;
  } else if (type == AT_DetachPartition) {
    out->action = AlterAction::kDetachPartition;
  } else if (type == AT_DetachPartitionFinalize) {
    out->action = AlterAction::kFinalizeDetach;
  } else {
    return false;
  }
  const auto* command = As<::PartitionCmd>(node->def);
  out->other = ConvertRelation(command->name);
  out->concurrently = command->concurrent;
  if (command->bound != nullptr) out->bound = ConvertPartitionBound(command->bound);
  return true;
}

}  // namespace borealis::parser
