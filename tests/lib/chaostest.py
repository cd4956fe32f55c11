"""Runs of ChaosTests on Kubernetes: the examples, which must pass, and one on members that carry a planted bug.

A run gives a Run: what was counted, and `wrong`, which is empty when the run showed what it had to show.
"""
import dataclasses
import datetime
import json
import os
import pathlib
import re
import subprocess
import time

from kubetest import NAMESPACE, wait_until

ROOT = pathlib.Path(os.environ["BOREALIS_ROOT"])
EXAMPLES = sorted(ROOT.glob("examples/chaos-*.yaml"))
PLANTED = "planted"  # the namespace of clusters that carry a bug
ENDED = ("Passed", "Failed", "Error")


@dataclasses.dataclass
class Run:
    """One ChaosTest that ended."""
    name: str
    status: dict
    seconds: float  # from apply to the end
    wrong: str = ""

    @property
    def result(self):
        return self.status.get("result", {})

    def describe(self):
        faults = ", ".join(f"{f['name']} {f['writeGapMs']} ms" for f in self.result.get("perFault", []))
        return (f"{self.name}: {self.status.get('phase')}: {self.result.get('acknowledged')} acknowledged, "
                f"{self.result.get('lost')} lost, longest gap {self.result.get('writeGapMaxMs')} ms ({faults})")


def moment(text):
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00"))


def renamed(text, name):
    text, replaced = re.subn(r"(?m)^  name: .*$", f"  name: {name}", text, count=1)
    assert replaced == 1
    return text


def manifest(name, **spec):
    return {"apiVersion": "borealisdb.io/v1alpha1", "kind": "ChaosTest", "metadata": {"name": name},
            "spec": {"clusterRef": {"name": "shop"}, **spec}}


def run_to_its_end(shop, name, text, namespace):
    """Applies the ChaosTest in TEXT and waits for its verdict; it is deleted afterwards."""
    began = time.monotonic()
    shop.kubectl("-n", namespace, "apply", "-f", "-", input=text)
    try:
        test = shop.get("chaostest", name, namespace)
        seconds = test["spec"]["workload"]["durationSeconds"]
        wait_until(f"{name} ends", seconds + 150,
                   lambda: shop.get("chaostest", name, namespace).get("status", {}).get("phase") in ENDED)
        run = Run(name, shop.get("chaostest", name, namespace)["status"], time.monotonic() - began)
        columns = shop.kubectl("-n", namespace, "get", "chaostest", name).splitlines()[1].split()
        return test["spec"], run, columns
    finally:
        shop.kubectl("-n", namespace, "delete", "chaostest", name, "--wait=false")


def run_example(shop, example, number):
    """The example, on the fixture's cluster: it must pass, its faults be real, and its status hold the figures."""
    shop.wait_ready(seconds=120)
    name = f"{example.stem}-{number}-{int(time.time())}"
    return run_to_pass(shop, name, renamed(example.read_text(), name))


def run_to_pass(shop, name, text):
    spec, run, columns = run_to_its_end(shop, name, text, NAMESPACE)
    try:
        check_passed(shop, spec, run, columns)
    except (AssertionError, KeyError) as error:
        run.wrong = f"{type(error).__name__}: {error}; {run.status}"
    return run


def check_passed(shop, spec, run, columns):
    status, result = run.status, run.result
    assert status["phase"] == "Passed", status["message"]
    assert result["lost"] == result["duplicated"] == result["anomalies"] == 0, "something is not right"
    assert result["acknowledged"] >= 100 and result["snapshots"] >= 10, "too little was done to prove anything"
    assert 0 < result["writeGapP99Ms"] <= result["writeGapMaxMs"] <= spec["passCriteria"]["writeGapMaxMs"], "gaps"
    assert columns[:6] == [run.name, spec["clusterRef"]["name"], "Passed", str(result["acknowledged"]), "0", "0"], columns
    check_faults(shop, spec, status, NAMESPACE)


