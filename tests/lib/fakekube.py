"""A Kubernetes API server in memory whose pods start at once and answer the operator's heartbeats, for tests with more
clusters than a machine can run. Each pod gets its own loopback address, so it needs a network namespace of its own."""
import asyncio
import base64
import collections
import contextlib
import json
import ssl
import struct
import urllib.parse
from typing import Any

Json = dict[str, Any]
ADMIN_PORT = 7001
DATA, HEADERS, SETTINGS, PING, WINDOW_UPDATE = 0, 1, 4, 6, 8  # HTTP/2 frame types


def merged(target: Any, patch: Any) -> Any:
    """Returns the result of a JSON merge patch."""
    if not isinstance(patch, dict):
        return patch
    result = dict(target) if isinstance(target, dict) else {}
    for key, value in patch.items():
        result[key] = merged(result.get(key), value)
    return {key: value for key, value in result.items() if value is not None}


def selected(thing: Json, selector: str) -> bool:
    labels = thing["metadata"].get("labels", {})
    terms = [term.partition("=") for term in selector.split(",") if term]
    return all(key in labels and (not equals or labels[key] == value) for key, equals, value in terms)


def protobuf(*fields: tuple[int, int | str | bytes]) -> bytes:
    def varint(number: int) -> bytes:
        return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)

    out = b""
    for tag, value in fields:
        data = value.encode() if isinstance(value, str) else value
        out += varint(tag << 3) + varint(data) if isinstance(data, int) else varint(tag << 3 | 2) + varint(len(data)) + data
    return out


def heartbeat(pod: Json) -> bytes:
    """Returns the status response (proto/admin.proto) of a healthy pod. Member 1 leads."""
    flags = [word.partition("=")[::2] for word in pod["spec"]["containers"][0]["command"]]
    flag = dict(flags)
    if "--member-id" not in flag:
        return protobuf((1, flag["--cluster-id"]), (2, flag["--name"]), (4, 1))
    voters = [int(value.partition("=")[0]) for name, value in flags if name == "--peer"]
    group = protobuf((2, 1), (5, max(voters)), *((4, protobuf((1, voter), (4, "voter"))) for voter in voters))
    member = int(flag["--member-id"])
    return protobuf((1, flag["--cluster-id"]), (2, member), (4, "leader" if member == 1 else "follower"), (5, 1), (6, 1),
                    (11, 1), (17, group), (20, 2), (21, 2))


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


def literal_header(name: bytes, value: bytes) -> bytes:
    return bytes([0, len(name)]) + name + bytes([len(value)]) + value


