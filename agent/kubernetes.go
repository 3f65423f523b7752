package main

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
)

const (
	serviceAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount/"
	nameLabel         = "app.kubernetes.io/name"

	// Short, so that an API that comes back is found soon.
	connectTimeout = 2 * time.Second
	// Kubernetes waits up to 10 s for Juju's admission webhook, and drops a change whose client has given up by then.
	requestTimeout = 15 * time.Second
)

var errForbidden = errors.New("no access to Kubernetes")

// Kubernetes is an API client for one application. It uses the pod's service account, which without "juju trust" may get, list
// and patch the pods and Services of its namespace.
type Kubernetes struct {
	app, url, token string
	client          http.Client
}

// Object is a pod or a Service.
type Object struct {
	Metadata struct {
		Name            string
		Labels          map[string]string
		OwnerReferences []any
	}
	Spec struct {
		Selector                 map[string]string
		PublishNotReadyAddresses bool
	}
}

type fields = map[string]any

func openKubernetes(app string) (*Kubernetes, error) {
	read := func(name string) string {
		text, _ := os.ReadFile(serviceAccountDir + name)
		return strings.TrimSpace(string(text))
	}
	host, token, namespace, roots := os.Getenv("KUBERNETES_SERVICE_HOST"), read("token"), read("namespace"), x509.NewCertPool()
	if host == "" || token == "" || namespace == "" || !roots.AppendCertsFromPEM([]byte(read("ca.crt"))) {
		return nil, fmt.Errorf("%w: no service account", errForbidden)
	}
	address := net.JoinHostPort(host, cmp.Or(os.Getenv("KUBERNETES_SERVICE_PORT"), "443"))
	client := http.Client{Timeout: requestTimeout, Transport: &http.Transport{
		DialContext:         (&net.Dialer{Timeout: connectTimeout}).DialContext,
		TLSHandshakeTimeout: connectTimeout,
		TLSClientConfig:     &tls.Config{RootCAs: roots},
	}}
	return &Kubernetes{app, fmt.Sprintf("https://%s/api/v1/namespaces/%s/", address, namespace), token, client}, nil
}

// list returns the objects of the application by name.
func (k *Kubernetes) list(kind string) (map[string]Object, error) {
	var found struct{ Items []Object }
	err := k.ask("GET", kind+"?labelSelector="+url.QueryEscape(nameLabel+"="+k.app), nil, &found)
	objects := map[string]Object{}
	for _, each := range found.Items {
		objects[each.Metadata.Name] = each
	}
	return objects, err
}

func (k *Kubernetes) ask(method, path string, body fields, answer any) error {
	var text bytes.Buffer
	if body != nil {
		json.NewEncoder(&text).Encode(body)
	}
	request, err := http.NewRequest(method, k.url+path, &text)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+k.token)
	request.Header.Set("Content-Type", "application/json")
	if method == "PATCH" {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	response, err := k.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	switch code := response.StatusCode; {
	case code == http.StatusUnauthorized || code == http.StatusForbidden:
		return fmt.Errorf("%w: %s %s: %s", errForbidden, method, path, response.Status)
	case code >= 300:
		return fmt.Errorf("Kubernetes refuses %s %s: %s", method, path, response.Status)
	case err != nil || answer == nil:
		return err
	}
	return json.Unmarshal(content, answer)
}
