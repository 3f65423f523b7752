package kube

import "context"

// Service is a subset of the Kubernetes Service object.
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

func (s Service) name() string { return s.Metadata.Name }

// ServicePort is one port of a Service.
type ServicePort struct {
	Port, NodePort int
	TargetPort     any // a number, or the name of a port
}

// AllServices returns all Services in the namespace, sorted by name.
func (k *Client) AllServices(ctx context.Context) ([]Service, error) {
	return items[Service](ctx, k, "services")
}

// ServicesByName returns the Services of the application.
func (k *Client) ServicesByName(ctx context.Context) (map[string]Service, error) {
	return byName(items[Service](ctx, k, k.ofApp("services")))
}

// DeleteService deletes a Service. It requires "juju trust".
func (k *Client) DeleteService(ctx context.Context, name string) error {
	return k.do(ctx, "DELETE", "services/"+name, nil, nil)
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
