"""Sets up Podman with a Debian base image, without a registry. Needs scripts/lib on the path."""

import os
import pathlib
import resource

from commands import run

ROOT = pathlib.Path(__file__).resolve().parents[2]
BASE = "localhost/debootstrap:12"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "borealis/podman")


def set_up_podman():
    """Podman gets a store of its own, and needs neither systemd nor a network of its own."""
    run(ROOT / "scripts/deps", "--only", "podman", "debootstrap", "runc", "netavark", "aardvark-dns")
    CACHE.mkdir(parents=True, exist_ok=True)
    files = min(resource.getrlimit(resource.RLIMIT_NOFILE)[1], 65536)
    (CACHE / "containers.conf").write_text(
        f'[containers]\nnetns = "host"\ndefault_ulimits = ["nofile={files}:{files}", "nproc=4096:4096"]\n'
        '[engine]\nruntime = "runc"\ncgroup_manager = "cgroupfs"\nevents_logger = "file"\n'
        '[network]\nnetwork_backend = "netavark"\n')
    (CACHE / "storage.conf").write_text(f'[storage]\ndriver = "overlay"\ngraphroot = "{CACHE}/store"\nrunroot = "/run/borealis-podman"\n')
    os.environ.update(CONTAINERS_CONF=f"{CACHE}/containers.conf", CONTAINERS_STORAGE_CONF=f"{CACHE}/storage.conf", BOREALIS_BASE_IMAGE=BASE)
    if run("podman", "image", "exists", BASE, check=False).returncode:
        if not (CACHE / "base/etc/debian_version").exists():
            run("debootstrap", "--variant=minbase", "bookworm", CACHE / "base")
        run("tar", "-cf", CACHE / "base.tar", "-C", CACHE / "base", ".")
        run("podman", "import", "--change", "CMD=/bin/bash", CACHE / "base.tar", BASE)
        (CACHE / "base.tar").unlink()
