#include "writer-node/ddl/sequences.h"

#include <string>

#include "writer-node/binder/bind_ddl.h"

namespace borealis::ddl {
namespace {

// Returns 0 for a type that a sequence cannot have.
int64_t LargestValue(sql::TypeOid type) {
  if (type == sql::oid::kInt2) return INT16_MAX;
  if (type == sql::oid::kInt4) return INT32_MAX;
  return type == sql::oid::kInt8 ? INT64_MAX : 0;
}

std::string Labelled(const char* label, int64_t value) {
  return std::string(label) + " (" + std::to_string(value) + ")";
}

SqlStatus CheckWithinBounds(const char* label, int64_t value, const SequenceDescriptor& s) {
  if (value < s.min_value) {
    return {"22023",
            Labelled(label, value) + " cannot be less than " + Labelled("MINVALUE", s.min_value)};
  }
  if (value > s.max_value) {
    return {"22023", Labelled(label, value) + " cannot be greater than " +
                         Labelled("MAXVALUE", s.max_value)};
  }
  return {};
}

SqlStatus CheckBounds(const SequenceDescriptor& s) {
  const int64_t largest = LargestValue(s.type_oid);
  for (const auto& [label, value] :
       {std::pair("MAXVALUE", s.max_value), std::pair("MINVALUE", s.min_value)}) {
    if (value <= largest && value >= -largest - 1) continue;
    return {"22023", Labelled(label, value) + " is out of range for sequence data type " +
                         sql::FormatType(s.type_oid)};
  }
  if (s.min_value >= s.max_value) {
    return {"22023", Labelled("MINVALUE", s.min_value) + " must be less than " +
                         Labelled("MAXVALUE", s.max_value)};
  }
  return CheckWithinBounds("START value", s.start, s);
}

// With `fresh`, bounds and start that the options leave out get their defaults.
SqlStatus ApplySequenceOptions(Context& c, const parser::SequenceOptions& options,
                               sql::TypeOid type, bool fresh, SequenceDescriptor* s) {
  if (options.type) {
    SQL_ASSIGN_OR_RETURN(const sql::Type named,
                         binder::BindColumnType(*options.type, {}, c.options()));
    type = named.oid;
    if (LargestValue(type) == 0) {
      return {"22023", "sequence type must be smallint, integer, or bigint"};
    }
  }
  if (type != 0) {
    // Bounds that were those of the type move with it.
    if (s->max_value == LargestValue(s->type_oid)) s->max_value = LargestValue(type);
    if (s->min_value == -LargestValue(s->type_oid) - 1) s->min_value = -LargestValue(type) - 1;
    s->type_oid = type;
  }
  s->increment = options.increment.value_or(s->increment);
  if (s->increment == 0) return {"22023", "INCREMENT must not be zero"};
  const bool up = s->increment > 0;
  if (fresh || options.no_max) s->max_value = up ? LargestValue(s->type_oid) : -1;
  if (fresh || options.no_min) s->min_value = up ? 1 : -LargestValue(s->type_oid) - 1;
  s->max_value = options.max_value.value_or(s->max_value);
  s->min_value = options.min_value.value_or(s->min_value);
  if (fresh) s->start = up ? s->min_value : s->max_value;
  s->start = options.start.value_or(s->start);
  s->cycle = options.cycle.value_or(s->cycle);
  s->cache = options.cache.value_or(s->cache);
  SQL_RETURN_IF_ERROR(CheckBounds(*s));
  if (options.restart)
    SQL_RETURN_IF_ERROR(CheckWithinBounds("RESTART value", *options.restart, *s));
  if (s->cache <= 0) return {"22023", Labelled("CACHE", s->cache) + " must be greater than zero"};
  return {};
}

SqlStatus SetOwningColumn(Context& c, const parser::QualifiedName& name, SequenceDescriptor* s) {
  if (IsIdentitySequence(c.catalog(), *s)) {
    return SqlStatus("0A000", "cannot change ownership of identity sequence")
        .WithDetail("Sequence " + Quoted(s->name) + " is linked to table " +
                    Quoted(c.catalog().FindTable(s->owned_by_table)->name) + ".");
  }
  s->owned_by_table = TableId();
  s->owned_by_column = ColumnId();
  if (name.size() == 1 && name[0] == "none") return {};
  if (name.size() == 1) {
    return SqlStatus("42601", "invalid OWNED BY option")
        .WithHint("Specify OWNED BY table.column or OWNED BY NONE.");
  }
  parser::RelationName table_name;
  table_name.name = name[name.size() - 2];
  if (name.size() > 2) table_name.schema = name[name.size() - 3];
  if (name.size() > 3) table_name.catalog = name[name.size() - 4];
  SQL_ASSIGN_OR_RETURN(const Relation owner, c.LockRelation(table_name, LockKind::kAccessShare));
  if (owner.kind() != ObjectKind::kTable && owner.kind() != ObjectKind::kView) {
    return {"42809", "sequence cannot be owned by relation " + Quoted(owner.name())};
  }
  if (owner.table->owner != s->owner) {
    return {"55000", "sequence must have same owner as table it is linked to"};
  }
  if (owner.table->schema != s->schema) {
    return {"55000", "sequence must be in same schema as table it is linked to"};
  }
  const ColumnDescriptor* column = owner.table->FindColumn(name.back());
  if (column == nullptr) {
    return {"42703", "column " + Quoted(name.back()) + " of relation " + Quoted(owner.name()) +
                         " does not exist"};
  }
  s->owned_by_table = owner.table->id;
  s->owned_by_column = column->id;
  // A concurrent DROP of the table or the column must not leave the sequence behind.
  return c.Translate(c.store().PinObject(c.catalog(), owner.table->oid));
}

SqlStatus StoreNewSequence(Context& c, const parser::SequenceOptions& options,
                           SequenceDescriptor* s) {
  s->acl = catalog::InitialAcl(c.catalog(), catalog::AclKind::kSequence, s->schema_oid, s->owner);
  SQL_RETURN_IF_ERROR(c.Put(s));
  if (!options.restart) return {};
  SQL_RETURN_IF_ERROR(c.Translate(c.store().ResetSequence(s, {*options.restart, false})));
  return c.Refresh();
}

}  // namespace

SqlStatus CheckIdentityType(sql::TypeOid type) {
  if (LargestValue(type) != 0) return {};
  return {"22023", "identity column type must be smallint, integer, or bigint"};
}

bool IsIdentitySequence(const catalog::CatalogSnapshot& catalog,
                        const SequenceDescriptor& sequence) {
  const TablePtr table = catalog.FindTable(sequence.owned_by_table);
  const ColumnDescriptor* column = table ? table->FindColumn(sequence.owned_by_column) : nullptr;
  return column != nullptr && column->identity != 0 && column->sequence == sequence.id;
}

SqlStatus CreateSequence(Context& c, const parser::CreateSequenceStmt& statement) {
  const parser::SequenceOptions& options = statement.options;
  if (options.name) return {"42601", "invalid sequence option SEQUENCE NAME"};
  SQL_ASSIGN_OR_RETURN(const Placement placement, c.Place(statement.name));
  SQL_ASSIGN_OR_RETURN(const bool free, c.CheckNameIsFree(placement.schema, statement.name.name,
                                                          statement.if_not_exists));
  if (!free) return {};
  SequenceDescriptor sequence;
  c.Locate(placement, statement.name.name, &sequence);
  sequence.persistence = placement.persistence;
  SQL_RETURN_IF_ERROR(ApplySequenceOptions(c, options, 0, true, &sequence));
  if (options.owned_by) SQL_RETURN_IF_ERROR(SetOwningColumn(c, *options.owned_by, &sequence));
  return StoreNewSequence(c, options, &sequence);
}

SqlStatus CreateColumnSequence(Context& c, const TableDescriptor& table, ColumnDescriptor* column,
                               const parser::SequenceOptions& options,
                               const SequenceDescriptor* like) {
  SQL_RETURN_IF_ERROR(CheckIdentityType(column->type_oid));
  if (options.type) return {"42601", "conflicting or redundant options"};
  if (options.name && !options.name->schema.empty() && options.name->schema != table.schema) {
    return {"55000", "sequence must be in same schema as table it is linked to"};
  }
  const auto taken = [&](const std::string& name) {
    return c.catalog().RelationExists(table.schema, name);
  };
  SequenceDescriptor sequence = like != nullptr ? *like : SequenceDescriptor();
  sequence.id = TableId();
  sequence.oid = 0;
  sequence.comment.clear();
  c.Locate({table.schema_oid, table.schema},
           options.name ? options.name->name : ChooseName(table.name, {column->name}, "seq", taken),
           &sequence);
  sequence.owner = table.owner;
  sequence.persistence = table.persistence;
  sequence.owned_by_table = table.id;
  sequence.owned_by_column = column->id;
  SQL_RETURN_IF_ERROR(
      ApplySequenceOptions(c, options, column->type_oid, like == nullptr, &sequence));
  SQL_RETURN_IF_ERROR(StoreNewSequence(c, options, &sequence));
  column->sequence = sequence.id;
  return {};
}

SqlStatus ChangeSequence(Context& c, SequenceDescriptor sequence,
                         const parser::SequenceOptions& options, sql::TypeOid type) {
  if (options.name) return {"42601", "invalid sequence option SEQUENCE NAME"};
  SQL_RETURN_IF_ERROR(
      c.Translate(c.store().locks().LockRelation(sequence.id, LockKind::kShareRowExclusive)));
  const SequenceDescriptor old = sequence;
  SQL_RETURN_IF_ERROR(ApplySequenceOptions(c, options, type, false, &sequence));
  const bool restart = options.restart || options.restart_bare;
  const bool same_values = !restart && sequence == old;
  if (options.owned_by) SQL_RETURN_IF_ERROR(SetOwningColumn(c, *options.owned_by, &sequence));
  if (same_values) return c.Put(&sequence);
  catalog::Catalog::SequenceState state{options.restart.value_or(sequence.start), false};
  if (!restart) {
    SQL_ASSIGN_OR_RETURN(state, c.Translate(c.host().catalog()->TakeOverSequence(c.txn(), old)));
    SQL_RETURN_IF_ERROR(CheckWithinBounds("RESTART value", state.last_value, sequence));
  }
  SQL_RETURN_IF_ERROR(c.Translate(c.store().ResetSequence(&sequence, state)));
  return c.Refresh();
}

SqlStatus AlterSequence(Context& c, const parser::AlterSequenceStmt& statement) {
  SQL_ASSIGN_OR_RETURN(const Relation relation,
                       c.OpenRelation(statement.name, statement.if_exists));
  if (!relation) return {};
  if (relation.sequence == nullptr) return WrongKind(relation.name(), ObjectKind::kSequence);
  return ChangeSequence(c, *relation.sequence, statement.options);
}

}  // namespace borealis::ddl
