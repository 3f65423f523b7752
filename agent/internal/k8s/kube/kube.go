// Package kube is a minimal Kubernetes API client.
package kube

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"pod-agent/internal/util/files"
)

const (
	serviceAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount/"
	// NameLabel is the label that carries the application name.
	NameLabel = "app.kubernetes.io/name"
	// RevisionLabel is the label that carries the StatefulSet revision of a pod.
	RevisionLabel = "controller-revision-hash"
	// PodNameLabel is the label in which a StatefulSet repeats the name of each pod.
	PodNameLabel = "statefulset.kubernetes.io/pod-name"

	// Kept short, to reconnect quickly after an API outage.
	connectTimeout = 2 * time.Second
	// Longer than the 10 s that Kubernetes may wait for Juju's admission webhook. If the client timed out during that wait,
	// Kubernetes would discard the requested change.
	requestTimeout = 15 * time.Second
)

// ErrForbidden means that the pod has no service account or lacks a permission.
var ErrForbidden = errors.New("no access to Kubernetes")

// Client is an API client for one application. It uses the pod's service account, which without "juju trust" may get, list
// and patch the pods and Services of its namespace.
type Client struct {
	app, url, token string
	client          http.Client
}

// Fields is a JSON object in a request.
type Fields = map[string]any

// Open returns a client that uses the pod's service account.
func Open(app string) (*Client, error) {
	read := func(name string) string {
		text, _ := os.ReadFile(serviceAccountDir + name) // Empty values are rejected below.
		return strings.TrimSpace(string(text))
	}
	host, token, namespace, roots := os.Getenv("KUBERNETES_SERVICE_HOST"), read("token"), read("namespace"), x509.NewCertPool()
	if host == "" || token == "" || namespace == "" || !roots.AppendCertsFromPEM([]byte(read("ca.crt"))) {
		return nil, fmt.Errorf("%w: no service account", ErrForbidden)
	}
	address := net.JoinHostPort(host, cmp.Or(os.Getenv("KUBERNETES_SERVICE_PORT"), "443"))
	client := http.Client{Timeout: requestTimeout, Transport: &http.Transport{
		DialContext:         (&net.Dialer{Timeout: connectTimeout}).DialContext,
		TLSHandshakeTimeout: connectTimeout,
		TLSClientConfig:     &tls.Config{RootCAs: roots},
	}}
	return New(app, fmt.Sprintf("https://%s/api/v1/namespaces/%s/", address, namespace), token, client), nil
}

// New returns a client for the namespace at a URL.
func New(app, url, token string, client http.Client) *Client { return &Client{app, url, token, client} }

// Patch applies a JSON merge patch to the object at a path such as "pods/NAME".
func (k *Client) Patch(ctx context.Context, path string, change Fields) error {
	return k.do(ctx, "PATCH", path, change, nil)
}

// Create creates an object of a kind such as "services".
func (k *Client) Create(ctx context.Context, kind string, object Fields) error {
	return k.do(ctx, "POST", kind, object, nil)
}

// CloseIdleConnections closes idle connections. The client remains usable.
func (k *Client) CloseIdleConnections() { k.client.CloseIdleConnections() }

func (k *Client) do(ctx context.Context, method, path string, body, reply any) error {
	var text bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&text).Encode(body); err != nil {
			return err
		}
	}
	request, err := http.NewRequestWithContext(ctx, method, k.url, &text)
	if err != nil {
		return err
	}
	// Relative paths are namespaced; absolute paths are not.
	if request.URL, err = request.URL.Parse(path); err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+k.token)
	request.Header.Set("Content-Type", "application/json")
	if _, isStrategic := body.(strategicPatch); isStrategic {
		request.Header.Set("Content-Type", "application/strategic-merge-patch+json")
	} else if method == "PATCH" {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}
	response, err := k.client.Do(request)
	if err != nil {
		return err
	}
	defer files.CloseQuietly(response.Body)
	content, err := io.ReadAll(response.Body)
	switch {
	case response.StatusCode >= 300:
		return newAPIError(method, path, response, content)
	case err != nil || reply == nil:
		return err
	}
	return json.Unmarshal(content, reply)
}