def check_faults(shop, spec, status, namespace):
    """Each fault was made, once, in time, on as many targets as were asked for, and a kill was one."""
    faults = status["faults"]
    assert [f["name"] for f in status["result"]["perFault"]] == [f["name"] for f in faults], "faults without figures"
    assert len(faults) == len(spec["faults"]), "not every fault was made"

    def made():
        return {p["metadata"]["name"]: moment(p["metadata"]["creationTimestamp"]) for p in shop.get(
            "pods", namespace=namespace, selector=f"borealisdb.io/cluster={spec['clusterRef']['name']}")}

    for planned, fault in zip(spec["faults"], faults):
        targets = fault["target"].split(",")
        several = "role" not in planned["target"] or planned["type"] in ("PartitionZone", "DrainNode")
        assert (several or len(targets) == planned["target"]["count"]) and "error" not in fault, fault
        late = (moment(fault["injectedAt"]) - moment(status["startedAt"])).total_seconds() - int(planned["at"].rstrip("s"))
        assert -1 <= late <= 5, f"the fault {fault['name']} was made {late} s late"
        if planned["type"] in ("KillPod", "DrainNode"):
            wait_until(f"the pods of {fault['name']} were replaced", 60, lambda fault=fault: all(
                made()[target] >= moment(fault["injectedAt"]) for target in fault["target"].split(",")))
    assert moment(status["startedAt"]) < moment(status["finishedAt"]), status


class PlantedMembers:
    """Runs ChaosTests on new clusters whose members carry a bug. Writers, the workload and its checks are the tested build's."""

    def __init__(self, shop, bug):
        self.shop, self.bug = shop, bug
        self.preset = "plant" if bug == "ack_before_quorum" else "mutants"
        subprocess.run([ROOT / "images/build", "--preset", self.preset, "--tag", self.preset, "--only", "storage"], check=True)
        self.shop.provider.load([ROOT / f"build/{self.preset}/images/borealis-storage.tar"])

    def run_example(self, example, number):
        name = f"{example}-{number}"
        return self.run(name, renamed((ROOT / f"examples/{example}.yaml").read_text(), name))

    def run(self, name, text, members=6):
        """The ChaosTest in TEXT must end Failed, with lost > 0."""
        namespace = f"{PLANTED}-{int(time.time())}"
        container = {"name": "storage", "image": f"localhost/borealis-storage:{self.preset}",
                     "env": [{"name": "BOREALIS_PLANTED_BUG", "value": self.bug}]}
        storage = {"members": members, "size": "1Gi", "podTemplate": {"spec": {"containers": [container]}}}
        cluster = {"apiVersion": "borealisdb.io/v1alpha1", "kind": "MultiMasterCluster", "metadata": {"name": "shop"},
                   "spec": {"writers": {"replicas": 2}, "storage": storage, "chaos": {"enabled": True}}}
        self.shop.kubectl("create", "namespace", namespace)
        try:
            self.shop.kubectl("-n", namespace, "apply", "-f", "-", input=json.dumps(cluster))
            self.shop.kubectl("-n", namespace, "wait", "--for=condition=Ready", "mmc/shop", "--timeout=110s")
            logs = self.shop.kubectl("-n", namespace, "logs", "-l", "borealisdb.io/role=storage", "--tail=-1")
            assert logs.count(f"built with a planted bug: {self.bug}") == members, "a member does not carry the bug"
            spec, run, _columns = run_to_its_end(self.shop, name, text, namespace)
            try:
                check_failed(self.shop, spec, run, namespace)
            except (AssertionError, KeyError) as error:
                run.wrong = f"{type(error).__name__}: {error}; {run.status}"
            return run
        finally:
            self.shop.kubectl("delete", "namespace", namespace, "--wait=false")


def check_failed(shop, spec, run, namespace):
    # If the Queue loses the commit that took a job, the job is taken twice.
    count = "duplicated" if spec["workload"]["type"] == "Queue" and not run.result["lost"] else "lost"
    assert run.status["phase"] == "Failed" and run.result[count] > 0, run.status["message"]
    assert re.search(rf"\b{count} is {run.result[count]} \(allowed: 0\)", run.status["message"]), run.status["message"]
    assert run.result["acknowledged"] > run.result[count], "figures that cannot be"
    check_faults(shop, spec, run.status, namespace)
