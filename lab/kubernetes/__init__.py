"""The part of Kubernetes that a charm can see: the API, Services, nodes and rollouts."""
