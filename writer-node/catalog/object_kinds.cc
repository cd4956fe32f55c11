#include "writer-node/catalog/object_kinds.h"

#include <algorithm>

namespace borealis::catalog {
namespace {

Bytes OidValue(Oid oid) {
  Bytes out;
  PutU32(&out, oid);
  return out;
}

// `tag` is the kind of name, as ObjectNameKey() takes it.
template <typename T>
std::vector<ReservedName> OneName(char tag, Oid scope, const T& object) {
  return {{ObjectNameKey(tag, scope, object.name), OidValue(object.oid), KindOf<T>::kNoun,
           object.name}};
}

template <typename T>
Oid ScopeOfName(const T& object) {
  return NameScope(object.database, object.schema_oid);
}

void AddRolesOfAcl(const Acl& acl, ObjectReferences* references) {
  if (!acl) return;
  for (const AclItem& item : *acl) references->objects.insert({item.grantee, item.grantor});
}

// Returns the references to the object's schema or database, its owner and the roles in its ACL.
template <typename T>
ObjectReferences CommonReferences(const T& object) {
  ObjectReferences references{.objects = {object.owner}};
  if constexpr (requires { object.schema_oid; }) {
    references.schemas.insert(object.schema_oid);
  } else if constexpr (requires { object.database; }) {
    references.database = object.database;
  }
  if constexpr (requires { object.acl; }) AddRolesOfAcl(object.acl, &references);
  return references;
}

// Stored expressions refer to an object by its name.
template <typename T>
bool HasSameQualifiedName(const T& old, const T& now) {
  return old.name == now.name && old.schema == now.schema;
}

}  // namespace

// ---- roles

std::vector<ReservedName> KindOf<RoleDescriptor>::Names(const Descriptor& role) {
  return {{RoleNameKey(role.name), OidValue(role.oid), kNoun, role.name}};
}

ObjectReferences KindOf<RoleDescriptor>::References(const Descriptor& role) {
  ObjectReferences references;
  for (const RoleMembership& of : role.member_of) references.objects.insert(of.role);
  return references;
}

// ---- databases

std::vector<Oid*> KindOf<DatabaseDescriptor>::Oids(Descriptor* database, bool) {
  std::vector<Oid*> oids{&database->oid};
  for (DefaultAcl& entry : database->default_acls) oids.push_back(&entry.oid);
  return oids;
}

std::vector<ReservedName> KindOf<DatabaseDescriptor>::Names(const Descriptor& database) {
  return OneName('d', 0, database);
}

ObjectReferences KindOf<DatabaseDescriptor>::References(const Descriptor& database) {
  ObjectReferences references = CommonReferences(database);
  for (const DefaultAcl& entry : database.default_acls) {
    references.objects.insert(entry.role);
    AddRolesOfAcl(entry.acl, &references);
  }
  for (const SystemAcl& entry : database.system_acls) AddRolesOfAcl(entry.acl, &references);
  return references;
}

// ---- schemas

std::vector<ReservedName> KindOf<SchemaDescriptor>::Names(const Descriptor& schema) {
  return OneName('n', schema.database, schema);
}

ObjectReferences KindOf<SchemaDescriptor>::References(const Descriptor& schema) {
  return CommonReferences(schema);
}

// Objects store the name of their schema.
bool KindOf<SchemaDescriptor>::KeepsReferencesToIt(const Descriptor& old, const Descriptor& now) {
  return old.name == now.name;
}

// ---- types

std::vector<Oid*> KindOf<TypeDescriptor>::Oids(Descriptor* type, bool) {
  std::vector<Oid*> oids{&type->oid, &type->array_oid};
  for (EnumLabel& label : type->labels) oids.push_back(&label.oid);
  for (DomainCheck& check : type->checks) oids.push_back(&check.oid);
  return oids;
}

std::vector<ReservedName> KindOf<TypeDescriptor>::Names(const Descriptor& type) {
  return OneName('t', ScopeOfName(type), type);
}

ObjectReferences KindOf<TypeDescriptor>::References(const Descriptor& type) {
  ObjectReferences references = CommonReferences(type);
  references.objects.insert({type.base_type_oid, type.collation, type.subtype_diff});
  return references;
}

// Stored expressions spell out an enum's labels. A domain's new constraint is validated against the
// tables that use the domain, so none may be added beside it.
bool KindOf<TypeDescriptor>::KeepsReferencesToIt(const Descriptor& old, const Descriptor& now) {
  const auto stays = [&now](const EnumLabel& label) {
    const auto found = std::ranges::find(now.labels, label.oid, &EnumLabel::oid);
    return found != now.labels.end() && found->label == label.label;
  };
  const auto was_there = [&old](const DomainCheck& check) {
    const auto found = std::ranges::find(old.checks, check.oid, &DomainCheck::oid);
    return found != old.checks.end() && found->validated == check.validated;
  };
  return HasSameQualifiedName(old, now) && (old.not_null || !now.not_null) &&
         std::ranges::all_of(old.labels, stays) && std::ranges::all_of(now.checks, was_there);
}

// ---- collations

std::vector<ReservedName> KindOf<CollationDescriptor>::Names(const Descriptor& collation) {
  return OneName('c', ScopeOfName(collation), collation);
}

ObjectReferences KindOf<CollationDescriptor>::References(const Descriptor& collation) {
  return CommonReferences(collation);
}

bool KindOf<CollationDescriptor>::KeepsReferencesToIt(const Descriptor& old,
                                                      const Descriptor& now) {
  return HasSameQualifiedName(old, now);
}

// ---- routines

std::vector<ReservedName> KindOf<RoutineDescriptor>::Names(const Descriptor& routine) {
  // A name holds no zero byte, so the types cannot be mistaken for a part of it.
  Bytes signature = routine.name + '\0';
  for (const Oid type : routine.InputTypes()) PutU32(&signature, type);
  return {{ObjectNameKey('f', ScopeOfName(routine), signature), OidValue(routine.oid), kNoun,
           routine.name}};
}

ObjectReferences KindOf<RoutineDescriptor>::References(const Descriptor& routine) {
  ObjectReferences references = CommonReferences(routine);
  for (const Oid used : ObjectsUsedBy(routine)) references.objects.insert(used);
  return references;
}

bool KindOf<RoutineDescriptor>::KeepsReferencesToIt(const Descriptor& old, const Descriptor& now) {
  return HasSameQualifiedName(old, now);
}

bool KindOf<RoutineDescriptor>::RenewsItsReferences(const Descriptor& old, const Descriptor& now) {
  return !now.references.empty() && old.source != now.source;
}

// ---- extensions

std::vector<ReservedName> KindOf<ExtensionDescriptor>::Names(const Descriptor& extension) {
  return OneName('x', extension.database, extension);
}

ObjectReferences KindOf<ExtensionDescriptor>::References(const Descriptor& extension) {
  ObjectReferences references = CommonReferences(extension);
  references.objects.insert(extension.required.begin(), extension.required.end());
  return references;
}

// ---- publications

std::vector<Oid*> KindOf<PublicationDescriptor>::Oids(Descriptor* publication, bool) {
  std::vector<Oid*> oids{&publication->oid};
  for (PublishedSchema& entry : publication->schemas) oids.push_back(&entry.oid);
  return oids;
}

std::vector<ReservedName> KindOf<PublicationDescriptor>::Names(const Descriptor& publication) {
  return OneName('p', publication.database, publication);
}

ObjectReferences KindOf<PublicationDescriptor>::References(const Descriptor& publication) {
  ObjectReferences references = CommonReferences(publication);
  for (const PublishedSchema& entry : publication.schemas) references.schemas.insert(entry.schema);
  return references;
}

// ---- sequences

std::vector<ReservedName> KindOf<SequenceDescriptor>::Names(const Descriptor& sequence) {
  return {{NameKey(ScopeOfName(sequence), sequence.name),
           Encode(NameRow{'S', sequence.id, IndexId()}), kRelationNoun, sequence.name}};
}

ObjectReferences KindOf<SequenceDescriptor>::References(const Descriptor& sequence) {
  return CommonReferences(sequence);
}

bool KindOf<SequenceDescriptor>::KeepsReferencesToIt(const Descriptor& old, const Descriptor& now) {
  return HasSameQualifiedName(old, now) && old.persistence == now.persistence;
}

// ---- tables

std::vector<Oid*> KindOf<TableDescriptor>::Oids(Descriptor* table, bool is_new) {
  std::vector<Oid*> oids{&table->oid};
  // A table of release 0.1 derives these two from its own OID.
  if (is_new) oids.insert(oids.end(), {&table->row_type_oid, &table->row_array_oid});
  if (!table->view.sql.empty()) oids.push_back(&table->view.rule_oid);
  if (table->has_primary_key()) oids.push_back(&table->primary.oid);
  for (IndexDescriptor& index : table->secondary) oids.push_back(&index.oid);
  for (ConstraintDescriptor& constraint : table->constraints) oids.push_back(&constraint.oid);
  for (TriggerDescriptor& trigger : table->triggers) oids.push_back(&trigger.oid);
  for (PolicyDescriptor& policy : table->policies) oids.push_back(&policy.oid);
  return oids;
}

std::vector<ReservedName> KindOf<TableDescriptor>::Names(const Descriptor& table) {
  std::vector<ReservedName> names;
  const Oid scope = ScopeOfName(table);
  const auto add = [&](const std::string& name, char kind, IndexId index) {
    names.push_back(
        {NameKey(scope, name), Encode(NameRow{kind, table.id, index}), kRelationNoun, name});
  };
  add(table.name, 'r', IndexId());
  if (table.has_primary_key()) add(table.primary.name, 'i', table.primary.id);
  for (const IndexDescriptor& index : table.secondary) add(index.name, 'i', index.id);
  names.push_back({ObjectNameKey('t', scope, table.name), OidValue(table.RowTypeOid()),
                   KindOf<TypeDescriptor>::kNoun, table.name});
  return names;
}

// A foreign key and a link to a parent need none: they write the other table's descriptor.
ObjectReferences KindOf<TableDescriptor>::References(const Descriptor& table) {
  ObjectReferences references = CommonReferences(table);
  std::set<Oid>& objects = references.objects;
  for (const ColumnDescriptor& column : table.columns) {
    AddRolesOfAcl(column.acl, &references);
    objects.insert({column.type_oid, column.collation});
  }
  for (const TriggerDescriptor& trigger : table.triggers) {
    objects.insert({trigger.function, trigger.referenced});
  }
  for (const PolicyDescriptor& policy : table.policies) {
    objects.insert(policy.roles.begin(), policy.roles.end());
    for (const Oid used : ObjectsUsedBy(policy)) objects.insert(used);
  }
  objects.insert(table.view.objects.begin(), table.view.objects.end());
  for (const ViewRelation& relation : table.view.relations) objects.insert(relation.oid);
  return references;
}

// Views and row types rest on the columns, and a sequence has the owner of the table that owns it.
bool KindOf<TableDescriptor>::KeepsReferencesToIt(const Descriptor& old, const Descriptor& now) {
  const auto same = [](const ColumnDescriptor& a, const ColumnDescriptor& b) {
    return a.id == b.id && a.name == b.name && a.type_oid == b.type_oid && a.typmod == b.typmod &&
           a.collation == b.collation;
  };
  return HasSameQualifiedName(old, now) && old.owner == now.owner &&
         old.persistence == now.persistence && old.view == now.view &&
         std::ranges::equal(old.columns, now.columns, same);
}

// A new query may read other columns of the same tables. A table that becomes logged joins the
// publications of its schema.
bool KindOf<TableDescriptor>::RenewsItsReferences(const Descriptor& old, const Descriptor& now) {
  const auto same = [](const PolicyDescriptor& a, const PolicyDescriptor& b) {
    return a.visible == b.visible && a.check == b.check;
  };
  return old.view != now.view || old.persistence != now.persistence ||
         !std::ranges::equal(old.policies, now.policies, same);
}

}  // namespace borealis::catalog
