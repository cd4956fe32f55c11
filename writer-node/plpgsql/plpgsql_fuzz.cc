// The parser of PL/pgSQL: any text gives a program or an error, and a program's numbers are in
// range.
#include "common/base/check.h"
#include "common/testing/fuzz/fuzz.h"
#include "writer-node/plpgsql/parse.h"

namespace borealis::testing {

void FuzzOne(ByteView input) {
  if (input.empty()) return;
  const auto shape = static_cast<uint8_t>(input[0]);
  constexpr sql::TypeOid kResults[] = {sql::oid::kInt4, sql::oid::kVoid, sql::oid::kTrigger,
                                       sql::oid::kAnyElement};
  catalog::RoutineDescriptor routine;
  routine.name = "f";
  routine.result = kResults[shape % 4];
  routine.returns_set = (shape & 4) != 0;
  routine.parameters = {
      {"a", sql::oid::kInt4},
      {"b", sql::oid::kText,
       (shape & 8) != 0 ? catalog::ParameterMode::kOut : catalog::ParameterMode::kIn}};
  routine.language = (shape & 16) != 0 ? catalog::kSqlLanguageOid : catalog::kPlpgsqlLanguageOid;
  routine.standard_body = (shape & 32) != 0;
  routine.source = input.substr(1);
  const auto program = plpgsql::ParseRoutine(routine);
  if (!program.ok()) {
    BOREALIS_CHECK(program.sqlstate().size() == 5 && !program.sqlstate().starts_with("XX"));
    return;
  }
  const plpgsql::Program& parsed = **program;
  for (size_t i = 0; i < parsed.names.size(); ++i) {
    BOREALIS_CHECK(parsed.names[i].previous < static_cast<int>(i));
    BOREALIS_CHECK(parsed.names[i].variable < static_cast<int>(parsed.variables.size()));
  }
  for (size_t i = 0; i < parsed.variables.size(); ++i)
    BOREALIS_CHECK(parsed.variables[i].type_of < static_cast<int>(i));
}

std::vector<Bytes> FuzzSeeds() {
  return {
      FuzzInput(
          0,
          "#variable_conflict use_column\n<<o>> declare x constant int not null := 1; y x%type; r "
          "t%rowtype; z alias for $1; "
          "c no scroll cursor (p int) for select p; begin r.f[1:2].g := o.x; open c(p := 1); fetch "
          "last from c into y; "
          "move forward all in c; close c; for q in c(1) loop exit o; end loop; return y; end o"),
      FuzzInput(1,
                "begin if a > 1 then raise notice 'a %', a using hint = b; elsif true then null; "
                "else assert a = 1, 'x'; end if; "
                "case a when 1, 2 then commit and chain; else perform 1; end case; exception when "
                "sqlstate '22012' or others then "
                "get stacked diagnostics b = message_text; raise; end"),
      FuzzInput(4,
                "begin for i in reverse 3..1 by 2 loop continue when i = 1; return next i; end "
                "loop; foreach a slice 1 in array b loop "
                "end loop; while true loop select 1 into strict a; execute $x$q$x$ into b using a; "
                "end loop; "
                "for a, b in execute 'q' loop end loop; return query select 1; end"),
      FuzzInput(2,
                "begin new.\"a b\" = tg_argv[0]; /* c */ insert into t values (old.*) returning 1 "
                "into a; return new; end;"),
      FuzzInput(48, "BEGIN ATOMIC SELECT a; RETURN $2; END")};
}

}  // namespace borealis::testing
