package kube

import (
	"context"
	"net/url"
)

// Service holds the Service fields needed to find its external addresses.
type Service struct {
	Metadata Metadata
	Spec     struct {
		Type                     string
		Selector                 map[string]string
		PublishNotReadyAddresses bool
		Ports                    []ServicePort
	}
	Status struct {
		LoadBalancer struct {
			Ingress []struct{ IP, Hostname string }
		}
	}
}

// ServicePort is one port of a Service.
type ServicePort struct {
	Port, NodePort int
	TargetPort     any // a number, or the name of a port
}

// ScheduledPod holds the node and owners of a pod.
type ScheduledPod struct {
	Metadata struct{ OwnerReferences []any }
	Spec     struct{ NodeName string }
	Status   struct{ HostIP string }
}

// AllServices returns all Services in the namespace, sorted by name.
func (k *Client) AllServices(ctx context.Context) ([]Service, error) {
	var found struct{ Items []Service }
	err := k.do(ctx, "GET", "services", nil, &found)
	return found.Items, err
}

// DeleteService deletes a Service. It requires "juju trust".
func (k *Client) DeleteService(ctx context.Context, name string) error {
	return k.do(ctx, "DELETE", "services/"+name, nil, nil)
}

// ScheduledPods returns the pods of the application.
func (k *Client) ScheduledPods(ctx context.Context) ([]ScheduledPod, error) {
	var found struct{ Items []ScheduledPod }
	err := k.do(ctx, "GET", "pods?labelSelector="+url.QueryEscape(NameLabel+"="+k.app), nil, &found)
	return found.Items, err
}

// ExternalIP returns a node's external IP, or "" if it has none. It requires "juju trust".
func (k *Client) ExternalIP(ctx context.Context, node string) (string, error) {
	var found struct {
		Status struct {
			Addresses []struct{ Type, Address string }
		}
	}
	err := k.do(ctx, "GET", "/api/v1/nodes/"+node, nil, &found)
	for _, each := range found.Status.Addresses {
		if each.Type == "ExternalIP" {
			return each.Address, err
		}
	}
	return "", err
}
