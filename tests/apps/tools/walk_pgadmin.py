"""Opens every node of a database in pgAdmin's tree, with all its tabs, and the dashboards."""

import collections
import importlib.util
import os
import pathlib
import sys
import tempfile

TABS = ("obj", "sql", "stats", "dependency", "dependent")
ALIKE_MAX = 12  # of the nodes of one collection

home = pathlib.Path(tempfile.mkdtemp(dir=os.environ["BOREALIS_SCRATCH"]))
(home / "settings.py").write_text(
    f"DATA_DIR = {str(home)!r}\n"
    "SERVER_MODE = MASTER_PASSWORD_REQUIRED = UPGRADE_CHECK_ENABLED = USE_OS_SECRET_STORAGE = False\n"
)
os.environ |= {"CONFIG_DISTRO_FILE_PATH": str(home / "settings.py"), "PGADMIN_SERVER_MODE": "OFF", "HOME": str(home)}
sys.path[:0] = importlib.util.find_spec("pgadmin4").submodule_search_locations
app = importlib.import_module("pgAdmin4").app
app.config["WTF_CSRF_ENABLED"] = False
app.PGADMIN_INT_KEY = ""
browser = app.test_client()
routes = app.url_map.bind("localhost")
opened, failures = collections.Counter(), []


def request(path, method="GET", **body):
    response = browser.open(path, method=method, json=body or None)
    answer = response.get_json(silent=True)
    # Some nodes have a route for a tab that they do not have.
    if response.status_code != 200 and "Unimplemented" not in response.text:
        failures.append(f"{path}: {response.status_code} {response.text[:300]}")
    return answer if isinstance(answer, dict) else {}


def open_tab(kind, tab, ids):
    path = f"/browser/{kind}/{tab}/{ids}"
    return (request(path).get("data") or []) if routes.test(path, "GET") else []


def walk(node, above):
    kind = node["_type"].removeprefix("coll-")
    if kind != node["_type"]:
        for tab in ("obj", "stats"):
            open_tab(kind, tab, f"{above}/")
        nodes = open_tab(kind, "nodes", f"{above}/")
        if kind == "database":
            nodes = [each for each in nodes if each["label"] == os.environ["PGDATABASE"]]
        for child in nodes[-ALIKE_MAX:]:
            walk(child, above)
        return
    opened[kind] += 1
    ids = f"{above}/{node['_id']}"
    for tab in TABS:
        open_tab(kind, tab, ids)
    if kind in ("server", "database"):
        place = ids.partition("/")[2]
        request(f"/dashboard/dashboard_stats/{place}?chart_names=session_stats,tps_stats,ti_stats,to_stats,bio_stats")
        for board in ("activity", "locks", "prepared"):
            request(f"/dashboard/{board}/{place}")
    # A partition takes its table's place in the paths below it.
    below = f"{above.rpartition('/')[0]}/{node['_id']}" if kind == "partition" else ids
    for child in open_tab(kind, "children", ids) if node["inode"] else []:
        walk(child, below)


request("/browser/")
login = {"host": "PGHOST", "port": "PGPORT", "db": "PGDATABASE", "username": "PGUSER", "password": "PGPASSWORD"}
server = request("/browser/server/obj/1/", "POST", name="test", connect_now=True, **{key: os.environ[name] for key, name in login.items()})
assert not failures, failures
walk(server["node"], "1")
request(f"/dashboard/config/{server['node']['_id']}")
print(dict(opened))
assert not failures, "\n".join(failures)
assert {"partition", "index", "trigger", "mview", "function", "publication", "role"} <= opened.keys()
