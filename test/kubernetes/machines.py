"""The machines of the cluster, and the images that they start with."""

import shutil
import subprocess

from control_plane import GATEWAY
from sandbox import LOGS, STATE, TREE, log, run, spawn

IMAGES = [f"docker.io/library/{name}" for name in ("wallet:1", "wallet:2", "pause:1")]


def build_images() -> None:
    """Podman keeps its layers, so only a change of the sources compiles again."""
    wallet, update, pause = IMAGES
    log(f"building the image; see {LOGS}/podman.log")
    build = spawn("podman", "build", "--file", TREE / "samples/kubernetes/Dockerfile",
                  "--tag", wallet, "--tag", update, TREE)
    assert build.wait() == 0, (LOGS / "podman.log").read_text()[-4000:]
    (context := STATE / "pause").mkdir()
    shutil.copy("/usr/bin/catatonit", context)
    (context / "Dockerfile").write_text(
        'FROM scratch\nCOPY catatonit /\nENTRYPOINT ["/catatonit", "-P"]\n')
    run("podman", "build", "--tag", pause, context)
    run("podman", "save", "--multi-image-archive", "-o", "images.tar", *IMAGES)


class Machine:
    process: subprocess.Popen[bytes]

    def __init__(self, number: int) -> None:
        self.number, self.name = number, f"machine{number}"
        self.power_on()

    def power_on(self) -> None:
        name, address = self.name, f"10.63.0.1{self.number}"
        run("ip", "-batch", "-", stdin=f"""
            netns add {name}
            link add {name} master lan up type veth peer eth0 netns {name}
            route replace 10.64.{self.number}.0/24 via {address}\n""")
        run("ip", "-n", name, "-batch", "-", stdin=f"""
            link set eth0 address 02:00:00:00:00:1{self.number} up
            address add {address}/24 dev eth0
            route add default via {GATEWAY}\n""")
        self.process = spawn(
            TREE / "test/containers/isolated", "--network", f"/run/netns/{name}",
            TREE / "test/kubernetes/boot", STATE, self.number)

    def power_off(self) -> None:
        run("ip", "link", "delete", self.name)  # first, so that peers see no reset
        self.process.terminate()
        self.process.wait()
        run("ip", "netns", "delete", self.name)
