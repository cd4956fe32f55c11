"""Lists the objects that a schedule's setup can create. families.py explains the templates.

The tables t and c, and the view v, have the same columns, so that any statement fits any of them.
Migrations drop the column x, which precedes others, and add the column y."""

import dataclasses

SCHEMA = "main"
SCHEMAS = ("main", "side", "moved")
ROLES = ("schedule_user", "schedule_group", "schedule_new")
CLEAR = f"""DROP SCHEMA IF EXISTS {", ".join(SCHEMAS)} CASCADE; DROP ROLE IF EXISTS {", ".join(ROLES)};
    CREATE SCHEMA {SCHEMA}"""
# Values from here on come from the sequence. They are compared by their order.
SEQUENCE_START = 7_000_000

COLUMNS = "x int DEFAULT 0, a int, b int, ver bigint"
ROWS = "VALUES (1, 11, 1, 10), (2, 12, 2, 20), (3, 13, 3, 30), (4, 14, 4, 40)"
FILL = f"INSERT INTO t (id, x, a, b) {ROWS}"
ACTION = "{CASCADE|CASCADE|SET NULL|RESTRICT|NO ACTION}"


@dataclasses.dataclass(frozen=True)
class Object:
    statements: tuple[str, ...]
    needs: tuple[str, ...] = ()
    targets: tuple[str, ...] = ()  # relations that `@t` can then stand for


def define(*statements: str, needs: str = "", targets: str = "") -> Object:
    return Object(statements, tuple(needs.split()), tuple(targets.split()))


def function(head: str, body: str, declare: str = "") -> str:
    block = f"DECLARE {declare}; BEGIN" if declare else "BEGIN"
    return f"CREATE FUNCTION {head} LANGUAGE plpgsql AS $$ {block} {body}; END $$"


def trigger_function(name: str, body: str) -> str:
    return function(f"{name}() RETURNS trigger", body)


# A schedule has exactly one of these forms of the table t.
LAYOUTS = {
    "plain": define(f"CREATE TABLE t (id int PRIMARY KEY, {COLUMNS})", FILL),
    "constrained": define(
        f"CREATE TABLE t (id int PRIMARY KEY, {COLUMNS})",
        FILL,
        "ALTER TABLE t ADD {UNIQUE (b)|UNIQUE (b) DEFERRABLE INITIALLY DEFERRED|CHECK (a < 9)}",
    ),
    "unique_key": define(f"CREATE TABLE t (id int NOT NULL UNIQUE, {COLUMNS})", FILL),
    "generated": define(
        f"CREATE TABLE t (id int PRIMARY KEY, {COLUMNS}, g int GENERATED ALWAYS AS (a * 2) STORED)",
        FILL,
    ),
    "partitioned": define(
        f"CREATE TABLE t (id int PRIMARY KEY, {COLUMNS}) PARTITION BY RANGE (id)",
        "CREATE TABLE t1 PARTITION OF t FOR VALUES FROM (0) TO (3)",
        "CREATE TABLE t2 PARTITION OF t {FOR VALUES FROM (3) TO (7)|FOR VALUES FROM (3) TO (7)|DEFAULT}",
        FILL,
        targets="t1",
    ),
}

