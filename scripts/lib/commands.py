"""Runs other programs for the demo and the packaging. Works with Python 3.9, which macOS has."""

from __future__ import annotations

import shutil
import subprocess
from typing import Any


class ProviderError(Exception):
    """What went wrong, in words for the user."""


def run(*command: object, check: bool = True, timeout: float = 900, **options: Any) -> Any:
    """Returns the command's output, or with check=False its CompletedProcess."""
    words = [str(word) for word in command]
    options.setdefault("stderr", subprocess.STDOUT)
    try:
        done = subprocess.run(words, stdout=subprocess.PIPE, text=True, timeout=timeout, **options)
    except (FileNotFoundError, subprocess.TimeoutExpired) as error:
        raise ProviderError(f"{' '.join(words)} failed:\n{error}") from error
    if check and done.returncode:
        output = done.stdout + (done.stderr or "")
        raise ProviderError(f"{' '.join(words)} failed:\n{output[-3000:]}")
    return done.stdout if check else done


def read(*command: object, **options: Any) -> str:
    """Returns the command's standard output, without the warnings on its standard error."""
    return str(run(*command, stderr=subprocess.PIPE, **options))


def answers(*command: str) -> bool:
    """Tells whether the command succeeds within seconds. A tool without its daemon does not."""
    if not shutil.which(command[0]):
        return False
    try:
        return not run(*command, check=False, timeout=10).returncode
    except ProviderError:
        return False
