// Converts values whose types are known only when the code runs. Private to this module.
#pragma once

#include <map>
#include <memory>
#include <span>
#include <tuple>

#include "common/sql/expr.h"
#include "common/sql/user_types.h"
#include "writer-node/planner/plan.h"

namespace borealis::plpgsql {

using sql::Datum;
using sql::SqlResult;
using sql::SqlStatus;

struct Value {
  Datum datum;
  sql::Type type;
};

// Converts as PL/pgSQL does: by an assignment cast if there is one, else through text. A record
// is converted field by field; missing fields are null, and extra ones are dropped.
class Converter {
 public:
  // Returns whether values need no conversion and no check.
  static bool IsSame(const sql::Type& from, const sql::Type& to) {
    return from.oid == to.oid && (to.typmod < 0 || from.typmod == to.typmod) &&
           to.definition == nullptr && to.oid != sql::oid::kRecord;
  }
  SqlStatus Convert(const sql::Type& from, const sql::Type& to, sql::EvalContext& eval,
                    Datum* value) {
    return IsSame(from, to) ? SqlStatus() : ConvertOther(from, to, eval, value);
  }

 private:
  SqlStatus ConvertOther(const sql::Type& from, const sql::Type& to, sql::EvalContext& eval,
                         Datum* value);
  SqlStatus ConvertRecord(const sql::Type& from, const sql::Type& to, sql::EvalContext& eval,
                          Datum* value);

  // Casts of column 0, by the two types and the target's typmod.
  std::map<std::tuple<sql::TypeOid, sql::TypeOid, int32_t>, sql::ExprPtr> casts_;
};

// Returns the type of a value that is held as `declared`: for a record, that which it carries.
sql::Type ActualType(const sql::Type& declared, const Datum& value);
// Returns whether an expression that was bound for one of the types can read a value of the other.
bool SameLayout(const sql::Type& a, const sql::Type& b);
sql::Type RecordTypeOf(std::span<const planner::OutputColumn> columns);

// Fails with 42804 `message` unless the fields have the same types, as a function's result must.
SqlStatus CheckSameFields(const std::vector<sql::RecordField>& given,
                          const std::vector<sql::RecordField>& wanted, std::string_view message);

}  // namespace borealis::plpgsql
