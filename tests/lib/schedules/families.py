r"""Lists the families of statements from which schedules are drawn. A new SQL feature is one entry.

In a template, `{a|b|}` stands for one of the alternatives, and these words for drawn values:

    @t      the table t, or now and then another relation with its columns
    @table  the same, but never a view
    @k      the key of a row that exists at first; most often the same one
    @new    a key that is mostly free
    @v      a small number

Numbers become parameters if the statement is sent by the extended protocol. A template may end
with `\copy`, `\portal` or `\resume`, as in script.py.

The outcome must not depend on PostgreSQL's heap order. So a statement that locks several rows has
a range of `id` as its only condition that an index can serve (`a + 0` hides a column from indexes).
No statement that may have waited goes on to a NOWAIT lock: PostgreSQL releases locks one by one.
A function that writes or locks has a name that begins with `do_`."""

import dataclasses
import enum


class Place(enum.Enum):
    ANYWHERE = enum.auto()
    BLOCK = enum.auto()  # only inside a transaction block
    ALONE = enum.auto()  # only outside one


@dataclasses.dataclass(frozen=True)
class Family:
    templates: tuple[str, ...]  # consecutive statements of one connection
    needs: tuple[str, ...]  # names in objects.OBJECTS, and at most one in objects.LAYOUTS
    place: Place
    weight: float
    replicable: bool  # whether a logical subscriber of t and c can follow it


def family(
    *templates: str,
    needs: str = "",
    place: Place = Place.ANYWHERE,
    weight: float = 1,
    replicable: bool = True,
) -> Family:
    return Family(templates, tuple(needs.split()), place, weight, replicable)


def migration(
    *templates: str, needs: str = "", place: Place = Place.ANYWHERE, weight: float = 1
) -> Family:
    """Returns a family that changes the columns or rows of t or c in a way that is not published."""
    return family(*templates, needs=needs, place=place, weight=weight, replicable=False)


ROWS = "{id = @k|id = @k|id = @k|id = @k AND a + 0 < 4|id BETWEEN 1 AND @k|id BETWEEN @k AND 9 AND a + 0 > 1}"
RETURNING = "{|| RETURNING *| RETURNING id, a, ver}"
ROW_LOCK = "FOR {UPDATE|UPDATE|NO KEY UPDATE|SHARE|KEY SHARE}"
TABLE_MODE = "{ACCESS SHARE|ROW SHARE|ROW EXCLUSIVE|SHARE UPDATE EXCLUSIVE|SHARE|SHARE ROW EXCLUSIVE|EXCLUSIVE|ACCESS EXCLUSIVE}"
SOURCE = "{SELECT * FROM @t|SELECT * FROM @t|SELECT id, b FROM @t WHERE a > 1}"

