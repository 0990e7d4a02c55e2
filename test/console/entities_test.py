"""Looking into entities and feeds, sending messages and repairing failures."""

import json
import re

from selenium.webdriver.common.keys import Keys

from console_case import MARKUP, PATIENT, ConsoleCase, panel
from harness import BUILD, quick
from jetstream import Server

KEY = MARKUP + ' "é/?#%+'
LARGE = str(2**63 - 1)


class Entities(ConsoleCase):
    def send(self, kind: str, **fields: str) -> None:
        self.click(kind, "select")
        for name, text in fields.items():
            self.fill(name, text)
        self.click("Send")
        self.await_gone("[aria-busy=true]")

    def test_a_double_click_sends_once(self) -> None:
        self.found(1, PATIENT)
        self.open("entities?region=entity&key=k&type=faults.Order")
        self.click("Send")
        self.see('"orders": 1', panel("State"))
        # The second click arrives after the reply to the first.
        self.browser.run(
            """document.querySelector(arguments[0]).dispatchEvent(
                 new MouseEvent('click', {detail: 2, bubbles: true, cancelable: true}))
            """, panel("Send a message") + " button.primary")
        self.send("faults.Get")
        self.assertEqual(self.orders("k", "entity"), 1)

    def test_regions_and_nodes_count_entities_and_calls(self) -> None:
        self.found(1, PATIENT)
        for key in "abc":
            self.order(key, region="entity")
        self.open("regions")
        self.see(r"^entity .*\b3 .*", "tr")
        self.click("entity")

        def shows_errors() -> bool:
            self.order("a", "throw", "entity")
            return bool(self.texts(f"{panel('Message types')} .badge"))
        self.until(shows_errors)
        self.see(r"^faults\.Order [\d.]+ [\d.]+ .*s", f"{panel('Message types')} tr")
        self.check_layout("region-types")
        self.click("Nodes")
        self.click("n1")
        self.see("Node n1 Rate .* Latency .* Errors")
        self.check_layout("node-page")

    def test_indexes_maps_and_mirrors_are_shown(self) -> None:
        self.program = [str(BUILD / "test/entity/entity_node")]
        (self.folder / "outage").touch()
        self.found(1, PATIENT, articles=2, mirror=True)
        for i in range(12):
            self.request(f"/v1/regions/article/call/probe.Article?key=k{i}",
                         {"owner": KEY, "rank": i, "tags": [KEY]})
        self.open("entities?region=article")
        self.fill("owner equals", KEY)
        self.see("rank at least", panel("Find"))
        self.click("Next page", panel("Find"))
        self.click("k11", panel("Find"))
        self.see(re.escape(KEY), panel("Map entries"))
        self.see("12 unsent", panel("Indexes, mirrors and migrations"))
        self.check_layout("views")

    @quick
    def test_forms_follow_the_schema(self) -> None:
        self.program = [str(BUILD / "test/clients/client_node")]
        self.found(1, PATIENT)
        self.open("entities?region=counter")
        self.fill("Key", KEY + Keys.ENTER)
        self.see(re.escape(KEY) + " not stored", panel("State"))
        self.send("tally.Add", by=LARGE)
        self.see(f'"total": "{LARGE}"', panel("State"))
        self.see(f"^{re.escape(KEY)}$", ".keys a")
        self.assertIn(LARGE, self.ctl("entity", "counter", KEY))
        self.send("tally.Add", by="-1")
        self.see("a counter only grows", ".reply")
        self.send("tally.Echo", children="[{")
        self.see("children is not valid JSON", ".reply")

        self.click("GREEN")
        self.click("false")
        self.fill("full_name", KEY)
        self.await_refresh()
        self.press("!")  # The field has kept its text and the focus.
        self.send("tally.Echo", children=f'[{{"large": {LARGE}}}]', raw="AAE=",
                  by_seat='{"7": {}}', ratio="0.5", at="2030-01-31T12:00:00Z")
        reply = json.loads(self.see(".+", ".reply pre")[0])
        self.assertEqual(reply["children"][0]["large"], LARGE)
        self.assertEqual(list(reply["bySeat"]), ["7"])
        self.assertEqual(
            [reply[x] for x in ("fullName", "colour", "flag", "raw", "ratio", "at")],
            [KEY + "!", "GREEN", False, "AAE=", 0.5, "2030-01-31T12:00:00Z"])
        self.check_layout("send")

        self.click("actor", "select")
        self.see("This region has partition actors")
        self.fill("Key", "k" + Keys.ENTER)
        self.send("tally.Add", by="3")
        self.see('"total": "3"', ".reply")

    def test_timers_and_pages_of_keys(self) -> None:
        self.program = [str(BUILD / "test/faults/ledger_node")]
        self.found(1, PATIENT, partitions=1)
        for number in range(10, 30):
            self.get(f"/v1/regions/account/send?key=k{number}",
                     {"type": "ledger.Write", "message": {}})
        self.open("entities")
        self.click("Next page")
        self.click("k29")
        self.send("ledger.Transfer", to="k10", cents="5")
        self.send("ledger.Transfer", to=MARKUP, delay_ms="3600000")
        self.see(rf"in \d+ min no ledger.Transfer .*{MARKUP}", panel("Timers"))
        self.see("recent ledger.Transfer 1", panel("State"))
        self.fill("Prefix", "k12")
        self.until(lambda: self.texts(".keys a") == ["k12"])
        self.check_layout("timers")

    def test_parked_messages(self) -> None:
        self.found(1, PATIENT, partitions=1)
        for key in "kept", "dropped":
            self.order(key, f"throw {MARKUP}", "entity", "Later")
        self.open()
        self.see("parked", panel("Problems"))
        self.click("2", panel("Regions"))
        self.click("dropped")
        self.see(f"throw {MARKUP}.* order faults.Order", panel("Parked messages"))
        self.check_layout("parked")
        self.click(r"Discard message \d+")
        self.confirm("Discard")
        self.see("0 parked messages")

        self.click("kept")
        # The node also retries by itself, so the code stays broken for this click.
        self.click("Retry 1 parked message")
        self.see(f"kept.*faults.Order.*Last error .*{MARKUP}", "dialog")
        self.confirm("Retry")
        self.assertEqual(len(self.browser.requests("entity/retry?key=kept")), 1)
        self.click("Retry 1 parked message")
        self.fix_the_code()
        self.try_ctl("entity", "entity", "kept", "--retry")
        self.eventually(lambda: self.orders("kept", "entity") == 1)
        self.click("Retry", "dialog")
        self.see("parked", "dialog [role=alert]")  # Nothing is left to retry.
        self.confirm("Cancel")
        self.see('0 parked messages.*"orders": 1', panel("State"))
        self.assertEqual(self.orders("dropped", "entity"), 0)

    def test_jobs(self) -> None:
        self.found(1, PATIENT, partitions=1)
        self.order("stalled", f"throw {MARKUP}", "entity", "Started")
        self.open("entities?region=entity")
        job = f"faults.Composed to entity stalled.*throw {MARKUP}.*faults.Get to entity"
        self.see(job, panel("Pending work"))
        self.click("stalled", panel("Pending work"))
        self.see(job, panel("Unfinished jobs"))
        self.check_layout("jobs")
        self.click(r"Discard message \S+")
        self.confirm("Discard")
        self.see("0 effects", panel("State"))

    def test_pending_work(self) -> None:
        self.program = [str(BUILD / "test/entity/entity_node")]
        self.found(1, PATIENT)
        self.open("entities?region=probe")
        survey = panel("Pending work")
        self.see("No work is waiting", survey)
        self.ctl("pending", "probe", "--kind", "messages", "--key", KEY, "--pause")
        for _ in range(2):
            self.get("/v1/regions/probe/send?key=a",
                     {"type": "probe.Step", "message": {"route": [KEY]}})
        key = re.escape(KEY)
        self.see(f"Paused: messages for key {key}.*{key} messages 2 ", survey)
        self.click(key, survey)
        self.see("2 waiting messages", panel("State"))
        self.check_layout("pending")

    def test_feeds(self) -> None:
        nats = Server(self).add_stream("IN")
        self.found(1, PATIENT, nats=nats.url, partitions=1)
        nats.request("in.k", b"{no}")
        nats.order("k", f"throw {MARKUP}")
        nats.order("k", count=5)
        self.open("regions")
        self.see("^IN actor reading n1 7 ", "tr")
        self.click("Skip message 1 of IN")
        self.confirm("Skip")
        self.see(rf"^IN 2 actor/0 \d+ .*{MARKUP}", "tr")
        self.check_layout("feeds")
        self.click("Retry message 2 of IN")
        self.confirm("Retry")
        self.assertEqual(len(self.browser.requests("actor/IN/retry?number=2")), 1)
        self.fix_the_code()
        self.eventually(lambda: self.orders("k") == 6)
        for verb, state in ("Pause", "paused"), ("Resume", "reading"):
            self.click(f"{verb} feed IN")
            self.confirm(verb)
            self.see(f"^IN actor {state} n1 0 ", "tr")
        self.click("actor")
        self.element(f"{panel('Errors')} .line.bad")  # It is red only above zero.
