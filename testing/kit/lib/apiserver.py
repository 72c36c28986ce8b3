"""A real kube-apiserver on loopback, with RBAC and the controllers of StatefulSets, Deployments and Jobs."""
import http.client
import json
import os
import ssl
import subprocess
from pathlib import Path
from typing import Any

from certificates import Authority
from launcher import Member
from probes import Failure, call, wait_for

# The gates of 1.34 that are on by default in 1.37, and that change pods, Services or StatefulSets.
GATES_OF_1_37 = "--feature-gates=" + ",".join(f"{gate}=true" for gate in (
    "ContainerRestartRules", "DeploymentReplicaSetTerminatingReplicas", "EnvFiles", "HostnameOverride", "ImageVolume",
    "MaxUnavailableStatefulSet", "PodTopologyLabelsAdmission", "RelaxedServiceNameValidation", "StrictIPCIDRValidation"))


class ApiServer:
    """Uses `port` and the next two. It sets KUBECONFIG, so that kubectl and helm reach no other cluster."""

    def __init__(self, folder: Path, port: int) -> None:
        self.port = port
        self.ca = Authority(folder)
        certificate, key = self.ca.issue("api", ["IP:127.0.0.1", "DNS:kubernetes.default.svc"])
        self.context = ssl.create_default_context(cafile=self.ca.file)
        (folder / "tokens").write_text("admin,admin,1,system:masters\n")
        config = folder / "kubeconfig"
        config.touch(0o600)
        config.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": f"https://127.0.0.1:{port}",
                                                      "certificate-authority": str(self.ca.file)}}],
            "users": [{"name": "test", "user": {"token": "admin"}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        os.environ.update(KUBECONFIG=str(config), KUBECACHEDIR=str(folder / "cache"))
        store = Member(folder, port + 1, "store")
        commands = [
            ["etcd", *store.flags(), "--unsafe-no-fsync"],
            ["kube-apiserver", f"--etcd-servers={store.url}", "--bind-address=127.0.0.1", f"--secure-port={port}",
             "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--authorization-mode=RBAC",
             f"--token-auth-file={folder}/tokens", f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}",
             "--service-account-issuer=test", f"--service-account-key-file={certificate}",
             f"--service-account-signing-key-file={key}", "--service-cluster-ip-range=10.0.0.0/24",
             # No controller would take its finalizer off a volume claim.
             "--disable-admission-plugins=StorageObjectInUseProtection"]]
        self.folder = folder
        self.processes: list[subprocess.Popen[bytes]] = []
        for command in commands:
            self.spawn(command)

    def spawn(self, command: list[str]) -> None:
        with (self.folder.parent / f"{command[0]}.log").open("w") as log:
            self.processes.append(subprocess.Popen(command, stdout=log, stderr=log))

    def stop(self, program: str) -> list[str]:
        """Returns the command with which it ran."""
        (process,) = (process for process in self.processes if process.args[0] == program)
        self.processes.remove(process)
        process.kill()
        process.wait()
        return list(process.args)

    def restart(self, gates: str) -> None:
        """The objects stay, as in an upgrade of Kubernetes."""
        self.stop("kube-controller-manager")
        self.spawn([*self.stop("kube-apiserver"), gates])
        self.start_controllers(gates)

    def start_controllers(self, *options: str) -> None:
        wait_for("the API server is ready", lambda: self.raw("/readyz"))
        self.spawn(["kube-controller-manager", f"--kubeconfig={self.folder}/kubeconfig",
                    "--controllers=statefulset,job,deployment,replicaset", "--leader-elect=false", "--secure-port=0", *options])

    def send(self, method: str, path: str, body: object = None) -> None:
        """Changes an object. One that is gone, or has changed meanwhile, is no failure."""
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, context=self.context, timeout=60)
        try:
            connection.request(method, path, json.dumps(body or {}), {"Authorization": "Bearer admin", "Content-Type": kind})
            response = connection.getresponse()
            text = response.read().decode()
            if response.status >= 300 and response.status not in (404, 409):
                raise Failure(f"{method} {path}: {text}")
        finally:
            connection.close()

    def raw(self, path: str) -> bytes:
        if any(process.poll() is not None for process in self.processes):
            raise Failure("the API server, its store or the controllers have exited")
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, context=self.context, timeout=60)
        try:
            return call(connection, path, "Bearer admin")
        finally:
            connection.close()

    def get(self, path: str) -> Any:
        return json.loads(self.raw(path))

    def close(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
