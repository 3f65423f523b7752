package kube

import (
	"context"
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

// Resource is a name in a ResourceList. An amount of CPU is in millicores, any other in bytes.
type Resource string

const (
	CPU    Resource = "cpu"
	Memory Resource = "memory"
)

// Quantity returns an amount in millicores or whole MiB.
func (r Resource) Quantity(amount int) Quantity {
	if r == CPU {
		return Quantity(fmt.Sprintf("%dm", amount))
	}
	return Quantity(fmt.Sprintf("%dMi", amount>>20))
}

// Amount returns the amount of a quantity, or 0 if it is empty.
func (r Resource) Amount(q Quantity) int {
	value := q.Value()
	if r == CPU {
		value *= 1000
	}
	return int(min(math.Round(value), 1<<60))
}

// Value returns the amount with its fraction.
func (q Quantity) Value() float64 {
	digits := strings.TrimRight(string(q), "mkKMGTPEi")
	number, _ := strconv.ParseFloat(digits, 64) // The API server has validated it.
	return number * suffixes[string(q[len(digits):])]
}

// Amounts is a ResourceList.
type Amounts map[Resource]Quantity

// Of returns the amount of a resource, or 0 if there is none.
func (a Amounts) Of(r Resource) int { return r.Amount(a[r]) }

// Resources is what a container asks for.
type Resources struct{ Requests, Limits Amounts }

// Container is a container of a pod or pod template.
type Container struct {
	Name, Image string
	Resources   Resources
}

// Demand is a request and a limit. 0 means none.
type Demand struct{ Request, Limit int }

// Demand returns the sums of a resource in the named containers, or without names in all.
func (s PodSpec) Demand(r Resource, containers ...string) (sum Demand) {
	for _, each := range s.Containers {
		if len(containers) == 0 || slices.Contains(containers, each.Name) {
			sum.Request += each.Resources.Requests.Of(r)
			sum.Limit += each.Resources.Limits.Of(r)
		}
	}
	return sum
}

// Condition is a condition of a pod.
type Condition struct {
	Type, Status, Message string
}

// Conditions is the list in an object's status.
type Conditions []Condition

// Find returns the condition with this type and status, or the zero value.
func (c Conditions) Find(kind, status string) (found Condition, exists bool) {
	return first(c, func(each Condition) bool { return each.Type == kind && each.Status == status })
}

// Quota is a ResourceQuota.
type Quota struct {
	Metadata Metadata
	Spec     struct {
		Scopes        []string
		ScopeSelector struct{ MatchExpressions []ScopeRule }
	}
	Status struct{ Hard, Used Amounts }
}

// ScopeRule restricts a quota to certain pods.
type ScopeRule struct {
	ScopeName, Operator string
	Values              []string
}

// Covers reports whether the quota counts a pod of a StatefulSet that has requests.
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

// The methods below require "juju trust".

// WhyNotCreated returns the cause of the StatefulSet's latest failure to create a pod, or "" if no event has one.
func (k *Client) WhyNotCreated(ctx context.Context, set StatefulSet, pod string) (cause string, err error) {
	events, err := List[struct {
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

// strategicPatch is a request body that merges containers by name. A JSON merge patch would replace their list.
type strategicPatch Fields

// ChangeTemplate patches the annotations of the StatefulSet and, unless it is nil, the pod template. With the template it raises
// the partition above all pods, so none is replaced before an agent releases it. It fails if the StatefulSet has changed since it
// was read.
func (k *Client) ChangeTemplate(ctx context.Context, set StatefulSet, annotations, template Fields) error {
	change := strategicPatch{"metadata": Fields{"resourceVersion": set.Metadata.ResourceVersion, "annotations": annotations}}
	if template != nil {
		change["spec"] = Fields{"template": template, "updateStrategy": rollingUpdate(set.Spec.Replicas)}
	}
	return k.inGroup("apps").do(ctx, "PATCH", "statefulsets/"+k.app, change, nil)
}
