"""The fuzz targets (borealis_fuzzer in the modules' CMakeLists.txt), and one run of one of them."""
import os
import pathlib
import re
import resource
import shutil
import subprocess

ROOT = pathlib.Path(os.environ["BOREALIS_ROOT"])
BUILD = ROOT / "build" / "fuzz" / "fuzz"
FINDINGS = ROOT / "tests" / "fuzz" / "findings"

# Target -> what holds its formats: a soak's record counts until one of these changes.
TARGETS = {
    "frame_fuzz": ["common/rpc/frame.h", "common/rpc/frame.cc", "common/rpc/stream_channel.cc"],
    "plpgsql_fuzz": ["writer-node/plpgsql"],
    "wire_messages_fuzz": ["common/wire"],
    "pki_identity_fuzz": ["common/pki/identity.cc", "common/base/ids.cc"],
    "obs_http_fuzz": ["common/obs/http.cc"],
    "wire_history_fuzz": ["common/wire/history.cc"],
    "wire_entry_fuzz": ["common/wire"],
    "sql_codec_fuzz": ["common/sql"],
    "fragment_fuzz": ["common/fragment", "common/sql/batch"],
    "columns_fuzz": ["storage-node/columns", "common/fragment"],
    "sql_text_fuzz": ["common/sql/datetime", "common/sql/regex"],
    "sql_json_fuzz": ["common/sql/json"],
    "sql_search_fuzz": ["common/sql/search", "common/sql/ranges", "common/sql/geometry"],
    "raft_codec_fuzz": ["storage-node/raft/message_codec.cc", "storage-node/raft/types.h"],
    "log_recovery_fuzz": ["storage-node/log"],
    "apply_state_fuzz": ["storage-node/apply", "storage-node/certifier", "common/wire"],
    "mvcc_key_fuzz": ["storage-node/mvcc/key_format.h", "storage-node/mvcc/state_format.h"],
    "scrub_progress_fuzz": ["storage-node/replica/scrub_progress.cc"],
    "catalog_descriptors_fuzz": ["writer-node/catalog/encoding.cc", "writer-node/catalog/descriptors.h"],
    "view_definition_fuzz": ["writer-node/catalog/view_definition.cc"],
    "pgwire_messages_fuzz": ["writer-node/pgwire/messages.cc", "writer-node/pgwire/scram.cc"],
    "pooling_link_fuzz": ["common/pooling"],
    "replication_fuzz": ["writer-node/replication", "writer-node/catalog/feed_records.cc"],
    "archive_format_fuzz": ["backup/archive/formats.cc"],
    "copy_fuzz": ["writer-node/executor/copy_parse.cc", "writer-node/executor/copy_parse_binary.cc"],
}
# Decoders that no target names, and the one by which they are reached or of which they consist.
COVERED_BY = {"DecodeNumber": "DecodeTable", "DecodeColumns": "DecodeKeyColumn", "DecodeKey": "DecodeKeyColumn",
              "DecodeEntries": "DecodeKeyColumn"}


def decoders_in(pattern):
    paths = [path for area in ("common", "storage-node", "writer-node", "backup") for path in (ROOT / area).rglob(pattern)]
    return {name for path in paths for name in re.findall(r"\bDecode[A-Z]\w+", path.read_text())}


def check_complete():
    """Every decoder in a header of the data plane has a target, and every target is in TARGETS, so that none is forgotten."""
    forgotten = {COVERED_BY.get(name, name) for name in decoders_in("*.h")} - decoders_in("*_fuzz.cc")
    if forgotten:
        raise SystemExit(f"no *_fuzz.cc calls {', '.join(sorted(forgotten))}")
    declared = set()
    for path in ROOT.glob("*/*/CMakeLists.txt"):
        declared |= set(re.findall(r"^borealis_fuzzer\((\w+)", path.read_text(), re.M))
    if declared != set(TARGETS):
        raise SystemExit(f"tests/lib/fuzzing.py lists {sorted(TARGETS)}, the modules declare {sorted(declared)}")


def digest(target):
    """Of the sources that hold the target's formats, tests left out."""
    listed = subprocess.run(["git", "ls-files", "-s", *TARGETS[target]], cwd=ROOT, check=True,
                            capture_output=True, text=True).stdout
    kept = [line for line in listed.splitlines()
            if line.endswith((".h", ".cc")) and not re.search(r"_(test|bench|fuzz)\.cc$", line)]
    made = subprocess.run(["git", "hash-object", "--stdin"], input="\n".join(kept), cwd=ROOT, check=True,
                          capture_output=True, text=True).stdout
    return made.strip()[:10]


def seconds_recorded(record, target, formats):
    """CPU seconds that RECORD has for the target with that digest: those before a finding don't count."""
    seconds = 0
    for line in record.lines(any_commit=True):
        if line[:2] == [target, formats]:
            seconds = seconds + float(line[2]) if line[4] == "passed" else 0
    return seconds


class Run:
    """One target for SECONDS, from its seeds, its findings and what CORPUS holds; inputs that add coverage stay there."""

    def __init__(self, target, seconds, scratch, corpus=None):
        self.target, self.seconds = target, seconds
        self.scratch = pathlib.Path(scratch, target)
        seeds = self.scratch / "seeds"
        seeds.mkdir(parents=True)
        program = BUILD / target
        subprocess.run([program], env=dict(os.environ, BOREALIS_FUZZ_SEEDS=str(seeds)), check=True, capture_output=True)
        corpus = pathlib.Path(corpus or self.scratch / "corpus")
        corpus.mkdir(parents=True, exist_ok=True)
        folders = [corpus, seeds, *[f for f in [FINDINGS / target] if f.exists()]]
        self.log = open(self.scratch / "log", "w+")
        self.process = subprocess.Popen(
            [program, f"-max_total_time={seconds}", "-max_len=4096", "-timeout=10", "-rss_limit_mb=2048",
             "-print_final_stats=1", f"-artifact_prefix={self.scratch}/", *folders],
            stdout=self.log, stderr=subprocess.STDOUT)

    def finish(self):
        """(right, executions, the CPU seconds that it took, what it printed)."""
        _, status, usage = os.wait4(self.process.pid, 0)
        self.process.returncode = os.waitstatus_to_exitcode(status)
        self.log.seek(0)
        text = self.log.read()
        self.log.close()
        executions = re.search(r"number_of_executed_units: *(\d+)", text)
        cpu = usage.ru_utime + usage.ru_stime
        return self.process.returncode == 0, int(executions[1]) if executions else 0, cpu, text

    def interrupted(self):
        """By SIGINT or SIGTERM, which is no finding: libFuzzer has an exit code for it."""
        return self.process.returncode == 72

    def keep_findings(self):
        """The inputs that broke it, where a later run of the unit test reads them: the names."""
        kept = []
        for path in sorted(self.scratch.glob("*-*")):
            if re.match(r"(crash|leak|timeout|oom)-", path.name):
                (FINDINGS / self.target).mkdir(parents=True, exist_ok=True)
                shutil.copy(path, FINDINGS / self.target / path.name)
                kept.append(path.name)
        return kept

    def stop(self):
        if self.process.returncode is None:
            self.process.kill()
            self.process.wait()
