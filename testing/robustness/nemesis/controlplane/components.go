package controlplane

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"dev.etcdj/testing/kit/launch"
)

const (
	apiPort = "6443"
	apiURL  = "https://127.0.0.1:" + apiPort
)

// The API groups and admission plugins that Deployments do not need are off, because each resource
// costs a client, a cache and a watch at every start.
var (
	unusedAPIs = []string{"admissionregistration.k8s.io/v1", "autoscaling/v1", "autoscaling/v2", "batch/v1",
		"certificates.k8s.io/v1", "flowcontrol.apiserver.k8s.io/v1", "node.k8s.io/v1",
		"rbac.authorization.k8s.io/v1", "resource.k8s.io/v1", "scheduling.k8s.io/v1"}
	unusedAdmission = []string{"CertificateApproval", "CertificateSigning", "CertificateSubjectRestriction",
		"ClusterTrustBundleAttest", "DefaultIngressClass", "LimitRanger", "MutatingAdmissionPolicy",
		"MutatingAdmissionWebhook", "PodSecurity", "Priority", "ResourceQuota", "RuntimeClass", "ServiceAccount",
		"TaintNodesByCondition", "ValidatingAdmissionPolicy", "ValidatingAdmissionWebhook"}
)

func apiServer(config Config, c credentials) *process {
	return newProcess(filepath.Join(config.Binaries, "kube-apiserver"),
		"--etcd-servers="+strings.Join(config.Endpoints, ","),
		"--etcd-cafile="+config.CAFile, "--etcd-certfile="+config.CertFile, "--etcd-keyfile="+config.KeyFile,
		"--etcd-compaction-interval=60s",
		// Events are attached to leases, which then expire within a run.
		"--event-ttl=60s",
		"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--secure-port="+apiPort,
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24",
		"--tls-cert-file="+c.certFile, "--tls-private-key-file="+c.keyFile, "--token-auth-file="+c.tokenFile,
		"--service-account-issuer="+apiURL, "--service-account-key-file="+c.certFile,
		"--service-account-signing-key-file="+c.keyFile,
		"--runtime-config="+strings.Join(unusedAPIs, "=false,")+"=false",
		"--disable-admission-plugins="+strings.Join(unusedAdmission, ","),
		"--enable-priority-and-fairness=false", "--profiling=false",
		"--feature-gates=DetectCacheInconsistency=true,DynamicResourceAllocation=false")
}

// apiClients returns the programs that talk only to the API server. Leader election has its default
// timing, so a leader exits after ten seconds without a write.
func apiClients(config Config, c credentials) []*process {
	kubeconfig := "--kubeconfig=" + c.kubeconfig
	// The node lifecycle controller is off: after an outage it marks pods as not ready, which a kubelet
	// would undo and kwok does not.
	manager := newProcess(filepath.Join(config.Binaries, "kube-controller-manager"), kubeconfig, "--secure-port=0",
		// Only the pod collector removes an unscheduled pod whose deletion was cut off halfway.
		"--controllers=deployment-controller,replicaset-controller,garbage-collector-controller,"+
			"pod-garbage-collector-controller")
	scheduler := newProcess(filepath.Join(config.Binaries, "kube-scheduler"), kubeconfig, "--secure-port=0",
		"--feature-gates=DynamicResourceAllocation=false")
	kwok := newProcess(config.Kwok, kubeconfig, "--manage-all-nodes", "--node-lease-duration-seconds=0")
	kwok.env = append(kwok.env, "KWOK_WORKDIR="+config.Folder)
	// A kubelet repeats a failed write. kwok drops it after most errors, until it starts again. A pod
	// that is not found was deleted and needs no write.
	kwok.onLine = func(line string) {
		if strings.Contains(line, `"level":"ERROR"`) && !strings.Contains(line, "not found") {
			kwok.kill()
		}
	}
	return []*process{kwok, manager, scheduler}
}

// credentials are made for one run. One key serves TLS and signs service account tokens.
type credentials struct {
	certFile, keyFile, tokenFile, kubeconfig string
	token                                    string
	roots                                    *x509.CertPool
}

func writeCredentials(folder string) (credentials, error) {
	certificate, err := launch.LoopbackCertificate(filepath.Join(folder, "apiserver-pki"), "apiserver")
	if err != nil {
		return credentials{}, err
	}
	ca, caErr := os.ReadFile(certificate.CAFile)
	c := credentials{
		certFile: certificate.CertFile, keyFile: certificate.KeyFile,
		tokenFile: filepath.Join(folder, "tokens.csv"), kubeconfig: filepath.Join(folder, "kubeconfig"),
		token: rand.Text(), roots: certificate.Client.RootCAs,
	}
	kubeconfig, configErr := json.Marshal(fields{
		"apiVersion": "v1", "kind": "Config", "current-context": "run",
		"clusters": []fields{{"name": "run", "cluster": fields{"server": apiURL, "certificate-authority-data": ca}}},
		"users":    []fields{{"name": "run", "user": fields{"token": c.token}}},
		"contexts": []fields{{"name": "run", "context": fields{"cluster": "run", "user": "run"}}},
	})
	return c, errors.Join(caErr, configErr,
		os.WriteFile(c.tokenFile, []byte(c.token+",admin,1,system:masters\n"), 0o600),
		os.WriteFile(c.kubeconfig, kubeconfig, 0o600))
}
