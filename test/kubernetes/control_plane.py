"""Kubernetes' control plane with CoreDNS. This host also routes between machines."""

import json
from typing import Any

from sandbox import STATE, attempt, run, spawn, wait_until

NAMESPACE = "shop"
GATEWAY = "10.63.0.1"
SERVICE_RANGE = "10.65.0.0/16"
VOLUMES = 24


def kubectl(*words: Any, stdin: str = "") -> str:
    return run("kubectl", "-n", NAMESPACE, *words, stdin=stdin)


def objects(kind: str, selector: str = "") -> dict[str, Any]:
    items = json.loads(kubectl("get", kind, "-l", selector, "-o", "json"))["items"]
    return {item["metadata"]["name"]: item for item in items}


def start() -> None:
    run("ip", "-batch", "-", stdin=f"""
        link add lan address 02:00:00:00:00:01 up type bridge
        address add {GATEWAY}/24 dev lan
        route add {SERVICE_RANGE} dev lan\n""")
    run("sysctl", "net.ipv4.ip_forward=1", "net.ipv4.conf.all.send_redirects=0",
        "net.ipv4.conf.lan.send_redirects=0")
    _start_api_server()
    options = "--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0"
    spawn("kube-scheduler", *options)
    spawn("kube-controller-manager", *options,
          "--service-account-private-key-file=api.key",
          "--flex-volume-plugin-dir=/run/volume-plugins")
    _start_dns()
    _add_volumes()
    (STATE / "proxy.yaml").write_text(json.dumps({
        "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
        "kind": "KubeProxyConfiguration", "mode": "nftables", "oomScoreAdj": 0,
        "clusterCIDR": "10.64.0.0/16", "conntrack": {"maxPerCore": 0},
        "clientConnection": {"kubeconfig": str(STATE / "kubeconfig")}}))
    # It lets this host reach Services, and needs the name of any machine.
    spawn("kube-proxy", "--config=proxy.yaml", "--hostname-override=machine1")


def _start_api_server() -> None:
    """One certificate serves as the server's, the administrator's and their CA."""
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes",
        "-subj", "/O=system:masters/CN=test", "-keyout", "api.key", "-out", "api.pem",
        "-addext", f"subjectAltName=IP:{GATEWAY}")
    for words in (
            f"set-cluster test --server=https://{GATEWAY}:6443 "
            "--certificate-authority=api.pem",
            "set-credentials test --client-certificate=api.pem --client-key=api.key",
            "set-context test --cluster=test --user=test", "use-context test"):
        run("kubectl", "config", *words.split())
    spawn("etcd", "--data-dir=/run/etcd")
    spawn("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379",
          f"--advertise-address={GATEWAY}", "--authorization-mode=RBAC",
          "--tls-cert-file=api.pem", "--tls-private-key-file=api.key",
          "--kubelet-client-certificate=api.pem", "--kubelet-client-key=api.key",
          "--kubelet-preferred-address-types=InternalIP", "--client-ca-file=api.pem",
          "--service-account-issuer=test", "--service-account-key-file=api.key",
          "--service-account-signing-key-file=api.key",
          f"--service-cluster-ip-range={SERVICE_RANGE}")
    wait_until("the API server is ready",
               lambda: attempt("kubectl", "get", "--raw", "/readyz").returncode == 0)


def _start_dns() -> None:
    """With the usual cache of 30 s."""
    (STATE / "Corefile").write_text("""
        cluster.local {
          cache 30
          kubernetes {
            kubeconfig kubeconfig test
            ttl 30
          }
        }
        . {
          template ANY ANY {
            rcode NXDOMAIN
          }
        }\n""")
    spawn("coredns")
    (STATE / "resolv.conf").write_text(
        f"nameserver {GATEWAY}\nsearch cluster.local\noptions ndots:5\n")
    run("mount", "--bind", "resolv.conf", "/etc/resolv.conf")


def _add_volumes() -> None:
    """Every machine can mount every volume, as with network disks."""
    items: list[Any] = [{
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
        "provisioner": "kubernetes.io/no-provisioner",
        "metadata": {"name": "disks", "annotations": {
            "storageclass.kubernetes.io/is-default-class": "true"}}}]
    anywhere = {"key": "kubernetes.io/hostname", "operator": "Exists"}
    for number in range(VOLUMES):
        (path := STATE / f"volumes/{number}").mkdir(parents=True)
        items.append({
            "apiVersion": "v1", "kind": "PersistentVolume",
            "metadata": {"name": f"disk{number}"},
            "spec": {"storageClassName": "disks", "accessModes": ["ReadWriteOnce"],
                     "capacity": {"storage": "10Gi"}, "local": {"path": str(path)},
                     "nodeAffinity": {"required": {
                         "nodeSelectorTerms": [{"matchExpressions": [anywhere]}]}}}})
    kubectl("create", "-f", "-",
            stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
