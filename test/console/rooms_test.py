"""The page of samples/rooms, and the console's view of its subscribers."""

import re
import subprocess

from selenium.webdriver.common.keys import Keys

from console_case import MARKUP, PATIENT, ConsoleCase, panel
from harness import BUILD

RUN = __file__.removesuffix("test/console/rooms_test.py") + "samples/rooms/run"


class Rooms(ConsoleCase):
    program = [str(BUILD / "samples/rooms")]

    def check_page(self) -> None:
        """Requests fail while a node is away, and the page repeats them."""
        self.assertEqual([error for error in self.browser.errors()
                          if "Failed to load resource" not in str(error)], [])
        self.assertEqual(self.texts("i"), [])

    def say(self, text: str) -> None:
        self.element("#text").send_keys(text, Keys.ENTER)
        self.see(re.escape(f"ann: {text}"), "#lines li")

    def test_people_keep_chatting_while_nodes_drain_and_crash(self) -> None:
        show = self.enterContext(subprocess.Popen(
            [RUN, "--build", BUILD, "--pause", "2"], stdout=subprocess.PIPE, text=True))
        self.addCleanup(show.terminate)
        self.open(address=next(show.stdout).split()[1] + "?name=ann")
        next(show.stdout)
        self.see("^ann, bot-n1, bot-n2, bot-n3$", "#members")
        said = []
        for _ in range(7):  # each node is drained and killed
            fault = next(show.stdout).strip()
            for i in range(3):
                said.append(f"{fault} {len(said)} {MARKUP}")
                self.say(said[-1])
        self.assertEqual(self.texts("#lines li"), [f"ann: {text}" for text in said])
        self.say("hello")
        self.see("bot-n[123]: hello, ann", "#lines li")
        self.see("^ann, bot-n1, bot-n2, bot-n3$", "#members")
        self.see(r"^ann \d+, .*bot-n\d [1-9]", "#scores")

    def test_the_console_shows_subscribers(self) -> None:
        self.found(2, PATIENT)
        self.open("regions?region=room")
        self.see("^lobby 2$", panel("Subscribers") + " tbody tr")
        self.check_layout("subscribers")
