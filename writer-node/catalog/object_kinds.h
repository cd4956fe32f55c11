// Defines each kind of catalog object once: docs/design/catalog.md, "Kinds of objects".
//
// Loading, storing, naming, locking, pinning, removing, owners, privileges and comments are written
// for any kind, in terms of KindOf<Descriptor> and the lists at the end of this file.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "writer-node/catalog/encoding.h"
#include "writer-node/catalog/privileges.h"
#include "writer-node/catalog/snapshot.h"

namespace borealis::catalog {

// A row that reserves a name for an object.
struct ReservedName {
  Bytes key;
  Bytes value;
  std::string_view noun;
  std::string name;
};
inline constexpr std::string_view kRelationNoun = "relation";

// What an object refers to, and what therefore must not go away beside a transaction that stores
// it.
struct ObjectReferences {
  Oid database = 0;  // none for an object in a schema
  std::set<Oid> schemas = {};
  std::set<Oid> objects = {};  // roles, and objects of any other kind
};

// Each specialization has the members of KindDefaults, and these:
//   kTable, kDecode  the system table of its rows, and their decoder (Encode() is overloaded)
//   kNoun            the word for it in messages
//   Key(object)      returns the key of its row, which also names its lock
//   All(catalog)     returns the map of all such objects
//   Find(catalog, oid)  returns the object or null; it lives as long as the snapshot
//   Names(object), References(object)
template <typename Descriptor>
struct KindOf;

template <typename T>
struct KindDefaults {
  using Descriptor = T;
  // Relations have a table lock besides the lock of their row.
  static constexpr bool kIsRelation = false;
  // Has no meaning for a kind without an ACL.
  static constexpr AclKind kAcl = AclKind::kType;

