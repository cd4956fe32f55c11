"""Runs ClickHouse in this process: one statement for each line of input, answered by a line of JSON."""

import json
import sys

from chdb import session

database = session.Session(sys.argv[1])
for line in sys.stdin:
    try:
        text = database.query(line, "JSONCompactStringsEachRow").data()
        print(json.dumps({"rows": [json.loads(row) for row in text.splitlines()]}), flush=True)
    except RuntimeError as error:
        print(json.dumps({"error": str(error)}), flush=True)
