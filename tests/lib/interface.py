"""Reads Borealis's public interface from its programs and manifests."""

import json
import os
import pathlib
import re
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAMS = ("borealis-storage", "borealis-writer", "borealis-operator", "borealis-chaos")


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
