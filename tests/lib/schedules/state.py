"""Reads the rows and definitions that a schedule leaves behind."""

import re

from . import objects
from .client import Answer, ask
from .script import Schedule
from .stage import Stage

IN_SCHEMAS = f"IN (SELECT oid FROM pg_namespace WHERE nspname IN {objects.SCHEMAS})"
RELATIONS = f"""SELECT oid::regclass, relkind, relispopulated, relowner::regrole, relacl, relrowsecurity,
    pg_get_expr(relpartbound, oid), obj_description(oid, 'pg_class') FROM pg_class WHERE relnamespace {IN_SCHEMAS}"""
# Each query runs only if the schedule's text matches its pattern, since catalogs are slow to read.
DEFINITIONS = {
    "columns": (
        r"ALTER|CREATE|DROP|INTO dup",
        f"""SELECT attrelid::regclass, attnum, attname, format_type(atttypid, atttypmod), attnotnull, attidentity,
                attgenerated, atthasdef FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
            WHERE relnamespace {IN_SCHEMAS} AND relkind NOT IN ('i', 'I', 'S') AND attnum > 0 AND NOT attisdropped""",
    ),
    "defaults": (
        r"DEFAULT|LIKE",
        "SELECT adrelid::regclass, adnum, pg_get_expr(adbin, adrelid) FROM pg_attrdef",
    ),
    # The manual: a foreign key to a partitioned table has no rows for the referenced partitions.
    "constraints": (
        r"ALTER|DROP|CREATE TABLE",
        f"""SELECT conrelid::regclass, conname, convalidated, pg_get_constraintdef(oid) FROM pg_constraint
            WHERE connamespace {IN_SCHEMAS} AND contype <> 't' AND (contype <> 'f' OR conparentid = 0)""",
    ),
    "indexes": (
        r"INDEX|UNIQUE|PRIMARY|PARTITION|DROP",
        f"""SELECT pg_get_indexdef(indexrelid), indisvalid FROM pg_index JOIN pg_class c ON c.oid = indrelid
            WHERE relnamespace {IN_SCHEMAS}""",
    ),
    "inheritance": (
        r"PARTITION|INHERIT",
        "SELECT inhrelid::regclass, inhparent::regclass FROM pg_inherits",
    ),
    "triggers": (
        r"TRIGGER|CASCADE|PARTITION",
        "SELECT pg_get_triggerdef(oid), tgenabled FROM pg_trigger WHERE NOT tgisinternal",
    ),
    "functions": (
        r"FUNCTION|CASCADE",
        f"SELECT proname, prosrc, provolatile, proisstrict, proacl FROM pg_proc WHERE pronamespace {IN_SCHEMAS}",
    ),
    "types": (
        r"TYPE|DOMAIN",
        f"""SELECT typname, typnotnull, typdefault, enumlabel, enumsortorder FROM pg_type t
            LEFT JOIN pg_enum ON enumtypid = t.oid WHERE typnamespace {IN_SCHEMAS} AND typtype IN ('d', 'e')""",
    ),
    "policies": (r"POLICY", "SELECT polrelid::regclass, polname, polcmd FROM pg_policy"),
    "schemas": (
        r"SCHEMA",
        f"SELECT nspname, nspowner::regrole, nspacl FROM pg_namespace WHERE nspname IN {objects.SCHEMAS}",
    ),
    "roles": (
        r"ROLE|GRANT|REVOKE",
        f"""SELECT rolname, rolcreatedb, rolinherit, rolconnlimit, roleid::regrole FROM pg_roles r
            LEFT JOIN pg_auth_members ON member = r.oid WHERE rolname IN {objects.ROLES}""",
    ),
}


def read(stage: Stage, schedule: Schedule) -> dict[str, Answer]:
    """Returns the state by its parts' names. It first ends the connections' temporary objects."""
    text, observer = " ".join(step.sql for step in schedule.steps), stage.observer
    assert observer is not None
    stage.release()
    relations = ask(observer, RELATIONS)
    state = {"relations": relations}
    for name, kind, populated, *_ in relations.rows:
        if kind in "rpvm" and populated == "t":
            state[f"rows of {name}"] = ask(observer, f"SELECT * FROM {name}")
    for name, (pattern, query) in DEFINITIONS.items():
        if re.search(pattern, text):
            state[name] = ask(observer, query)
    return state