ROW_CHANGES = {
    "update": family(
        f"UPDATE @t SET {{a = a + 1|a = @v|b = b + a|b = 10 * @v}} WHERE {ROWS}{RETURNING}",
        weight=8,
    ),
    "update key": family(f"UPDATE @t SET id = @new WHERE id = @k{RETURNING}", weight=2),
    "update from": family(
        "UPDATE t SET b = t.b + c.b FROM c WHERE t.id = @k AND c.id = 1", needs="child"
    ),
    "update from subquery": family(
        "UPDATE @t SET a = (SELECT max(a) + 1 FROM t) WHERE id = @k RETURNING a"
    ),
    "update version": family(
        "UPDATE @t SET ver = nextval('seq') WHERE id = @k RETURNING ver", needs="sequence"
    ),
    "insert": family(
        f"INSERT INTO @t (id, a, b) VALUES (@new, @v, {{50|60|NULL}}){{||, (@new, @v, 70)}}{RETURNING}",
        weight=4,
    ),
    "insert select": family(
        "INSERT INTO @t (id, a) SELECT id + 4, a FROM t WHERE id BETWEEN 1 AND @k ORDER BY 1"
    ),
    "delete by ctid": family(
        "DELETE FROM t WHERE id = @k AND ctid {IS NOT NULL|> '(0,0)'} RETURNING id, xmin IS NULL", weight=0.5
    ),
    "update by xmin": family(
        "UPDATE t SET a = a + 1 WHERE id = @k AND NOT xmin = '1'", weight=0.5
    ),
    "delete": family(f"DELETE FROM @t WHERE {ROWS}{RETURNING}", weight=3),
    "on conflict": family(
        "INSERT INTO @table AS o (id, a) VALUES ({@k|@new}, @v) ON CONFLICT "
        f"{{DO NOTHING|(id) DO UPDATE SET a = o.a + excluded.a{{| WHERE o.a < 3}}}}{RETURNING}",
        weight=3,
    ),
    "merge": family(
        "MERGE INTO @table o USING (SELECT {@k|@new}::int AS id) s ON o.id = s.id {|WHEN MATCHED AND o.a > 2 THEN DELETE }"
        "WHEN MATCHED THEN UPDATE SET a = o.a + 1 WHEN NOT MATCHED THEN {INSERT (id, a) VALUES (s.id, 1)|DO NOTHING}",
        weight=2,
    ),
    "writing CTE": family(
        "WITH w AS ({DELETE FROM @t|UPDATE @t SET a = a + 1} WHERE id = @k RETURNING id, a) "
        "INSERT INTO log (what, id, a) SELECT 'with', id, a FROM w",
        needs="log",
    ),
    "copy in": family(
        r"COPY @table (id, a) FROM STDIN (FORMAT csv) \copy @new,@v{| 9,1}", weight=2
    ),
    "child rows": family(
        "{INSERT INTO c (id, a) VALUES (@new, {@k|@new})|UPDATE c SET a = @k WHERE id = @k|DELETE FROM t WHERE id = @k}",
        needs="foreign_key",
        weight=3,
    ),
    # Beyond 10,000 rows a transaction's row locks are kept differently. This is slow, hence rare.
    "import": family(
        "INSERT INTO t (id, a) SELECT g, 1 FROM generate_series(100, 10200) g",
        needs="plain",
        weight=0.05,
    ),
    "set constraints": family(
        "SET CONSTRAINTS ALL {IMMEDIATE|DEFERRED}", needs="foreign_key", place=Place.BLOCK
    ),
}

READS_AND_LOCKS = {
    "select": family(
        "SELECT {*|*|id, a} FROM @t{| WHERE id = @k| WHERE a = @v| WHERE b > @v} ORDER BY id",
        weight=4,
    ),
    "sample": family("SELECT count(DISTINCT (tableoid, ctid)) FROM t TABLESAMPLE BERNOULLI (100)", weight=0.5),
    "aggregate": family("SELECT count(*), sum(a), max(b) FROM @t"),
    "whole row": family("SELECT {to_json(r)|r::text|(r).*} FROM @t r WHERE id = @k"),
    "join": family("SELECT * FROM t {|LEFT }JOIN c ON c.a = t.id", needs="child"),
    "copy out": family("COPY {t (id, a)|(SELECT * FROM @t)} TO STDOUT", needs="plain"),
    "row lock": family(
        f"SELECT * FROM @t WHERE {ROWS} {ROW_LOCK}{{||| NOWAIT| SKIP LOCKED}}", weight=5
    ),
    "queue": family("SELECT id FROM t WHERE id > 0 ORDER BY id LIMIT 1 FOR UPDATE{| SKIP LOCKED}"),
    "table lock": family(
        f"LOCK @t IN {TABLE_MODE} MODE{{||| NOWAIT}}", place=Place.BLOCK, weight=2
    ),
    "transaction advisory lock": family("SELECT pg_{|try_}advisory_xact_lock{||_shared}({1|1|2})"),
    "session advisory lock": family(
        "SELECT pg_{|try_}advisory_lock({1|2})", "SELECT pg_advisory_unlock({1|1|2})"
    ),
    "claim": family(
        "UPDATE t SET a = a + 1 WHERE id = @k RETURNING pg_try_advisory_lock(3)",
        "SELECT pg_advisory_unlock(3), pg_advisory_unlock(3)",
    ),
    "cursor": family(
        "DECLARE cur CURSOR FOR SELECT * FROM @t ORDER BY id",
        "FETCH {1|2} cur",
        "{FETCH ALL|MOVE 1} cur",
        "CLOSE cur",
        place=Place.BLOCK,
    ),
    "locking cursor": family(
        "DECLARE own CURSOR FOR SELECT * FROM t WHERE id = @k FOR UPDATE",
        "FETCH own",
        "{UPDATE t SET a = a + 1|DELETE FROM t} WHERE CURRENT OF own",
        "CLOSE own",
        needs="plain",
        place=Place.BLOCK,
    ),
    "held cursor": family(
        "DECLARE held CURSOR WITH HOLD FOR SELECT * FROM @t ORDER BY id",
        "FETCH 2 held",
        "CLOSE held",
    ),
    "portal": family(r"SELECT * FROM @t ORDER BY id \portal", r"\resume", place=Place.BLOCK),
    "prepare": family(
        "PREPARE q (int) AS {SELECT * FROM @t|UPDATE @t SET a = a + 1} WHERE id = $1",
        "EXECUTE q (@k)",
        "EXECUTE q (@k)",
        "DEALLOCATE q",
    ),
    "custom plan": family(
        "SET plan_cache_mode = {auto|force_custom_plan|force_generic_plan}",
        "PREPARE ranged (int) AS {SELECT * FROM @t|UPDATE @t SET a = a + 1} WHERE id BETWEEN 1 AND $1",
        "EXECUTE ranged (@k)",
        "EXECUTE ranged (@k)",
        "DEALLOCATE ranged",
    ),
    # The switches for scans are left alone: they fix the order in which PostgreSQL locks rows.
    "planner switch": family(
        "SET {enable_hashagg|enable_incremental_sort|enable_material|enable_memoize|enable_sort} = off",
        "SELECT a, count(*) FROM @t GROUP BY a ORDER BY a",
    ),
    "nextval": family("SELECT nextval('seq')", needs="sequence"),
    "error": family("SELECT 1 / (a - a) FROM t WHERE id = @k"),
}

