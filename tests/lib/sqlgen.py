"""Generates random, well-typed SQL whose answers do not depend on the plan.

An expression of type T is a template from EXPRESSIONS[T] in which each {U} is replaced by an
expression of type U, until the depth runs out and a column or literal is taken.
"""

import random
import re

LITERALS = {
    "int": "0; 1; -1; 2; 3; 7; -12; 100; 32767; 2147483647",
    "bigint": "0; 1; -5; 4294967296; 9223372036854775807",
    "numeric": "0; 1.50; -0.001; 2.5; 12345.678; 1e12; 0.3333; NaN",
    "float8": "0; 0.5; -2.5; 1024; 0.1; 1e100; Infinity; NaN",
    "bool": "true; false",
    "text": "; a; ab; Abc; a b ; %a_; Zürich; ßΣ; 12; x,y,z; it's; aXbXc",
    "date": "2000-01-01; 2024-02-29; 1999-12-31; 2021-03-28; 0044-03-15 BC; infinity",
    "timestamp": "2024-03-31 02:30; 2000-01-01; 2021-10-31 02:30:00.5; 1969-12-31 23:59:59.999999",
    "timestamptz": "2024-03-31 00:59:59+00; 2024-11-03 01:30 America/New_York; 1900-01-01 12:00+05:30",
    "time": "00:00; 12:34:56.789; 24:00",
    "interval": "0; 1 day; -1 mon 3 days; 1 year 02:03:04.5; 36 hours; P1W; 90 min ago",
    "uuid": "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11; 00000000-0000-0000-0000-000000000001",
    "jsonb": '{}; []; null; 1.50; "a"; [1, "a", [2]]; {"a": 1, "ab": {"a": [true, null]}}; {"b": "x", "a": 2}',
    "int[]": "{}; {1}; {1,2,3}; {3,NULL,1}; {{1,2},{3,4}}; [0:1]={7,7}",
    "text[]": '{}; {a}; {a,ab}; {"a b",NULL,""}; {ab,a,0}',
    "inet": "10.0.0.1; 10.0.0.0/8; 192.168.1.5/24; ::1; 2001:db8::/32",
    "bytea": "; abc; \\x00ff",
}
LITERALS = {kind: text.split("; ") for kind, text in LITERALS.items()}
TYPES = list(LITERALS)
# {U} and {V} each stand for one randomly chosen type. {[a|b]} is one of the words.
ANY_TYPE = """
CASE WHEN {bool} THEN {T} ELSE {T} END
COALESCE({T}, {T})
NULLIF({T}, {T})
{[GREATEST|LEAST]}({T}, {T})
CAST(CAST({T} AS text) AS {name})
"""
EXPRESSIONS = {
    "int": """
{int} {[+|-|*|/|%|&|#]} {int}
{[abs|-|~]}({int})
gcd({int}, {int})
{[length|octet_length|ascii]}({text})
strpos({text}, {text})
CAST({numeric} AS int)
CAST({float8} AS int)
CAST({bool} AS int)
{date} - {date}
cardinality({int[]})
array_length({text[]}, 1)
({int[]})[{int}]
jsonb_array_length({jsonb})
masklen({inet})
regexp_count({text}, '[a-c]')
scale({numeric})""",
    "bigint": """
{bigint} {[+|-|*|/|%]} {int}
{bigint} {[>>|<<]} 3
CAST({numeric} AS bigint)""",
    "numeric": """
{numeric} {[+|-|*|/|%]} {numeric}
{numeric} * {int}
{[abs|ceil|floor|sign|sqrt|trim_scale|ln]}({numeric})
{[round|trunc]}({numeric}, {[0|2|-1]})
CAST({numeric} AS numeric(8, 2))
CAST({bigint} AS numeric)
extract({[year|week|doy|isodow|century|epoch]} FROM {date})
extract({[hour|second|epoch|timezone|quarter]} FROM {timestamptz})
extract({[day|epoch|month|milliseconds]} FROM {interval})""",
    "float8": """
{float8} {[+|-|*|/]} {float8}
{[abs|ceil|round|sqrt|sign|trunc]}({float8})
CAST({numeric} AS float8)
date_part('{[minute|epoch|dow]}', {timestamp})""",
    "bool": """
{U} {[=|<>|<|<=|>|>=]} {U}
{U} {[=|<>|<|<=|>|>=]} {U}
{int} {[=|<|>=]} {bigint}
{date} {[=|<]} {timestamptz}
{U} IS {[|NOT ]}DISTINCT FROM {U}
{U} IS {[|NOT ]}NULL
{U} {[|NOT ]}IN ({U}, {U})
{U} BETWEEN {U} AND {U}
({U}, {int}) {[=|<|>=]} ({U}, {int})
{bool} {[AND|OR]} {bool}
NOT {bool}
{bool} IS {[TRUE|NOT FALSE|UNKNOWN]}
{text} {[LIKE|ILIKE|NOT LIKE]} {text}
{text} {[~|~*|!~]} '{[^a|b$|(a)b*|[[:upper:]]+|x.*z]}'
{int} {[= ANY|<> ALL|< ANY]} ({int[]})
{int[]} {[@>|<@|&&]} {int[]}
{jsonb} {[@>|<@]} {jsonb}
{jsonb} ? {text}
{jsonb} @? '{[$.a|$[*] ? (@ > 0)|$.**.a]}'
{inet} {[<<|>>=|&&]} {inet}""",
    "text": """
{text} || {text}
CAST({U} AS text)
CAST({text} AS varchar(2))::text
{[upper|lower|initcap|reverse|btrim|md5|quote_ident|quote_literal]}({text})
{[left|right]}({text}, {int})
substr({text}, {int}, {[0|1|3]})
{[lpad|rpad]}({text}, {[0|2|6]}, {text})
{[replace|translate]}({text}, {text}, {text})
split_part({text}, {text}, {[1|2|-1]})
concat_ws('-', {U}, {text})
format('%s %L %I', {U}, {text}, {text})
regexp_replace({text}, '{[(a)(b?)|[A-Z]|.$]}', '<\\&>', '{[g|i]}')
array_to_string({text[]}, {text}, '*')
{jsonb} ->> {text}
{jsonb} #>> {text[]}
jsonb_typeof({jsonb})
encode({bytea}, '{[hex|base64|escape]}')
to_char({timestamptz}, '{[YYYY-MM-DD HH24:MI TZ|FMDay, DDth Mon|IYYY IW OF]}')
to_char({numeric}, '{[999D99|FM0999.9|S9G999]}')
host({inet})""",
    "date": """
{date} {[+|-]} {int}
CAST({timestamptz} AS date)""",
    "timestamp": """
{timestamp} {[+|-]} {interval}
{date} + {time}
{timestamptz} AT TIME ZONE '{[UTC|Asia/Kathmandu|PST|America/Sao_Paulo]}'
date_trunc('{[week|month|hour|decade]}', {timestamp})""",
    "timestamptz": """
{timestamptz} {[+|-]} {interval}
CAST({timestamp} AS timestamptz)
{timestamp} AT TIME ZONE '{[Europe/London|Australia/Lord_Howe|UTC+3]}'
date_trunc('{[day|year]}', {timestamptz})""",
    "time": """
{time} + {interval}
CAST({timestamptz} AS time(0))::time""",
    "interval": """
{interval} {[+|-]} {interval}
{interval} {[*|/]} {[2|0.5|-3|7]}
{timestamptz} - {timestamptz}
age({timestamp}, {timestamp})
{[justify_days|justify_hours|justify_interval]}({interval})""",
    "uuid": "CAST(md5({text}) AS uuid)",
    "jsonb": """
to_jsonb({U})
{jsonb} {[->|-]} {text}
{jsonb} {[->|-]} {int}
{jsonb} || {jsonb}
jsonb_build_object('k', {U}, 'a', {jsonb})
jsonb_set({jsonb}, {text[]}, {jsonb})
jsonb_strip_nulls({jsonb})
to_jsonb(ROW({int}, {U}))""",
    "int[]": """
ARRAY[{int}, {int}]
{int[]} || {int[]}
{[array_append|array_remove]}({int[]}, {int})
({int[]})[{[1:2|2:|:1]}]""",
    "text[]": """
string_to_array({text}, {text})
regexp_split_to_array({text}, '[X,]')
regexp_match({text}, '(a|ab)(c|bc)?')
array_prepend({text}, {text[]})""",
    "inet": "{[network|broadcast]}({inet})::inet\n{inet} + {int}",
    "bytea": "{bytea} || {bytea}\nconvert_to({text}, 'UTF8')\nsha256({bytea})",
}
EXPRESSIONS = {kind: text.strip().split("\n") for kind, text in EXPRESSIONS.items()}
# Where equal values can look different (1.0 and 1.00), which one a group shows depends on the plan.
KEYS = ["int", "bigint", "bool", "text", "date", "timestamptz", "uuid", "int[]", "inet", "bytea"]
FRAME = """{[|ROWS 1 PRECEDING|ROWS BETWEEN 1 FOLLOWING AND 3 FOLLOWING|ROWS BETWEEN 2 PRECEDING AND \
UNBOUNDED FOLLOWING EXCLUDE CURRENT ROW]}"""
# {a:T} is an expression over table a, and {a.T} its column of that type. K is a type from KEYS.
QUERIES = f"""
SELECT {{:U}}
SELECT {{:V}}, {{:U}}
SELECT id, {{a:U}} FROM a
SELECT id, {{a:U}} FROM a
SELECT id FROM a WHERE {{a:bool}}
SELECT id FROM b WHERE {{b.U}} {{[=|<|>=]}} {{:U}} {{[AND|OR]}} {{b.int}} {{[=|>|<=]}} {{:bigint}}
SELECT id FROM b ORDER BY {{b.U}} {{[|DESC|NULLS FIRST]}}, id LIMIT {{[3|9]}} OFFSET {{[0|2]}}
SELECT a.id, b.id FROM a {{[|LEFT|RIGHT|FULL]}} JOIN b ON {{a.U}} = {{b.U}} AND {{b:bool}}
SELECT a.id, b.id FROM a {{[|LEFT]}} JOIN b ON {{a.U}} <= {{b.U}} WHERE {{b:bool}}
SELECT id FROM a WHERE {{[|NOT]}} EXISTS (SELECT FROM b WHERE {{b.U}} = {{a.U}} AND {{b:bool}})
SELECT id FROM a WHERE {{a.U}} {{[IN|NOT IN|> ALL|<= ANY]}} (SELECT {{b.U}} FROM b WHERE {{b:bool}})
SELECT id, (SELECT count(*) FROM b WHERE {{b.U}} < {{a.U}}) FROM a
SELECT a.id, s.* FROM a, LATERAL (SELECT id FROM b WHERE {{b.K}} > {{a.K}} ORDER BY id LIMIT 2) s
SELECT {{a:K}}, count(*), sum({{a:int}}), avg({{a.bigint}}), bool_or({{a:bool}}) FROM a GROUP BY 1
SELECT count(DISTINCT {{a:U}}), array_agg({{a.V}}::text ORDER BY id) FILTER (WHERE {{a:bool}}) FROM a
SELECT min({{a:text}}), max({{a:timestamptz}}), sum({{a:numeric}}), jsonb_agg({{a:U}} ORDER BY id) FROM a
SELECT x, y, count(*), grouping(x, y) FROM (SELECT {{a.K}} x, {{a:bool}} y FROM a) s GROUP BY {{[ROLLUP|CUBE]}} (x, y)
SELECT percentile_disc(0.4) WITHIN GROUP (ORDER BY {{a.K}}), mode() WITHIN GROUP (ORDER BY {{a.int}}) FROM a
SELECT id, {{[rank|dense_rank|cume_dist]}}() OVER (PARTITION BY {{a.bool}} ORDER BY {{a.U}}) FROM a
SELECT id, {{[sum|min|count|avg|first_value|lag]}}({{a.int}}) OVER (ORDER BY {{a.U}}, id {FRAME}) FROM a
SELECT id, count(*) OVER (ORDER BY {{a.int}} {{[RANGE|GROUPS]}} BETWEEN 2 PRECEDING AND 1 FOLLOWING) FROM a
SELECT {{a:K}} FROM a {{[UNION|INTERSECT|EXCEPT]}} {{[|ALL]}} SELECT {{b.K}} FROM b
SELECT DISTINCT ON ({{a.K}}) id FROM a ORDER BY {{a.K}}, id DESC
WITH w AS {{[|MATERIALIZED]}} (SELECT id, {{a:U}} AS v FROM a) SELECT x.id, y.id FROM w x JOIN w y USING (v)
WITH RECURSIVE r (n, v) AS (SELECT 1, {{:int}} UNION SELECT n + 1, v / 2 FROM r WHERE n < 4) TABLE r
SELECT id, e FROM a, unnest({{a:int[]}}) WITH ORDINALITY AS u (e, n) WHERE n < 3
UPDATE b SET {{.V}} = {{b:V}} WHERE {{b.U}} >= {{:U}} RETURNING id, {{b.V}}
DELETE FROM b USING a WHERE a.id = b.id AND {{a:bool}} RETURNING b.id
INSERT INTO b (id, {{.V}}) SELECT id * 3, {{a:V}} FROM a ON CONFLICT (id) DO UPDATE SET {{.V}} = excluded.{{.V}} RETURNING id, {{.V}}
MERGE INTO b USING a ON b.id = a.id * 2 WHEN MATCHED AND {{a:bool}} THEN DELETE WHEN NOT MATCHED THEN INSERT (id) VALUES (a.id * 2)
""".strip().split("\n")
HOLE = re.compile(r"\{\[(.*?)\]\}|\{(?:(\w?)([:.]))?([\w\[\]]+)\}")


