"""The token prompt, and what each role is offered."""

import hashlib

from selenium.webdriver.common.keys import Keys

from console_case import MARKUP, PATIENT, ConsoleCase, panel


class Access(ConsoleCase):
    def admit(self, *roles: str) -> None:
        """Each role has one caller, whose token is the role's name."""
        (self.folder / "access.toml").write_text("".join(
            f'[[caller]]\nname = "{role}{MARKUP}"\nroles = ["{role}"]\n'
            f'token_sha256 = "{hashlib.sha256(role.encode()).hexdigest()}"\n'
            + ('regions = ["entity"]\n' if role in ("send", "data") else "")
            for role in roles))

    def sign_in(self, role: str) -> None:
        self.fill("Access token", f" {role} {Keys.ENTER}")
        self.see(role + MARKUP, ".top")

    def test_roles(self) -> None:
        self.admit("read", "operate", "send", "data")
        self.launch(1, PATIENT + 'http.access = "access.toml"', partitions=1)
        self.eventually(lambda: self.request("/readyz")[0] == 200)
        self.open()
        self.fill("Access token", "two words" + Keys.ENTER)
        self.see("A token is one word")
        self.fill("Access token", "wrong" + Keys.ENTER)
        self.see("^(?!A token is one word).*token", "[role=alert]")
        self.assertEqual(self.texts("nav, table"), [])
        self.check_layout("sign-in")

        self.sign_in("read")
        self.driver.refresh()
        self.see("n1 up leader.*entity 3 of 3.*Placement")
        self.assertEqual(self.texts("main button:not(.summary)"), [])
        self.assertEqual(self.browser.run("return localStorage.length"), 0)
        self.click("Regions")
        self.see("Keys need the role data")
        self.click("Entities")
        self.see("needs the role data or send")
        self.click("Sign out")

        self.sign_in("send")
        self.assertEqual(self.texts("nav a"), ["Entities"])
        self.assertEqual(self.texts("form.tools option"), ["entity"])
        self.fill("Key", "k" + Keys.ENTER)
        self.click("faults.Order")
        self.click("Send")
        self.see("processed without a reply")
        self.assertEqual(self.texts(panel("State")), [])
        self.click("Sign out")

        self.sign_in("data")
        self.see('"orders": 1', panel("State"))
        self.assertEqual(self.texts(panel("Send a message")), [])
        self.click("Sign out")

        self.sign_in("operate")
        self.click("Overview")
        self.click("Drain n1")
        self.see("is the only host.*start another node", "dialog")
        self.assertFalse(self.element("dialog .primary").is_enabled())
        self.confirm("Cancel")
        self.click("Rebalance all regions")
        self.see("No partition would move", "dialog")
        self.confirm("Rebalance")
        self.admit("read")
        self.control("Access token")
        self.assertEqual(self.texts("nav, table"), [])
