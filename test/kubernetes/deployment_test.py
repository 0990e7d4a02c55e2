"""Operates samples/kubernetes with kubectl while clients check every reply.

The cases share one deployment. Each begins and ends with three healthy pods."""

import http.client
import json
import signal
import time
import unittest
from collections.abc import Sequence

import control_plane
import object_store
import sandbox
from control_plane import NAMESPACE, kubectl, objects
from deployment import (SAMPLE, add_token, address_of, apply, await_health,
                        await_rollout, deploy, machines_of_pods, query, run_job,
                        signal_pod, troupectl)
from depositors import CERTS, Depositor, HttpCaller, PythonCaller
from exit_watch import ExitWatch
from machines import Machine, build_images
from sandbox import STATE, attempt, log, run, wait_until

FOUNDERS = ["wallet-0", "wallet-1", "wallet-2"]


def is_accepted_by_all(token: str) -> bool:
    try:
        for pod in FOUNDERS:
            HttpCaller(token, False, address_of(pod)).deposit("trial")
    except http.client.HTTPException:
        return False
    return True


def scale(replicas: int) -> None:
    kubectl("scale", "statefulset/wallet", f"--replicas={replicas}")


def evict(name: str) -> None:
    kubectl("create", "--raw", f"/api/v1/namespaces/{NAMESPACE}/pods/{name}/eviction",
            "-f", "-", stdin=json.dumps({"apiVersion": "policy/v1", "kind": "Eviction",
                                         "metadata": {"name": name}}))


