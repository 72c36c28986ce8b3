package corpus

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"
)

type object = map[string]any

// manifests makes up what Kubernetes' components send to an API server. The numbers of containers,
// variables and images are chosen so that pods and nodes are stored as 10 KB on average.
type manifests struct{ *rand.Rand }

var words = strings.Fields(`account admin alert archive audit auth backend basket batch billing broker cache
	catalog checkout cluster collector config consumer content customer dashboard delivery device edge email
	engine export feature feed fraud frontend gateway graph identity image import index ingest inventory
	invoice ledger loader media metrics mobile model notify order partner payment policy portal pricing
	profile proxy query queue ranking report review router scheduler search session shipping storage stream
	sync tenant token trace upload video wallet worker`)

func (m manifests) word() string { return words[m.IntN(len(words))] }

func (m manifests) hex(length int) string {
	text := make([]byte, length)
	for i := range text {
		text[i] = "0123456789abcdef"[m.IntN(16)]
	}
	return string(text)
}

func (m manifests) suffix() string {
	suffix := make([]byte, suffixLength)
	writeSuffix(suffix, uint64(m.Uint32()))
	return string(suffix)
}

func (m manifests) uid() string {
	return strings.Join([]string{m.hex(8), m.hex(4), m.hex(4), m.hex(4), m.hex(12)}, "-")
}

func (m manifests) address() string {
	return fmt.Sprintf("10.%d.%d.%d", m.IntN(250), 100+m.IntN(100), 100+m.IntN(100))
}

func (m manifests) version() string {
	return fmt.Sprintf("v%d.%d.%d", m.IntN(4), m.IntN(40), m.IntN(20))
}

func (m manifests) repository() string { return "registry.example.com/" + m.word() + "/" + m.word() }

func now() string { return time.Now().UTC().Format(time.RFC3339) }

func (m manifests) pod(app, name string) (pod object, containers []object) {
	var volumes, mounts []object
	for i := range 1 + m.IntN(3) {
		volume := fmt.Sprint(m.word(), "-", i)
		volumes = append(volumes, object{"name": volume, "configMap": object{"name": app + "-" + m.hex(10)}})
		mounts = append(mounts, object{"name": volume, "mountPath": "/etc/" + m.word() + "/" + volume, "readOnly": true})
	}
	for i := range 1 + m.IntN(3) {
		containers = append(containers, m.container(fmt.Sprint(m.word(), "-", i), mounts))
	}
	replicaSet := name[:len(name)-suffixLength-1]
	return object{
		"metadata": object{
			"name": name, "generateName": replicaSet + "-",
			"labels": object{"app.kubernetes.io/name": app, "app.kubernetes.io/version": m.version(),
				"app.kubernetes.io/part-of": m.word(), "pod-template-hash": replicaSet[len(app)+1:]},
			"annotations": object{"checksum/config": m.hex(64), "prometheus.io/scrape": "true",
				"prometheus.io/port": fmt.Sprint(9000 + m.IntN(999))},
			"ownerReferences": []object{{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": replicaSet,
				"uid": m.uid(), "controller": true, "blockOwnerDeletion": true}},
		},
		"spec": object{"containers": containers, "volumes": volumes, "serviceAccountName": app,
			"securityContext": object{"runAsNonRoot": true, "fsGroup": 1000 + m.IntN(9000)},
			"topologySpreadConstraints": []object{{"maxSkew": 1, "topologyKey": "topology.kubernetes.io/zone",
				"whenUnsatisfiable": "ScheduleAnyway", "labelSelector": object{"matchLabels": object{"app.kubernetes.io/name": app}}}}},
	}, containers
}

func (m manifests) container(name string, mounts []object) object {
	var env []object
	for range 6 + m.IntN(16) {
		variable := object{"name": strings.ToUpper(m.word() + "_" + m.word() + "_" + m.word())}
		switch m.IntN(5) {
		case 0:
			variable["valueFrom"] = object{"secretKeyRef": object{"name": m.word() + "-credentials", "key": m.word()}}
		case 1:
			variable["value"] = fmt.Sprint(m.IntN(10_000))
		case 2:
			variable["value"] = m.word()
		default:
			variable["value"] = fmt.Sprintf("https://%s.%s.svc.cluster.local:%d", m.word(), m.word(), 8000+m.IntN(999))
		}
		env = append(env, variable)
	}
	port := 8000 + m.IntN(999)
	probe := func(path string) object {
		return object{"httpGet": object{"path": path, "port": port}, "periodSeconds": 5 + m.IntN(25)}
	}
	return object{"name": name, "image": m.repository() + ":" + m.version(), "env": env, "volumeMounts": mounts,
		"args":  []string{"--" + m.word() + "=" + m.word(), "--" + m.word() + "-" + m.word()},
		"ports": []object{{"containerPort": port}}, "livenessProbe": probe("/healthz"), "readinessProbe": probe("/readyz"),
		"resources": object{"limits": object{"memory": fmt.Sprint(1+m.IntN(8), "Gi")},
			"requests": object{"cpu": fmt.Sprint(50*(1+m.IntN(20)), "m"), "memory": fmt.Sprint(64*(1+m.IntN(16)), "Mi")}}}
}

