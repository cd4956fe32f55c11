"""Debian's Prometheus, and what the operator generates for it for the cluster default/shop (six members, backups, TLS)."""
import contextlib
import json
import pathlib
import subprocess
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import Any

import backups
import postgres
from processes import ROOT

# A unit test keeps this file equal to the operator's output.
GENERATED = json.loads((ROOT / "operator/monitoring/testdata/shop.json").read_text())
RULES = {rule["alert"].removeprefix("Borealis"): rule for rule in GENERATED["rules"]["groups"][0]["rules"]}


def prepare() -> pathlib.Path:
    """Installs Prometheus, and returns a new folder with rules.json."""
    subprocess.run([ROOT / "scripts/deps", "--only", "prometheus"], check=True, timeout=600)
    folder = backups.new_folder("prometheus")
    folder.mkdir()
    (folder / "rules.json").write_text(json.dumps(GENERATED["rules"]))
    return folder


def scrape_config(pods: dict[str, tuple[str, str, str]]) -> Any:
    """Does for the PodMonitor what the Prometheus operator would. PODS holds address, role and zone by name."""
    (endpoint,) = GENERATED["podMonitor"]["podMetricsEndpoints"]
    label = "__meta_kubernetes_pod_label_borealisdb_io_"
    return {"job_name": "default/shop", "metrics_path": endpoint["path"],
            "static_configs": [{"targets": [address], "labels": {"namespace": "default", "pod": name, label + "cluster": "shop",
                                                                 label + "role": role, label + "zone": zone}}
                               for name, (address, role, zone) in pods.items()],
            "relabel_configs": [{"action": rule["action"], "source_labels": rule["sourceLabels"], "target_label": rule["targetLabel"]}
                                for rule in endpoint["relabelings"]]}


class Prometheus:
    def __init__(self, address: str) -> None:
        self.address = address

    def query(self, expression: str) -> list[Any]:
        """Returns the series that have a number now."""
        url = f"http://{self.address}/api/v1/query?" + urllib.parse.urlencode({"query": expression})
        with urllib.request.urlopen(url, timeout=30) as answer:
            return [series for series in json.load(answer)["data"]["result"] if series["value"][1] != "NaN"]

    def firing(self) -> set[str]:
        return {series["metric"]["alertname"].removeprefix("Borealis") for series in self.query('ALERTS{alertstate="firing"}')}


@contextlib.contextmanager
def server(folder: pathlib.Path, pods: dict[str, tuple[str, str, str]]) -> Iterator[Prometheus]:
    """Runs Prometheus on loopback with the rules in FOLDER. It scrapes and evaluates every second."""
    (folder / "config.json").write_text(json.dumps({"global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
                                                    "rule_files": ["rules.json"], "scrape_configs": [scrape_config(pods)]}))
    address = f"127.0.0.1:{postgres.free_port()}"
    with open(folder / "log", "w") as log:
        process = subprocess.Popen(["prometheus", "--config.file=config.json", "--storage.tsdb.path=data",
                                    f"--web.listen-address={address}"], cwd=folder, stdout=log, stderr=log, env=backups.ENVIRONMENT)

    def started() -> bool:
        text = (folder / "log").read_text()
        assert process.poll() is None, text
        return "Server is ready" in text

    try:
        backups.wait_for("Prometheus", started)
        yield Prometheus(address)
    finally:
        process.kill()
        process.wait()
