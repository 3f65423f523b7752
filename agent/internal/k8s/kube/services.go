package kube

import "context"

// Service is a subset of the Kubernetes Service object.
type Service struct {
	Metadata Metadata
	Spec     struct {
		Type                     string
		Selector                 map[string]string
		PublishNotReadyAddresses bool
	}
}

func (s Service) name() string { return s.Metadata.Name }

// ServicesByName returns the Services of the application.
func (k *Client) ServicesByName(ctx context.Context) (map[string]Service, error) {
	return byName(List[Service](ctx, k, k.ofApp("services")))
}