class FakeKube:
    """All objects are in one namespace. `calls` lists every request but watches, as (method, plural)."""

    def __init__(self) -> None:
        self.objects: dict[str, dict[str, Json]] = collections.defaultdict(dict)
        self.history: dict[str, list[tuple[int, str, Json]]] = collections.defaultdict(list)
        self.changed: dict[str, asyncio.Event] = collections.defaultdict(asyncio.Event)
        self.calls: list[tuple[str, str]] = []
        self.beats: dict[str, bytes] = {}  # by the pod's address
        self.version = 0

    async def start(self, tls: ssl.SSLContext) -> int:
        """Serves the API on [::1], and returns its port."""
        await asyncio.start_server(self.serve_heartbeats, "0.0.0.0", ADMIN_PORT, backlog=2048)
        server = await asyncio.start_server(self.serve_api, "::1", 0, ssl=tls)
        return int(server.sockets[0].getsockname()[1])

    def store(self, plural: str, thing: Json, event: str = "MODIFIED") -> Json:
        self.version += 1
        secrets = {key: base64.b64encode(text.encode()).decode() for key, text in thing.get("stringData", {}).items()}
        thing = merged(thing, {"metadata": {"resourceVersion": str(self.version)}, "stringData": None,
                               **({"data": secrets} if secrets else {})})
        self.objects[plural][thing["metadata"]["name"]] = thing
        self.history[plural].append((self.version, event, thing))
        self.changed.pop(plural, asyncio.Event()).set()
        return thing

    def create(self, plural: str, thing: Json) -> Json:
        thing = merged({"metadata": {"uid": f"{self.version:036}", "generation": 1}}, thing)
        if plural == "pods":
            address = f"127.1.{len(self.beats) // 250}.{len(self.beats) % 250 + 1}"
            self.beats[address] = heartbeat(thing)
            kinds = ("PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled")
            thing["status"] = {"phase": "Running", "podIP": address, "conditions": [
                {"type": kind, "status": "True", "lastTransitionTime": "2026-01-01T00:00:00Z"} for kind in kinds]}
        return self.store(plural, thing, "ADDED")

    def answer(self, method: str, plural: str, name: str, query: dict[str, str], body: Json) -> tuple[int, Json]:
        things = self.objects[plural]
        if method == "POST":
            taken = body["metadata"]["name"] in things
            return (409, {"reason": "AlreadyExists"}) if taken else (201, self.create(plural, body))
        if not name:
            found = [thing for thing in things.values() if selected(thing, query.get("labelSelector", ""))]
            begin = int(query.get("continue", 0))
            end = begin + int(query.get("limit", len(found)))
            return 200, {"items": found[begin:end],
                         "metadata": {"resourceVersion": str(self.version), "continue": str(end) if end < len(found) else ""}}
        if name not in things:
            return 404, {"reason": "NotFound"}
        old = things[name]
        if body.get("metadata", {}).get("resourceVersion") not in (None, old["metadata"]["resourceVersion"]):
            return 409, {"reason": "Conflict"}
        if method == "DELETE":
            self.store(plural, old, "DELETED")
            return 200, things.pop(name)
        base = {"metadata": old["metadata"]} if method == "PUT" else old
        return 200, old if method == "GET" else self.store(plural, merged(base, body))

    async def watch(self, plural: str, query: dict[str, str], writer: asyncio.StreamWriter) -> None:
        """Sends no bookmarks, like a real server for a kind in which nothing changes."""
        writer.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
        seen, loop = 0, asyncio.get_running_loop()
        end = loop.time() + int(query["timeoutSeconds"])
        while not writer.is_closing() and loop.time() < end:
            events = [{"type": event, "object": thing} for version, event, thing in self.history[plural][seen:]
                      if version > int(query["resourceVersion"]) and selected(thing, query.get("labelSelector", ""))]
            seen = len(self.history[plural])
            for event in events:
                line = json.dumps(event).encode() + b"\n"
                writer.write(b"%x\r\n%s\r\n" % (len(line), line))
            with contextlib.suppress(asyncio.TimeoutError):
                await asyncio.wait_for(self.changed[plural].wait(), end - loop.time())
        writer.write(b"0\r\n\r\n")
        writer.close()

    async def serve_api(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(asyncio.IncompleteReadError, OSError, asyncio.CancelledError):
            while True:
                first, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().split("\r\n")
                method, target, _ = first.split()
                length = next((int(line.partition(":")[2]) for line in lines if line.startswith("Content-Length")), 0)
                body = json.loads(await reader.readexactly(length) or "{}")
                url = urllib.parse.urlsplit(target)
                parts = url.path.split("/")[3 if url.path.startswith("/api/") else 4:]
                plural, name = [*(parts[2:] if parts[:1] == ["namespaces"] else parts), "", ""][:2]
                query = dict(urllib.parse.parse_qsl(url.query))
                if "watch" in query:
                    return await self.watch(plural, query, writer)
                self.calls.append((method, plural))
                code, result = self.answer(method, plural, name, query, body)
                text = json.dumps(result).encode()
                writer.write(b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n%s" % (code, len(text), text))

    async def serve_heartbeats(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        """Speaks just enough HTTP/2 to answer every gRPC call with the status of the pod that was dialled."""
        status = self.beats[writer.get_extra_info("sockname")[0]]
        head, tail = b"\x88" + literal_header(b"content-type", b"application/grpc"), literal_header(b"grpc-status", b"0")
        with contextlib.suppress(asyncio.IncompleteReadError, OSError, asyncio.CancelledError):
            await reader.readexactly(24)
            writer.write(frame(SETTINGS, 0, 0) + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30)))
            while True:
                header = await reader.readexactly(9)
                kind, flags, stream = struct.unpack(">BBI", header[3:])
                payload = await reader.readexactly(int.from_bytes(header[:3], "big"))
                if kind in (SETTINGS, PING) and not flags & 1:
                    writer.write(frame(kind, 1, 0, payload if kind == PING else b""))
                elif kind == DATA and flags & 1:
                    writer.write(frame(HEADERS, 4, stream, head)
                                 + frame(DATA, 0, stream, struct.pack(">BI", 0, len(status)) + status)
                                 + frame(HEADERS, 5, stream, tail))
