package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"
)

// The primary Service leads clients to the pod with the label role=primary. Whoever sees another primary moves the label
// at once: a hook would do so seconds later. Replicas that have no label yet get theirs from the charm.

const account = "/var/run/secrets/kubernetes.io/serviceaccount/"

type pod struct {
	Metadata struct {
		Name   string            `json:"name"`
		Labels map[string]string `json:"labels"`
	} `json:"metadata"`
}

// serviceHost returns the name of the primary Service.
func (c *Cluster) serviceHost() string {
	_, domain, _ := strings.Cut(c.Host, "-endpoints.")
	return c.App + "." + domain
}

// moveLabel gives the label to the pod of the primary, if a majority of the Sentinels names that one.
func moveLabel() {
	cluster, err := load()
	if err != nil || !exists(account+"token") {
		return
	}
	primary := cluster.soonNamed()
	if primary == "" || !cluster.redis(primary).isPrimary() {
		return
	}
	name, _, _ := strings.Cut(primary, ".")
	if err := label(cluster.App, name); err != nil {
		say("primary Service", "%v", err)
	}
}

func label(app, primary string) error {
	var pods struct{ Items []pod }
	selector := url.QueryEscape("app.kubernetes.io/name=" + app)
	if err := kubernetes("GET", "?labelSelector="+selector, nil, &pods); err != nil {
		return err
	}
	// The Service follows one change at once, and a second one a second later: so both are made in one moment.
	before := map[string]string{}
	for _, each := range pods.Items {
		before[each.Metadata.Name] = each.Metadata.Labels["role"]
	}
	roles := newRoles(before, primary)
	return errors.Join(askAll(slices.Collect(maps.Keys(roles)), func(name string) error {
		labels := map[string]any{"labels": map[string]string{"role": roles[name]}}
		return kubernetes("PATCH", "/"+name, map[string]any{"metadata": labels}, nil)
	})...)
}

// newRoles returns the labels to change, by pod. A new pod may be primary before it has a label.
func newRoles(before map[string]string, primary string) map[string]string {
	if role, exists := before[primary]; !exists || role == "primary" {
		return nil
	}
	roles := map[string]string{primary: "primary"}
	for name, role := range before {
		if role == "primary" {
			roles[name] = "replica"
		}
	}
	return roles
}

// kubernetes asks its API about the pods of this namespace, with the account of the pod.
func kubernetes(method, path string, body, answer any) error {
	token, err := os.ReadFile(account + "token")
	if err != nil {
		return err
	}
	namespace, err := os.ReadFile(account + "namespace")
	if err != nil {
		return err
	}
	authority, err := os.ReadFile(account + "ca.crt")
	if err != nil {
		return err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	client := http.Client{
		Timeout:   2 * time.Second,
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true},
	}
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	host := net.JoinHostPort(os.Getenv("KUBERNETES_SERVICE_HOST"), os.Getenv("KUBERNETES_SERVICE_PORT"))
	target := fmt.Sprintf("https://%s/api/v1/namespaces/%s/pods%s", host, strings.TrimSpace(string(namespace)), path)
	request, err := http.NewRequest(method, target, bytes.NewReader(text))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	request.Header.Set("Content-Type", "application/merge-patch+json")
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode >= 300 {
		return fmt.Errorf("Kubernetes refuses %s %s: %s", method, path, response.Status)
	}
	if answer == nil {
		return nil
	}
	return json.NewDecoder(response.Body).Decode(answer)
}
