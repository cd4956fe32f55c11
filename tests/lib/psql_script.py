"""Splits a psql script into SQL statements, with the data of COPY FROM STDIN."""

import re

TOKEN = re.compile(
    r"""--[^\n]* | /\*.*?\*/
      | (?<![\w$])[eE]'(?:[^'\\]|\\.|'')*' | '[^']*' | "[^"]*"
      | (?P<tag>\$(?:[A-Za-z_]\w*)?\$).*?(?P=tag)
      | \\; | \\[^\n]* | :: | :'\w+' | :"\w+" | :[A-Za-z_]\w* | \w+ | \s+ | .""",
    re.VERBOSE | re.DOTALL,
)
RECONNECT = "\\connect"  # the text of a Statement that asks for a new connection
END_OF_DATA = re.compile(r"^\\\.\n", re.MULTILINE)


class Statement:
    def __init__(self, line, sql, data=None, gset=None):
        self.line, self.sql, self.data = line, sql, data
        self.gset = gset  # the prefix of the variables that receive the answer, or None


def substitute(token, variables):
    name = token[1:].strip("'\"")
    if name not in variables:
        return token
    quote = token[1] if token[1] in "'\"" else ""
    return quote + (variables[name].replace(quote, quote * 2) if quote else variables[name]) + quote


def set_variable(arguments, variables):
    words = re.findall(r"'(?:[^']|'')*'|\S+", arguments)
    variables[words[0]] = "".join(
        substitute(w, variables) if w[0] == ":" else w.removeprefix("'").removesuffix("'")
        for w in words[1:]
    )


def statements(text, variables):
    r"""Yields the statements. Of psql's commands it follows \set, \c and those that send a query."""
    position, start, parts, depth = 0, 0, [], 0
    while position < len(text):
        token = TOKEN.match(text, position)[0]
        position += len(token)
        if token.startswith(("--", "/*")) or (not parts and token.isspace()):
            continue
        if not parts:
            start = position
        gset, ends = None, token == ";" and depth <= 0
        if token.startswith("\\") and token != "\\;":
            command, _, arguments = token[1:].partition(" ")
            if command == "set" and arguments.strip():
                set_variable(arguments, variables)
            if command in ("c", "connect"):
                yield Statement(text.count("\n", 0, position) + 1, RECONNECT)
            if not command.startswith(("g", "crosstab")) or command == "getenv":
                continue
            gset, ends = (arguments.strip() if command == "gset" else None), True
        if not ends:
            depth += {"(": 1, ")": -1}.get(token, 0)
            token = substitute(token, variables) if token[0] == ":" else token
            parts.append(";" if token == "\\;" else token)
            continue
        sql, data, parts, depth = "".join(parts).strip(), None, [], 0
        if re.match(r"copy\b.*\bfrom\s+stdin", sql, re.IGNORECASE | re.DOTALL):
            begin = text.find("\n", position) + 1
            end = END_OF_DATA.search(text, begin)
            # A COPY that is meant to fail has no data: the next end mark belongs to another.
            if end and not re.search(r"(?i)\bfrom\s+stdin", text[begin : end.start()]):
                data, position = text[begin : end.start()].encode(), end.end()
        if sql:
            yield Statement(text.count("\n", 0, start) + 1, sql, data, gset)
