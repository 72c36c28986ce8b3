package launch

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"path/filepath"
	"time"
)

// CA issues certificates, and writes them and their keys into its folder.
type CA struct {
	folder string
	own    tls.Certificate
	newKey func() (crypto.Signer, error)
}

// Certificate serves both a server and a client.
type Certificate struct {
	CommonName                string
	CAFile, CertFile, KeyFile string
	// Client presents the certificate and trusts its CA.
	Client *tls.Config
}

const caName = "ca"

// NewCA creates the folder if it is missing.
func NewCA(folder string) (*CA, error) {
	return newCA(folder, func() (crypto.Signer, error) { return ecdsa.GenerateKey(elliptic.P256(), rand.Reader) })
}

// NewRSACA is NewCA with kubeadm's kind of key, whose handshakes cost more.
func NewRSACA(folder string) (*CA, error) {
	return newCA(folder, func() (crypto.Signer, error) { return rsa.GenerateKey(rand.Reader, 2048) })
}

func newCA(folder string, newKey func() (crypto.Signer, error)) (ca *CA, err error) {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return nil, err
	}
	ca = &CA{folder: folder, newKey: newKey}
	ca.own, err = ca.sign(&x509.Certificate{Subject: pkix.Name{CommonName: caName},
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign})
	return ca, err
}

// Issue makes a certificate for the IP address. Kubernetes takes the organizations as the user's groups.
func (ca *CA) Issue(name, address string, organizations ...string) (*Certificate, error) {
	pair, err := ca.sign(&x509.Certificate{Subject: pkix.Name{CommonName: name, Organization: organizations},
		IPAddresses: []net.IP{net.ParseIP(address)}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}})
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AddCert(ca.own.Leaf)
	return &Certificate{name, ca.certFile(caName), ca.certFile(name), ca.keyFile(name),
		&tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}}}, nil
}

// LoopbackCertificate issues a certificate for 127.0.0.1 from a new CA in the folder.
func LoopbackCertificate(folder, name string, organizations ...string) (*Certificate, error) {
	ca, err := NewCA(folder)
	if err != nil {
		return nil, err
	}
	return ca.Issue(name, "127.0.0.1", organizations...)
}

// NewCertificate makes the one that members and clients share. An API server gives its group every right.
func NewCertificate(folder string) (*Certificate, error) {
	return LoopbackCertificate(folder, "bench", "system:masters")
}

func (ca *CA) certFile(name string) string { return filepath.Join(ca.folder, name+".crt") }
func (ca *CA) keyFile(name string) string  { return filepath.Join(ca.folder, name+".key") }

func (ca *CA) sign(template *x509.Certificate) (tls.Certificate, error) {
	key, err := ca.newKey()
	if err != nil {
		return tls.Certificate{}, err
	}
	signer := ca.own
	if template.IsCA {
		signer = tls.Certificate{Leaf: template, PrivateKey: key}
	}
	// No clock jump of the nemesis leaves this period.
	template.NotBefore, template.NotAfter = time.Now().AddDate(-2, 0, 0), time.Now().AddDate(2, 0, 0)
	certDER, certErr := x509.CreateCertificate(rand.Reader, template, signer.Leaf, key.Public(), signer.PrivateKey)
	keyDER, keyErr := x509.MarshalPKCS8PrivateKey(key)
	certFile, keyFile := ca.certFile(template.Subject.CommonName), ca.keyFile(template.Subject.CommonName)
	if err := errors.Join(certErr, keyErr,
		os.WriteFile(certFile, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER}), 0o600),
		os.WriteFile(keyFile, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}), 0o600)); err != nil {
		return tls.Certificate{}, err
	}
	return tls.LoadX509KeyPair(certFile, keyFile)
}
