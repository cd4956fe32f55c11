// Assigns the tags under which descriptor fields are stored (tagged.h). Fields that release 0.1
// stored keep their fixed layout in encoding.cc and have no tag. Only encoding.cc includes this.
#pragma once

#include "writer-node/catalog/descriptors.h"

namespace borealis::catalog {

template <typename V>
void Fields(V& v, AclItem*) {
  v(1, &AclItem::grantee);
  v(2, &AclItem::grantor);
  v(3, &AclItem::privileges);
  v(4, &AclItem::grant_options);
}

template <typename V>
void Fields(V& v, DefaultAcl*) {
  v(1, &DefaultAcl::oid);
  v(2, &DefaultAcl::role);
  v(3, &DefaultAcl::schema);
  v(4, &DefaultAcl::kind);
  v(5, &DefaultAcl::acl);
}

template <typename V>
void Fields(V& v, SystemObject*) {
  v(1, &SystemObject::kind);
  v(2, &SystemObject::name);
  v(3, &SystemObject::args);
  v(4, &SystemObject::column);
}

template <typename V>
void Fields(V& v, SystemAcl*) {
  v(1, &SystemAcl::object);
  v(2, &SystemAcl::acl);
}

template <typename V>
void Fields(V& v, NamedValue*) {
  v(1, &NamedValue::name);
  v(2, &NamedValue::value);
}

template <typename V>
void Fields(V& v, RoleSetting*) {
  v(1, &RoleSetting::database);
  v(2, &RoleSetting::name);
  v(3, &RoleSetting::value);
}

template <typename V>
void Fields(V& v, RoleMembership*) {
  v(1, &RoleMembership::role);
  v(2, &RoleMembership::grantor);
  v(3, &RoleMembership::admin);
}

template <typename V>
void Fields(V& v, RoleDescriptor*) {
  v(1, &RoleDescriptor::inherit);
  v(2, &RoleDescriptor::replication);
  v(3, &RoleDescriptor::bypass_rls);
  v(4, &RoleDescriptor::valid_until);
  v(5, &RoleDescriptor::member_of);
  v(6, &RoleDescriptor::settings);
  v(7, &RoleDescriptor::comment);
}

template <typename V>
void Fields(V& v, DatabaseDescriptor*) {
  v(1, &DatabaseDescriptor::collate);
  v(2, &DatabaseDescriptor::ctype);
  v(3, &DatabaseDescriptor::icu_locale);
  v(4, &DatabaseDescriptor::unicode);
  v(5, &DatabaseDescriptor::enforce_privileges);
  v(6, &DatabaseDescriptor::is_template);
  v(7, &DatabaseDescriptor::allow_connections);
  v(8, &DatabaseDescriptor::connection_limit);
  v(9, &DatabaseDescriptor::acl);
  v(10, &DatabaseDescriptor::settings);
  v(11, &DatabaseDescriptor::default_acls);
  v(12, &DatabaseDescriptor::comment);
  v(13, &DatabaseDescriptor::system_acls);
}

template <typename V>
void Fields(V& v, SchemaDescriptor*) {
  v(1, &SchemaDescriptor::database);
  v(2, &SchemaDescriptor::acl);
  v(3, &SchemaDescriptor::comment);
  v(4, &SchemaDescriptor::temporary_of);
}

template <typename V>
void Fields(V& v, ColumnDescriptor*) {
  v(1, &ColumnDescriptor::collation);
  v(2, &ColumnDescriptor::generated_sql);
  v(3, &ColumnDescriptor::statistics_target);
  v(4, &ColumnDescriptor::storage);
  v(5, &ColumnDescriptor::acl);
  v(6, &ColumnDescriptor::comment);
  v(7, &ColumnDescriptor::options);
  v(60, &ColumnDescriptor::local);
}

template <typename V>
void Fields(V& v, IndexColumn*) {
  v(1, &IndexColumn::expression_sql);
  v(2, &IndexColumn::type_oid);
  v(3, &IndexColumn::typmod);
  v(4, &IndexColumn::opclass);
  v(5, &IndexColumn::collation);
  v(6, &IndexColumn::excludes_with);
}

template <typename V>
void Fields(V& v, IndexDescriptor*) {
  v.Extend(1, &IndexDescriptor::columns);
  v(2, &IndexDescriptor::included);
  v(3, &IndexDescriptor::predicate_sql);
  v(4, &IndexDescriptor::method);
  v(5, &IndexDescriptor::nulls_not_distinct);
  v(6, &IndexDescriptor::options);
  v(7, &IndexDescriptor::clustered);
  v(8, &IndexDescriptor::comment);
  v(9, &IndexDescriptor::deferrable);
  v(10, &IndexDescriptor::covering);
  v(50, &IndexDescriptor::replica_identity);
  v(60, &IndexDescriptor::parent);
}

template <typename V>
void Fields(V& v, ConstraintDescriptor*) {
  v(1, &ConstraintDescriptor::deferrable);
  v(2, &ConstraintDescriptor::initially_deferred);
  v(3, &ConstraintDescriptor::validated);
  v(4, &ConstraintDescriptor::match_full);
  v(5, &ConstraintDescriptor::delete_set_columns);
  v(6, &ConstraintDescriptor::no_inherit);
  v(7, &ConstraintDescriptor::comment);
  v(60, &ConstraintDescriptor::parent);
  v(61, &ConstraintDescriptor::local);
}

template <typename V>
void Fields(V& v, ViewColumn*) {
  v(1, &ViewColumn::id);
  v(2, &ViewColumn::name);
  v(3, &ViewColumn::used);
}

template <typename V>
void Fields(V& v, ViewRelation*) {
  v(1, &ViewRelation::schema);
  v(2, &ViewRelation::name);
  v(3, &ViewRelation::oid);
  v(4, &ViewRelation::columns);
}

template <typename V>
void Fields(V& v, ViewDefinition*) {
  v(1, &ViewDefinition::sql);
  v(2, &ViewDefinition::search_path);
  v(3, &ViewDefinition::relations);
  v(4, &ViewDefinition::objects);
  v(5, &ViewDefinition::rule_oid);
  v(6, &ViewDefinition::populated);
}

template <typename V>
void Fields(V& v, PartitionColumn*) {
  v(1, &PartitionColumn::column);
  v(2, &PartitionColumn::expression_sql);
  v(3, &PartitionColumn::type_oid);
  v(4, &PartitionColumn::typmod);
  v(5, &PartitionColumn::collation);
  v(6, &PartitionColumn::opclass);
}

template <typename V>
void Fields(V& v, BoundValue*) {
  v(1, &BoundValue::kind);
  v(2, &BoundValue::datum);
}

template <typename V>
void Fields(V& v, PartitionBound*) {
  v(1, &PartitionBound::is_default);
  v(2, &PartitionBound::lower);
  v(3, &PartitionBound::upper);
  v(4, &PartitionBound::values);
  v(5, &PartitionBound::modulus);
  v(6, &PartitionBound::remainder);
}

template <typename V>
void Fields(V& v, TableDescriptor*) {
  v.Extend(1, &TableDescriptor::columns);
  v.Extend(2, &TableDescriptor::primary);
  v.Extend(3, &TableDescriptor::secondary);
  v.Extend(4, &TableDescriptor::constraints);
  v(5, &TableDescriptor::database);
  v(6, &TableDescriptor::kind);
  v(7, &TableDescriptor::persistence);
  v(8, &TableDescriptor::on_commit);
  v(9, &TableDescriptor::row_type_oid);
  v(10, &TableDescriptor::row_array_oid);
  v(11, &TableDescriptor::dropped_attnums);
  v(12, &TableDescriptor::view);
  v(13, &TableDescriptor::options);
  v(14, &TableDescriptor::replica_identity);
  v(15, &TableDescriptor::acl);
  v(16, &TableDescriptor::comment);
  v(40, &TableDescriptor::triggers);
  v(41, &TableDescriptor::policies);
  v(42, &TableDescriptor::row_security);
  v(43, &TableDescriptor::force_row_security);
  v(50, &TableDescriptor::publications);
  v(60, &TableDescriptor::parents);
  v(61, &TableDescriptor::children);
  v(62, &TableDescriptor::partition_strategy);
  v(63, &TableDescriptor::partition_key);
  v(64, &TableDescriptor::bound);
}

template <typename V>
void Fields(V& v, SequenceDescriptor*) {
  v(1, &SequenceDescriptor::database);
  v(2, &SequenceDescriptor::cache);
  v(3, &SequenceDescriptor::persistence);
  v(4, &SequenceDescriptor::acl);
  v(5, &SequenceDescriptor::comment);
}

template <typename V>
void Fields(V& v, EnumLabel*) {
  v(1, &EnumLabel::oid);
  v(2, &EnumLabel::label);
  v(3, &EnumLabel::sort_order);
  v(4, &EnumLabel::key);
}

template <typename V>
void Fields(V& v, DomainCheck*) {
  v(1, &DomainCheck::oid);
  v(2, &DomainCheck::name);
  v(3, &DomainCheck::check_sql);
  v(4, &DomainCheck::validated);
  v(5, &DomainCheck::comment);
}

template <typename V>
void Fields(V& v, TypeDescriptor*) {
  v(1, &TypeDescriptor::oid);
  v(2, &TypeDescriptor::array_oid);
  v(3, &TypeDescriptor::database);
  v(4, &TypeDescriptor::schema_oid);
  v(5, &TypeDescriptor::schema);
  v(6, &TypeDescriptor::name);
  v(7, &TypeDescriptor::owner);
  v(8, &TypeDescriptor::kind);
  v(9, &TypeDescriptor::labels);
  v(10, &TypeDescriptor::base_type_oid);
  v(11, &TypeDescriptor::base_typmod);
  v(12, &TypeDescriptor::collation);
  v(13, &TypeDescriptor::not_null);
  v(14, &TypeDescriptor::default_sql);
  v(15, &TypeDescriptor::checks);
  v(16, &TypeDescriptor::acl);
  v(17, &TypeDescriptor::comment);
  v(18, &TypeDescriptor::multirange);
  v(19, &TypeDescriptor::subtype_diff);
}

template <typename V>
void Fields(V& v, CollationDescriptor*) {
  v(1, &CollationDescriptor::oid);
  v(2, &CollationDescriptor::database);
  v(3, &CollationDescriptor::schema_oid);
  v(4, &CollationDescriptor::schema);
  v(5, &CollationDescriptor::name);
  v(6, &CollationDescriptor::owner);
  v(7, &CollationDescriptor::provider);
  v(8, &CollationDescriptor::locale);
  v(9, &CollationDescriptor::deterministic);
  v(10, &CollationDescriptor::comment);
}

}  // namespace borealis::catalog