# An object follows those that it needs.
OBJECTS = {
    "sequence": define(f"CREATE SEQUENCE seq START {SEQUENCE_START}"),
    "log": define(
        "CREATE TABLE log (n bigint DEFAULT nextval('seq'), what varchar(9), id int, a int)",
        needs="sequence",
    ),
    "child": define(
        f"CREATE TABLE c (id int PRIMARY KEY, {COLUMNS})",
        "CREATE INDEX c_a ON c (a, id)",
        "INSERT INTO c (id, x, a, b) VALUES (1, 21, 1, 10), (2, 22, 1, 20), (3, 23, 2, 30)",
        targets="c",
    ),
    "foreign_key": define(
        f"ALTER TABLE c ADD CONSTRAINT fk FOREIGN KEY (a) REFERENCES t (id) ON DELETE {ACTION} ON UPDATE {ACTION}"
        "{||| DEFERRABLE INITIALLY DEFERRED}",
        needs="child",
    ),
    "spare": define(
        "CREATE TABLE spare (LIKE t INCLUDING GENERATED)",
        "INSERT INTO spare (id, a, b) VALUES (8, 1, 80)",
    ),
    "index": define("CREATE INDEX i ON t {(a) INCLUDE (b)|(b, a)|((a + b))|(a) WHERE b > 10}"),
    "view": define(
        "CREATE VIEW v AS SELECT id, a, b, ver FROM t{|| WHERE a + 0 < 8 WITH CHECK OPTION}",
        targets="v",
    ),
    "materialized_view": define(
        "CREATE MATERIALIZED VIEW m AS SELECT id, a FROM t", "CREATE UNIQUE INDEX ON m (id)"
    ),
    "stamp_function": define(
        trigger_function(
            "stamp", "NEW.ver = nextval('seq'); RAISE NOTICE 'ran with %', NEW.ver; RETURN NEW"
        ),
        needs="sequence",
    ),
    "stamp": define(
        "CREATE TRIGGER stamp BEFORE {UPDATE|INSERT OR UPDATE} ON t FOR EACH ROW EXECUTE FUNCTION stamp()",
        needs="stamp_function",
    ),
    "audit": define(
        trigger_function(
            "audit",
            "INSERT INTO log (what, id, a) VALUES (TG_OP, coalesce(NEW.id, OLD.id), NEW.a); RETURN coalesce(NEW, OLD)",
        ),
        "CREATE TRIGGER audit {AFTER|AFTER|BEFORE} INSERT OR UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION audit()",
        needs="log",
    ),
    "guard": define(
        trigger_function(
            "guard",
            "RAISE NOTICE 'ran on %', OLD.a; IF OLD.a = {1|2} THEN {RAISE 'refused'|RETURN NULL}; END IF; RETURN coalesce(NEW, OLD)",
        ),
        "CREATE TRIGGER guard BEFORE UPDATE OR DELETE ON t FOR EACH ROW EXECUTE FUNCTION guard()",
    ),
    "counter": define(
        trigger_function(
            "tally", "UPDATE c SET b = b + (SELECT count(*) FROM changed) WHERE id = 1; RETURN NULL"
        ),
        "CREATE TRIGGER tally AFTER {INSERT|UPDATE} ON t REFERENCING NEW TABLE AS changed EXECUTE FUNCTION tally()",
        needs="child",
    ),
    "instead": define(
        trigger_function("instead", "UPDATE t SET a = NEW.a WHERE id = OLD.id; RETURN NEW"),
        "CREATE TRIGGER instead INSTEAD OF UPDATE ON v FOR EACH ROW EXECUTE FUNCTION instead()",
        needs="view",
    ),
    "rowtype": define(
        function(
            "do_rowtype(k int) RETURNS int",
            "SELECT * INTO r FROM t WHERE id = k{| FOR UPDATE}; INSERT INTO log (what, id, a) VALUES ('row', r.id, r.a); RETURN r.b",
            declare="r {t%ROWTYPE|t%ROWTYPE|t|record}",
        ),
        needs="log",
    ),
    "setof": define(
        function("all_rows() RETURNS SETOF t", "RETURN QUERY SELECT * FROM t"),
        "CREATE FUNCTION sql_rows() RETURNS SETOF t LANGUAGE sql {STABLE|VOLATILE} AS 'SELECT * FROM t'",
    ),
    "upsert": define(
        function(
            "do_upsert(k int) RETURNS text",
            "INSERT INTO t (id, a) VALUES (k, 0); RETURN 'inserted'; "
            "EXCEPTION WHEN unique_violation THEN UPDATE t SET a = a + 1 WHERE id = k; RETURN 'updated'",
        )
    ),
    "on_demand": define(
        function(
            "do_put(k int) RETURNS void",
            "INSERT INTO t (id, a) VALUES (k, 0); EXCEPTION WHEN check_violation THEN PERFORM pg_advisory_xact_lock(1); "
            "EXECUTE format('CREATE TABLE IF NOT EXISTS part_%s PARTITION OF t FOR VALUES FROM (%s) TO (%s)', k, k, k + 1); "
            "INSERT INTO t (id, a) VALUES (k, 0) ON CONFLICT DO NOTHING",
        )
    ),
    "procedure": define(
        "CREATE PROCEDURE do_both(k int) LANGUAGE plpgsql AS $$ BEGIN UPDATE t SET a = a + 1 WHERE id = k; "
        "{COMMIT|ROLLBACK}; UPDATE t SET b = b + 1 WHERE id = 1; END $$"
    ),
    "function": define("CREATE FUNCTION f(n int) RETURNS int LANGUAGE sql AS 'SELECT n + 1'"),
    "enum": define("CREATE TYPE mood AS ENUM ('low', 'high')"),
    "domain": define("CREATE DOMAIN small AS int", "ALTER TABLE t ADD d small DEFAULT 1"),
    "composite": define("CREATE TYPE pair AS (l int, r int)"),
    "schema": define("CREATE SCHEMA side"),
    "roles": define(
        "CREATE ROLE schedule_user",
        "CREATE ROLE schedule_group",
        "GRANT USAGE ON SCHEMA main TO schedule_user",
        "GRANT SELECT, UPDATE ON t TO schedule_user",
    ),
    "policy": define(
        "ALTER TABLE t ENABLE ROW LEVEL SECURITY",
        "CREATE POLICY p ON t USING (a + 0 < 4)",
        needs="roles",
    ),
}
# These change what other statements do, so a schedule may have them without naming them.
BACKGROUND = ("foreign_key", "index", "view", "stamp", "audit", "guard", "counter", "instead")
