// Assigns the tags under which the descriptors of code_descriptors.h, and policies, are stored
// (tagged.h). Only encoding.cc includes this.
#pragma once

#include "writer-node/catalog/descriptors.h"

namespace borealis::catalog {

template <typename V>
void Fields(V& v, RoutineParameter*) {
  v(1, &RoutineParameter::name);
  v(2, &RoutineParameter::type);
  v(3, &RoutineParameter::mode);
  v(4, &RoutineParameter::default_sql);
}

template <typename V>
void Fields(V& v, AggregateDefinition*) {
  v(1, &AggregateDefinition::transition);
  v(2, &AggregateDefinition::final);
  v(3, &AggregateDefinition::combine);
  v(4, &AggregateDefinition::state_type);
  v(5, &AggregateDefinition::initial);
  v(6, &AggregateDefinition::final_extra);
}

template <typename V>
void Fields(V& v, RoutineDescriptor*) {
  v(1, &RoutineDescriptor::oid);
  v(2, &RoutineDescriptor::database);
  v(3, &RoutineDescriptor::schema_oid);
  v(4, &RoutineDescriptor::schema);
  v(5, &RoutineDescriptor::name);
  v(6, &RoutineDescriptor::owner);
  v(7, &RoutineDescriptor::kind);
  v(8, &RoutineDescriptor::language);
  v(9, &RoutineDescriptor::parameters);
  v(10, &RoutineDescriptor::result);
  v(11, &RoutineDescriptor::returns_set);
  v(12, &RoutineDescriptor::source);
  v(13, &RoutineDescriptor::standard_body);
  v(14, &RoutineDescriptor::references);
  v(15, &RoutineDescriptor::volatility);
  v(16, &RoutineDescriptor::parallel);
  v(17, &RoutineDescriptor::strict);
  v(18, &RoutineDescriptor::security_definer);
  v(19, &RoutineDescriptor::leakproof);
  v(20, &RoutineDescriptor::cost);
  v(21, &RoutineDescriptor::rows);
  v(22, &RoutineDescriptor::settings);
  v(23, &RoutineDescriptor::aggregate);
  v(24, &RoutineDescriptor::acl);
  v(25, &RoutineDescriptor::comment);
}

template <typename V>
void Fields(V& v, TriggerDescriptor*) {
  v(1, &TriggerDescriptor::oid);
  v(2, &TriggerDescriptor::name);
  v(3, &TriggerDescriptor::function);
  v(4, &TriggerDescriptor::type);
  v(5, &TriggerDescriptor::enabled);
  v(6, &TriggerDescriptor::columns);
  v(7, &TriggerDescriptor::when_sql);
  v(8, &TriggerDescriptor::arguments);
  v(9, &TriggerDescriptor::old_table);
  v(10, &TriggerDescriptor::new_table);
  v(11, &TriggerDescriptor::constraint);
  v(12, &TriggerDescriptor::referenced);
  v(13, &TriggerDescriptor::comment);
  v(60, &TriggerDescriptor::parent);
}

template <typename V>
void Fields(V& v, PolicyDescriptor*) {
  v(1, &PolicyDescriptor::oid);
  v(2, &PolicyDescriptor::name);
  v(3, &PolicyDescriptor::command);
  v(4, &PolicyDescriptor::permissive);
  v(5, &PolicyDescriptor::roles);
  v(6, &PolicyDescriptor::visible);
  v(7, &PolicyDescriptor::check);
  v(8, &PolicyDescriptor::comment);
}

template <typename V>
void Fields(V& v, ExtensionDescriptor*) {
  v(1, &ExtensionDescriptor::oid);
  v(2, &ExtensionDescriptor::database);
  v(3, &ExtensionDescriptor::schema_oid);
  v(4, &ExtensionDescriptor::name);
  v(5, &ExtensionDescriptor::owner);
  v(6, &ExtensionDescriptor::version);
  v(7, &ExtensionDescriptor::relocatable);
  v(8, &ExtensionDescriptor::members);
  v(9, &ExtensionDescriptor::required);
  v(10, &ExtensionDescriptor::config_tables);
  v(11, &ExtensionDescriptor::config_conditions);
  v(12, &ExtensionDescriptor::comment);
}

}  // namespace borealis::catalog
