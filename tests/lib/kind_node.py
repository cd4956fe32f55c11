"""Builds kind, and a node image for it under Podman, from Debian, conda-forge and Go modules.

The entry point, the units, containerd's configuration and the volume provisioner are kind's own.
kindnet is replaced by a script, and containerd and CoreDNS are older than in kind's images.
"""

import hashlib
import json
import os
import pathlib
import re
import shutil
import tempfile

import clients
from commands import read, run
from podman import BASE, ROOT

IMAGE, TOOLS_IMAGE = "localhost/borealis-kind-node:", "localhost/borealis-kind-tools:1"
SOURCES = ROOT / "tests/operator/kind-node"
KIND = "sigs.k8s.io/kind@v0.30.0"
GO_PROGRAMS = {
    "kind": KIND,
    "crictl": "sigs.k8s.io/cri-tools/cmd/crictl@v1.34.0",
    "etcd": "go.etcd.io/etcd/server/v3@v3.6.5",
    "local-path-provisioner": "github.com/rancher/local-path-provisioner@v0.0.30",
}
CONTROL_PLANE = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")


def go_program(name):
    """`go install` refuses modules with replace directives, which a dependent module ignores."""
    package = GO_PROGRAMS[name]

    def build(folder):
        options = {"cwd": folder, "env": dict(os.environ, CGO_ENABLED="0")}
        run("go", "mod", "init", "program", **options)
        run("go", "get", package, **options)
        run("go", "build", "-gcflags=all=-dwarf=false -N -l", "-o", name, package.partition("@")[0], timeout=1800, **options)

    return clients.installed(f"{name}-{package.partition('@')[2]}", [], build) / name


def storage_manifest(kind_source):
    """Returns kind's manifest of the provisioner, which is a constant in its source."""
    text = (kind_source / "pkg/build/nodeimage/const_storage.go").read_text()
    manifest = re.sub(r"` \+ \w+Image \+ `", TOOLS_IMAGE, text.partition("defaultStorageManifest = `")[2])
    return manifest.partition("`")[0]


def build_stage(context, stage, *names):
    tags = [f"--tag={name}" for name in names]
    run("podman", "build", "--network=host", f"--build-arg=BASE={BASE}", f"--target={stage}", *tags, context)


def add_images(context, programs, kube):
    """Puts the archives of all that kubeadm starts into the node."""
    version = (context / "node/kind/version").read_text()
    listed = read(programs["kubeadm"], "config", "images", "list", f"--kubernetes-version={version}").split()
    names = {name.rpartition("/")[2].partition(":")[0]: name for name in listed}
    images = context / "node/kind/images"
    images.mkdir()
    (context / "tools").mkdir()
    for name in ("kube-proxy", "coredns", "local-path-provisioner"):
        shutil.copy(programs[name], context / "tools" / name)
    tools = [TOOLS_IMAGE, names["kube-proxy"], names["coredns"]]
    build_stage(context, "tools", *tools)
    run("podman", "save", "--multi-image-archive", f"--output={images}/all-tools.tar", *tools)
    mkimage = ROOT / "images/mkimage"
    for name in CONTROL_PLANE:
        # These programs need the dynamic loader, which ldd does not name for them. `true` brings it.
        contents = f"--program={programs[name]}:/usr/bin/{name}", "--program=/bin/true:/usr/bin/true"
        run(mkimage, names[name], images / f"control-plane-{name}.tar", *contents, "--env=PATH=/usr/bin")
    sandbox = re.search(r'sandbox_image = "(.*)"', (context / "node/etc/containerd/config.toml").read_text())[1]
    run(mkimage, sandbox, images / "all-pause.tar", f"--copy={kube}/bin/pause:/pause", "--entrypoint=/pause")


def build_image(name, kube):
    assert (kube / "conda").exists(), "kubeadm comes from conda-forge, which needs micromamba"
    programs = {path.name: path for path in (kube / "conda/bin").iterdir()} | {each: go_program(each) for each in GO_PROGRAMS}
    kind_source = pathlib.Path(json.loads(read("go", "mod", "download", "-json", KIND, cwd="/"))["Dir"])
    with tempfile.TemporaryDirectory(dir=os.environ.get("BOREALIS_SCRATCH")) as scratch:
        context = pathlib.Path(scratch)
        node = context / "node"
        shutil.copytree(kind_source / "images/base/files", node, copy_function=shutil.copyfile)
        run("chmod", "-R", "u+w", node)  # Go's module cache is read-only, and keeps no modes
        run("chmod", "-R", "+x", node / "usr/local/bin", node / "kind/bin")
        shutil.copytree(SOURCES, context, dirs_exist_ok=True)
        (node / "usr/bin").mkdir()
        for program in ("kubeadm", "kubelet", "kubectl", "crictl"):
            shutil.copy(programs[program], node / "usr/bin" / program)
        (node / "kind/version").write_text(read(programs["kubeadm"], "version", "-o", "short").strip())
        (node / "kind/manifests/default-storage.yaml").write_text(storage_manifest(kind_source))
        add_images(context, programs, kube)
        build_stage(context, "node", name)


def install():
    """Puts kind and Helm on the path, and returns the name of the node image."""
    run(ROOT / "kube/build", timeout=3600)
    kube = pathlib.Path(read(ROOT / "kube/build", "--where").strip())
    inputs = [pathlib.Path(__file__), *sorted(path for path in SOURCES.rglob("*") if path.is_file())]
    name = IMAGE + hashlib.sha256(b"".join(path.read_bytes() for path in inputs)).hexdigest()[:12]
    if run("podman", "image", "exists", name, check=False).returncode:
        build_image(name, kube)
    pathlib.Path("/lib/modules").mkdir(exist_ok=True)  # kind mounts it into every node
    os.environ["PATH"] = f"{go_program('kind').parent}:{kube}/bin:{os.environ['PATH']}"
    return name
