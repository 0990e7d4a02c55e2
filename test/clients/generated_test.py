"""A public tool generates a client from /v1/openapi.json. The compiler checks a
program that uses it, and the program calls a node."""

import json
import shutil
import subprocess
import unittest

from client_case import HERE, ClientCase

TOOLS = [
    "@apidevtools/swagger-parser@13.1.1",
    "swagger-typescript-api@13.15.0",
    "typescript@7.1.2",
]


@unittest.skipUnless(shutil.which("npm"), "npm is not installed")
class Generated(ClientCase):
    def run_here(self, *words):
        subprocess.run(words, cwd=self.folder, check=True)

    def test_a_generated_client_calls_a_node(self):
        self.found(1)
        (self.folder / "openapi.json").write_text(
            json.dumps(self.get("/v1/openapi.json"))
        )
        shutil.copy(HERE / "generated_client.ts", self.folder)
        self.run_here(
            "npm", "install", "--prefix", ".", "--ignore-scripts", "--silent", *TOOLS
        )
        self.run_here(
            "node",
            "-e",
            "require('@apidevtools/swagger-parser').validate('openapi.json')",
        )
        self.run_here(
            "node_modules/.bin/swagger-typescript-api",
            "generate",
            "--path",
            "openapi.json",
            "--name",
            "api.ts",
            "--module-name-first-tag",
            "--silent",
        )
        self.run_here(
            "node_modules/.bin/tsc",
            "--strict",
            "--target",
            "es2022",
            "--module",
            "commonjs",
            "--skipLibCheck",
            "generated_client.ts",
        )
        self.run_here("node", "generated_client.js", f"http://{self.host}:8101")


if __name__ == "__main__":
    unittest.main()
