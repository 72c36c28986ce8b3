package launch

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
)

// Member is one server process.
type Member struct {
	Identity
	SecureURL  string   // the client URL with TLS, when the side is secure
	ProxiedURL string   // where the member listens for peers, if a proxy has its peer URL
	Joins      bool     // the member is added to a running cluster
	Flags      []string // of this member alone
	HostsFile  string   // resolves names in place of DNS, if it is set
	Cgroup     string   // in which the member starts, if it is set
	Process    *Process // nil until the first start
	cluster    *Cluster
}

// Start runs the member's process; its output goes to a file beside its data.
func (m *Member) Start() error {
	side := m.cluster.Side
	o := Options{Command: InCgroup(m.Cgroup, side.Command), Env: side.Env, Cluster: m.cluster.Identities(), Existing: m.Joins,
		ProxiedURL: m.ProxiedURL, Flags: []string{"--quota-backend-bytes", fmt.Sprint(cmp.Or(side.Quota, 8<<30)), "--log-level", "warn"}}
	if side.Secure {
		o.ListenAlso, o.Certificate = []string{m.SecureURL}, side.PKI
		if side.PKI == nil {
			o.Flags = append(o.Flags, "--auto-tls")
		}
	}
	if m.HostsFile != "" {
		o.Env = withJavaOption(o.Env, "-Djdk.net.hosts.file="+m.HostsFile)
	}
	if side.LogsCollector {
		o.Env = withJavaOption(o.Env, "-Xlog:gc:file="+m.CollectorLog()+"::filecount=0")
	}
	o.Flags = slices.Concat(o.Flags, side.Flags, m.Flags)
	process, err := startWithSyncDelay(side.SyncDelay, func() (*Process, error) { return m.Identity.Start(o) })
	if err == nil {
		m.Process = process
	}
	return err
}

// withJavaOption adds an option to those that the environment gives the launcher.
func withJavaOption(env []string, option string) []string {
	variable := "ETCDJ_JAVA_OPTIONS="
	for _, entry := range env {
		if strings.HasPrefix(entry, "ETCDJ_JAVA_OPTIONS=") {
			variable = entry
		}
	}
	return append(slices.Clone(env), variable+" "+option)
}

// InCgroup returns a command that enters the cgroup first, unless that is empty.
func InCgroup(cgroup string, command []string) []string {
	if cgroup == "" {
		return command
	}
	return slices.Concat([]string{"sh", "-c", `echo $$ >"$0" && exec "$@"`, filepath.Join(cgroup, "cgroup.procs")}, command)
}

// PID of the member's process. The launchers replace themselves by the server, so it is the server's.
func (m *Member) PID() int { return m.Process.PID }

// StoreFile has the keys and values.
func (m *Member) StoreFile() string { return filepath.Join(m.DataDir, "member", "snap", "db") }

// ListenBehindProxy gives the peer URL to a proxy, and makes the member listen on this port instead.
func (m *Member) ListenBehindProxy(port int) error {
	scheme, address, _ := strings.Cut(m.PeerURL, "://")
	target := fmt.Sprintf("127.0.0.1:%d", port)
	proxy, err := m.cluster.PeerDelay.Relay(address, target)
	if err == nil {
		m.cluster.Proxies, m.ProxiedURL = append(m.cluster.Proxies, proxy), scheme+"://"+target
	}
	return err
}

// Healthy asks the member itself.
func (m *Member) Healthy() bool {
	client := http.Client{Timeout: time.Second}
	reply, err := client.Get(m.ClientURL + "/health")
	if err != nil {
		return false
	}
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	return err == nil && strings.Contains(string(body), `"health":"true"`)
}

// Kill is SIGKILL; it returns when the process has gone.
func (m *Member) Kill() {
	if m.Process != nil {
		Kill(m.Process)
	}
}

// Endpoint is the host and port of the client URL.
func (m *Member) Endpoint() string { return strings.TrimPrefix(m.ClientURL, "http://") }

// Dial opens an ordinary gRPC connection, for what is not measured.
func (m *Member) Dial() (*grpc.ClientConn, error) { return Dial(m.Endpoint()) }

// CollectorLog is the file that Side.LogsCollector asks for.
func (m *Member) CollectorLog() string { return m.DataDir + ".gc.log" }

// Dial is Member.Dial for a host and port.
func Dial(endpoint string) (*grpc.ClientConn, error) {
	return grpc.NewClient(endpoint, grpc.WithTransportCredentials(insecure.NewCredentials()),
		// A member that was down is used again as soon as it is back.
		grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: 20 * time.Second,
			Backoff: backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1, MaxDelay: 100 * time.Millisecond}}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(1<<30)))
}
