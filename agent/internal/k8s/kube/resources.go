package kube

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Quantity is an amount of a resource in Kubernetes' notation, such as "8Gi".
type Quantity string

var suffixes = map[string]float64{
	"": 1, "m": 1e-3, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "P": 1e15, "E": 1e18,
	"Ki": 1 << 10, "Mi": 1 << 20, "Gi": 1 << 30, "Ti": 1 << 40, "Pi": 1 << 50, "Ei": 1 << 60,
}

// QuantityOf returns a size in whole MiB.
func QuantityOf(bytes int) Quantity { return Quantity(fmt.Sprintf("%dMi", bytes>>20)) }

// Bytes returns the amount, or 0 if there is none.
func (q Quantity) Bytes() int { return int(min(math.Round(q.Value()), 1<<60)) }

// Value returns the amount with its fraction.
func (q Quantity) Value() float64 {
	digits := strings.TrimRight(string(q), "mkKMGTPEi")
	number, _ := strconv.ParseFloat(digits, 64) // The API server has validated it.
	return number * suffixes[string(q[len(digits):])]
}

// Amounts is a subset of a ResourceList.
type Amounts struct{ Memory, Storage Quantity }

// Resources is what a container or a claim asks for.
type Resources struct{ Requests, Limits Amounts }

// Container is a container of a pod or pod template.
type Container struct {
	Name, Image string
	Resources   Resources
}

// Memory is a request and a limit in bytes. 0 means none.
type Memory struct{ Request, Limit int }

// Memory returns the memory of a container.
func (s PodSpec) Memory(container string) Memory {
	for _, each := range s.Containers {
		if each.Name == container {
			return Memory{each.Resources.Requests.Memory.Bytes(), each.Resources.Limits.Memory.Bytes()}
		}
	}
	return Memory{}
}

// TotalMemory returns the sums of the containers' requests and limits.
func (s PodSpec) TotalMemory() (sum Memory) {
	for _, each := range s.Containers {
		sum.Request += each.Resources.Requests.Memory.Bytes()
		sum.Limit += each.Resources.Limits.Memory.Bytes()
	}
	return sum
}

// Condition is a condition of a pod or claim.
type Condition struct {
	Type, Status, Message string
	LastTransitionTime    time.Time
}

// Conditions is the list in an object's status.
type Conditions []Condition

// Find returns the condition with this type and status, or nil.
func (c Conditions) Find(kind, status string) *Condition {
	for _, each := range c {
		if each.Type == kind && each.Status == status {
			return &each
		}
	}
	return nil
}

// Claim is a PersistentVolumeClaim.
type Claim struct {
	Metadata Metadata
	Spec     struct{ Resources Resources }
	Status   struct {
		Phase      string
		Capacity   Amounts // raised only once the file system has grown
		Conditions Conditions
	}
}

// Mounts reports whether the pod uses a claim.
func (p Pod) Mounts(claim Claim) bool {
	for _, each := range p.Spec.Volumes {
		if each.PersistentVolumeClaim.ClaimName == claim.Metadata.Name {
			return true
		}
	}
	return false
}

// Quota is a ResourceQuota.
type Quota struct {
	Metadata Metadata
	Spec     struct {
		Scopes        []string
		ScopeSelector struct{ MatchExpressions []ScopeRule }
	}
	Status struct{ Hard, Used map[string]Quantity }
}

// ScopeRule restricts a quota to certain pods.
type ScopeRule struct {
	ScopeName, Operator string
	Values              []string
}

// Covers reports whether the quota counts a pod of a StatefulSet that requests memory.
func (q Quota) Covers(spec PodSpec) bool {
	rules := slices.Clone(q.Spec.ScopeSelector.MatchExpressions)
	for _, name := range q.Spec.Scopes {
		rules = append(rules, ScopeRule{ScopeName: name, Operator: "Exists"})
	}
	return !slices.ContainsFunc(rules, func(rule ScopeRule) bool { return !rule.matches(spec) })
}

func (r ScopeRule) matches(spec PodSpec) bool {
	if r.ScopeName != "PriorityClass" {
		return r.ScopeName == "NotTerminating" || r.ScopeName == "NotBestEffort"
	}
	exists, isListed := spec.PriorityClassName != "", slices.Contains(r.Values, spec.PriorityClassName)
	return map[string]bool{"Exists": exists, "DoesNotExist": !exists, "In": isListed, "NotIn": !isListed}[r.Operator]
}

