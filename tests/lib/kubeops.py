"""What the tests of the operator's long actions share: changing a cluster, and checking load that ran meanwhile."""
import contextlib
import json
import pathlib
import shutil
import tempfile
from collections.abc import Iterator
from typing import Any

from kube import NAMESPACE, ROOT, run, wait_until
from kubetest import TRY_AGAIN, Bank, Load, Shop, describe, name_of, require_only, require_right, uid_of
from pgclient import Connection, ConnectionLost

Json = dict[str, Any]
SMALL: Json = {"deletionPolicy": "Delete", "writers": {"replicas": 1}, "storage": {"members": 1, "size": "1Gi"}}


def create(shop: Shop, name: str, spec: Json) -> None:
    shop.apply({"apiVersion": "borealisdb.io/v1alpha1", "kind": "MultiMasterCluster", "metadata": {"name": name},
                "spec": spec})


def change(shop: Shop, name: str, spec: Json) -> None:
    shop.kubectl("-n", NAMESPACE, "patch", "mmc", name, "--type=merge", f"--patch={json.dumps({'spec': spec})}")


def owned(shop: Shop, kind: str, name: str) -> list[Json]:
    found: list[Json] = shop.get(kind, selector=f"borealisdb.io/cluster={name}")
    return found


def pod_uids(shop: Shop, name: str) -> dict[str, str]:
    """Returns the uids of the cluster's members and writers."""
    pods = shop.pods(f"borealisdb.io/cluster={name},borealisdb.io/role in (storage,writer)")
    return {name_of(pod): uid_of(pod) for pod in pods}


def waits_for(shop: Shop, name: str, reason: str, seconds: float = 30) -> Json:
    """Returns the entry of status.waitingFor with that reason, once it is there."""
    found: Json = wait_until(f"{name} waits for {reason}", seconds, lambda: next(
        (entry for entry in shop.mmc(name)["status"]["waitingFor"] if entry["reason"] == reason), None))
    return found


def sql(shop: Shop, name: str, statement: str) -> list[list[str]]:
    """Runs a statement through the cluster endpoint, whose routes may be a moment behind the status."""
    def connect() -> Any:
        with contextlib.suppress(ConnectionLost, OSError):
            return Connection("127.0.0.1", shop.port(name), "postgres", shop.password(name))

    with wait_until(f"{name} accepts a session", 30, connect) as session:
        return [list(row) for row in session.query(statement)[-1].rows]


def operate(shop: Shop, name: str, spec: Json, seconds: float) -> Json:
    """Runs a ClusterOperation to its end, removes it and returns its status."""
    operation = f"{name}-{spec['type'].lower()}"
    shop.apply({"apiVersion": "borealisdb.io/v1alpha1", "kind": "ClusterOperation", "metadata": {"name": operation},
                "spec": {"clusterRef": {"name": name}, **spec}})
    try:
        wait_until(f"{operation} ends", seconds, lambda: shop.get("mmop", operation)["status"]["finishedAt"])
        status: Json = shop.get("mmop", operation)["status"]
        return status
    finally:
        shop.kubectl("-n", NAMESPACE, "delete", "mmop", operation)


def load_images(shop: Shop, programs: pathlib.Path, tag: str, names: tuple[str, ...] = ("storage", "writer")) -> None:
    """Puts the programs of a folder on every node, as images with that tag."""
    with tempfile.TemporaryDirectory() as scratch:
        for name in names:
            stripped, path = pathlib.Path(scratch, name), f"/usr/bin/borealis-{name}"
            shutil.copy(programs / f"borealis-{name}", stripped)
            run("strip", stripped)
            zones = ["--copy", "/usr/share/zoneinfo:/usr/share/zoneinfo"] if name == "writer" else []
            run(ROOT / "images/mkimage", f"localhost/borealis-{name}:{tag}", f"{stripped}.tar", "--program",
                f"{stripped}:{path}", "--entrypoint", path, "--user", "65532:65532", *zones)
        shop.provider.load(sorted(pathlib.Path(scratch).glob("*.tar")))


@contextlib.contextmanager
def under_load(shop: Shop, prefix: str, orderly: bool) -> Iterator[None]:
    """Runs the bank meanwhile: nothing acknowledged may be lost. If ORDERLY, sessions may end only with 57P01.

    libpq gives no SQLSTATE for a session that is ended while idle, so two clients that read the protocol themselves
    check that."""
    load = Load(shop, [["shop"]] * 2) if orderly else None
    bank = Bank(shop, seconds=0, clients=4, prefix=prefix)
    try:
        bank.wait_started()
        yield
        report = bank.report()
    finally:
        if load:
            load.stop.set()
        bank.stop()
    print(describe(report), flush=True)
    require_right(report)
    if load:
        load.finish()
        require_only(load.errors(), {"57P01"}, "sessions")
        require_only([f"{code}:" for code in report["errors"]], TRY_AGAIN | {"57P01", "connection"}, "the bank")
        assert report["inDoubt"] == 0, "a commit was cut off"