func (m manifests) podStatus(containers []object, running bool) object {
	status := object{"phase": "Pending", "startTime": now()}
	ready := "False"
	if running {
		address := m.address()
		status["phase"], status["podIP"], status["podIPs"], ready = "Running", address, []object{{"ip": address}}, "True"
	} else {
		status["hostIP"] = m.address()
	}
	var conditions, states []object
	for _, condition := range []string{"PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady"} {
		conditions = append(conditions, object{"type": condition, "status": ready, "lastTransitionTime": now()})
	}
	for _, c := range containers {
		state := object{"name": c["name"], "image": c["image"], "ready": running, "started": running,
			"state": object{"waiting": object{"reason": "ContainerCreating"}}}
		if running {
			state["state"] = object{"running": object{"startedAt": now()}}
			state["containerID"] = "containerd://" + m.hex(64)
			state["imageID"] = fmt.Sprint(c["image"], "@sha256:", m.hex(64))
		}
		states = append(states, state)
	}
	status["conditions"], status["containerStatuses"] = conditions, states
	return object{"status": status}
}

func (m manifests) node(name string) object {
	zone := "region-1" + string(rune('a'+m.IntN(3)))
	return object{
		"metadata": object{"name": name,
			"labels": object{"kubernetes.io/arch": "amd64", "kubernetes.io/os": "linux", "kubernetes.io/hostname": name,
				"node.kubernetes.io/instance-type": fmt.Sprint("standard-", 4<<m.IntN(4)),
				"topology.kubernetes.io/region":    "region-1", "topology.kubernetes.io/zone": zone},
			"annotations": object{"volumes.kubernetes.io/controller-managed-attach-detach": "true",
				"projectcalico.org/IPv4Address": m.address() + "/20"}},
		"spec": object{"providerID": "cloud:///" + zone + "/" + m.uid()},
	}
}

func (m manifests) nodeConditions(types ...string) (conditions []object) {
	for _, t := range types {
		conditions = append(conditions, object{"type": t, "status": "False", "reason": "No" + t,
			"message": "the node reports no " + t, "lastHeartbeatTime": now(), "lastTransitionTime": now()})
	}
	return conditions
}

func (m manifests) nodeStatus(name string) object {
	var images []object
	for range 32 + m.IntN(12) {
		repository := m.repository()
		images = append(images, object{"sizeBytes": m.IntN(1 << 30),
			"names": []string{repository + "@sha256:" + m.hex(64), repository + ":" + m.version()}})
	}
	resources := object{"cpu": fmt.Sprint(4 << m.IntN(4)), "memory": fmt.Sprint(16_000_000+m.IntN(99_000_000), "Ki"),
		"pods": "110", "ephemeral-storage": fmt.Sprint(m.IntN(500_000_000), "Ki"), "hugepages-2Mi": "0"}
	return object{"status": object{"capacity": resources, "allocatable": resources, "images": images,
		"conditions": m.nodeConditions("MemoryPressure", "DiskPressure", "PIDPressure", "NetworkUnavailable"),
		"addresses":  []object{{"type": "InternalIP", "address": m.address()}, {"type": "Hostname", "address": name}},
		"nodeInfo": object{"machineID": m.hex(32), "systemUUID": m.uid(), "bootID": m.uid(), "kernelVersion": "6.8.0-45-generic",
			"osImage": "Ubuntu 24.04.1 LTS", "containerRuntimeVersion": "containerd://2.0.4", "kubeletVersion": "v1.34.3",
			"operatingSystem": "linux", "architecture": "amd64"}}}
}

func (m manifests) lease(node string) object {
	return object{
		"metadata": object{"name": node,
			"labels":          object{"kubernetes.io/hostname": node, "topology.kubernetes.io/region": "region-1"},
			"annotations":     object{"example.com/boot-id": m.uid()},
			"ownerReferences": []object{{"apiVersion": "v1", "kind": "Node", "name": node, "uid": m.uid()}}},
		"spec": object{"holderIdentity": node, "leaseDurationSeconds": 40,
			"renewTime": time.Now().UTC().Format("2006-01-02T15:04:05.000000Z")},
	}
}

func (m manifests) event(name, pod, node string, container object) object {
	return object{"metadata": object{"name": name},
		"involvedObject": object{"kind": "Pod", "apiVersion": "v1", "namespace": Namespace(0), "name": pod, "uid": m.uid(),
			"resourceVersion": fmt.Sprint(m.Uint32()), "fieldPath": fmt.Sprintf("spec.containers{%s}", container["name"])},
		"reason": "Pulled", "type": "Normal", "count": 1, "firstTimestamp": now(), "lastTimestamp": now(),
		"message": fmt.Sprintf("Successfully pulled image \"%s@sha256:%s\" in %dms (%dms including waiting). Image size: %d bytes.",
			container["image"], m.hex(64), m.IntN(9000), 9000+m.IntN(9000), m.IntN(1<<30)),
		"source": object{"component": "kubelet", "host": node}, "reportingComponent": "kubelet", "reportingInstance": node}
}
