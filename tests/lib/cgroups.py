"""Memory cgroups for the processes of a test, on cgroup v1 or v2. They are made below the test's own, whose limits go on applying."""
import os
import pathlib
import time

MOUNT = pathlib.Path("/sys/fs/cgroup")


def own_directory() -> pathlib.Path:
    """Returns the directory of the calling process's memory cgroup."""
    paths = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    return MOUNT / "memory" / paths["memory"].lstrip("/") if "memory" in paths else MOUNT / paths[""].lstrip("/")


class MemoryCgroup:
    """A cgroup with a memory limit and without swap. On v2 the test's cgroup must delegate the memory controller."""

    def __init__(self, name: str, limit_bytes: int) -> None:
        self.directory = own_directory() / f"borealis-{os.getpid()}-{name}"
        self.directory.mkdir()
        self.v1 = (self.directory / "memory.limit_in_bytes").exists()
        (self.directory / ("memory.limit_in_bytes" if self.v1 else "memory.max")).write_text(str(limit_bytes))
        swap = self.directory / ("memory.swappiness" if self.v1 else "memory.swap.max")
        if swap.exists():
            swap.write_text("0")

    def enter(self) -> None:
        """Moves the calling process into the cgroup."""
        (self.directory / "cgroup.procs").write_text(str(os.getpid()))

    def kills(self) -> int:
        """Returns how many processes the kernel has killed for exceeding the limit."""
        lines = (self.directory / ("memory.oom_control" if self.v1 else "memory.events")).read_text().splitlines()
        return int(dict(line.split() for line in lines)["oom_kill"])

    def remove(self) -> None:
        """Waits for its processes to be gone, and removes it."""
        deadline = time.monotonic() + 10
        while (self.directory / "cgroup.procs").read_text() and time.monotonic() < deadline:
            time.sleep(0.05)
        self.directory.rmdir()
