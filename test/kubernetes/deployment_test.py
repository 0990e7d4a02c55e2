"""Operates samples/kubernetes with kubectl while clients check every reply.

The cases share one deployment. Each begins and ends with three healthy pods."""

import http.client
import signal
import unittest
from collections.abc import Sequence

import sandbox
from control_plane import CORE, NAMESPACE, ApiError, kubectl
from deployment import Deployment, query
from depositors import Depositor, HttpCaller, PythonCaller
from sandbox import SAMPLE, STATE, attempt, log, run, wait_until

FOUNDERS = ["wallet-0", "wallet-1", "wallet-2"]


def is_accepted_by_all(token: str) -> bool:
    try:
        for _ in FOUNDERS:  # the Service takes the pods in turn
            HttpCaller(token, keeps_alive=False).deposit("trial")
    except http.client.HTTPException:
        return False
    return True


class DeploymentTest(unittest.TestCase):
    deployment: Deployment
    cluster_id: str
    clients: list[Depositor]
    http_clients: list[Depositor]

    @classmethod
    def setUpClass(cls) -> None:
        cls.deployment = Deployment()
        cls.deployment.await_health(3)
        cls.cluster_id = query("status")["cluster_id"]
        token = cls.deployment.add_caller("checkout")
        wait_until("all nodes accept the new token", lambda: is_accepted_by_all(token))
        assert not cls.deployment.kubelet.exits, "a pod failed at its first start"
        cls.http_clients = [
            Depositor("http", HttpCaller(token, keeps_alive=False).deposit),
            Depositor("keep-alive", HttpCaller(token, keeps_alive=True).deposit)]
        cls.clients = cls.http_clients + [
            Depositor("python", PythonCaller(token, direct=False).deposit),
            Depositor("python-direct", PythonCaller(token, direct=True).deposit)]
        for client in cls.clients:
            cls.addClassCleanup(client.stop)
        cls.audit()

    @classmethod
    def audit(cls) -> None:
        for client in cls.clients:
            client.begin_audit()
        wait_until("every wallet has taken another deposit",
                   lambda: not any(client.unchecked for client in cls.clients))

    def setUp(self) -> None:
        self.api, self.kubelet = self.deployment.api, self.deployment.kubelet

    def check(self, replicas: int = 3, stopped: Sequence[str] = (),
              killed: Sequence[str] = (), may_fail: Sequence[Depositor] = ()) -> None:
        """Waits for the end of a step, and checks all since the last one."""
        exits = [(x, 0) for x in stopped] + [(x, 128 + signal.SIGKILL) for x in killed]
        wait_until("the pods have ended", lambda: len(self.kubelet.exits) >= len(exits))
        self.deployment.await_health(replicas)
        self.audit()
        log("acknowledged/failed: " + ", ".join(
            f"{x.name} {x.acknowledged}/{len(x.failures)}" for x in self.clients))
        self.assertEqual(query("status")["cluster_id"], self.cluster_id)
        self.assertCountEqual(self.kubelet.exits, exits)
        self.kubelet.exits.clear()
        for client in self.clients:
            self.assertEqual(client.wrong_balances, [], client.name)
            if client in may_fail:
                client.failures.clear()
            self.assertFalse(client.failures[:5], client.name)

    def scale(self, replicas: int) -> None:
        kubectl("scale", "statefulset/wallet", f"--replicas={replicas}")

    def evict(self, name: str) -> None:
        self.api.request("POST", f"{CORE}/pods/{name}/eviction", {
            "apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})

    def test_access_needs_credentials(self) -> None:
        with self.assertRaisesRegex(http.client.HTTPException, "^401"):
            HttpCaller("", keeps_alive=False).deposit("trial")
        files = self.api.objects("secrets")["wallet"]["data"]
        self.assertEqual([x for x in files if x.endswith(".key")], ["wallet.key"])

    def test_make_secret_refuses_a_second_ca(self) -> None:
        secrets = self.api.objects("secrets")
        run("troupectl", "certs", "make", STATE / "other", "--client", "admin")
        for directory in "empty", "other":
            result = attempt(SAMPLE / "make-secret", NAMESPACE, STATE / directory)
            self.assertIn("would lock out", result.stdout)
            self.assertEqual(result.returncode, 1)
        self.assertEqual(self.api.objects("secrets"), secrets)

    def test_rolling_update(self) -> None:
        kubectl("set", "image", "statefulset/wallet", "node=wallet:2")
        self.check(stopped=FOUNDERS)

    def test_scale_up_and_down_twice(self) -> None:
        for _ in "new volumes", "retained volumes":
            self.scale(5)
            self.check(replicas=5)
            wait_until("all five nodes own partitions",
                       lambda: all(x["partitions"] for x in query("nodes")["nodes"]))
            self.scale(3)
            self.check(stopped=["wallet-3", "wallet-4"])
            self.assertEqual(len(self.api.objects("persistentvolumeclaims")), 5)

    def test_budget_refuses_a_second_eviction(self) -> None:
        kubectl("wait", "pdb/wallet", "--for=jsonpath={.status.disruptionsAllowed}=1")
        self.evict("wallet-0")
        with self.assertRaisesRegex(ApiError, "disruption budget"):
            self.evict("wallet-1")
        self.check(stopped=["wallet-0"])

    def test_killed_leader(self) -> None:
        leader = query("status")["leader"]
        self.kubelet.worker(leader).container.send_signal(signal.SIGKILL)
        self.check(killed=[leader], may_fail=self.http_clients)

    def test_lost_machine_and_volume(self) -> None:
        claims = self.deployment.uids("persistentvolumeclaims")
        worker = self.kubelet.worker("wallet-0")
        kubectl("delete", "pvc", "data-wallet-0", "--wait=false")
        worker.lose_machine()
        kubectl("delete", "pod", "wallet-0", "--force")
        self.check(killed=["wallet-0"], may_fail=self.http_clients)
        new_claims = self.deployment.uids("persistentvolumeclaims") - claims
        self.assertEqual(len(new_claims), 1)

    def test_all_pods_deleted(self) -> None:
        kubectl("delete", "pods", "--all", "--wait=false")
        self.check(stopped=FOUNDERS, may_fail=self.clients)

    def test_all_pods_killed(self) -> None:
        for worker in [self.kubelet.worker(name) for name in FOUNDERS]:
            worker.lose_machine()
        kubectl("delete", "pods", "--all", "--force", "--wait=false")
        self.check(killed=FOUNDERS, may_fail=self.clients)


if __name__ == "__main__":
    sandbox.enter()
    unittest.main(failfast=True, verbosity=2)
