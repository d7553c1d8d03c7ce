"""A server of Vault with TLS and its data in files, so that it is sealed after each start."""

import json
import re
import socket
import subprocess

from harness import ROOT
from harness.certificates import CertificateAuthority
from harness.conda_packages import package_bin_directory
from harness.daemon import Daemon
from harness.node import environment

PAGE = ROOT / "docs/operators/vault.md"


class Vault(Daemon):
    def __init__(self, directory):
        super().__init__("vault", directory)
        self.authority = CertificateAuthority(directory)
        certificate, key = self.authority.issue("vault")
        listener = {"address": self.address, "tls_cert_file": str(certificate), "tls_key_file": str(key)}
        settings = {"storage": {"file": {"path": "data"}}, "listener": [{"tcp": listener}], "disable_mlock": True}
        (directory / "vault.json").write_text(json.dumps(settings))
        self.url, self.root_token = f"https://{self.address}", ""

    def _command(self):
        return [package_bin_directory("vault") / "vault", "server", "-config=vault.json"]

    def _is_ready(self):
        with socket.socket() as probe:
            return probe.connect_ex((self.host, self.port)) == 0

    def shell(self, script):
        """Runs it in the directory of the server, as its administrator. Returns the output."""
        variables = environment(
            self.directory,
            VAULT_ADDR=self.url,
            VAULT_CACERT=str(self.authority.certificate),
            VAULT_TOKEN=self.root_token,
        )
        variables["PATH"] = f"{package_bin_directory('vault')}:{variables['PATH']}"
        command = ["bash", "-euo", "pipefail", "-c", f"umask 077; {script}"]
        result = subprocess.run(command, cwd=self.directory, env=variables, capture_output=True, text=True)
        assert result.returncode == 0, result.stderr
        return result.stdout

    def run_doc_block(self, block):
        self.shell(re.search(rf"<!-- {block} -->\n```sh\n(.*?)```", PAGE.read_text(), re.S)[1])

    def initialize(self):
        created = json.loads(self.shell("vault operator init -key-shares=1 -key-threshold=1 -format=json"))
        self.root_token, [self._unseal_key] = created["root_token"], created["unseal_keys_hex"]
        self.unseal()

    def unseal(self):
        self.shell(f"vault operator unseal {self._unseal_key}")

    def write_token(self, policy="config-center"):
        self.shell(f"vault token create -policy={policy} -field=token > token.new; mv token.new token")

    def settings(self, **kwargs):
        """For a node."""
        return {
            "security_encryption_key_file": self.directory / "encryption_key",
            "vault_url": self.url,
            "vault_ca_file": self.authority.certificate,
            "vault_token_file": self.directory / "token",
            **kwargs,
        }
