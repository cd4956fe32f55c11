"""Runs kubectl-borealis in tests, and fills a fake API server with a cluster for it."""

import base64
import json
import os
import pathlib
import queue
import subprocess
import tempfile
import threading
from collections.abc import Callable, Iterable
from typing import IO, Any

from fake_apiserver import FakeApiServer, Json

PROGRAM = pathlib.Path(os.environ["BOREALIS_BUILD"], "bin/kubectl-borealis")
PATIENCE_SECONDS = 90
CLUSTERS = "multimasterclusters"
ZONES = ("a", "b", "c")
READY = [{"type": "Ready", "status": "True"}]


class Running:
    """The plugin in the background. `lines` has what it printed so far, on both streams."""

    def __init__(self, command: list[str], environment: dict[str, str], **options: Any) -> None:
        self.process = subprocess.Popen(
            command,
            env=environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            **options,
        )
        self.lines: list[str] = []
        self.unread: queue.Queue[str | None] = queue.Queue()
        self.reader = threading.Thread(target=self.read, args=[self.process.stdout], daemon=True)
        self.reader.start()

    def read(self, stream: IO[str]) -> None:
        for line in stream:
            self.lines.append(line)
            self.unread.put(line)
        self.unread.put(None)

    def __enter__(self) -> "Running":
        return self

    def __exit__(self, failure: Any, *_: Any) -> None:
        self.process.kill()
        self.process.wait()
        if failure:
            print(self.process.args, "printed:\n" + "".join(self.lines))

    def expect(self, text: str) -> str:
        """Waits for the next line that holds TEXT, and returns it."""
        while (line := self.unread.get(timeout=PATIENCE_SECONDS)) is not None:
            if text in line:
                return line
        raise AssertionError(f"the plugin ended without printing {text!r}")

    def ends(self, code: int) -> str:
        """Waits for that exit code, and returns all output."""
        assert self.process.wait(PATIENCE_SECONDS) == code, self.process.returncode
        self.reader.join()
        return "".join(self.lines)


class Plugin:
    """Its environment has no kubeconfig but the given one, and no service account."""

    def __init__(self, kubeconfig: pathlib.Path, home: pathlib.Path) -> None:
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(home)}
        self.environment["KUBECONFIG"] = str(kubeconfig)
        self.home = home

    def run(self, *words: Any, code: int = 0, **variables: Any) -> subprocess.CompletedProcess[str]:
        done = subprocess.run(
            [str(word) for word in (PROGRAM, *words)],
            env=self.environment | {name: str(value) for name, value in variables.items()},
            cwd=self.home,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=PATIENCE_SECONDS,
        )
        assert done.returncode == code, f"{words}: {done.returncode}\n{done.stdout}{done.stderr}"
        return done

    def json(self, *words: Any, **variables: Any) -> Any:
        return json.loads(self.run(*words, "-o", "json", **variables).stdout)

    def refuses(self, why: str, *words: Any, **variables: Any) -> None:
        done = self.run(*words, code=1, **variables)
        assert "error: " in done.stderr and why in done.stderr, f"{words}: {done.stderr}"

    def start(self, *words: Any, stdin: Any = subprocess.DEVNULL, own_group: bool = False) -> Running:
        command = [str(word) for word in (PROGRAM, *words)]
        return Running(command, self.environment, stdin=stdin, start_new_session=own_group)


def scratch_folder() -> pathlib.Path:
    return pathlib.Path(tempfile.mkdtemp(dir=os.environ["BOREALIS_SCRATCH"]))


def add_pod(api: FakeApiServer, name: str, role: str, zone: str = "a", **labels: str) -> None:
    labels = {"cluster": "shop", "role": role, "zone": zone, "serving": "true"} | labels
    program = {"name": role, "command": [f"/usr/bin/borealis-{role}"]}
    pod = {
        "metadata": {"labels": {f"borealisdb.io/{key}": value for key, value in labels.items()}},
        "spec": {"nodeName": f"node-{zone}", "containers": [{"name": "mesh"}, program]},
        "status": {"phase": "Running", "conditions": READY},
    }
    api.patch("pods", name, pod)


def add_secret(api: FakeApiServer, name: str, **values: str) -> None:
    data = {key: base64.b64encode(value.encode()).decode() for key, value in values.items()}
    api.patch("secrets", name, {"data": data})


def add_shop(api: FakeApiServer) -> None:
    """Adds a Ready cluster with a writer and a member in each of three zones."""
    members: list[Json] = []
    for number, zone in enumerate(ZONES):
        name, role = f"shop-storage-{zone}-0", "follower" if number else "leader"
        members.append({"name": name, "id": number + 1, "role": role, "zone": zone, "ready": True})
        add_pod(api, name, "storage", zone)
        add_pod(api, f"shop-w-{number}", "writer", zone)
    spec = {"writers": {"replicas": 3}, "storage": {"members": 3, "size": "20Gi"}}
    status = {
        "observedGeneration": 1,
        "clusterId": "11111111-1111-1111-1111-111111111111",
        "summary": "ready",
        "version": "0.2",
        "leader": members[0]["name"],
        "appSecret": "shop-app",
        "conditions": READY,
        "members": members,
        "writers": {"summary": "3/3"},
        "storage": {"summary": "3/3", "writeQuorumMargin": 1},
        "endpoints": {"cluster": "shop.default.svc:5432"},
    }
    api.patch(CLUSTERS, "shop", {"spec": spec, "status": status})


def run_checks(checks: Iterable[Callable[[FakeApiServer, Plugin], None]]) -> None:
    """Runs each check against a new server that has the cluster shop."""
    for check in checks:
        print(check.__name__, flush=True)
        folder = scratch_folder()
        api = FakeApiServer(folder)
        add_shop(api)
        check(api, Plugin(api.kubeconfig, folder))
