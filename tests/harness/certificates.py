"""A certificate authority of the tests' own."""

import ssl
import subprocess


def openssl(*arguments):
    subprocess.run(["openssl", *arguments], check=True, capture_output=True)


class CertificateAuthority:
    def __init__(self, directory):
        directory.mkdir(exist_ok=True)
        self.directory, self.key, self.certificate = directory, directory / "ca.key", directory / "ca.pem"
        openssl(
            "req",
            "-x509",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:prime256v1",
            "-nodes",
            "-subj",
            "/CN=test authority",
            "-addext",
            "keyUsage=critical,keyCertSign",  # Python 3.13 requires it
            "-days",
            "2",
            "-keyout",
            self.key,
            "-out",
            self.certificate,
        )

    def issue(self, name, file_stem=None, days=2, names="DNS:localhost,IP:127.0.0.1"):
        """(certificate, key) for `name`, in files named after `file_stem`."""
        base = self.directory / (file_stem or name)
        key, request_file, certificate = base.with_suffix(".key"), base.with_suffix(".csr"), base.with_suffix(".pem")
        extensions = base.with_suffix(".ext")
        extensions.write_text(f"subjectAltName={names}\n")
        openssl(
            "req",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:prime256v1",
            "-nodes",
            "-subj",
            f"/CN={name}",
            "-keyout",
            key,
            "-out",
            request_file,
        )
        openssl(
            "x509",
            "-req",
            "-in",
            request_file,
            "-CA",
            self.certificate,
            "-CAkey",
            self.key,
            "-CAcreateserial",
            "-days",
            str(days),
            "-extfile",
            extensions,
            "-out",
            certificate,
        )
        return certificate, key

    def trust(self, client=None):
        context = ssl.create_default_context(cafile=str(self.certificate))
        if client:
            context.load_cert_chain(*map(str, client))
        return context


def peer_common_name(raw):
    return dict(pair for part in raw.socket.getpeercert()["subject"] for pair in part)["commonName"]


def peer_tls_settings(authority, number, unit=None):
    """Settings of a node with a certificate of this authority, which it also requires from others."""
    certificate, key = authority.issue(
        f"node{number}" + (f"/OU={unit}" if unit else ""), f"node{number}", names=f"DNS:{number}"
    )
    return {
        "raft_tls_certificate_file": certificate,
        "raft_tls_key_file": key,
        "raft_tls_ca_file": authority.certificate,
    }