CODE = {
    "rowtype": family("SELECT do_rowtype(@k)", needs="rowtype", weight=2),
    "setof": family(
        "SELECT {*|id, b} FROM {all_rows|sql_rows}() ORDER BY id", needs="setof", weight=2
    ),
    "exception": family("SELECT do_upsert({@k|@new})", needs="upsert", weight=2),
    "partition on demand": migration("SELECT do_put({7|8})", needs="partitioned on_demand"),
    "procedure": family("CALL do_both(@k)", needs="procedure", place=Place.ALONE),
    "loop": family(
        "DO $$ DECLARE r record; BEGIN FOR r IN SELECT * FROM t WHERE id <= @k ORDER BY id LOOP "
        "UPDATE t SET b = r.b + 1 WHERE id = r.id; END LOOP; END $$"
    ),
    "caught lock": family(
        "DO $$ BEGIN {UPDATE t SET a = a + 1 WHERE id = @k; RAISE 'undo'|LOCK t NOWAIT}; "
        "EXCEPTION WHEN raise_exception OR lock_not_available THEN RAISE NOTICE 'ran into %', SQLSTATE; END $$"
    ),
    "call function": family(
        "{SELECT f(@v)|UPDATE t SET a = f(a) WHERE id = @k RETURNING a}", needs="function"
    ),
    "as role": family(
        "SET LOCAL ROLE schedule_user",
        "{SELECT * FROM t|UPDATE t SET b = b + 1 WHERE id = @k}",
        "RESET ROLE",
        needs="policy",
        place=Place.BLOCK,
    ),
}