class DeploymentTest(unittest.TestCase):
    machines: dict[str, Machine]
    exits: list[tuple[str, int]]
    cluster_id: str
    clients: list[Depositor]
    http_clients: list[Depositor]

    @classmethod
    def setUpClass(cls) -> None:
        build_images()
        control_plane.start()
        cls.machines = {x.name: x for x in map(Machine, (1, 2, 3))}
        cls.exits = ExitWatch().exits
        deploy()
        await_health(3)
        cls.cluster_id = query("status")["cluster_id"]
        add_token("backup", "backup")
        token = add_token("checkout", "send")
        wait_until("all nodes accept the new token", lambda: is_accepted_by_all(token))
        assert not cls.exits, "a pod failed at its first start"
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

    def check(self, replicas: int = 3, stopped: Sequence[str] = (),
              killed: Sequence[str] = (), may_fail: Sequence[Depositor] = (),
              is_new_cluster: bool = False) -> None:
        """Waits for the end of a step, and checks all since the last one."""
        exits = [(x, 0) for x in stopped] + [(x, 128 + signal.SIGKILL) for x in killed]
        wait_until("the pods have ended", lambda: len(self.exits) >= len(exits))
        await_health(replicas)
        self.audit()
        log("acknowledged/failed: " + ", ".join(
            f"{x.name} {x.acknowledged}/{len(x.failures)}" for x in self.clients))
        cluster_id = query("status")["cluster_id"]
        self.assertEqual(cluster_id != self.cluster_id, is_new_cluster)
        type(self).cluster_id = cluster_id
        self.assertEqual(len(set(machines_of_pods().values())), 3)
        self.assertCountEqual(self.exits, exits)
        self.exits.clear()
        for client in self.clients:
            self.assertEqual(client.wrong_balances, [], client.name)
            if client in may_fail:
                client.failures.clear()
            self.assertFalse(client.failures[:5], client.name)

    def cut_power(self, pods: Sequence[str], loses_volumes: bool) -> None:
        """Then deletes the pods by force, and boots the machines again."""
        machines = [self.machines[machines_of_pods()[pod]] for pod in pods]
        for machine in machines:
            machine.power_off()
        if loses_volumes:
            kubectl("delete", "pvc", *(f"data-{pod}" for pod in pods), "--wait=false")
        kubectl("delete", "pod", *pods, "--force")
        for machine in machines:
            machine.power_on()

    def test_access_needs_credentials(self) -> None:
        with self.assertRaisesRegex(http.client.HTTPException, "^401"):
            HttpCaller("", keeps_alive=False).deposit("trial")
        files = objects("secrets")["wallet"]["data"]
        self.assertEqual([x for x in files if x.endswith(".key")], ["wallet.key"])

    def test_the_image_trusts_public_authorities(self) -> None:
        self.assertIn("BEGIN CERTIFICATE", kubectl(
            "exec", "wallet-0", "--", "cat", "/etc/ssl/certs/ca-certificates.crt"))

    def test_make_secret_refuses_a_second_ca(self) -> None:
        secrets = objects("secrets")
        run("troupectl", "certs", "make", STATE / "other", "--client", "admin")
        for directory in "empty", "other":
            result = attempt(SAMPLE / "make-secret", NAMESPACE, STATE / directory)
            self.assertIn("would lock out", result.stdout)
            self.assertEqual(result.returncode, 1)
        self.assertEqual(objects("secrets"), secrets)

    def test_rolling_update_and_rollback(self) -> None:
        for tag in "2", "1":
            apply(tag=tag)
            self.check(stopped=FOUNDERS)

    def test_scale_up_and_down_twice(self) -> None:
        for _ in "new volumes", "retained volumes":
            scale(5)
            self.check(replicas=5)
            wait_until("all five nodes own partitions",
                       lambda: all(x["partitions"] for x in query("nodes")["nodes"]))
            scale(3)
            self.check(stopped=["wallet-3", "wallet-4"])
            self.assertEqual(len(objects("persistentvolumeclaims")), 5)

    def test_budget_refuses_a_second_eviction(self) -> None:
        kubectl("wait", "pdb/wallet", "--for=jsonpath={.status.disruptionsAllowed}=1")
        evict("wallet-0")
        with self.assertRaisesRegex(AssertionError, "disruption budget"):
            evict("wallet-1")
        self.check(stopped=["wallet-0"])

    def test_drains_keep_the_pods_apart(self) -> None:
        for pod, machine in machines_of_pods().items():
            kubectl("drain", machine, "--timeout=240s")
            wait_until(f"{pod} waits for a machine", lambda: "Unschedulable" in str(
                objects("pods").get(pod, {}).get("status")))
            kubectl("uncordon", machine)
            self.check(stopped=[pod])

    def test_pods_share_a_machine_only_on_request_and_health_warns(self) -> None:
        closed = sorted(self.machines)[1:]
        kubectl("cordon", *closed)
        apply("one-machine")
        await_rollout(3)
        wait_until("health warns", lambda: "machine machine1 has a majority"
                   in troupectl("health").stdout)
        kubectl("uncordon", *closed)
        apply()
        self.check(stopped=2 * FOUNDERS)

    def test_killed_leader(self) -> None:
        leader = query("status")["leader"]
        signal_pod(leader, signal.SIGKILL)
        self.check(killed=[leader], may_fail=self.http_clients)

    def test_hung_pod(self) -> None:
        probe = objects("pods")["wallet-1"]["spec"]["containers"][0]["livenessProbe"]
        self.assertLess(probe["periodSeconds"] * probe["failureThreshold"]
                        + probe["timeoutSeconds"]
                        + probe["terminationGracePeriodSeconds"], 60)
        began = time.monotonic()
        signal_pod("wallet-1", signal.SIGSTOP)
        wait_until("the kubelet has killed it", lambda: self.exits)
        log(f"that took {time.monotonic() - began:.0f} s")
        self.assertLess(time.monotonic() - began, 150, "it got the time of a drain")
        self.check(killed=["wallet-1"], may_fail=self.http_clients)

    def test_lost_machine_and_volume(self) -> None:
        def volume() -> str:
            return str(objects("pvc")["data-wallet-0"]["spec"]["volumeName"])
        old = volume()
        self.cut_power(["wallet-0"], loses_volumes=True)
        self.check(may_fail=self.http_clients)
        self.assertNotEqual(volume(), old)

    def test_all_pods_deleted(self) -> None:
        kubectl("delete", "pods", "--all", "--wait=false")
        self.check(stopped=FOUNDERS, may_fail=self.clients)

    def test_all_machines_lose_power(self) -> None:
        self.cut_power(FOUNDERS, loses_volumes=False)
        self.check(may_fail=self.clients)

    def test_lost_quorum(self) -> None:
        self.cut_power(["wallet-0", "wallet-2"], loses_volumes=True)
        wait_until("the survivor has no quorum", lambda: "no majority"
                   in troupectl("health", pod="wallet-1").stdout)
        apply("recover", survivor="1")
        await_rollout(0)
        self.exits.clear()
        log(run_job("recover"))
        kubectl("delete", "pvc", "--ignore-not-found", *(
            f"data-wallet-{i}" for i in (0, 2)))
        apply()
        self.check(may_fail=self.clients, is_new_cluster=True)

    def test_backup_and_restore(self) -> None:
        object_store.start()
        kubectl("create", "secret", "generic", "backup-token",
                "--from-file=backup.token")
        apply("backup")
        self.check(stopped=FOUNDERS)
        for client in self.clients:
            client.stop()
        kubectl("delete", "pod", "-l", "app=backup")  # the next one cuts at once
        wait_until("there is a cut with all deposits", lambda: "cut " in attempt(
            "kubectl", "-n", NAMESPACE, "logs", "-l", "app=backup").stdout)

        kubectl("delete", "statefulset/wallet", "deployment/backup",
                "--cascade=foreground")
        kubectl("delete", "pvc", "-l", "app=wallet")
        kubectl("create", "secret", "generic", "restore", *(
            f"--from-file={CERTS / x}" for x in ("admin.pem", "admin.key", "ca.pem")))
        apply("backup", "restore")
        await_rollout(3)
        log(run_job("restore"))
        kubectl("delete", "secret/restore")
        for client in self.clients:
            client.start()
        apply("backup")
        self.check(stopped=2 * FOUNDERS, is_new_cluster=True)
        kubectl("delete", "deployment/backup")
        apply()
        self.check(stopped=FOUNDERS)


if __name__ == "__main__":
    sandbox.enter()
    unittest.main(failfast=True, verbosity=2, warnings="ignore")  # of running daemons
