package kube

import (
	"context"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
)

// The containers of a unit's pod.
const CharmContainer, RedisContainer, SentinelContainer = "charm", "redis", "sentinel"

// Metadata is a subset of ObjectMeta.
type Metadata struct {
	Name, UID         string
	ResourceVersion   string
	Generation        int
	Labels            map[string]string
	Annotations       map[string]string
	OwnerReferences   []any
	CreationTimestamp time.Time
	DeletionTimestamp string // empty unless the object is being deleted
}

// HasLabels reports whether the object has all of these labels.
func (m Metadata) HasLabels(wanted map[string]string) bool {
	for key, value := range wanted {
		if found, exists := m.Labels[key]; !exists || found != value {
			return false
		}
	}
	return true
}

// PodSpec is the spec of a pod or pod template.
type PodSpec struct {
	NodeName       string // empty until the pod is scheduled
	Containers     []Container
	InitContainers []struct{ Args []string }
	Volumes        []struct{ PersistentVolumeClaim struct{ ClaimName string } }

	NodeSelector map[string]string
	Tolerations  []Toleration
	Affinity     struct {
		NodeAffinity struct{ RequiredDuringSchedulingIgnoredDuringExecution *NodeSelector }
	}

	ActiveDeadlineSeconds int
	PriorityClassName     string
}

// CharmVersion returns the spec's --charm-modified-version, which Juju increments on each refresh, or "" if it is missing.
func (s PodSpec) CharmVersion() string {
	for _, each := range s.InitContainers {
		if at := slices.Index(each.Args, "--charm-modified-version"); at >= 0 && at+1 < len(each.Args) {
			return each.Args[at+1]
		}
	}
	return ""
}

// Image returns the image of a container, or "" if the spec has no such container.
func (s PodSpec) Image(container string) string {
	found, _ := first(s.Containers, func(each Container) bool { return each.Name == container })
	return found.Image
}

// Juju names the image of the charm container after the application's base. A risk or a digest may follow.
var baseTag = regexp.MustCompile(`charm-base:([a-z]+)-([0-9.]+)`)

// Base returns the Juju base of the charm container, such as "ubuntu@26.04", or "" if its image names none.
func (s PodSpec) Base() string {
	if found := baseTag.FindStringSubmatch(s.Image(CharmContainer)); found != nil {
		return found[1] + "@" + found[2]
	}
	return ""
}

// Pod is a subset of the Kubernetes Pod object.
type Pod struct {
	Metadata Metadata
	Spec     PodSpec
	Status   struct {
		Phase             string
		Conditions        Conditions
		PodIPs            []struct{ IP string }
		ContainerStatuses []containerStatus
	}
}

type containerStatus struct {
	Name  string
	Ready bool
	State struct{ Running struct{ StartedAt time.Time } } // zero if it is not running
}

// first returns the first item that matches, or the zero value.
func first[T any](list []T, matches func(T) bool) (item T, exists bool) {
	if at := slices.IndexFunc(list, matches); at >= 0 {
		return list[at], true
	}
	return item, false
}

func (p Pod) name() string { return p.Metadata.Name }

// FindPod returns the pod with a name, or the zero value.
func FindPod(pods []Pod, name string) (pod Pod, exists bool) {
	return first(pods, func(each Pod) bool { return each.name() == name })
}

// IsTerminating reports whether the pod is being deleted.
func (p Pod) IsTerminating() bool { return p.Metadata.DeletionTimestamp != "" }

// HasEnded reports whether all containers of the pod have stopped for good.
func (p Pod) HasEnded() bool { return p.Status.Phase == "Failed" || p.Status.Phase == "Succeeded" }

// Addresses returns the pod's IP addresses, one for each family. A terminating pod still has them. A pod that has ended has none,
// although its status still shows them.
func (p Pod) Addresses() (addresses []string) {
	if p.HasEnded() {
		return nil
	}
	for _, each := range p.Status.PodIPs {
		addresses = append(addresses, each.IP)
	}
	return addresses
}

const shortestDeadline = 1

// IsExpired reports whether ExpirePod was called for the pod.
func (p Pod) IsExpired() bool { return p.Spec.ActiveDeadlineSeconds == shortestDeadline }

func (p Pod) statusOf(container string) containerStatus {
	found, _ := first(p.Status.ContainerStatuses, func(each containerStatus) bool { return each.Name == container })
	return found
}

// IsRunning reports whether a container is running.
func (p Pod) IsRunning(container string) bool {
	return !p.statusOf(container).State.Running.StartedAt.IsZero()
}

// IsRunningSince reports whether a container has been running since before the given time.
func (p Pod) IsRunningSince(container string, at time.Time) bool {
	return p.IsRunning(container) && p.statusOf(container).State.Running.StartedAt.Before(at)
}

// IsReady reports whether a container passes its readiness probe.
func (p Pod) IsReady(container string) bool { return p.statusOf(container).Ready }

// WhyUnschedulable returns the scheduler's message if it has found no node for the pod, or "".
func (p Pod) WhyUnschedulable() string {
	found, _ := p.Status.Conditions.Find("PodScheduled", "False")
	return found.Message
}

// Revision returns the StatefulSet revision that the pod was created from.
func (p Pod) Revision() string { return p.Metadata.Labels[RevisionLabel] }

// StatefulSet is a subset of the Kubernetes StatefulSet object.
type StatefulSet struct {
	Metadata Metadata
	Spec     struct {
		Replicas int
		Ordinals struct{ Start int }
		Template struct {
			Metadata Metadata
			Spec     PodSpec
		}
		UpdateStrategy struct {
			Type          string
			RollingUpdate struct{ Partition int }
		}
	}
	Status struct {
		Replicas, UpdatedReplicas       int
		CurrentRevision, UpdateRevision string
		ObservedGeneration              int
	}
}

