"""What Kubernetes does with the chart's pods: when it replaces them, and where it puts them. No member runs here."""
import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

from apiserver import GATES_OF_1_37, ApiServer
from probes import Failure, run, wait_for

Report = Callable[[str], None]
ZONE = "topology.kubernetes.io/zone"


class IdleRelease:
    """A release of three pods, in a namespace of its own. The test sets their status."""

    def __init__(self, api: ApiServer, chart: Path, namespace: str, *options: str) -> None:
        self.api, self.chart, self.namespace = api, chart, namespace
        self.path = f"/api/v1/namespaces/{namespace}/pods"
        run("helm", "install", "etcd", chart, "-n", namespace, "--create-namespace", *options)
        wait_for("the pods exist", lambda: len(self.pods()) == 3)

    def pods(self) -> list[Any]:
        return list(self.api.get(self.path)["items"])

    def marks(self) -> list[str]:
        """The values with which each pod was made."""
        return [pod["metadata"].get("annotations", {}).get("mark", "") for pod in self.pods()]

    def set_ready(self, *ordinals: int) -> None:
        for ordinal in range(3):
            ready = {"type": "Ready", "status": str(ordinal in ordinals), "lastTransitionTime": "2026-01-01T00:00:00Z"}
            self.api.send("PATCH", f"{self.path}/etcd-{ordinal}/status", {"status": {"phase": "Running", "conditions": [ready]}})

    def upgrade(self, mark: str) -> str:
        """Returns what Helm prints, once the controller has acted."""
        said = run("helm", "upgrade", "etcd", self.chart, "-n", self.namespace, "--set", f"podAnnotations.mark={mark}")

        def is_observed() -> bool:
            found = self.api.get(f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets/etcd")
            return bool(found["status"]["observedGeneration"] == found["metadata"]["generation"])

        wait_for("the controller has seen the upgrade", is_observed)
        return said

    def hold(self, mark: str) -> bool:
        """Upgrades while a pod is down, and follows the advice. Returns whether that was to repeat the upgrade."""
        def upgrade_is_held() -> str:
            before = [pod["metadata"]["uid"] for pod in self.pods()]
            said = self.upgrade(mark)
            if "ON HOLD" not in said or [pod["metadata"]["uid"] for pod in self.pods()] != before:
                raise Failure(f"{self.namespace}: the upgrade is not held: {said}")
            return said

        old = self.marks()
        self.set_ready(1, 2)
        if is_repeated := "repeat this upgrade" in upgrade_is_held():
            upgrade_is_held()
        self.api.send("DELETE", f"{self.path}/etcd-0")
        wait_for("only the deleted pod has the new values", lambda: self.marks() == [mark, *old[1:]])
        self.set_ready(0, 1, 2)
        if "ON HOLD" in self.upgrade(mark):
            raise Failure(f"{self.namespace}: the upgrade stays on hold")
        wait_for("all pods have the new values", lambda: self.set_ready(0, 1, 2) or self.marks() == [mark] * 3)
        return is_repeated


def check_holds(ok: Report, api: ApiServer, chart: Path) -> None:
    """Leaves the gates of 1.37 on."""
    untouched = IdleRelease(api, chart, "untouched")
    of_helm_3 = IdleRelease(api, chart, "client-side", "--server-side=false")
    if IdleRelease(api, chart, "held").hold("a"):
        raise Failure("without the gates of 1.37, the advice is to repeat the upgrade")
    ok("an upgrade is held while a pod is down, a deleted pod gets its values, and it goes on afterwards")
    api.restart(GATES_OF_1_37)
    if not untouched.hold("a") or untouched.hold("b") or of_helm_3.hold("a"):
        raise Failure("only the first server-side upgrade after the API server has added a default must be repeated")
    ok("so it is with the gates of Kubernetes 1.37, whose default the chart takes over")
    for version, is_set in ("1.36.0", False), ("1.37.0", True):
        manifest = run("helm", "template", chart, "--kube-version", version, "--show-only", "templates/statefulset.yaml")
        if ("maxUnavailable" in manifest) != is_set:
            raise Failure(f"a new release on {version} has the wrong strategy")
    ok("a new release names that default only where the API server keeps it")


def check_zones(ok: Report, api: ApiServer, chart: Path) -> None:
    """No controller binds a volume claim, so the scheduler gets copies of the pods without their volumes."""
    spec = IdleRelease(api, chart, "zones", "--set", "spread.zones=required").pods()[0]
    container = {"name": "etcd-j", "image": "etcd-j"}
    path = "/api/v1/namespaces/zones/pods"

    def add_zone(zone: str) -> None:
        for name in f"{zone}-1", f"{zone}-2":
            room = {"cpu": "8", "memory": "8Gi", "pods": "9"}
            api.send("POST", "/api/v1/nodes", {"metadata": {"name": name, "labels": {ZONE: zone, "kubernetes.io/hostname": name}},
                                               "status": {"capacity": room, "allocatable": room}})
            api.send("PATCH", f"/api/v1/nodes/{name}", {"spec": {"taints": None}})

    def add_pods(*ordinals: int) -> None:
        for ordinal in ordinals:
            kept = {field: spec["spec"][field] for field in ("topologySpreadConstraints", "affinity", "serviceAccountName")}
            api.send("POST", path, {"metadata": {"name": f"copy-{ordinal}", "labels": spec["metadata"]["labels"]},
                                    "spec": kept | {"containers": [container]}})

    def placed() -> list[int]:
        """The number of pods in each zone; nothing until the scheduler has seen them all."""
        pods = [pod for pod in api.get(path)["items"] if pod["metadata"]["name"].startswith("copy-")]
        zones = [pod["spec"]["nodeName"][0] for pod in pods if "nodeName" in pod["spec"]]
        return sorted(map(zones.count, set(zones))) if all(pod["status"].get("conditions") for pod in pods) else []

    add_zone("a")
    add_zone("b")
    api.spawn(["kube-scheduler", f"--kubeconfig={api.folder}/kubeconfig", "--leader-elect=false", "--secure-port=0"])
    add_pods(0, 1, 2)
    wait_for("the scheduler has seen three pods", placed)
    if placed() != [1, 1]:
        raise Failure(f"two zones have {placed()} pods")
    add_zone("c")
    wait_for("the third zone gets the third pod", lambda: placed() == [1, 1, 1])
    add_pods(3, 4)
    wait_for("five pods fit into three zones", lambda: placed() == [1, 2, 2])
    api.stop("kube-scheduler")
    ok("with spread.zones=required, no zone gets a quorum of the pods")


def check_resize(ok: Report, api: ApiServer) -> None:
    """Reads a pod of `check_holds`. No kubelet acts on it."""
    container = api.get("/api/v1/namespaces/held/pods/etcd-0")["spec"]["containers"][0]
    if {"resourceName": "memory", "restartPolicy": "RestartContainer"} not in container.get("resizePolicy", []):
        raise Failure(f"a resized member would keep its heap: {json.dumps(container)}")
    ok("a pod asks the kubelet for a restart when its memory is resized")
