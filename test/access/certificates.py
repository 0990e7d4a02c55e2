"""Access control with certificates that OpenSSL has made, on real nodes."""

import json
import ssl
import subprocess
import unittest
import urllib.error
import urllib.request

from harness import COUNTER, ClusterCase, quick

CA = ("basicConstraints=critical,CA:TRUE", "keyUsage=keyCertSign")
BOTH = "extendedKeyUsage=serverAuth,clientAuth"


class Access(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        self.links: dict[str, str] = {}
        self.address = f"subjectAltName=IP:{self.host}"
        self.issue("ca", "", *CA)

    def call(self, *line: str) -> str:
        done = subprocess.run(line, cwd=self.folder, text=True, capture_output=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def certs(self, line: str) -> str:
        return self.ctl("certs", *line.split(), via=[1])

    def text(self, name: str) -> str:
        return (self.folder / name).read_text()

    def issue(self, name: str, issuer: str, *extensions: str) -> None:
        """The certificate lasts one day, and its file has the whole chain."""
        line = ("openssl req -config /dev/null -x509 -newkey ed25519 -nodes -days 1 "
                f"-keyout {name}.key -out {name}.pem -subj /O={name}")
        if issuer:
            line += f" -CA {issuer}.pem -CAkey {issuer}.key"
        self.call(*" -addext ".join([line, *extensions]).split())
        if issuer:
            with open(self.folder / f"{name}.pem", "a") as chain:
                chain.write(self.text(f"{issuer}.pem"))

    def run_node(self, name: str, *settings: str, config: bool = False) -> None:
        i = len(self.nodes) + 1
        self.links[name] = f"{self.host}:710{i}"
        line = (f"--name {name} --data {name} --listen {self.links[name]} "
                f"--http {self.host}:810{i}")
        if config:
            line += f" --config certs/{name}.toml"
        else:
            settings += f"tls.cert={name}.pem", f"tls.key={name}.key", "tls.ca=ca.pem"
        if name != "n1":
            line += f" --join {self.links['n1']}"
        words = " --set ".join([line, *settings]).split()
        self.nodes[i] = self.spawn(name, *COUNTER, *words)

    def https(self, path: str, client: str = "", ca: str = "ca") -> tuple[int, str]:
        context = ssl.create_default_context(cafile=self.folder / f"{ca}.pem")
        if client:
            context.load_cert_chain(self.folder / f"{client}.pem",
                                    self.folder / f"{client}.key")
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=context))
        try:
            with opener.open(f"https://{self.host}:8101{path}", timeout=30) as reply:
                return reply.status, reply.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, ""
        except OSError as error:
            return 0, str(error)

    @quick
    def test_http_client_cannot_join(self) -> None:
        self.issue("policy", "ca", *CA)
        self.issue("clients", "policy", *CA)
        self.call(*"openssl x509 -in clients.pem -out client-ca.pem".split())
        for name, issuer in ("n1", "ca"), ("n2", "policy"), ("visitor", "clients"):
            self.issue(name, issuer, self.address, BOTH)
        self.run_node("n1", "http.client_ca=client-ca.pem")
        self.run_node("visitor")
        self.eventually(lambda: "belongs to an HTTP client" in self.text("n1.log"))
        self.run_node("n2", "http.client_ca=client-ca.pem")
        self.eventually(lambda: self.links["n2"] in self.https("/v1/nodes")[1])
        self.assertNotIn("visitor", self.https("/v1/nodes")[1])

    def test_generated_settings_admit_only_their_clients(self) -> None:
        self.certs(f"make certs --node n1={self.host}")
        self.certs("make certs --client first")
        self.certs("make certs --node n2 --client first --client second")
        self.assertIn("http.access", self.text("certs/n2.toml"))
        self.assertEqual(self.text("certs/http-access.toml").count("[[caller]]"), 2)
        self.run_node("n1", config=True)
        self.eventually(
            lambda: self.https("/v1/nodes", "certs/first", "certs/ca")[0] == 200)
        self.assertEqual(self.https("/v1/nodes", "certs/second", "certs/ca")[0], 200)
        self.assertEqual(self.https("/v1/nodes", "", "certs/ca")[0], 401)
        shared = self.call(*"find n1 -ignore_readdir_race -perm /077".split())
        self.assertEqual(shared, "")

    def test_uri_names_with_a_server_certificate_for_http(self) -> None:
        self.issue("public", "", *CA)
        self.issue("web", "public", self.address, "extendedKeyUsage=serverAuth")
        uri = "spiffe://example.org"
        for name in "n1", "n2":
            self.issue(name, "ca", f"subjectAltName=URI:{uri}/node/{name}", BOTH)
        self.issue("shop", "ca", f"subjectAltName=URI:{uri}/node-like", BOTH)
        (self.folder / "access.toml").write_text(
            f'[[caller]]\nname = "{uri}/node-like"\nroles = ["read"]\n')
        self.run_node("n1", f"tls.names={uri}/node/*", "http.cert=web.pem",
                      "http.key=web.key", "http.client_ca=ca.pem",
                      "http.access=access.toml")
        self.run_node("n2", f"tls.names={uri}/node/*")
        self.run_node("shop", f"tls.names={uri}/*")
        self.eventually(lambda: '"n2"' in self.https("/v1/nodes", "shop", "public")[1])
        self.eventually(lambda: "tls.names requires" in self.text("n1.log"))
        self.assertEqual(self.https("/v1/nodes", "n2", "public")[0], 401)
        status, health = self.https("/v1/health", "shop", "public")
        self.assertEqual(status, 200)
        self.assertNotIn("expires", json.dumps(json.loads(health)["problems"]))

    def test_bundle_of_mixed_forms_loses_no_certificate(self) -> None:
        bundle = self.call(*"openssl x509 -in ca.pem -addtrust serverAuth".split())
        self.assertIn("TRUSTED CERTIFICATE", bundle)
        encodings = "utf-8-sig", "ascii"
        for name in encodings:
            self.issue(name, "", *CA)
        (self.folder / "all.pem").write_bytes(bundle.encode() + b"".join(
            self.text(f"{name}.pem").encode(name) for name in encodings))
        shown = self.certs("show all.pem")
        for name in "ca", *encodings:
            self.assertIn(f"O = {name}", shown)


if __name__ == "__main__":
    unittest.main()