TABLE_CHANGES = {
    "add column": migration(
        "ALTER TABLE @table ADD {|IF NOT EXISTS }y {int|int DEFAULT 3|int NOT NULL DEFAULT 3|text DEFAULT 'y'|int GENERATED ALWAYS AS (id + 1) STORED}",
        weight=4,
    ),
    "drop column": migration(
        "ALTER TABLE @table DROP {x|x|IF EXISTS x|IF EXISTS y|b CASCADE}", weight=4
    ),
    "column type": migration(
        "ALTER TABLE @table ALTER {x TYPE bigint|x TYPE text|b TYPE numeric|x TYPE int USING 5}",
        weight=2,
    ),
    "rename column": migration("ALTER TABLE @table RENAME {x TO y|y TO x|b TO y}"),
    "column default": family("ALTER TABLE @table ALTER {x|b} {SET DEFAULT @v|DROP DEFAULT}"),
    "not null": family("ALTER TABLE @table ALTER {a|b} {SET|SET|DROP} NOT NULL"),
    "check": family(
        "ALTER TABLE @table ADD CONSTRAINT ck CHECK (a < {5|6}){| NOT VALID}",
        "ALTER TABLE t {VALIDATE|DROP} CONSTRAINT ck",
    ),
    "unique": family(
        "ALTER TABLE @table {ADD CONSTRAINT uq UNIQUE ({a|id, b})|DROP CONSTRAINT IF EXISTS uq}"
    ),
    "primary key": migration(
        "ALTER TABLE t DROP CONSTRAINT t_pkey CASCADE, ADD PRIMARY KEY (id{|, a})"
    ),
    "add foreign key": family(
        "ALTER TABLE c ADD CONSTRAINT fk2 FOREIGN KEY (a) REFERENCES t (id){| NOT VALID}",
        "ALTER TABLE c {VALIDATE|DROP} CONSTRAINT fk2",
        needs="child",
    ),
    "truncate": migration("TRUNCATE @table{| CASCADE}"),
    "truncate published": family("TRUNCATE t CASCADE"),
    "rename table": migration(
        "ALTER TABLE t RENAME TO old", "ALTER TABLE {old|spare} RENAME TO t", needs="spare"
    ),
    "replace table": migration(
        "DROP TABLE t CASCADE",
        "CREATE TABLE t (id int PRIMARY KEY, ver bigint, b int, a int, x int)",
        place=Place.BLOCK,
    ),
    "create table as": family(
        f"CREATE {{|||TEMP }}TABLE {{|IF NOT EXISTS }}dup AS {SOURCE}",
        "{TABLE dup|DROP TABLE dup}",
        weight=4,
    ),
    "select into": family("SELECT * INTO dup FROM @t"),
    "create table": family(
        "CREATE TABLE {|IF NOT EXISTS }dup ({LIKE t|LIKE t INCLUDING ALL|id int REFERENCES t (id)})"
    ),
    "inherit": migration(
        "{CREATE TABLE heir () INHERITS (t)|ALTER TABLE spare {|NO }INHERIT t}", needs="plain spare"
    ),
    "create partition": family(
        "CREATE TABLE {|IF NOT EXISTS }t3 PARTITION OF t FOR VALUES FROM (7) TO (9)",
        needs="partitioned",
    ),
    "attach": migration(
        "ALTER TABLE t ATTACH PARTITION spare FOR VALUES FROM (7) TO (9)", needs="partitioned spare"
    ),
    "detach": migration("{ALTER TABLE t DETACH PARTITION|DROP TABLE} {t1|t2}", needs="partitioned"),
    "detach concurrently": migration(
        "ALTER TABLE t DETACH PARTITION t1 CONCURRENTLY", needs="partitioned", place=Place.ALONE
    ),
    "create index": family(
        "CREATE {||UNIQUE }INDEX {|IF NOT EXISTS }j ON @table {(a)|(b)|(x)|(a) WHERE b > 10}",
        weight=2,
    ),
    "change index": family(
        "{DROP INDEX i|REINDEX INDEX i|REINDEX TABLE t|ALTER INDEX i RENAME TO j}", needs="index"
    ),
    "index concurrently": family(
        "{CREATE {|UNIQUE }INDEX CONCURRENTLY j ON t (a) INCLUDE (b)|DROP INDEX CONCURRENTLY i|REINDEX INDEX CONCURRENTLY i}",
        needs="index",
        place=Place.ALONE,
    ),
    "column option": family("ALTER TABLE @table ALTER a {SET (n_distinct = 2)|RESET (n_distinct)}", weight=0.5),
    "comment": family("COMMENT ON TABLE @table IS '@v'"),
    "analyze": family("ANALYZE @table"),
}

