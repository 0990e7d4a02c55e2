"""The README's commands on a machine that has Podman, and nothing to build with.

Usage: test/containers/with_podman BUILD python3 readme_test.py"""

import json
import re
import shutil
import signal
import subprocess
import tempfile
import unittest
import urllib.request
from pathlib import Path

TREE = Path(__file__).resolve().parents[2]
PROGRAMS = ("sh cksum cut dirname grep iptables ip6tables mkdir podman runc sed uname"
            ).split()


class Readme(unittest.TestCase):
    def start(self, command: str, *arguments: str) -> subprocess.Popen[str]:
        path = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in PROGRAMS:
            (path / name).symlink_to(shutil.which(name) or self.fail(name))
        return self.enterContext(subprocess.Popen(
            ["env", f"PATH={path}", TREE / command, *arguments], text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT))

    def output_of(self, *command: str) -> str:
        process = self.start(*command)
        output, _ = process.communicate()
        self.assertEqual(process.returncode, 0, output[-8000:])
        self.assertIn("in a container of podman", output)
        return output

    def test_the_demo(self) -> None:
        self.assertIn("0 lost, 0 duplicated", self.output_of("samples/demo"))

    def test_the_kept_cluster_has_a_console_and_ends_at_ctrl_c(self) -> None:
        process, output = self.start("samples/demo", "--keep"), ""
        self.addCleanup(process.terminate)
        assert process.stdout
        while "Ctrl-C stops" not in output:
            line = process.stdout.readline()
            self.assertTrue(line, output[-8000:])
            output += line
        with urllib.request.urlopen(re.findall(r"Console: (\S+)", output)[0]) as page:
            self.assertIn(b"<title>", page.read())
        command = re.findall(r"- (podman exec .*) top", output)[0].split()
        self.assertIn("n3", subprocess.check_output([*command, "nodes"], text=True))
        process.send_signal(signal.SIGINT)
        self.assertIn("its data is deleted", process.communicate()[0])

    def test_the_tests(self) -> None:
        self.assertIn("100% tests passed", self.output_of("test/run"))

    def test_the_set_up_of_the_development_container(self) -> None:
        settings = json.loads((TREE / ".devcontainer/devcontainer.json").read_text())
        self.output_of(".ci/container", "sh", "-c", settings["postCreateCommand"])


if __name__ == "__main__":
    unittest.main()
