"""The faults of ChaosTest on a cluster of plain processes, made by borealis-ctl."""
import concurrent.futures
import os
import pathlib
import subprocess
import time

from processes import Bank, ProcessCluster, kill, runs

MEMBER_PORT, MEMBER_ADMIN_PORT, WRITER_ADMIN_PORT = 30, 40, 10
WORKLOADS = ("Bank", "Append", "Counter", "Queue")


class FaultyCluster(ProcessCluster):
    def address(self, member, offset):
        return f"127.0.0.1:{self.state['port_base'] + offset + self.member_entries()[member - 1].get('slot', member)}"

    def admin(self, member):
        return self.address(member, MEMBER_ADMIN_PORT)

    def writer_admin(self, writer):
        return f"127.0.0.1:{self.state['port_base'] + WRITER_ADMIN_PORT + writer}"

    def try_fault(self, address, *words):
        tls = [f"--tls-dir={self.directory}/tls/admin"] if self.state.get("tls") else []
        return subprocess.run([self.build / "bin/borealis-ctl", "fault", address, *words, *tls], capture_output=True, text=True, timeout=30)

    def inject(self, *calls):
        """Makes the calls, each an address and the fault's words, at the same time."""
        with concurrent.futures.ThreadPoolExecutor(len(calls)) as pool:
            for done in pool.map(lambda call: self.try_fault(*call), calls):
                assert done.returncode == 0, done.stderr

    def impair_links(self, member, *words, spared_writers=()):
        """All processes share one IP address, so a link is named by the port of the member that was dialled."""
        others = [m for m in self.members if m != member]
        dialling = [self.admin(m) for m in others] + [self.writer_admin(w) for w in self.writers if w not in spared_writers]
        inside = [self.admin(member), *map(self.writer_admin, spared_writers)]
        self.inject(*[(address, *words, f"peer={self.address(member, MEMBER_PORT)}") for address in dialling],
                    *[(address, *words, *(f"peer={self.address(m, MEMBER_PORT)}" for m in others)) for address in inside])

    def wait_stopped(self, member):
        deadline = time.monotonic() + 20
        while runs(self.member_entries()[member - 1]["pid"]):
            assert time.monotonic() < deadline, f"member {member} did not stop"
            time.sleep(0.02)

    def log_of(self, member):
        return pathlib.Path(self.directory, f"member-{member}", "log").read_text()

    def start_again(self, members):
        for member in members:
            self.wait_stopped(member)
        self.command("up")

    def break_disk(self, member, fault):
        self.inject((self.admin(member), fault, "duration-ms=20000"))
        self.start_again([member])

    def lose_power(self):
        self.inject(*[(self.admin(member), "power-loss") for member in self.members])
        self.start_again(self.members)

    def kill_members(self):
        kill(*(self.member_entries()[member - 1]["pid"] for member in self.members))
        self.start_again(self.members)


def run_workloads(cluster, workloads, break_things, clients=3):
    """Runs the workloads side by side while BREAK_THINGS runs. Returns their reports by name."""
    loads = {name: Bank(cluster, seconds=1, clients=clients, prefix=f"{name.lower()}_{os.getpid()}", workload=name) for name in workloads}
    try:
        for load in loads.values():
            load.wait_started()
        loads[workloads[-1]].sleep_until(1)
        break_things()
        with concurrent.futures.ThreadPoolExecutor(len(loads)) as pool:
            return dict(zip(loads, pool.map(lambda load: load.report(more=1), loads.values()), strict=True))
    finally:
        for load in loads.values():
            load.stop()
