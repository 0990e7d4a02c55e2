"""Builds and runs the tutorial's shop against /usr: with CMake, then with pkg-config.

`packages` runs this script in the fresh root."""

import shutil
import subprocess
import sys
from pathlib import Path

TESTS = Path(__file__).resolve().parents[1]
sys.path += [str(TESTS / "docs"), str(TESTS / "readme")]
import transcript  # noqa: E402
import tutorial  # noqa: E402


def build_with_pkg_config() -> None:
    manual = transcript.read("runtime/docs/how-to/add-to-a-build.md")
    [commands] = [block for block in transcript.blocks(manual, "sh")
                  if "pkg-config" in block]
    subprocess.run(["bash", "-exc", commands], check=True)


def main() -> None:
    views_page, shop_page = transcript.tutorial_pages()[:2]
    tutorial.set_environment(Path("/usr"), "127.0.0.1")
    with transcript.empty_folder() as nodes:
        tutorial.follow(views_page + shop_page, nodes)
        shutil.rmtree("build")
        shutil.rmtree("solo")
        Path("solo.log").write_text("")
        build_with_pkg_config()
        for command, quoted in transcript.parse_console(shop_page):
            if not command.startswith("cmake"):
                tutorial.run(command.replace("build/shop", "./shop"), quoted, nodes)


if __name__ == "__main__":
    main()
