"""Stands in for the StatefulSet controller, the kubelet and the cluster's DNS: it runs the pods of one StatefulSet of a
real API server as processes.

A pod gets a new address in 127.35.0.0/16, and its name resolves only while it exists. Its volumes are folders. The
command line changes in two ways only: $(VARIABLES) are expanded, and a value that starts with a mount path points into
the pod's folder."""
import base64
import http.client
import itertools
import os
import re
import shutil
import signal
import subprocess
import threading
import time
from pathlib import Path
from typing import Any

from apiserver import ApiServer, Failure, call, run

SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"


def expand(text: str, variables: dict[str, str]) -> str:
    """Kubernetes leaves an unknown $(NAME) as it is."""
    return re.sub(r"\$\((\w+)\)", lambda found: variables.get(found[1], found[0]), text)


class Pod:
    def __init__(self, node: "Node", name: str, address: str, template: Any) -> None:
        self.node, self.name, self.address, self.template = node, name, address, template
        self.spec = template["spec"]
        (self.container,) = self.spec["containers"]
        self.root = node.folder / address
        self.ports = {port["name"]: port["containerPort"] for port in self.container["ports"]}
        self.ready = False
        self.deadline: float | None = None  # of the grace period, once the pod is terminating
        self.probes: dict[str, tuple[float, int]] = {}  # when each is due, and its failures in a row
        self.started = False

    def start(self) -> None:
        api, namespace = self.node.api, self.node.namespace
        fields = {"metadata.name": self.name, "status.podIP": self.address}
        variables = {"KUBERNETES_SERVICE_PORT": str(api.port)}
        for source in self.container.get("envFrom", []):
            data = api.get(f"/api/v1/namespaces/{namespace}/secrets/{source['secretRef']['name']}")["data"]
            variables |= {name: base64.b64decode(value).decode() for name, value in data.items()}
        for entry in self.container["env"]:
            variables[entry["name"]] = (fields[entry["valueFrom"]["fieldRef"]["fieldPath"]] if "valueFrom" in entry
                                        else expand(entry["value"], variables))
        self.mount()
        account = self.root / SERVICE_ACCOUNT[1:]
        account.mkdir(parents=True)
        shutil.copy(api.ca.file, account / "ca.crt")
        token = run("kubectl", "-n", namespace, "create", "token", self.spec["serviceAccountName"])
        (account / "token").write_text(token.strip())
        paths = [SERVICE_ACCOUNT, *(mount["mountPath"] for mount in self.container["volumeMounts"])]
        mounted = re.compile("=((?:file://)?)(?=(?:" + "|".join(map(re.escape, paths)) + ")(?:/|$))")
        program, *flags = (mounted.sub(rf"=\1{self.root}", expand(word, variables)) for word in self.container["command"])
        if program != "etcd-j":
            raise Failure(f"the pod runs {program}")
        outside = {name: value for name, value in os.environ.items() if not name.startswith("ETCD_")}
        # The member would read the memory limit from its cgroup.
        variables.update(ETCDJ_JAVA_OPTIONS=f"-Djdk.net.hosts.file={self.node.hosts}",
                         ETCD_MEMORY_LIMIT=self.container["resources"]["limits"]["memory"])
        with (self.node.folder / f"{self.name}.log").open("a") as log:
            self.process = subprocess.Popen([self.node.server, *flags], env=outside | variables, stdout=log, stderr=log)

    def mount(self) -> None:
        """Creates the volumes, or brings those of Secrets and ConfigMaps up to date."""
        volumes = {volume["name"]: volume for volume in self.spec["volumes"]}
        objects = f"/api/v1/namespaces/{self.node.namespace}"
        for mount in self.container["volumeMounts"]:
            folder, volume = self.root / mount["mountPath"][1:], volumes.get(mount["name"])
            if volume is None:
                if not folder.is_symlink():
                    self.node.claim(self.name).mkdir(exist_ok=True)
                    folder.parent.mkdir(parents=True, exist_ok=True)
                    folder.symlink_to(self.node.claim(self.name))
                continue
            folder.mkdir(parents=True, exist_ok=True)
            files = {}
            if "secret" in volume:
                data = self.node.api.get(f"{objects}/secrets/{volume['secret']['secretName']}")["data"]
                files = {key: base64.b64decode(value) for key, value in data.items()}
            elif "configMap" in volume:
                data = self.node.api.get(f"{objects}/configmaps/{volume['configMap']['name']}")["data"]
                files = {key: value.encode() for key, value in data.items()}
            for key, content in files.items():
                (folder / "..new").write_bytes(content)
                (folder / "..new").rename(folder / key)

    def terminate(self, how: signal.Signals = signal.SIGTERM) -> None:
        if self.deadline is None:
            self.deadline = time.monotonic() + self.spec["terminationGracePeriodSeconds"]
            self.ready = False
            self.process.send_signal(how)

    def is_gone(self) -> bool:
        """Runs the probes that are due. What would make the kubelet kill or restart the container is a failure."""
        if self.deadline is not None:
            if self.process.poll() is None and time.monotonic() > self.deadline:
                raise Failure(f"{self.name} outlived its grace period")
            return self.process.poll() is not None
        if self.process.poll() is not None:
            raise Failure(f"{self.name} exited with status {self.process.returncode}")
        for kind in ["livenessProbe", "readinessProbe"] if self.started else ["startupProbe"]:
            probe = self.container[kind]
            due, failures = self.probes.get(kind, (0, 0))
            if time.monotonic() >= due:
                failures = 0 if self.passes(probe) else failures + 1
                # A pod that is not ready yet is probed sooner, which shortens the test.
                waiting = failures > 0 and not self.ready and kind != "livenessProbe"
                self.probes[kind] = (time.monotonic() + (0.3 if waiting else probe["periodSeconds"]), failures)
                self.started |= failures == 0
                if kind == "readinessProbe":
                    self.ready = failures == 0 or (self.ready and failures < probe["failureThreshold"])
                elif failures >= probe["failureThreshold"]:
                    raise Failure(f"{self.name} failed its {kind}")
        return False

    def passes(self, probe: Any) -> bool:
        request = probe["httpGet"]
        connection = http.client.HTTPConnection(self.address, self.ports[request["port"]], probe["timeoutSeconds"])
        try:
            call(connection, request["path"])
            return True
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()