  // Returns the fields that get a new OID if they are 0.
  static std::vector<Oid*> Oids(T* object, bool is_new) { return {&object->oid}; }
  // Returns whether a reference that was made to `old` is still right for `now`. If not, the change
  // and a new reference exclude each other.
  static bool KeepsReferencesToIt(const T& old, const T& now) { return true; }
  // Returns whether `now` uses the objects that `old` referred to in a new way.
  static bool RenewsItsReferences(const T& old, const T& now) { return false; }
};

template <>
struct KindOf<RoleDescriptor> : KindDefaults<RoleDescriptor> {
  static constexpr TableId kTable = kRolesTable;
  static constexpr auto kDecode = DecodeRole;
  static constexpr std::string_view kNoun = "role";
  static Bytes Key(const Descriptor& role) { return RoleKey(role.oid); }
  static const auto& All(const CatalogSnapshot& in) { return in.roles(); }
  static const Descriptor* Find(const CatalogSnapshot& in, Oid oid) {
    return in.FindRoleByOid(oid).get();
  }
  static std::vector<ReservedName> Names(const Descriptor& role);
  static ObjectReferences References(const Descriptor& role);
};

template <>
struct KindOf<DatabaseDescriptor> : KindDefaults<DatabaseDescriptor> {
  static constexpr TableId kTable = kDatabasesTable;
  static constexpr auto kDecode = DecodeDatabase;
  static constexpr std::string_view kNoun = "database";
  static constexpr AclKind kAcl = AclKind::kDatabase;
  static Bytes Key(const Descriptor& database) { return DatabaseKey(database.oid); }
  static const auto& All(const CatalogSnapshot& in) { return in.databases(); }
  static const Descriptor* Find(const CatalogSnapshot& in, Oid oid) {
    return in.FindDatabaseByOid(oid).get();
  }
  static std::vector<Oid*> Oids(Descriptor* database, bool is_new);
  static std::vector<ReservedName> Names(const Descriptor& database);
  static ObjectReferences References(const Descriptor& database);
};

template <>
struct KindOf<SchemaDescriptor> : KindDefaults<SchemaDescriptor> {
  static constexpr TableId kTable = kSchemasTable;
  static constexpr auto kDecode = DecodeSchema;
  static constexpr std::string_view kNoun = "schema";
  static constexpr AclKind kAcl = AclKind::kSchema;
  static Bytes Key(const Descriptor& schema) { return SchemaKey(schema.oid, schema.database); }
  static const auto& All(const CatalogSnapshot& in) { return in.schemas(); }
  static const Descriptor* Find(const CatalogSnapshot& in, Oid oid) {
    return in.FindSchemaByOid(oid);
  }
  static std::vector<ReservedName> Names(const Descriptor& schema);
  static ObjectReferences References(const Descriptor& schema);
  static bool KeepsReferencesToIt(const Descriptor& old, const Descriptor& now);
};

template <>
struct KindOf<TypeDescriptor> : KindDefaults<TypeDescriptor> {
  static constexpr TableId kTable = kTypesTable;
  static constexpr auto kDecode = DecodeType;
  static constexpr std::string_view kNoun = "type";
  static Bytes Key(const Descriptor& type) { return TypeKey(type.oid); }
  static const auto& All(const CatalogSnapshot& in) { return in.types(); }
  static const Descriptor* Find(const CatalogSnapshot& in, Oid oid) {
    return in.FindTypeByOid(oid).get();
  }
  static std::vector<Oid*> Oids(Descriptor* type, bool is_new);
  static std::vector<ReservedName> Names(const Descriptor& type);
  static ObjectReferences References(const Descriptor& type);
  static bool KeepsReferencesToIt(const Descriptor& old, const Descriptor& now);
};

template <>
struct KindOf<CollationDescriptor> : KindDefaults<CollationDescriptor> {
  static constexpr TableId kTable = kCollationsTable;
  static constexpr auto kDecode = DecodeCollation;
  static constexpr std::string_view kNoun = "collation";
  static Bytes Key(const Descriptor& collation) { return CollationKey(collation.oid); }
  static const auto& All(const CatalogSnapshot& in) { return in.collations(); }
  static const Descriptor* Find(const CatalogSnapshot& in, Oid oid) {
    return in.FindCollationByOid(oid).get();
  }
  static std::vector<ReservedName> Names(const Descriptor& collation);
  static ObjectReferences References(const Descriptor& collation);
  static bool KeepsReferencesToIt(const Descriptor& old, const Descriptor& now);
};

template <>
struct KindOf<RoutineDescriptor> : KindDefaults<RoutineDescriptor> {
  static constexpr TableId kTable = kRoutinesTable;
  static constexpr auto kDecode = DecodeRoutine;
  static constexpr std::string_view kNoun = "function";
  static constexpr AclKind kAcl = AclKind::kFunction;
  static Bytes Key(const Descriptor& routine) { return RoutineKey(routine.oid); }
  static const auto& All(const CatalogSnapshot& in) { return in.routines(); }
  static const Descriptor* Find(const CatalogSnapshot& in, Oid oid) {
    return in.FindRoutineByOid(oid).get();
  }
  static std::vector<ReservedName> Names(const Descriptor& routine);
  static ObjectReferences References(const Descriptor& routine);
  static bool KeepsReferencesToIt(const Descriptor& old, const Descriptor& now);
  static bool RenewsItsReferences(const Descriptor& old, const Descriptor& now);
};

template <>
struct KindOf<ExtensionDescriptor> : KindDefaults<ExtensionDescriptor> {
  static constexpr TableId kTable = kExtensionsTable;
  static constexpr auto kDecode = DecodeExtension;
  static constexpr std::string_view kNoun = "extension";
  static Bytes Key(const Descriptor& extension) { return ExtensionKey(extension.oid); }
  static const auto& All(const CatalogSnapshot& in) { return in.extensions(); }
  static const Descriptor* Find(const CatalogSnapshot& in, Oid oid) {
    return in.FindExtensionByOid(oid).get();
  }
  static std::vector<ReservedName> Names(const Descriptor& extension);
  static ObjectReferences References(const Descriptor& extension);
};

template <>
struct KindOf<PublicationDescriptor> : KindDefaults<PublicationDescriptor> {
  static constexpr TableId kTable = kPublicationsTable;
  static constexpr auto kDecode = DecodePublication;
  static constexpr std::string_view kNoun = "publication";
  static Bytes Key(const Descriptor& publication) { return PublicationKey(publication.oid); }
  static const auto& All(const CatalogSnapshot& in) { return in.publications(); }
  static const Descriptor* Find(const CatalogSnapshot& in, Oid oid) {
    return in.FindPublicationByOid(oid).get();
  }
  static std::vector<Oid*> Oids(Descriptor* publication, bool is_new);
  static std::vector<ReservedName> Names(const Descriptor& publication);
  static ObjectReferences References(const Descriptor& publication);
};

template <>
struct KindOf<SequenceDescriptor> : KindDefaults<SequenceDescriptor> {
  static constexpr TableId kTable = kSequencesTable;
  static constexpr auto kDecode = DecodeSequence;
  static constexpr std::string_view kNoun = "sequence";
  static constexpr bool kIsRelation = true;
  static constexpr AclKind kAcl = AclKind::kSequence;
  static Bytes Key(const Descriptor& sequence) { return SequenceKey(sequence.id); }
  static const auto& All(const CatalogSnapshot& in) { return in.sequences(); }
  static const Descriptor* Find(const CatalogSnapshot& in, Oid oid) {
    return in.FindSequenceByOid(oid).get();
  }
  static std::vector<ReservedName> Names(const Descriptor& sequence);
  static ObjectReferences References(const Descriptor& sequence);
  static bool KeepsReferencesToIt(const Descriptor& old, const Descriptor& now);
};

// Tables, views, materialized views and composite types.
template <>
struct KindOf<TableDescriptor> : KindDefaults<TableDescriptor> {
  static constexpr TableId kTable = kTablesTable;
  static constexpr auto kDecode = DecodeTable;
  static constexpr std::string_view kNoun = "table";
  static constexpr bool kIsRelation = true;
  static constexpr AclKind kAcl = AclKind::kRelation;
  static Bytes Key(const Descriptor& table) { return TableKey(table.id); }
  static const auto& All(const CatalogSnapshot& in) { return in.tables(); }
  static const Descriptor* Find(const CatalogSnapshot& in, Oid oid) {
    return in.FindTableByOid(oid).get();
  }
  static std::vector<Oid*> Oids(Descriptor* table, bool is_new);
  static std::vector<ReservedName> Names(const Descriptor& table);
  static ObjectReferences References(const Descriptor& table);
  static bool KeepsReferencesToIt(const Descriptor& old, const Descriptor& now);
  static bool RenewsItsReferences(const Descriptor& old, const Descriptor& now);
};

template <typename... T>
struct KindList {
  using Value = std::variant<T...>;
  using Pointer = std::variant<T*...>;
  using ConstPointer = std::variant<const T*...>;
  template <typename... More>
  using With = KindList<T..., More...>;
  static constexpr size_t kSize = sizeof...(T);

