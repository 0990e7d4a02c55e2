"""A cluster and a browser. Each test also fails on a script error, a request to
another address, or MARKUP that became an element."""

import os
import re
from collections.abc import Callable
from typing import Any

from selenium.common import exceptions
from selenium.webdriver.common.keys import Keys

from browser import shared_browser
from harness import ClusterCase

MARKUP = "<i>x</i>&amp;"
# A busy machine must not cause failovers.
PATIENT = 'lease = "4s"\n'


def panel(name: str) -> str:
    return f'section[aria-label="{name}"]'


class ConsoleCase(ClusterCase):
    def open(self, view: str = "", address: str = "") -> None:
        self.address = address or f"http://{self.host}:8101/"
        self.browser = shared_browser()
        self.browser.resize(1280)
        self.driver = self.browser.driver
        self.addCleanup(self.browser.reset)
        self.addCleanup(self.check_page)
        self.visit(view)

    def visit(self, view: str) -> None:
        self.driver.get(f"{self.address}#/{view}")
        self.browser.await_render()

    def check_page(self) -> None:
        self.assertEqual(self.browser.errors(), [])
        self.assertEqual(self.texts("i"), [])
        self.assertTrue(self.browser.requests())
        for url in self.browser.requests():
            self.assertTrue(url.startswith(self.address), url)

    def until(self, check: Callable[[], Any]) -> Any:
        """Like `eventually`, but a failure shows the page."""
        try:
            return self.eventually(check)
        except AssertionError as error:
            error.add_note(f"The page:\n{self.texts('body')[0]}")
            raise

    def texts(self, selector: str) -> list[str]:
        return [" ".join(text.split()) for text in self.browser.run(
            "return [...document.querySelectorAll(arguments[0])].map(x => x.innerText)",
            selector)]

    def see(self, pattern: str, selector: str = "main") -> Any:
        """Waits for the pattern. Each selected element is one line of text."""
        return self.until(
            lambda: re.search(pattern, "\n".join(self.texts(selector)), re.MULTILINE))

    def await_gone(self, selector: str) -> None:
        self.until(lambda: not self.texts(selector))

    def element(self, selector: str) -> Any:
        return self.until(
            lambda: self.driver.find_elements("css selector", selector))[0]

    def style(self, selector: str, name: str) -> str:
        return str(self.element(selector).value_of_css_property(name))

    def click(self, name: str, within: str = "body") -> None:
        """Clicks the button, link or option whose name matches the pattern."""
        def attempt() -> bool:
            found = self.browser.run(
                """return [...document.querySelectorAll(arguments[0])].find(x =>
                     RegExp(arguments[1], 's').test(x.ariaLabel ?? x.textContent))""",
                f"{within} :is(a, button:enabled, option)", f"^{name}$")
            try:
                if found:
                    found.click()
            except (exceptions.StaleElementReferenceException,
                    exceptions.ElementClickInterceptedException):
                return False
            return bool(found)
        self.until(attempt)
        self.browser.await_render()

    def confirm(self, verb: str) -> None:
        self.click(verb, "dialog")
        self.await_gone("dialog[open]")

    def control(self, label: str) -> Any:
        return self.until(lambda: self.driver.find_elements(
            "xpath", f"//label[span='{label}' or span/strong='{label}']/*[2]"))[0]

    def fill(self, label: str, text: str) -> None:
        self.control(label).send_keys(Keys.CONTROL, "a", Keys.NULL, Keys.DELETE, text)
        self.browser.await_render()

    def press(self, *keys: str) -> None:
        for key in keys:
            self.driver.switch_to.active_element.send_keys(key)
            self.browser.await_render()

    def await_refresh(self) -> None:
        before = self.texts("footer.bottom")
        self.until(lambda: self.texts("footer.bottom") != before)

    def check_layout(self, name: str) -> None:
        """Nothing scrolls sideways, on a phone or on a laptop."""
        self.await_gone(".loading")
        self.assertEqual(self.texts("i"), [])
        for width in 400, 1280:
            self.browser.resize(width)
            if folder := os.environ.get("TROUPE_TEST_SCREENSHOTS"):
                self.browser.screenshots(f"{folder}/{name}-{width}")
            self.assertEqual(self.browser.run(
                """return [...document.querySelectorAll('html, .panel, .scroll')]
                     .filter(x => x.scrollWidth > x.clientWidth)
                     .map(x => x.innerText)"""), [], f"{name} at {width} px")