class Node:
    """Only the thread that calls `sync` changes the pods. Other threads may read `ready_pods`."""

    def __init__(self, api: ApiServer, namespace: str, name: str, folder: Path, server: str) -> None:
        self.api, self.namespace, self.name, self.folder, self.server = api, namespace, name, folder, server
        self.hosts = folder / "hosts"
        self.pods: dict[int, Pod] = {}
        self.lock = threading.Lock()
        self.addresses = (f"127.35.{number // 250}.{number % 250 + 1}" for number in itertools.count())
        self.domain = ""
        self.starts = 0

    def claim(self, pod: str) -> Path:
        return self.folder / f"data-{pod}"

    def ready_pods(self) -> list[Pod]:
        with self.lock:
            return [pod for pod in self.pods.values() if pod.ready]

    def sync(self) -> bool:
        """One pass of the controller under podManagementPolicy Parallel. True when the rollout is complete."""
        spec = self.api.get(f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets/{self.name}")["spec"]
        if spec["podManagementPolicy"] != "Parallel" or spec["updateStrategy"]["type"] != "RollingUpdate":
            raise Failure("only parallel pods with rolling updates are imitated")
        self.domain = f"{spec['serviceName']}.{self.namespace}.svc.cluster.local"
        replicas, template = spec["replicas"], spec["template"]
        kept = {ordinal: pod for ordinal, pod in self.pods.items() if not pod.is_gone()}
        new = {ordinal: Pod(self, f"{self.name}-{ordinal}", next(self.addresses), template)
               for ordinal in range(replicas) if ordinal not in kept}
        self.publish(kept)
        for ordinal, pod in new.items():
            pod.start()
            self.starts += 1
            self.publish(self.pods | {ordinal: pod})
        for ordinal, pod in self.pods.items():
            if ordinal >= replicas:
                pod.terminate()
        for pod in (self.pods[ordinal] for ordinal in reversed(range(replicas))):
            if pod.template != template:
                pod.terminate()
            if not pod.ready:
                return False
        return len(self.pods) == replicas

    def publish(self, pods: dict[int, Pod]) -> None:
        with self.lock:
            self.pods = pods
        lines = ["127.0.0.1 localhost kubernetes.default.svc\n"]
        lines += [f"{pod.address} {pod.name}.{self.domain}\n" for pod in pods.values()]
        (self.folder / "hosts.new").write_text("".join(lines))
        (self.folder / "hosts.new").rename(self.hosts)

    def lose(self, ordinal: int) -> None:
        """The pod's machine fails, and its volume with it."""
        pod = self.pods[ordinal]
        pod.terminate(signal.SIGKILL)
        pod.process.wait()
        shutil.rmtree(self.claim(pod.name))

    def close(self) -> None:
        for pod in self.pods.values():
            pod.process.kill()
            pod.process.wait()
