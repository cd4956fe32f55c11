"""Finds the container engine, and builds Borealis' image archives with it."""

from __future__ import annotations

import json
import os
import pathlib
import re
import shutil
import subprocess
import tarfile
import time
from collections.abc import Callable, Sequence

from commands import ProviderError, answers, read, run

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAMS = (ROOT / "images/programs").read_text().split()
BUILD_IMAGE = "localhost/borealis-build"


def find_engine(candidates: Sequence[str] = ("docker", "podman", "nerdctl")) -> str | None:
    """Returns the first engine that works. KIND_EXPERIMENTAL_PROVIDER names one, as for kind."""
    named = os.environ.get("KIND_EXPERIMENTAL_PROVIDER")
    for engine in [named] if named in candidates else candidates:
        if not engine or not answers(engine, "info"):
            continue
        # Fedora's `docker` is a wrapper of Podman, which kind and minikube must be told about.
        if engine != "docker" or "podman" not in read(engine, "--version").lower():
            return engine
    return None


def memory_gib(engine: str) -> float:
    """Returns the memory of the engine's machine, which on macOS is a virtual one."""
    field = "{{.Host.MemTotal}}" if engine == "podman" else "{{.MemTotal}}"
    return int(read(engine, "info", "--format", field)) / 2**30


def run_build(command: Sequence[object], say: Callable[[str], None]) -> None:
    """Runs a command that runs Ninja, and reports its progress every 20 s."""
    output, reported = [], time.monotonic()
    with subprocess.Popen(
        [str(word) for word in command],
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        errors="replace",
        env=dict(os.environ, DOCKER_BUILDKIT="1", BUILDKIT_PROGRESS="plain"),
    ) as build:
        for line in build.stdout or ():
            progress = re.search(r"\[(\d+)/(\d+)\] (Building|Linking|Generating)", line)
            if not progress:
                output.append(line)
            elif time.monotonic() - reported > 20:
                say(f"  step {progress[1]} of {progress[2]}")
                reported = time.monotonic()
    if build.returncode:
        raise ProviderError("the build failed:\n" + "".join(output[-60:]))


def build_archives(
    engine: str, say: Callable[[str], None], source: pathlib.Path = ROOT
) -> list[pathlib.Path]:
    """Builds the images in a container, and returns their archives.

    BOREALIS_BASE_IMAGE replaces the Debian 12 image, for a mirror or a machine without a registry.
    """
    base = os.environ.get("BOREALIS_BASE_IMAGE")
    command = [engine, "build", "--file", source / "images/Dockerfile", "--target", "archives"]
    command += ["--build-arg", f"BASE={base}"] if base else []
    run_build([*command, "--tag", BUILD_IMAGE, source], say)
    folder = source / "build/container/images"
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    container = read(engine, "create", BUILD_IMAGE).strip()
    try:
        run(engine, "cp", f"{container}:/src/build/release/images/.", folder)
    finally:
        run(engine, "rm", container)
    return [folder / f"borealis-{program}.tar" for program in PROGRAMS]


def image_in(archive: pathlib.Path) -> tuple[str, str]:
    """Returns the name and the id of the image in an archive of images/mkimage."""
    with tarfile.open(archive) as tar:
        file = tar.extractfile("manifest.json")
        assert file is not None
        (manifest,) = json.load(file)
    return manifest["RepoTags"][0], "sha256:" + manifest["Config"].rpartition("/")[2]
