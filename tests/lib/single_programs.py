"""Starts single members and writers with chosen flags, on loopback, for tests of the flags themselves."""
from __future__ import annotations

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
import uuid
from typing import Any

from pgclient import Connection
from postgres import free_port

BIN = pathlib.Path(os.environ["BOREALIS_BUILD"]) / "bin"
PASSWORD = "secret"


def free_address() -> str:
    return f"127.0.0.1:{free_port()}"


def ctl(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([BIN / "borealis-ctl", *arguments], text=True, timeout=20, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, check=False)


class Program:
    def __init__(self, name: str, listen: str, flags: list[str], log: pathlib.Path) -> None:
        self.listen, self.admin, self.log = listen, free_address(), log
        self.kind = "member" if name == "borealis-storage" else "writer"
        with log.open("wb") as out:
            self.process = subprocess.Popen([BIN / name, f"--listen={listen}", f"--admin-listen={self.admin}",
                                             "--http-listen=127.0.0.1:0", *flags], stdout=out, stderr=out)

    def wait_for_log(self, text: str, seconds: float = 60) -> None:
        deadline = time.monotonic() + seconds
        while text not in self.log.read_text():
            assert self.process.poll() is None and time.monotonic() < deadline, self.log.read_text()[-3000:]
            time.sleep(0.05)

    def status(self) -> Any:
        return json.loads(ctl("status", self.kind, self.admin).stdout)

    def connect(self, address: str | None = None, **options: Any) -> Connection:
        host, port = (address or self.listen).split(":")
        return Connection(host, int(port), "postgres", PASSWORD, **options)

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()


class Programs:
    """A cluster of one member. Leaving the `with` block ends all that was started."""

    def __init__(self) -> None:
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="borealis-programs-", dir=os.environ.get("BOREALIS_SCRATCH")))
        self.cluster_id, self.member_address = str(uuid.uuid4()), free_address()
        self.started: list[Program] = []
        (self.directory / "password").write_text(PASSWORD)

    def __enter__(self) -> Programs:
        return self

    def __exit__(self, *_: object) -> None:
        for program in self.started:
            program.stop()
        shutil.rmtree(self.directory, ignore_errors=True)

    def _start(self, name: str, listen: str, flags: list[str]) -> Program:
        flags += [f"--cluster-id={self.cluster_id}", f"--member=1={self.member_address}"]
        self.started.append(Program(name, listen, flags, self.directory / f"{len(self.started)}.log"))
        return self.started[-1]

    def member(self, *flags: str) -> Program:
        member = self._start("borealis-storage", self.member_address,
                             ["--member-id=1", f"--data-dir={self.directory}/data", *flags])
        member.wait_for_log("member started")
        return member

    def writer(self, name: str, *flags: str) -> Program:
        """Does not wait for it: see Program.wait_for_log."""
        return self._start("borealis-writer", free_address(),
                           [f"--name={name}", f"--superuser-password-file={self.directory}/password", *flags])