// PodNames returns the names of the pods that should exist, in ascending order.
func (s StatefulSet) PodNames(app string) (names []string) {
	for index := range s.Spec.Replicas {
		names = append(names, fmt.Sprintf("%s-%d", app, s.Spec.Ordinals.Start+index))
	}
	return names
}

// Partition returns the rolling update partition. Pods below it keep the current revision.
func (s StatefulSet) Partition() int { return s.Spec.UpdateStrategy.RollingUpdate.Partition }

const onDelete = "OnDelete"

// IsOnDelete reports whether the update strategy is OnDelete, which updates a pod only when it is deleted.
func (s StatefulSet) IsOnDelete() bool { return s.Spec.UpdateStrategy.Type == onDelete }

// IsUpdating reports whether a rollout is in progress.
func (s StatefulSet) IsUpdating() bool {
	return s.Status.CurrentRevision != s.Status.UpdateRevision || s.Status.UpdatedReplicas < s.Status.Replicas || s.IsOnDelete()
}

// Pods returns the pods of the application.
func (k *Client) Pods(ctx context.Context) ([]Pod, error) {
	return List[Pod](ctx, k, k.ofApp("pods"))
}

// PodsByName is like Pods, but returns a map.
func (k *Client) PodsByName(ctx context.Context) (map[string]Pod, error) { return byName(k.Pods(ctx)) }

// PodsNamed returns those of the named pods that exist, by name.
func (k *Client) PodsNamed(ctx context.Context, names []string) (map[string]Pod, error) {
	selector := PodNameLabel + " in (" + strings.Join(names, ",") + ")"
	return byName(List[Pod](ctx, k, "pods?labelSelector="+url.QueryEscape(selector)))
}

// ExpirePod gives a pod a deadline that has passed. The kubelet then stops the pod, and the StatefulSet recreates it. It fails if
// the pod has changed since it was read. The pod gets its full grace period, which only a deletion can shorten.
func (k *Client) ExpirePod(ctx context.Context, pod Pod) error {
	return k.Patch(ctx, "pods/"+pod.Metadata.Name, Fields{
		"metadata": Fields{"resourceVersion": pod.Metadata.ResourceVersion},
		"spec":     Fields{"activeDeadlineSeconds": shortestDeadline},
	})
}

// The methods below require "juju trust".

// StatefulSet returns the application's StatefulSet.
func (k *Client) StatefulSet(ctx context.Context) (set StatefulSet, err error) {
	err = k.inGroup("apps").do(ctx, "GET", "statefulsets/"+k.app, nil, &set)
	return set, err
}

// RevisionTime returns when a revision of the StatefulSet was created.
func (k *Client) RevisionTime(ctx context.Context, name string) (time.Time, error) {
	var revision struct{ Metadata Metadata }
	err := k.inGroup("apps").do(ctx, "GET", "controllerrevisions/"+name, nil, &revision)
	return revision.Metadata.CreationTimestamp, err
}

// SetPartition sets the RollingUpdate strategy with the given partition. It fails if the StatefulSet has changed since it was
// read.
func (k *Client) SetPartition(ctx context.Context, set StatefulSet, partition int) error {
	return k.setStrategy(ctx, set, rollingUpdate(partition))
}

func rollingUpdate(partition int) Fields {
	return Fields{"type": "RollingUpdate", "rollingUpdate": Fields{"partition": partition}}
}

// SetOnDelete sets the OnDelete strategy. It fails if the StatefulSet has changed since it was read.
func (k *Client) SetOnDelete(ctx context.Context, set StatefulSet) error {
	return k.setStrategy(ctx, set, Fields{"type": onDelete, "rollingUpdate": nil})
}

func (k *Client) setStrategy(ctx context.Context, set StatefulSet, strategy Fields) error {
	change := Fields{"spec": Fields{"updateStrategy": strategy}}
	if version := set.Metadata.ResourceVersion; version != "" {
		change["metadata"] = Fields{"resourceVersion": version}
	}
	return k.inGroup("apps").Patch(ctx, "statefulsets/"+k.app, change)
}

// DeletePod deletes a pod by UID, so that it cannot delete a replacement with the same name. With skipsGrace, the kubelet kills
// the pod after its minimum of 2 s.
func (k *Client) DeletePod(ctx context.Context, pod Pod, skipsGrace bool) error {
	options := Fields{"preconditions": Fields{"uid": pod.Metadata.UID}}
	if skipsGrace {
		// Not 0: Kubernetes would then start the replacement without waiting for this pod to release the volume.
		options["gracePeriodSeconds"] = 1
	}
	return k.do(ctx, "DELETE", "pods/"+pod.Metadata.Name, options, nil)
}

// inGroup returns a client for another API group, with the same connections.
func (k *Client) inGroup(group string) *Client {
	other := *k
	other.url = strings.Replace(k.url, "/api/v1/", "/apis/"+group+"/v1/", 1)
	return &other
}

// List returns the objects at a path such as "services". Only pods and Services can be listed without "juju trust".
func List[T any](ctx context.Context, k *Client, path string) ([]T, error) {
	var found struct{ Items []T }
	err := k.do(ctx, "GET", path, nil, &found)
	return found.Items, err
}

// ofApp returns the path that lists the application's objects of a kind such as "pods".
func (k *Client) ofApp(kind string) string {
	return kind + "?labelSelector=" + url.QueryEscape(NameLabel+"="+k.app)
}

func byName[T interface{ name() string }](list []T, err error) (map[string]T, error) {
	found := map[string]T{}
	for _, each := range list {
		found[each.name()] = each
	}
	return found, err
}
