"""Stands in for the scheduler, the kubelet and the cluster's DNS: it runs the pods that the real controllers create for one
StatefulSet and for Jobs as processes.

A pod gets a new address in 127.35.0.0/16, and its name resolves only while it exists. Its volumes are folders. The
command line changes in two ways only: $(VARIABLES) are expanded, and a value that starts with a mount path points into
the pod's folder. An idle pod runs nothing. For `kubectl exec`, it gets a script that runs a command in its
environment."""
import base64
import http.client
import itertools
import os
import re
import shlex
import shutil
import signal
import subprocess
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from pathlib import Path
from typing import Any

from apiserver import ApiServer
from probes import PATIENCE_SECONDS, Failure, call, run

SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"


def expand(text: str, variables: dict[str, str]) -> str:
    """Kubernetes leaves an unknown $(NAME) as it is."""
    return re.sub(r"\$\((\w+)\)", lambda found: variables.get(found[1], found[0]), text)


class Pod:
    def __init__(self, node: "Node", address: str, pod: Any) -> None:
        self.node, self.address, self.spec = node, address, pod["spec"]
        self.name = pod["metadata"]["name"]
        (self.container,) = self.spec["containers"]
        self.root = node.folder / address
        self.ports = {port["name"]: port["containerPort"] for port in self.container.get("ports", [])}
        self.is_down = False
        self.reported: bool | None = None  # the readiness that the API server has
        self.ready = False
        self.deadline: float | None = None  # of the grace period, once the pod is terminating
        self.probes: dict[str, tuple[float, int]] = {}  # when each is due, and its failures in a row
        self.started = False

    def start(self) -> None:
        self.is_down, self.started, self.probes = False, False, {}
        self.spawn(self.container, "etcd-j")

    def run_to_end(self) -> bool:
        """Runs the containers of a Job in turn, and tells whether all succeeded."""
        for container in [*self.spec.get("initContainers", []), self.container]:
            self.spawn(container, "etcdutl-j")
            if self.process.wait(PATIENCE_SECONDS) != 0:
                return False
        return True

    def spawn(self, container: Any, expected: str) -> None:
        api, namespace = self.node.api, self.node.namespace
        fields = {"metadata.name": self.name, "status.podIP": self.address}
        variables = {"KUBERNETES_SERVICE_PORT": str(api.port)}
        for source in container.get("envFrom", []):
            data = api.get(f"/api/v1/namespaces/{namespace}/secrets/{source['secretRef']['name']}")["data"]
            variables |= {name: base64.b64decode(value).decode() for name, value in data.items()}
        for entry in container.get("env", []):
            variables[entry["name"]] = (fields[entry["valueFrom"]["fieldRef"]["fieldPath"]] if "valueFrom" in entry
                                        else expand(entry["value"], variables))
        self.mount()
        account = self.root / SERVICE_ACCOUNT[1:]
        account.mkdir(parents=True, exist_ok=True)
        shutil.copy(api.ca.file, account / "ca.crt")
        token = run("kubectl", "-n", namespace, "create", "token", self.spec["serviceAccountName"])
        (account / "token").write_text(token.strip())
        paths = [SERVICE_ACCOUNT, *(mount["mountPath"] for mount in self.container["volumeMounts"])]
        mounted = re.compile("=((?:file://)?)(?=(?:" + "|".join(map(re.escape, paths)) + ")(?:/|$))")
        program, *flags = (mounted.sub(rf"=\1{self.root}", expand(word, variables)) for word in container["command"])
        if program != expected:
            raise Failure(f"the pod runs {program}")
        if "AWS_CA_BUNDLE" in variables:
            variables["AWS_CA_BUNDLE"] = f"{self.root}{variables['AWS_CA_BUNDLE']}"
        path = self.node.server if program == "etcd-j" else Path(__file__).resolve().parents[4] / "bin" / program
        outside = {name: value for name, value in os.environ.items() if not name.startswith("ETCD_")}
        # The member would read the memory limit from its cgroup.
        options = f"{os.environ.get('ETCDJ_JAVA_OPTIONS', '')} -Djdk.net.hosts.file={self.node.hosts}"
        variables.update(ETCDJ_JAVA_OPTIONS=options, AWS_EC2_METADATA_DISABLED="true",
                         ETCD_MEMORY_LIMIT=self.container["resources"]["limits"]["memory"])
        if program == "sleep":
            self.write_exec_script(variables, mounted)
            return
        with (self.node.folder / f"{self.name}.log").open("a") as log:
            self.process = subprocess.Popen([path, *flags], env=outside | variables, stdout=log, stderr=log)

    def write_exec_script(self, variables: dict[str, str], mounted: re.Pattern[str]) -> None:
        extra = {"JAVA_TOOL_OPTIONS": f"-Djdk.net.hosts.file={self.node.hosts}",
                 "PATH": f"{Path(__file__).resolve().parents[4]}/bin:{os.environ['PATH']}"}
        words = [mounted.sub(rf"=\1{self.root}", f"{name}={value}") for name, value in variables.items()]
        words += [f"{name}={value}" for name, value in extra.items()]
        owner = re.sub(r"(-tools-\d)-.*", r"\1", self.name)
        folder = self.container["workingDir"]
        (self.node.folder / f"{owner}.exec").write_text(f'cd {self.root}{folder} && exec env {shlex.join(words)} "$@"\n')

    def mount(self) -> None:
        """Creates the volumes, or brings those of Secrets and ConfigMaps up to date."""
        volumes = {volume["name"]: volume for volume in self.spec["volumes"]}
        objects = f"/api/v1/namespaces/{self.node.namespace}"
        for mount in self.container["volumeMounts"]:
            folder, volume = self.root / mount["mountPath"][1:], volumes[mount["name"]]
            if "persistentVolumeClaim" in volume or "hostPath" in volume:
                if not folder.is_symlink():
                    source = (Path(volume["hostPath"]["path"]) if "hostPath" in volume
                              else self.node.folder / volume["persistentVolumeClaim"]["claimName"])
                    source.mkdir(exist_ok=True)
                    folder.parent.mkdir(parents=True, exist_ok=True)
                    folder.symlink_to(source)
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

    def crash(self) -> None:
        """The pod stays, and is not ready, until `start` is called."""
        self.process.kill()
        self.process.wait()
        self.is_down, self.ready = True, False

    def is_gone(self) -> bool:
        """Runs the probes that are due. What would make the kubelet kill or restart the container is a failure."""
        if self.deadline is not None:
            if self.process.poll() is None and time.monotonic() > self.deadline:
                raise Failure(f"{self.name} outlived its grace period")
            return self.process.poll() is not None
        if self.is_down:
            return False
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
        self.path = f"/api/v1/namespaces/{namespace}/pods"
        self.starts = 0

    def ready_pods(self) -> list[Pod]:
        with self.lock:
            return [pod for pod in self.pods.values() if pod.ready]

    def sync(self) -> bool:
        """One pass over the pods. True when the rollout is complete."""
        found = self.api.get(f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets/{self.name}")
        self.domain = f"{found['spec']['serviceName']}.{self.namespace}.svc.cluster.local"
        for item in self.api.get(self.path)["items"]:
            name = item["metadata"]["name"]
            if "nodeName" not in item["spec"]:
                self.api.send("POST", f"{self.path}/{name}/binding", {"metadata": {"name": name}, "target": {"name": "node"}})
            elif item["spec"]["containers"][0]["name"] == "tools":
                self.sync_idle(item)
            elif item["spec"]["restartPolicy"] == "Always":
                self.sync_member(int(name.rsplit("-", 1)[1]), item)
            elif item["status"]["phase"] == "Pending":
                phase = "Succeeded" if Pod(self, next(self.addresses), item).run_to_end() else "Failed"
                self.api.send("PATCH", f"{self.path}/{name}/status", {"status": {"phase": phase}})
        status, replicas = found["status"], found["spec"]["replicas"]
        return (status.get("observedGeneration") == found["metadata"]["generation"]
                and all(status.get(count, 0) == replicas for count in ("replicas", "readyReplicas", "updatedReplicas"))
                and len(self.pods) == len(self.ready_pods()) == replicas)

    def sync_idle(self, item: Any) -> None:
        path = f"{self.path}/{item['metadata']['name']}"
        if item["status"]["phase"] == "Pending":
            pod = Pod(self, next(self.addresses), item)
            pod.spawn(pod.container, "sleep")
            ready = {"type": "Ready", "status": "True"}
            self.api.send("PATCH", f"{path}/status", {"status": {"phase": "Running", "conditions": [ready]}})

    def sync_member(self, ordinal: int, item: Any) -> None:
        path, is_deleted = f"{self.path}/{item['metadata']['name']}", "deletionTimestamp" in item["metadata"]
        pod = self.pods.get(ordinal)
        if pod is None and not is_deleted:
            pod = Pod(self, next(self.addresses), item)
            pod.start()
            self.starts += 1
            self.publish(self.pods | {ordinal: pod})
        if pod and is_deleted:
            pod.terminate()
        if pod is None or pod.is_gone():
            self.publish({other: kept for other, kept in self.pods.items() if other != ordinal})
            self.api.send("DELETE", path, {"gracePeriodSeconds": 0, "preconditions": {"uid": item["metadata"]["uid"]}})
        elif pod.reported != pod.ready:
            ready = {"type": "Ready", "status": str(pod.ready),
                     "lastTransitionTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}
            self.api.send("PATCH", f"{path}/status", {"status": {"phase": "Running", "conditions": [ready]}})
            pod.reported = pod.ready

    def publish(self, pods: dict[int, Pod]) -> None:
        with self.lock:
            self.pods = pods
        lines = ["127.0.0.1 localhost kubernetes.default.svc\n"]
        lines += [f"{pod.address} {pod.name}.{self.domain} {self.name}.{self.namespace}.svc\n" for pod in pods.values()]
        (self.folder / "hosts.new").write_text("".join(lines))
        (self.folder / "hosts.new").rename(self.hosts)

    def lose(self, ordinal: int) -> None:
        """The pod's machine fails, and its volume with it."""
        pod = self.pods[ordinal]
        pod.terminate(signal.SIGKILL)
        pod.process.wait()
        shutil.rmtree(self.folder / f"data-{pod.name}")

    def during(self, work: Callable[[], object]) -> None:
        """Runs the pods while `work` waits for them in another thread."""
        with ThreadPoolExecutor(1) as thread:
            result = thread.submit(work)
            while not wait([result], 0.2).done:
                self.sync()
            result.result()

    def close(self) -> None:
        for pod in self.pods.values():
            pod.process.kill()
            pod.process.wait()
