"""Runs clang-tidy and the other linters on the files that .ci/lint-exempt does not list."""

import concurrent.futures
import functools
import hashlib
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache"), "borealis")
PYTHON_TOOLS = ("ruff==0.17.8", "mypy==2.5.0")


def output_of_failure(*command: str | pathlib.Path) -> list[str]:
    """Runs the command and returns its output if it fails."""
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=False)
    return [(done.stdout + done.stderr).strip()] if done.returncode else []


def linted_files() -> list[str]:
    listing = ["git", "ls-files", "--cached", "--others", "--exclude-standard"]
    files = subprocess.check_output(listing, cwd=ROOT, text=True).splitlines()
    exempt = set((ROOT / ".ci/lint-exempt").read_text().splitlines())
    return [file for file in files if file not in exempt and (ROOT / file).is_file()]


def language(file: str) -> str:
    by_suffix = {".h": "c++", ".cc": "c++", ".py": "python", ".sh": "shell", ".js": "javascript"}
    by_suffix[".go"] = "go"
    if suffix := pathlib.Path(file).suffix:
        return by_suffix.get(suffix, "")
    with open(ROOT / file, "rb") as stream:
        first = stream.readline(200)
    if not first.startswith(b"#!"):
        return ""
    return "python" if b"python" in first else "shell"


def python_tools() -> pathlib.Path:
    folder = CACHE / "lint" / "-".join(PYTHON_TOOLS)
    if not (folder / "bin/mypy").exists():
        subprocess.run([sys.executable, "-m", "venv", folder], check=True)
        subprocess.run([folder / "bin/pip", "install", "--quiet", *PYTHON_TOOLS], check=True)
    return folder / "bin"


def lint_python(files: list[str]) -> list[str]:
    tools = python_tools()
    problems = output_of_failure(tools / "ruff", "check", "--output-format=concise", *files)
    if sources := [file for file in files if not file.startswith("tests/")]:
        problems += output_of_failure(tools / "mypy", "--scripts-are-modules", *sources)
    return problems


def lint_console() -> list[str]:
    """Checks the whole web application with Biome and tsc."""
    web = ROOT / "console/web"
    problems = output_of_failure(web / "install", "--dev")
    return problems or output_of_failure("npm", "--silent", "--prefix", web, "run", "check")


@functools.cache
def direct_includes(file: str) -> list[str]:
    names = re.findall(r'^#include "(.+)"', (ROOT / file).read_text(), re.MULTILINE)
    return [name for name in names if (ROOT / name).exists()]


def with_includes(files: list[str]) -> list[str]:
    """Returns the files and all headers of the project that they reach."""
    found, waiting = set(), list(files)
    while waiting:
        if (file := waiting.pop()) not in found:
            found.add(file)
            waiting += direct_includes(file)
    return sorted(found)


def module_of(file: str) -> str:
    return next(
        str(folder)
        for folder in pathlib.Path(file).parents
        if (ROOT / folder / "CMakeLists.txt").exists()
    )


def compiler_flags(build: pathlib.Path, module: str) -> list[str]:
    """Returns the module's include paths and macros. Its other flags are meant for GCC alone."""
    flags: dict[str, None] = {"-std=c++20": None, '-DBOREALIS_FUZZ_NAME="lint"': None}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        if f" -o {module}/CMakeFiles/" in entry["command"]:
            words = shlex.split(entry["command"].replace("-isystem ", "-isystem"))
            wanted = [w for w in words if w.startswith(("-D", "-I", "-isystem"))]
            flags |= dict.fromkeys(w for w in wanted if "BOREALIS_FUZZ_NAME" not in w)
    return list(flags)


def tidy_batches(files: list[str]) -> list[list[str]]:
    """Groups the files as the build does, since parsing headers is most of clang-tidy's work."""
    batches = []
    for module in sorted({module_of(file) for file in files}):
        own = [file for file in files if module_of(file) == module]
        sources = [file for file in own if file.endswith(".cc")]
        script = [sys.executable, "cmake/unity_batches.py", *sources]
        lines = subprocess.check_output(script, cwd=ROOT, text=True).split()
        groups = [line.split(",") for line in lines] or [[]]
        groups[0] += sorted(set(own) - set(with_includes(sources)))
        batches += groups
    return batches


def tidy(build: pathlib.Path, linted: list[str], batch: list[str]) -> list[str]:
    """Checks one batch, unless the same content has passed before."""
    flags, inputs = compiler_flags(build, module_of(batch[0])), with_includes(batch)
    checked = [file for file in inputs if file in linted]
    digest = hashlib.sha256(" ".join(flags + checked).replace(str(ROOT), "").encode())
    for file in [".clang-tidy", *inputs]:
        digest.update((ROOT / file).read_bytes())
    passed = CACHE / "lint" / "clang-tidy" / digest.hexdigest()
    if passed.exists():
        return []
    with tempfile.NamedTemporaryFile("w", suffix=".cc") as unit:
        unit.writelines(f'#include "{file}"  // NOLINT\n' for file in batch)
        unit.flush()
        options = [f"--config-file={ROOT}/.clang-tidy", "--quiet", "--warnings-as-errors=*"]
        options.append(f"--header-filter=/({'|'.join(map(re.escape, checked))})$")
        problems = output_of_failure("clang-tidy-14", *options, unit.name, "--", *flags)
    if not problems:
        passed.parent.mkdir(parents=True, exist_ok=True)
        passed.touch()
    return [line for text in problems for line in text.splitlines() if "error" in line] or problems


def generate_headers(build: pathlib.Path) -> list[str]:
    """Runs protoc, because sources include its headers and a clean clone is linted unbuilt."""
    headers = [f"generated/proto/{proto.stem}.pb.h" for proto in ROOT.glob("proto/*.proto")]
    return output_of_failure("cmake", "--build", build, "--target", *headers)


def lint_cpp(files: list[str]) -> list[str]:
    builds = [ROOT / "build/dev", *sorted((ROOT / "build").glob("*"))]
    build = next(folder for folder in builds if (folder / "compile_commands.json").exists())
    if problems := generate_headers(build):
        return problems
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = pool.map(functools.partial(tidy, build, files), tidy_batches(files))
        return list(dict.fromkeys(problem for problems in results for problem in problems))


def lint(files: list[str]) -> list[str]:
    """Returns what the linters find in the files."""

    def written_in(name: str) -> list[str]:
        return [file for file in files if language(file) == name]

    problems = []
    if python := written_in("python"):
        problems += lint_python(python)
    if shell := written_in("shell"):
        problems += output_of_failure("shellcheck", *shell)
    for file in written_in("javascript"):
        problems += output_of_failure("node", "--check", file)
    if any(file.startswith("console/web/") for file in files):
        problems += lint_console()
    for file in written_in("go"):
        if subprocess.check_output(["gofmt", "-l", file], cwd=ROOT):
            problems.append(f"{file}: run gofmt -w on it")
    if cpp := written_in("c++"):
        problems += lint_cpp(cpp)
    return problems


if __name__ == "__main__":
    findings = lint(sys.argv[1:] or linted_files())
    print("\n".join(findings) or "no findings")
    sys.exit(bool(findings))
