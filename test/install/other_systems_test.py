"""The README's commands on systems without apt-get, up to where they would build.

A system is a PATH with only some programs. Docker is a script that prints its call."""

import os
import shutil
import subprocess
import tempfile
import unittest
from collections.abc import Iterable
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
BASICS = "sh cat cksum cut dirname grep mkdir sed uname".split()
BUILD_TOOLS = "ar as cmake g++ ld ninja protoc python3 ranlib".split()


class OtherSystems(unittest.TestCase):
    def setUp(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.tree, self.path = folder / "a tree", folder / "bin"
        self.path.mkdir()
        shutil.copytree(TREE, self.tree, ignore=lambda at, _: (
            [".git", "build"] if Path(at) == TREE else []))
        self.install(BASICS)

    def install(self, names: Iterable[str]) -> None:
        for name in names:
            (self.path / name).symlink_to(
                shutil.which(name) or self.skipTest(f"it needs {name}"))

    def fake(self, name: str, script: str) -> None:
        (self.path / name).unlink(missing_ok=True)
        (self.path / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.path / name).chmod(0o755)

    def call(self, command: str, *arguments: str, status: int) -> str:
        result = subprocess.run(
            [self.tree / command, *arguments], text=True,
            env={"PATH": str(self.path),
                 "CMAKE_PREFIX_PATH": os.environ.get("CMAKE_PREFIX_PATH", "")},
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(result.returncode, status, result.stdout)
        return result.stdout

    def test_missing_programs_are_listed(self) -> None:
        self.fake("docker", "exit 1")
        for command in "samples/demo", "test/run":
            output = self.call(command, status=1)
            for part in "CMake 4.4", "GCC 16", "libcaf-dev", "'docker info' fails":
                self.assertIn(part, output)

    def test_missing_libraries_are_listed_together(self) -> None:
        self.install(BUILD_TOOLS)
        self.fake("cmake", f'exec {shutil.which("cmake")} "$@" '
                  "-DCMAKE_DISABLE_FIND_PACKAGE_spdlog=ON "
                  "-DCMAKE_DISABLE_FIND_PACKAGE_CLI11=ON")
        output = self.call("samples/demo", status=1)
        self.assertRegex(output, r"missing:\s+spdlog\s+CLI11\s+With a running Docker")

    def test_gcc_and_the_libraries_suffice_and_ninja_may_come_later(self) -> None:
        self.install(set(BUILD_TOOLS) - {"ninja"} | {"make"})
        self.call(".ci/configure", "demo", "quick", status=0)
        self.install(["ninja"])
        self.call(".ci/configure", "demo", "quick", status=0)
        rules = (self.tree / "build/quick/build.ninja").read_text()
        self.assertIn("samples/counter", rules)
        self.assertNotRegex(rules, "fuse-ld|clang")

    def test_a_mac_continues_in_a_container(self) -> None:
        self.install(BUILD_TOOLS)
        self.fake("uname", "echo Darwin")
        self.fake("docker", '[ "$1" != run ] || { printf "<%s>" "$@"; exit 7; }')
        output = self.call("samples/demo", "--keep", status=7)
        self.assertIn(f"<--volume><{self.tree}:/troupe:ro>", output)
        self.assertIn("<--publish><127.0.0.1:8100:8100>", output)
        self.assertIn("<samples/demo><--keep><--port><8100>", output)
        self.assertIn("<test/run><--preset><release><--long><-R><a b>",
                      self.call("test/run", "-R", "a b", "--long", status=7))


if __name__ == "__main__":
    unittest.main()