OTHER_DEFINITIONS = {
    "create view": family(
        f"CREATE {{|OR REPLACE }}VIEW w AS {SOURCE}", "{TABLE w|DROP VIEW w}", weight=3
    ),
    "change view": family(
        "{CREATE OR REPLACE VIEW v AS SELECT id, a, b, ver FROM t WHERE id <> @k|DROP VIEW v|ALTER VIEW v RENAME b TO y}",
        needs="view",
    ),
    "create materialized view": family(f"CREATE MATERIALIZED VIEW n AS {SOURCE}", weight=2),
    "refresh": family(
        "{REFRESH MATERIALIZED VIEW {|CONCURRENTLY }m|TABLE m}", needs="materialized_view", weight=2
    ),
    "create trigger": family(
        "CREATE {|OR REPLACE }TRIGGER late BEFORE UPDATE ON @table FOR EACH ROW EXECUTE FUNCTION stamp()",
        needs="stamp_function",
    ),
    "change trigger": family(
        "{DROP TRIGGER stamp ON t|ALTER TABLE t {DISABLE|ENABLE} TRIGGER stamp}", needs="stamp"
    ),
    "change function": family(
        "{CREATE OR REPLACE FUNCTION f(n int) RETURNS int LANGUAGE sql AS 'SELECT n + @v'|ALTER FUNCTION f STRICT|DROP FUNCTION f|SELECT f(1)}",
        needs="function",
    ),
    "change sequence": family(
        "ALTER SEQUENCE seq {INCREMENT @v|MAXVALUE 7999999}", needs="sequence"
    ),
    "change enum": family(
        "{ALTER TYPE mood ADD VALUE IF NOT EXISTS 'v@v'|ALTER TYPE mood RENAME VALUE 'low' TO 'v0'|SELECT 'low'::mood|DROP TYPE mood}",
        needs="enum",
    ),
    "change domain": migration(
        "{ALTER DOMAIN small {ADD CHECK (VALUE < 3)|SET NOT NULL|SET DEFAULT 2}|UPDATE t SET d = @v WHERE id = @k}",
        needs="domain",
    ),
    "change composite": family(
        "{ALTER TYPE pair {ADD ATTRIBUTE z int|DROP ATTRIBUTE l}|SELECT (NULL::pair).*}",
        needs="composite",
    ),
    "change schema": family(
        "{ALTER SCHEMA side RENAME TO moved|DROP SCHEMA side CASCADE|CREATE TABLE side.s (id int)|CREATE SCHEMA IF NOT EXISTS moved}",
        needs="schema",
    ),
    "move table": migration(
        "ALTER TABLE t SET SCHEMA side", "ALTER TABLE side.t SET SCHEMA main", needs="schema"
    ),
    "change role": family(
        "{ALTER ROLE schedule_user {CREATEDB|CONNECTION LIMIT @v}|GRANT schedule_group TO schedule_user|CREATE ROLE schedule_new|DROP ROLE schedule_group}",
        needs="roles",
    ),
    "grant": family(
        "{GRANT INSERT ON t TO|REVOKE UPDATE ON t FROM|ALTER TABLE t OWNER TO} schedule_user",
        needs="roles",
    ),
    "change policy": family(
        "{ALTER POLICY p ON t USING (a + 0 > @v)|DROP POLICY p ON t}", needs="policy"
    ),
}

# The free mode mixes these in. Without them most DDL would succeed only once in a round.
RESTORING = (
    "ALTER TABLE t ADD IF NOT EXISTS {x|b} int DEFAULT 3",
    "ALTER TABLE t DROP IF EXISTS y",
    "ALTER TABLE IF EXISTS {old RENAME TO t|side.t SET SCHEMA main}",
    "DROP {TABLE IF EXISTS dup|VIEW IF EXISTS w|MATERIALIZED VIEW IF EXISTS n|INDEX IF EXISTS j}",
    "DELETE FROM t WHERE id > 4",
    "INSERT INTO t (id, a) VALUES (@k, @v)",
)

# A schedule draws from each group this many families at least and at most.
GROUPS = (
    (ROW_CHANGES, 2, 3),
    (READS_AND_LOCKS, 1, 2),
    (CODE, 0, 1),
    (TABLE_CHANGES, 0, 3),
    (OTHER_DEFINITIONS, 0, 1),
)
