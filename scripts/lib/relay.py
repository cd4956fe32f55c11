"""relay.py PORT FOLDER COMMAND...: serves 127.0.0.1:PORT for as long as FOLDER exists.

Each connection becomes the standard input and output of a new COMMAND. `kubectl port-forward` would
not do: it sticks to one pod, and notices that pod's end only by failing the next connection.
"""

from __future__ import annotations

import pathlib
import select
import socket
import subprocess
import sys


def pipe_to(host: str, port: int) -> list[str]:
    """Returns a command that joins its standard streams to HOST:PORT, and needs only bash."""
    script = 'exec 3<>"/dev/tcp/$0/$1" || exit; cat <&3 & cat <&0 >&3 & wait -n; kill $(jobs -p)'
    return ["bash", "-c", script, host, str(port)]


def serve(port: int, folder: pathlib.Path, command: list[str]) -> None:
    children: list[subprocess.Popen[bytes]] = []
    with socket.create_server(("127.0.0.1", port)) as server:
        print("listening", flush=True)
        while folder.exists():
            children = [child for child in children if child.poll() is None]
            if select.select([server], [], [], 1)[0]:
                with server.accept()[0] as client:
                    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    stream = client.fileno()
                    children.append(subprocess.Popen(command, stdin=stream, stdout=stream))
    for child in children:
        child.kill()


if __name__ == "__main__":
    serve(int(sys.argv[1]), pathlib.Path(sys.argv[2]), sys.argv[3:])