// LimitRange bounds the resources of each container or pod in a namespace.
type LimitRange struct {
	Metadata Metadata
	Spec     struct {
		Limits []struct {
			Type                           string
			Min, Max, MaxLimitRequestRatio Amounts
			Default, DefaultRequest        Amounts
		}
	}
}

// Node is a subset of the Kubernetes Node object.
type Node struct {
	Metadata Metadata
	Spec     struct{ Unschedulable bool }
	Status   struct{ Allocatable Amounts }
}

// The methods below require "juju trust".

// Claims returns the claims of the namespace. Those of imported volumes lack the application's label.
func (k *Client) Claims(ctx context.Context) ([]Claim, error) {
	return items[Claim](ctx, k, "persistentvolumeclaims")
}

// ResizeClaim sets the requested size. It fails if the claim has changed since it was read.
func (k *Client) ResizeClaim(ctx context.Context, claim Claim, bytes int) error {
	return k.Patch(ctx, "persistentvolumeclaims/"+claim.Metadata.Name, Fields{
		"metadata": Fields{"resourceVersion": claim.Metadata.ResourceVersion},
		"spec":     Fields{"resources": Fields{"requests": Fields{"storage": QuantityOf(bytes)}}},
	})
}

// Quotas returns the ResourceQuotas of the namespace.
func (k *Client) Quotas(ctx context.Context) ([]Quota, error) {
	return items[Quota](ctx, k, "resourcequotas")
}

// LimitRanges returns the LimitRanges of the namespace.
func (k *Client) LimitRanges(ctx context.Context) ([]LimitRange, error) {
	return items[LimitRange](ctx, k, "limitranges")
}

// WhyNotCreated returns the cause of the StatefulSet's latest failure to create a pod, or "" if no event has one.
func (k *Client) WhyNotCreated(ctx context.Context, set StatefulSet, pod string) (cause string, err error) {
	events, err := items[struct {
		InvolvedObject struct{ UID string }
		LastTimestamp  time.Time
		Message        string
	}](ctx, k, "events?fieldSelector="+url.QueryEscape("reason=FailedCreate"))
	var latest time.Time
	for _, each := range events {
		// The wording is that of recordPodEvent in Kubernetes' pkg/controller/statefulset.
		_, text, isAboutPod := strings.Cut(each.Message, fmt.Sprintf(" Pod %s in StatefulSet %s failed error: ", pod, k.app))
		if isAboutPod && each.InvolvedObject.UID == set.Metadata.UID && !each.LastTimestamp.Before(latest) {
			cause, latest = (&APIError{Message: text}).Cause(), each.LastTimestamp
		}
	}
	return cause, err
}

// Nodes returns the nodes of the cluster.
func (k *Client) Nodes(ctx context.Context) ([]Node, error) {
	return items[Node](ctx, k, "/api/v1/nodes")
}

// PodsOn returns the pods of all namespaces on a node.
func (k *Client) PodsOn(ctx context.Context, node string) ([]Pod, error) {
	return items[Pod](ctx, k, "/api/v1/pods?fieldSelector="+url.QueryEscape("spec.nodeName="+node))
}

// strategicPatch is a request body that merges containers by name. A JSON merge patch would replace their list.
type strategicPatch Fields

// ChangeTemplate patches the annotations of the StatefulSet and, unless it is nil, the pod template. With the template it raises
// the partition above all pods, so none is replaced before an agent releases it. It fails if the StatefulSet has changed since it
// was read.
func (k *Client) ChangeTemplate(ctx context.Context, set StatefulSet, annotations, template Fields) error {
	metadata := Fields{"resourceVersion": set.Metadata.ResourceVersion}
	if annotations != nil {
		metadata["annotations"] = annotations
	}
	change := strategicPatch{"metadata": metadata}
	if template != nil {
		change["spec"] = Fields{"template": template, "updateStrategy": rollingUpdate(set.Spec.Replicas)}
	}
	return k.inGroup("apps").do(ctx, "PATCH", "statefulsets/"+k.app, change, nil)
}

// MarshalJSON returns a patch of a container's resources, in which 0 removes a value.
func (m Memory) MarshalJSON() ([]byte, error) {
	amounts := func(bytes int) Fields {
		if bytes == 0 {
			return Fields{"memory": nil}
		}
		return Fields{"memory": QuantityOf(bytes)}
	}
	return json.Marshal(Fields{"requests": amounts(m.Request), "limits": amounts(m.Limit)})
}
