"""Reads Borealis's public interface from its programs and manifests."""

import json
import os
import pathlib
import re
import subprocess
import urllib.request
from collections.abc import Iterator

from processes import ProcessCluster

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAMS = ("borealis-storage", "borealis-writer", "borealis-operator", "borealis-chaos")
ALL_PROGRAMS = (*PROGRAMS, "borealis-proxy", "borealis-backup", "borealis-replicator", "borealis-console")
SCRIPTS = ("bench", "cluster", "demo", "package", "sim", "test")
# Metrics that a cluster of plain processes does not show: the folder that registers them, and their prefixes.
OTHER_METRICS = {
    "backup": "backup",
    "common/tls": "tls",
    "operator": "operator|cluster",
    "proxy": "proxy",
    "replicator": "replicator",
    "writer-node": "replication",
}


def parameters(program):
    """Returns the program's own description of its flags."""
    path = pathlib.Path(os.environ["BOREALIS_BUILD"], "bin", program)
    return json.loads(subprocess.check_output([path, "--print-parameters=json"]))


def definitions():
    """Returns the custom resource definitions. kubectl serves as the YAML parser."""
    for file in sorted((ROOT / "crds").glob("*.yaml")):
        command = ["kubectl", "annotate", "--local", "-f", file, "--output=json", "parsed=yes"]
        yield json.loads(subprocess.check_output(command))


def fields(schema, path=""):
    """Yields the path and the schema of every field below a schema."""
    if "items" in schema:
        yield from fields(schema["items"], f"{path}[]")
    for name, field in schema.get("properties", {}).items():
        yield f"{path}.{name}".lstrip("."), field
        yield from fields(field, f"{path}.{name}")


def resource_fields():
    """Yields the kind, version, path and schema of every field of every resource."""
    for definition in definitions():
        for version in definition["spec"]["versions"]:
            for path, field in fields(version["schema"]["openAPIV3Schema"]):
                yield definition["spec"]["names"]["kind"], version["name"], path, field


def script_options(script):
    text = subprocess.check_output([ROOT / "scripts" / script, "--help"], text=True)
    return set(re.findall(r"--[a-z][a-z-]+", text))


def help_of(program: str, *command: str) -> str:
    path = pathlib.Path(os.environ["BOREALIS_BUILD"], "bin", program)
    return subprocess.check_output([path, *command, "--help"], text=True)


def in_sources(folder: str, pattern: str, suffix: str = ".cc") -> Iterator[str]:
    """Yields the matches in the folder's sources, without its tests."""
    for source in (ROOT / folder).rglob(f"*{suffix}"):
        if not source.stem.endswith("_test"):
            yield from re.findall(pattern, source.read_text())


def flag_names() -> Iterator[str]:
    for program in ALL_PROGRAMS:
        for flag in parameters(program):
            yield f"flag {program} --{flag['name']} {flag['type']}"
    for script in SCRIPTS:
        for option in script_options(script):
            yield f"option scripts/{script} {option}"


def field_names() -> Iterator[str]:
    for kind, version, path, field in resource_fields():
        yield f"field {kind} {version} {path} {field.get('type', 'any')}"
        for value in field.get("enum", []):
            yield f"value {kind} {version} {path} {value}"
        if path == "spec.version" and re.search(field["pattern"], "0.1"):  # an enum in release 0.1
            yield f"value {kind} {version} {path} 0.1"


def setting_names(cluster: ProcessCluster) -> Iterator[str]:
    with cluster.connect(1) as db:
        for name, kind, context in db.query("SELECT name, vartype, context FROM pg_settings")[0].rows:
            yield f"setting {name} {kind}"
            if context in ("user", "superuser"):
                yield f"settable {name}"


def metric_names(cluster: ProcessCluster) -> Iterator[str]:
    for port in (cluster.http_port(cluster.leader()), cluster.writer_http_port(1)):
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=10) as answer:
            for metric in re.findall(r"^# TYPE (.*)", answer.read().decode(), re.MULTILINE):
                yield f"metric {metric}"
    for folder, prefixes in OTHER_METRICS.items():
        for name in in_sources(folder, rf'"(borealis_(?:{prefixes})_\w+)"'):
            yield f"metric {name}"


def plugin_names() -> Iterator[str]:
    commands = re.findall(r"^  ([a-z]+)   ", help_of("kubectl-borealis"), re.MULTILINE)
    for words in [[], *([command] for command in commands)]:
        yield " ".join(["command kubectl-borealis", *words])
        text = help_of("kubectl-borealis", *words)
        for flags in re.findall(r"^ +(?:(-\w), )?(--[\w-]+)", text, re.MULTILINE):
            yield from (" ".join(["flag kubectl-borealis", *words, flag]) for flag in flags if flag)


def console_names() -> Iterator[str]:
    yield from (f"route {route}" for route in in_sources("console/server", r'\{"([A-Z]+ /api/[\w/-]+)",'))
    yield from (f"page {path}" for path in in_sources("console/web/src", r'<Route path="([^"]+)"', ".tsx"))


def names(cluster: ProcessCluster) -> set[str]:
    """Returns a line for each name that users may depend on, as tests/compat/release-*/interface.txt lists them."""
    static = {*flag_names(), *field_names(), *plugin_names(), *console_names()}
    return static | {*setting_names(cluster), *metric_names(cluster)}
