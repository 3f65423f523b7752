package kube

import (
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// Node is a subset of the Kubernetes Node object.
type Node struct {
	Metadata Metadata
	Spec     struct {
		Unschedulable bool
		Taints        []Taint
	}
	Status struct{ Allocatable Amounts }
}

// Taint keeps the pods that do not tolerate it off a node.
type Taint struct{ Key, Value, Effect string }

// Toleration matches taints. An empty key or effect matches any.
type Toleration struct {
	Taint
	Operator string
}

func (t Toleration) matches(taint Taint) bool {
	return (t.Key == "" || t.Key == taint.Key) && (t.Effect == "" || t.Effect == taint.Effect) &&
		(t.Operator == "Exists" || t.Value == taint.Value)
}

// NodeSelector selects the nodes that match any of its terms. A nil selector selects all.
type NodeSelector struct{ NodeSelectorTerms []nodeTerm }

type nodeTerm struct{ MatchExpressions, MatchFields []requirement }

// requirement is a condition on one label.
type requirement struct {
	Key, Operator string
	Values        []string
}

func allHold(requirements []requirement, labels map[string]string) bool {
	return !slices.ContainsFunc(requirements, func(each requirement) bool {
		value, exists := labels[each.Key]
		isIn := exists && slices.Contains(each.Values, value)
		holds := map[string]bool{"In": isIn, "NotIn": !isIn, "Exists": exists, "DoesNotExist": !exists} // codespell:ignore
		number, err := strconv.Atoi(value)
		if bound, boundErr := strconv.Atoi(strings.Join(each.Values, ",")); err == nil && boundErr == nil {
			holds["Gt"], holds["Lt"] = number > bound, number < bound
		}
		return !holds[each.Operator]
	})
}

// Matches reports whether the selector selects a node.
func (s *NodeSelector) Matches(node Node) bool {
	return s == nil || slices.ContainsFunc(s.NodeSelectorTerms, func(term nodeTerm) bool {
		return len(term.MatchExpressions)+len(term.MatchFields) > 0 && allHold(term.MatchExpressions, node.Metadata.Labels) &&
			allHold(term.MatchFields, map[string]string{"metadata.name": node.Metadata.Name})
	})
}

// Takes reports whether the node's state, labels and taints allow a new pod with this spec.
func (n Node) Takes(spec PodSpec) bool {
	repels := func(taint Taint) bool {
		isTolerated := slices.ContainsFunc(spec.Tolerations, func(each Toleration) bool { return each.matches(taint) })
		return taint.Effect != "PreferNoSchedule" && !isTolerated
	}
	return !n.Spec.Unschedulable && !slices.ContainsFunc(n.Spec.Taints, repels) && n.Metadata.HasLabels(spec.NodeSelector) &&
		spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.Matches(n)
}

// The methods below require "juju trust".

// PodsOn returns the pods of all namespaces on a node.
func (k *Client) PodsOn(ctx context.Context, node string) ([]Pod, error) {
	return List[Pod](ctx, k, "/api/v1/pods?fieldSelector="+url.QueryEscape("spec.nodeName="+node))
}

// VolumeAffinity returns the selector of the nodes that can mount a claim's volume. It is nil if all can, or none is bound.
func (k *Client) VolumeAffinity(ctx context.Context, claim string) (*NodeSelector, error) {
	var found struct {
		Spec struct {
			VolumeName   string                           // of a claim
			NodeAffinity struct{ Required *NodeSelector } // of a volume
		}
	}
	err := k.do(ctx, "GET", "persistentvolumeclaims/"+claim, nil, &found)
	if err == nil && found.Spec.VolumeName != "" {
		err = k.do(ctx, "GET", "/api/v1/persistentvolumes/"+found.Spec.VolumeName, nil, &found)
	}
	return found.Spec.NodeAffinity.Required, err
}