  // Calls `visit` with each KindOf in order until it returns true, and returns whether it has.
  template <typename Visit>
  static bool Any(const Visit& visit) {
    return (visit(KindOf<T>()) || ...);
  }

  // Calls `visit` with each object until it fails. `Outcome` is Status or SqlStatus.
  template <typename Outcome, typename Visit>
  static Outcome ForEachObject(const CatalogSnapshot& catalog, const Visit& visit) {
    Outcome outcome;
    Any([&](auto kind) {
      for (const auto& entry : kind.All(catalog)) {
        if constexpr (requires { *entry.second; }) {
          outcome = visit(*entry.second);
        } else {
          outcome = visit(entry.second);
        }
        if (!outcome.ok()) return true;
      }
      return false;
    });
    return outcome;
  }

  // Calls `visit` with the object that has the OID. Succeeds if there is none.
  template <typename Outcome, typename Visit>
  static Outcome WithObject(const CatalogSnapshot& catalog, Oid oid, const Visit& visit) {
    Outcome outcome;
    Any([&](auto kind) {
      const auto* const object = kind.Find(catalog, oid);
      if (object != nullptr) outcome = visit(*object);
      return object != nullptr;
    });
    return outcome;
  }
};

// The kinds of what a database contains, in the order in which messages list objects.
using KindsInDatabase =
    KindList<SchemaDescriptor, TypeDescriptor, CollationDescriptor, RoutineDescriptor,
             ExtensionDescriptor, PublicationDescriptor, SequenceDescriptor, TableDescriptor>;
using KindsWithOwner = KindsInDatabase::With<DatabaseDescriptor>;
using AllKinds = KindsWithOwner::With<RoleDescriptor>;

static_assert(std::size(kSnapshotTables) == AllKinds::kSize + 1,
              "a snapshot is loaded from the table of each kind, and from that of the statistics");

// Returns the schema that holds the object; 0 for a kind that is in none.
template <typename T>
Oid SchemaOidOf(const T& object) {
  if constexpr (requires { object.schema_oid; }) return object.schema_oid;
  return 0;
}

// Returns a database from which the object can be seen.
template <typename T>
Oid DatabaseOidOf(const T& object) {
  if constexpr (requires { object.database; }) return object.database;
  return kDefaultDatabaseOid;
}

}  // namespace borealis::catalog
