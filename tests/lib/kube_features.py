"""What the tests of TLS, policies, databases and parameters on Kubernetes share."""
from __future__ import annotations

import base64
import contextlib
import json
import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

from kubetest import ALL_PODS, NAMESPACE, Shop, name_of, uid_of, wait_until
from pgclient import Connection, ConnectionLost, PgError

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Multiplies the promised times, for builds without optimisation.
SLOWNESS = float(os.environ.get("BOREALIS_SLOWNESS", "1"))

# Counts the packets on all links of a network namespace, and those that contain a text.
CAPTURE = """
import select, socket, sys
tap, text = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3)), sys.argv[1].encode()
tap.setsockopt(socket.SOL_SOCKET, 33, 64 << 20)  # SO_RCVBUFFORCE
print(flush=True)
packets = found = 0
while tap in select.select([tap, sys.stdin], [], [])[0]:
    packets, found = packets + 1, found + (text in tap.recv(1 << 17))
print(packets, found)
"""


def within(seconds: float, what: str, check: Callable[[], Any]) -> Any:
    """Holds the product to a promised time."""
    began = time.monotonic()
    result = wait_until(what, seconds * SLOWNESS, check)
    print(f"{what}: {time.monotonic() - began:.1f} s", flush=True)
    return result


def resource(kind: str, name: str, /, **spec: Any) -> dict[str, Any]:
    return {"apiVersion": "borealisdb.io/v1alpha1", "kind": kind, "metadata": {"name": name},
            "spec": spec}


class FeatureShop(Shop):
    def patch(self, patch: dict[str, Any], target: str = "mmc/shop") -> None:
        self.kubectl("-n", NAMESPACE, "patch", target, "--type=merge", "-p", json.dumps(patch))

    def delete(self, *targets: str) -> None:
        self.kubectl("-n", NAMESPACE, "delete", "--ignore-not-found", "--timeout=90s", *targets)

    def keys(self, secret: str) -> dict[str, str]:
        data = self.get("secret", secret)["data"]
        return {key: base64.b64decode(value).decode() for key, value in data.items()}

    def condition_of(self, kind: str, name: str, condition: str = "Ready") -> dict[str, Any]:
        """Returns the condition if it is about the present spec, else an empty dictionary."""
        thing = self.get(kind, name)
        current = (c for c in thing.get("status", {}).get("conditions", [])
                   if c["observedGeneration"] == thing["metadata"]["generation"])
        return next((c for c in current if c["type"] == condition), {})

    def pod_uids(self) -> dict[str, str]:
        return {name_of(pod): uid_of(pod) for pod in self.pods(ALL_PODS)}

    def login(self, user: str, password: str, database: str, service: str = "shop") -> Connection:
        return Connection("127.0.0.1", self.port(service), user, password, database)

    def can_login(self, user: str, password: str, database: str, service: str = "shop") -> bool:
        try:
            self.login(user, password, database, service).close()
        except (PgError, ConnectionLost):
            return False
        return True

    def psql(self, uri: str, sql: str, service: str = "shop", **options: str) -> str:
        """Connects by the URI, with its first host led to the Service. Returns output or error."""
        head, _, tail = uri.partition("@")
        hosts, _, path = tail.partition("/")
        environment = {"PGHOSTADDR": "127.0.0.1", "PGCONNECT_TIMEOUT": "20",
                       **{"PG" + name.upper(): value for name, value in options.items()}}
        led = f"{head}@{hosts.partition(':')[0]}:{self.port(service)}/{path}"
        return subprocess.run(["psql", "-XAtq", "-c", sql, led], env=os.environ | environment,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=60, check=False).stdout.strip()

    def packets_with(self, text: str, action: Callable[[], object]) -> int:
        """Returns how many packets between the nodes contain the text while the action runs."""
        switch = f"blk-{os.environ['BOREALIS_INSTANCE']}-switch"
        with subprocess.Popen(["ip", "netns", "exec", switch, sys.executable, "-c", CAPTURE, text],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as capture:
            assert capture.stdout is not None
            capture.stdout.readline()
            action()
            packets, found = map(int, capture.communicate(timeout=30)[0].split())
        assert packets > 50, f"only {packets} packets were captured"
        return found


@contextlib.contextmanager
def enforced_policies() -> Iterator[None]:
    with subprocess.Popen([ROOT / "kube/policies"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as enforcer:
        assert enforcer.stdout is not None and enforcer.stdout.readline() == "applied\n"
        try:
            yield
            assert enforcer.poll() is None, "the enforcer ended by itself"
        finally:
            enforcer.communicate(timeout=30)


def sqlstate_of(session: Connection, sql: str) -> str | None:
    try:
        session.query(sql)
    except PgError as error:
        return str(error.sqlstate)
    return None
