// Command certcheck shows certificates to a server and prints whom the server takes the client for.
//
//	certcheck setup ADDRESS ROOT.pem   creates the users and enables auth
//	certcheck client ADDRESS FILE...   prints one line a file: "refused", or the user
//	certcheck server CA.pem HOST FILE...   prints whether Go's clients would accept it from HOST
//
// Each file holds a chain and a PKCS#8 key. Every connection is a single attempt.
package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"time"
)

// The names that the generated subjects can stand for.
var users = []string{"root", "app", "Users", "ünï"}

func main() {
	args := os.Args[2:]
	switch os.Args[1] {
	case "setup":
		client := connect(read(args[1]))
		var steps [][]string
		for _, name := range users {
			steps = append(steps, []string{"UserAdd", name, "password"})
		}
		for _, step := range append(steps, []string{"UserGrantRole", "root", "root"}, []string{"AuthEnable"}) {
			if message, err := call(client, args[0], step[0], step[1:]...); err != nil || message != "" {
				log.Fatal(step[0], ": ", message, err)
			}
		}
	case "client":
		for _, file := range args[1:] {
			fmt.Println(user(args[0], read(file)))
		}
	case "server":
		roots := x509.NewCertPool()
		for _, der := range read(args[0]).Certificate {
			root, err := x509.ParseCertificate(der)
			if err != nil {
				log.Fatal(err)
			}
			roots.AddCert(root)
		}
		for _, file := range args[2:] {
			if verify(read(file).Certificate, roots, args[1]) != nil {
				fmt.Println("refused")
			} else {
				fmt.Println("accepted")
			}
		}
	}
}

// read does not parse the certificates, so that malformed ones are sent too.
func read(file string) (shown tls.Certificate) {
	rest, err := os.ReadFile(file)
	for err == nil {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			return shown
		}
		if block.Type == "CERTIFICATE" {
			shown.Certificate = append(shown.Certificate, block.Bytes)
		} else {
			shown.PrivateKey, err = x509.ParsePKCS8PrivateKey(block.Bytes)
		}
	}
	log.Fatal(file, ": ", err)
	return shown
}

func verify(chain [][]byte, roots *x509.CertPool, host string) error {
	shown, err := x509.ParseCertificates(bytes.Join(chain, nil))
	if err != nil {
		return err
	}
	others := x509.NewCertPool()
	for _, certificate := range shown[1:] {
		others.AddCert(certificate)
	}
	_, err = shown[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: others, DNSName: host})
	return err
}

func connect(shown tls.Certificate) *http.Client {
	var protocols http.Protocols
	protocols.SetHTTP2(true)
	return &http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{
		Protocols: &protocols,
		TLSClientConfig: &tls.Config{
			InsecureSkipVerify:   true,
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &shown, nil },
		},
	}}
}

// user relies on UserGet: root may ask about everybody, and other users only about themselves.
func user(address string, shown tls.Certificate) string {
	client := connect(shown)
	defer client.CloseIdleConnections()
	var message string
	for _, name := range users {
		var err error
		if message, err = call(client, address, "UserGet", name); err != nil {
			return "refused"
		}
		if message == "" {
			return "user " + name
		}
	}
	return message
}

// call sends a request whose fields are short strings, and returns the text of the gRPC error.
func call(client *http.Client, address, method string, fields ...string) (string, error) {
	body := make([]byte, 5)
	for i, field := range fields {
		body = append(append(body, byte(i+1)<<3|2, byte(len(field))), field...)
	}
	body[4] = byte(len(body) - 5)
	response, err := client.Post("https://"+address+"/etcdserverpb.Auth/"+method, "application/grpc", bytes.NewReader(body))
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if _, err := io.Copy(io.Discard, response.Body); err != nil {
		return "", err
	}
	if response.StatusCode != http.StatusOK {
		return response.Status, nil
	}
	return response.Header.Get("Grpc-Message") + response.Trailer.Get("Grpc-Message"), nil
}
