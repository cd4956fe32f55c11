"""A disk whose power can be cut: an ext4 file system of its own on a loop device, shut down by ext4's ioctl.

After cut() every write and sync answers EIO; what was not synced is gone when it is mounted again, as after a real power cut.
(The image itself lives in the host's page cache, which does not lose anything: it plays the platters. The file system's own
page cache plays the disk's volatile one, so members must go through it: writes past it would be on the platters without a sync.)"""
import ctypes
import fcntl
import os
import pathlib
import subprocess
import tempfile
import time

from processes import ROOT, Bank, ProcessCluster

EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2  # linux/fs/ext4/ext4.h; the journal's tail is not written either
CLONE_NEWNS = 0x20000  # linux/sched.h
VOLATILE_CACHE = """
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdarg.h>
#include <sys/syscall.h>
#include <unistd.h>
int open(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = va_arg(rest, int);
  va_end(rest);
  return (int)syscall(SYS_openat, AT_FDCWD, path, flags & ~O_DIRECT, mode);
}
int open64(const char *path, int flags, ...) __attribute__((alias("open")));
"""
LYING_SYNC = """
/* A disk that says "synced" and has done nothing. */
int fsync(int fd) { (void)fd; return 0; }
int fdatasync(int fd) { (void)fd; return 0; }
int sync_file_range(int fd, long o, long n, unsigned f) { (void)fd; (void)o; (void)n; (void)f; return 0; }
"""


def run(*command):
    return subprocess.run(list(map(str, command)), check=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=120)


def keep_mounts_private():
    """From now on only this process and its children see what it mounts. A copy of a mount in somebody else's namespace, as each
    container that starts has for a while, would keep the file system that was shut down, and mounting it again would lead to that."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS):
        raise OSError(ctypes.get_errno(), "no mount namespace could be made")
    run("mount", "--make-rslave", "/")


class PowerDisk:
    def __init__(self, folder, megabytes=2048):
        keep_mounts_private()
        self.image, self.mount_point = pathlib.Path(folder, "disk.img"), pathlib.Path(folder, "disk")
        self.mount_point.mkdir()
        with open(self.image, "wb") as image:
            image.truncate(megabytes << 20)
        run("mkfs.ext4", "-q", "-F", "-E", "lazy_itable_init=0", self.image)
        self.mounted = False
        self.mount()

    def mount(self):
        run("mount", "-o", "loop", self.image, self.mount_point)
        self.mounted = True

    def sync(self):
        run("sync", "-f", self.mount_point)

    def cut(self):
        directory = os.open(self.mount_point, os.O_RDONLY)
        try:
            fcntl.ioctl(directory, EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH.to_bytes(4, "little"))
        finally:
            os.close(directory)

    def power_on(self):
        """With nobody on it any more."""
        self.unmount()
        self.mount()

    def unmount(self):
        if self.mounted:
            run("umount", self.mount_point)
            self.mounted = False

    def close(self):
        self.unmount()
        self.image.unlink(missing_ok=True)


class PowerCluster:
    """Six members with their data on one PowerDisk, and three writers."""

    def __init__(self, folder, build, lying=False):
        self.folder = pathlib.Path(folder)
        self.disk = PowerDisk(self.folder)
        self.directory = self.folder / "cluster"
        self.directory.mkdir()
        for number in range(1, 7):
            data = self.disk.mount_point / f"member-{number}"
            data.mkdir()
            home = self.directory / f"member-{number}"
            home.mkdir()
            (home / "data").symlink_to(data)
        self.disk.sync()
        self.build = self.build_with(VOLATILE_CACHE + (LYING_SYNC if lying else ""), build)
        self.cluster = None

    def build_with(self, text, build):
        """A build folder whose members see the disk that TEXT makes: with LYING_SYNC, one that the test must notice."""
        source, library = self.folder / "disk.c", self.folder / "disk.so"
        source.write_text(text)
        run("cc", "-shared", "-fPIC", "-o", library, source)
        binaries = self.folder / "build" / "bin"
        binaries.mkdir(parents=True)
        for program in ("borealis-writer", "borealis-ctl", "borealis-chaos"):
            (binaries / program).symlink_to(pathlib.Path(build, "bin", program))
        storage = binaries / "borealis-storage"
        storage.write_text(f"#!/bin/sh\nLD_PRELOAD={library} exec {build}/bin/borealis-storage \"$@\"\n")
        storage.chmod(0o755)
        return binaries.parent

    def up(self, first=False):
        options = ["--members", 6, "--log-only", "--writers", 3, "--build-dir", self.build] if first else []
        done = subprocess.run([ROOT / "scripts/cluster", "up", *map(str, options), "--dir", self.directory],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=150)
        if done.returncode:
            raise AssertionError(f"the cluster did not come up:\n{done.stdout[-4000:]}")
        self.cluster = ProcessCluster(self.directory)

    def cut(self):
        """All members lose their power at once. Most end by themselves, as their next write fails; the rest are killed."""
        self.disk.cut()
        for number in range(1, 7):
            try:
                self.cluster.command("kill", "member", number, "-9")
            except AssertionError as error:
                if "does not run" not in str(error):
                    raise
        self.disk.power_on()

    def round(self, number, cut_after, seconds, sync_first=False):
        """One power cut under the bank's load; returns its report. With sync_first the bank's tables are on disk whatever the
        members do: what comes later is all that can be lost."""
        bank = Bank(self.cluster, seconds=seconds, faults=f"{cut_after}s:power-cut", prefix=f"power_{number}")
        try:
            bank.wait_started()
            if sync_first:
                self.disk.sync()
            bank.sleep_until(cut_after)
            began = time.monotonic()
            self.cut()
            self.up()
            self.back_after = time.monotonic() - began
            return bank.report()
        finally:
            bank.stop()

    def close(self):
        if (self.directory / "cluster.json").exists():
            subprocess.run([ROOT / "scripts/cluster", "down", "--dir", self.directory], stdout=subprocess.DEVNULL,
                           stderr=subprocess.STDOUT, timeout=150, check=False)
        self.disk.close()


def scratch(prefix):
    return tempfile.TemporaryDirectory(prefix=prefix, dir=os.environ.get("BOREALIS_SCRATCH"))
