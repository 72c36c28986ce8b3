"""Makes certificates with openssl.

    certificate, key = Authority(work / "ca").issue("member", ["IP:127.0.0.1"])
"""
from pathlib import Path

from probes import run


class Authority:
    """A CA in a folder of its own."""

    def __init__(self, folder: Path) -> None:
        folder.mkdir()
        self.folder = folder
        self.file = folder / "ca.crt"
        self.create("ca", "-subj", f"/CN={folder.name}", "-addext", "keyUsage=keyCertSign")

    def create(self, name: str, *options: object) -> tuple[Path, Path]:
        certificate, key = self.folder / f"{name}.crt", self.folder / f"{name}.key"
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", 2,
            "-out", certificate, "-keyout", key, *options)
        return certificate, key

    def issue(self, name: str, names: list[str]) -> tuple[Path, Path]:
        """A certificate without a common name, and its key. `names` have the form DNS:host or IP:address."""
        return self.create(name, "-subj", "/O=test", "-CA", self.file, "-CAkey", self.folder / "ca.key",
                           "-addext", "basicConstraints=CA:FALSE", "-addext", "extendedKeyUsage=serverAuth,clientAuth",
                           "-addext", "subjectAltName=" + ",".join(names))
