"""A backup whose files are intact, but lack records."""

import hashlib
import subprocess
import unittest
from pathlib import Path
from typing import Any

from google.protobuf import descriptor_pb2, json_format, message_factory

from harness import quick
from wallet_case import WalletCase


class IncompleteBackup(WalletCase):
    def new_manifest(self) -> Any:
        (self.folder / "troupe").symlink_to(Path(__file__).resolve().parents[2])
        subprocess.run(["protoc", "--include_imports", "-o", "schema",
                        "troupe/proto/backup.proto"], cwd=self.folder, check=True)
        schema = descriptor_pb2.FileDescriptorSet.FromString(
            (self.folder / "schema").read_bytes())
        return message_factory.GetMessages(schema.file)["troupe.proto.BackupManifest"]()

    @quick
    def test_a_restore_needs_the_operator_to_accept_it(self) -> None:
        self.found(1)
        self.load(*({"key": f"k{n}", "state": {"cents": 1}} for n in range(100)))
        self.ctl("compact")  # only snapshots are checked
        self.ctl("backup", "create", "saved")
        # Partition 1 gets the records of partition 0, with a valid checksum.
        saved = self.folder / "saved"
        manifest = json_format.Parse((saved / "manifest.json").read_text(),
                                     self.new_manifest())
        manifest.regions[0].files[1].CopyFrom(manifest.regions[0].files[0])
        manifest.sha256 = ""
        manifest.sha256 = hashlib.sha256(
            manifest.SerializeToString(deterministic=True)).hexdigest()
        for name, content in (
                ("0-1.state", (saved / "0-0.state").read_bytes()),
                ("manifest.json", json_format.MessageToJson(manifest).encode())):
            (saved / name).unlink()
            (saved / name).write_bytes(content)

        self.destroy()
        self.found(1)
        self.refuses("partition 1 of region wallet has", "backup", "restore", "saved")
        self.assertEqual(self.ctl("export", "wallet"), "")
        self.assertIn("partition 1 of region wallet has",
                      self.ctl("backup", "restore", "saved", "--accept-incomplete"))


if __name__ == "__main__":
    unittest.main()
