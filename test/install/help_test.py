#!/usr/bin/env -S python3 -B
"""troupectl's manual page and shell completion agree with its --help.

Usage: help_test.py BUILD_DIR [unittest arguments]"""

import os
import pty
import re
import select
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROGRAMS = Path(sys.argv.pop(1)).resolve() / "runtime/ctl"
os.environ.update(PATH=f"{PROGRAMS}:{os.environ['PATH']}", LC_ALL="C.UTF-8",
                  TERM="dumb", INPUTRC=os.devnull)

# What the user has typed, and the last word after the tab key.
COMPLETIONS = {
    "rebal": "rebalance",
    "backup rest": "restore",
    "--add": "--addr",
    "send wallet --idem": "--idempotency-key",
    "certs make --nod": "--node",
    "--addr backup certs ma": "make",
    "--addr 127.0.0.1:8101 undr": "undrain",
    "config check sett": "settings.toml",
    "backup rebal": "rebal",
    "nodes --idem": "--idem",
}


def output(*command: str) -> str:
    return subprocess.check_output(command, text=True, timeout=60)


def help_texts(*words: str) -> dict[str, str]:
    """The --help of a command and of all commands below it."""
    text = output("troupectl", *words, "--help")
    found = {" ".join(words): text}
    listing = text.partition("Subcommands:")[2].partition("\n\n")[0]
    for name in re.findall(r"^  ([a-z][\w-]*) ", listing, re.M):
        found |= help_texts(*words, name)
    return found


class HelpTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        os.chdir(folder)
        os.environ["HOME"] = folder
        Path("settings.toml").touch()

    def check_tab_key(self, shell: list[str], setup: str) -> None:
        """Completes each line at a terminal, and prints its last word."""
        terminal, device = pty.openpty()
        self.addCleanup(os.close, terminal)
        process = self.enterContext(subprocess.Popen(
            shell, stdin=device, stdout=device, stderr=device, start_new_session=True))
        self.addCleanup(process.kill)
        os.close(device)

        def enter(line: str) -> str:
            os.write(terminal, f"{line}\n".encode())
            screen = ""
            while not (word := re.search(r"<<([\w.-]+)>>.*prompt>", screen, re.S)):
                self.assertTrue(select.select([terminal], [], [], 60)[0], screen)
                screen += os.read(terminal, 4096).decode()
            return word[1]

        enter(setup + '; PS1="prompt>"; last() { echo "<<${@: -1}>>"; }; last ready')
        for typed, expected in COMPLETIONS.items():
            with self.subTest(typed):
                # Ctrl-A moves to the start of the line.
                self.assertEqual(enter(f"troupectl {typed}\t\x01last "), expected)

    def test_bash(self) -> None:
        self.check_tab_key(["bash", "--norc"], "source <(troupectl completion bash)")

    @unittest.skipUnless(shutil.which("zsh"), "needs zsh")
    def test_zsh(self) -> None:
        Path("_troupectl").write_text(output("troupectl", "completion", "zsh"))
        self.check_tab_key(["zsh", "-f"], "bindkey -e; fpath=($PWD $fpath); "
                           "autoload compinit; compinit -u -D")

    @unittest.skipUnless(shutil.which("fish"), "needs fish")
    def test_fish(self) -> None:
        for typed, expected in COMPLETIONS.items():
            with self.subTest(typed):
                offers = output("fish", "-Nc", "troupectl completion fish | source; "
                                f"complete -C 'troupectl {typed}'").split()
                self.assertEqual(offers[0] if offers else typed.split()[-1], expected)

    @unittest.skipUnless(shutil.which("groff"), "needs groff-base")
    def test_the_manual_page_has_every_command_and_option(self) -> None:
        page = subprocess.run(
            ["groff", "-k", "-man", "-ww", "-Tutf8", "-P-cbou", "-rHY=0"],
            input=output("troupectl", "manual"), capture_output=True, text=True)
        self.assertEqual((page.returncode, page.stderr), (0, ""))
        self.assertRegex(page.stdout, r"NAME\s+troupectl ")
        commands = help_texts()
        self.assertIn("backup restore", commands)
        for command, text in commands.items():
            options = re.findall(r"^  (?:-\w,)?(--[\w-]+)", text, re.M)
            self.assertEqual(
                [name for name in [command, *options] if name not in page.stdout], [])


if __name__ == "__main__":
    unittest.main()