def column(kind):
    return "c_" + kind.replace("[]", "s")


class Generator:
    def __init__(self, seed):
        self.random = random.Random(seed)

    def literal(self, kind):
        if self.random.random() < 0.08:
            return f"NULL::{kind}"
        text = self.random.choice(LITERALS[kind]).replace("'", "''")
        return f"'{text}'::{kind}"

    def schema(self):
        """Returns the statements that create and fill a and b. Every column of b has an index."""
        columns = ", ".join(f"{column(kind)} {kind}" for kind in TYPES)
        statements = []
        for table, count in (("a", 8), ("b", 14)):
            rows = [f"({n + 1}, {', '.join(map(self.literal, TYPES))})" for n in range(count)]
            statements.append(f"CREATE TABLE {table} (id int PRIMARY KEY, {columns})")
            statements.append(f"INSERT INTO {table} VALUES {', '.join(rows)}")
        return statements + [f"CREATE INDEX ON b ({column(kind)})" for kind in TYPES]

    def expression(self, kind, table, depth):
        if depth == 0 or self.random.random() < 0.15:
            reads = table and self.random.random() < 0.65
            return f"{table}.{column(kind)}" if reads else self.literal(kind)
        general = self.random.random() < 0.15
        template = self.random.choice(ANY_TYPE.strip().split("\n") if general else EXPRESSIONS[kind])
        return f"({self.fill(template.replace('{name}', kind), table, depth - 1, T=kind)})"

    def fill(self, template, table, depth, **kinds):
        kinds |= {name: self.random.choice(TYPES) for name in "UV"}
        kinds["K"] = self.random.choice(KEYS)

        def replace(hole):
            words, over, form, kind = hole.groups()
            if words is not None:
                return self.random.choice(words.split("|"))
            kind = kinds.get(kind, kind)
            if form == ".":
                return f"{over}.{column(kind)}".lstrip(".")
            return self.expression(kind, over if form else table, depth)

        return HOLE.sub(replace, template)

    def statement(self):
        return self.fill(self.random.choice(QUERIES), "", self.random.choice((1, 1, 2, 2, 3)))
