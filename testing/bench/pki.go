package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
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

// PKI is a CA and one certificate that it has signed, which members and clients on 127.0.0.1 share.
type PKI struct {
	CAFile, CertFile, KeyFile string
	Client                    *tls.Config
}

// NewPKI writes its files into dir.
func NewPKI(dir string) (*PKI, error) {
	ca, caKey, err := issue(&x509.Certificate{Subject: pkix.Name{CommonName: "bench-ca"}, IsCA: true,
		BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}, nil, nil)
	if err != nil {
		return nil, err
	}
	// An API server gives the group system:masters every right.
	cert, key, err := issue(&x509.Certificate{Subject: pkix.Name{CommonName: "bench", Organization: []string{"system:masters"}},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}, ca, caKey)
	if err != nil {
		return nil, err
	}
	keyBytes, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AddCert(ca)
	p := &PKI{filepath.Join(dir, "ca.crt"), filepath.Join(dir, "bench.crt"), filepath.Join(dir, "bench.key"),
		&tls.Config{RootCAs: roots, Certificates: []tls.Certificate{{Certificate: [][]byte{cert.Raw}, PrivateKey: key}}}}
	write := func(file, kind string, der []byte) error {
		return os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600)
	}
	return p, errors.Join(os.MkdirAll(dir, 0o700), write(p.CAFile, "CERTIFICATE", ca.Raw),
		write(p.CertFile, "CERTIFICATE", cert.Raw), write(p.KeyFile, "EC PRIVATE KEY", keyBytes))
}

// issue signs the certificate with the CA's key, or with its own when ca is nil.
func issue(template, ca *x509.Certificate, caKey *ecdsa.PrivateKey) (*x509.Certificate, *ecdsa.PrivateKey, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	if ca == nil {
		ca, caKey = template, key
	}
	template.NotBefore, template.NotAfter = time.Now().Add(-time.Hour), time.Now().AddDate(1, 0, 0)
	der, err := x509.CreateCertificate(rand.Reader, template, ca, &key.PublicKey, caKey)
	if err != nil {
		return nil, nil, err
	}
	cert, err := x509.ParseCertificate(der)
	return cert, key, err
}

// memberFlags make a member require certificates of its TLS clients and of its peers.
func (p *PKI) memberFlags() []string {
	return []string{"--cert-file", p.CertFile, "--key-file", p.KeyFile, "--trusted-ca-file", p.CAFile, "--client-cert-auth",
		"--peer-cert-file", p.CertFile, "--peer-key-file", p.KeyFile, "--peer-trusted-ca-file", p.CAFile, "--peer-client-cert-auth"}
}
