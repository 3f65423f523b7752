package resources

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"pod-agent/internal/k8s/kube"
	"pod-agent/internal/k8s/probe"
	"pod-agent/internal/k8s/sizing"
)

// whyTooLarge returns why Kubernetes would not run the pods with the settings, or nil.
func (r resizer) whyTooLarge(ctx context.Context, members []probe.Member, settings []sizing.Setting) (*sizing.Resize, error) {
	quotas, err := kube.List[kube.Quota](ctx, r.API, "resourcequotas")
	if err != nil {
		return nil, err
	}
	ranges, err := kube.List[kube.LimitRange](ctx, r.API, "limitranges")
	if err != nil {
		return nil, err
	}
	var changes []change
	for _, each := range settings {
		next := changeFor(each, r.Set.Spec.Template.Spec, ranges)
		if obstacle := cmp.Or(next.exceededQuota(quotas, members), next.exceededRange(ranges, members)); obstacle != nil {
			return each.Blame(obstacle), nil
		}
		changes = append(changes, next)
	}
	if !slices.ContainsFunc(settings, sizing.Setting.IsSet) {
		return nil, nil
	}
	return r.whyNoNode(ctx, members, changes)
}

// change is a setting with what the containers of a new pod then have, including the defaults of Kubernetes.
type change struct {
	sizing.Setting
	redis, sentinel kube.Demand
}

func changeFor(s sizing.Setting, template kube.PodSpec, ranges []kube.LimitRange) change {
	complete := func(container string) kube.Demand {
		found := s.Demand(container)
		if !s.HasLimit() {
			found.Limit = template.Demand(s.Resource, container).Limit
		}
		found.Request = cmp.Or(found.Request, found.Limit)
		for _, each := range ranges {
			for _, bound := range each.Spec.Limits {
				found.Request = cmp.Or(found.Request, bound.DefaultRequest.Of(s.Resource))
				found.Limit = cmp.Or(found.Limit, bound.Default.Of(s.Resource))
			}
		}
		return found
	}
	return change{s, complete(kube.RedisContainer), complete(kube.SentinelContainer)}
}

// growth returns how much the request and the limit of a pod rise.
func (c change) growth(spec kube.PodSpec) kube.Demand {
	old := spec.Demand(c.Resource, kube.RedisContainer, kube.SentinelContainer)
	return kube.Demand{Request: c.redis.Request + c.sentinel.Request - old.Request, Limit: c.redis.Limit + c.sentinel.Limit - old.Limit}
}

func (c change) exceededQuota(quotas []kube.Quota, members []probe.Member) *sizing.Resize {
	var requests, limits int
	for _, each := range members {
		more := c.growth(each.Pod.Spec)
		requests, limits = requests+more.Request, limits+more.Limit
	}
	for _, quota := range quotas {
		if !slices.ContainsFunc(members, func(m probe.Member) bool { return m.Pod.Metadata.Name != "" && quota.Covers(m.Pod.Spec) }) {
			continue
		}
		lacking := 0
		for _, prefix := range []kube.Resource{"limits.", "requests.", ""} {
			name, value, more := prefix+c.Resource, c.redis.Request, requests
			if prefix == "limits." {
				value, more = c.redis.Limit, limits
			}
			if hard, exists := quota.Status.Hard[name]; exists && value == 0 {
				return &sizing.Resize{Cause: sizing.Refused, Detail: fmt.Sprintf("the quota %s needs a value for %s", quota.Metadata.Name, name)}
			} else if exists {
				lacking = max(lacking, c.Resource.Amount(quota.Status.Used[name])+more-c.Resource.Amount(hard))
			}
		}
		if lacking > 0 {
			return &sizing.Resize{Cause: sizing.NoRoom, Amount: lacking, Detail: "the quota " + quota.Metadata.Name}
		}
	}
	return nil
}

func (c change) exceededRange(ranges []kube.LimitRange, members []probe.Member) *sizing.Resize {
	if !c.IsSet() {
		return nil
	}
	wanted := map[string][]kube.Demand{"Container": {c.redis, c.sentinel}}
	for _, each := range wanted["Container"] {
		if 0 < each.Limit && each.Limit < each.Request {
			return &sizing.Resize{Cause: sizing.NoRoom, Amount: each.Request - each.Limit, Detail: "the limit from a LimitRange or the StatefulSet"}
		}
	}
	for _, each := range members {
		if spec := each.Pod.Spec; len(spec.Containers) > 0 {
			total, more := spec.Demand(c.Resource), c.growth(spec)
			wanted["Pod"] = append(wanted["Pod"], kube.Demand{Request: total.Request + more.Request, Limit: total.Limit + more.Limit})
		}
	}
	for _, each := range ranges {
		name := "the LimitRange " + each.Metadata.Name
		for _, bound := range each.Spec.Limits {
			most, least, ratio := bound.Max.Of(c.Resource), bound.Min[c.Resource], bound.MaxLimitRequestRatio[c.Resource].Value()
			for _, demand := range wanted[bound.Type] {
				switch request, top := c.Resource.Quantity(demand.Request), max(demand.Request, demand.Limit); {
				case 0 < most && most < top:
					return &sizing.Resize{Cause: sizing.NoRoom, Amount: top - most, Detail: name}
				case demand.Request < c.Resource.Amount(least):
					return &sizing.Resize{Cause: sizing.Refused, Detail: fmt.Sprintf("%s needs a request of %s, not %s", name, least, request)}
				case 0 < ratio && ratio*float64(demand.Request) < float64(demand.Limit):
					return &sizing.Resize{Cause: sizing.Refused, Detail: fmt.Sprintf("%s allows %g times the request of %s", name, ratio, request)}
				}
			}
		}
	}
	return nil
}

// whyNoNode replaces the pods in thought, in the order of the rollout, and reports if one finds no node with enough unrequested
// memory and CPU. It ignores affinities between pods.
func (r resizer) whyNoNode(ctx context.Context, members []probe.Member, changes []change) (*sizing.Resize, error) {
	nodes, err := kube.List[kube.Node](ctx, r.API, "/api/v1/nodes")
	if kube.IsRBACDenied(err) {
		return nil, nil // The trust ends at the namespace.
	} else if err != nil {
		return nil, err
	}
	room := nodeRoom{r.API, members, changes, map[string]requests{}, map[string]bool{}}
	for _, each := range members {
		room.add(each.Pod.Spec.NodeName, requestsOf(each.Pod.Spec), 1)
	}
	var order []kube.PodSpec
	for _, each := range slices.Backward(members) {
		at := len(order)
		if each.Pod.Spec.NodeName == "" {
			at = min(1, at) // It is replaced out of turn, and must find a node before the second pod stops.
		}
		order = slices.Insert(order, at, each.Pod.Spec)
	}
	for _, spec := range order {
		wanted, fitsInPlace := requestsOf(spec), spec.NodeName != ""
		room.add(spec.NodeName, wanted, -1)
		for _, c := range changes {
			wanted[c.Resource] += c.growth(spec).Request
			fitsInPlace = fitsInPlace && c.growth(spec).Request <= 0
		}
		if fitsInPlace {
			room.add(spec.NodeName, wanted, 1)
		} else if usable, err := r.usableNodes(ctx, nodes, spec); err != nil {
			return nil, err
		} else if obstacle, err := room.place(ctx, usable, spec.NodeName, wanted); obstacle != nil || err != nil {
			return obstacle, err
		}
	}
	return nil, nil
}

// usableNodes returns the nodes on which a pod's replacement could run. It keeps the volumes, and gets the template's rules. Admission
// may add more rules, which only the pod shows.
func (r resizer) usableNodes(ctx context.Context, nodes []kube.Node, pod kube.PodSpec) ([]kube.Node, error) {
	next := r.Set.Spec.Template.Spec
	next.Tolerations = slices.Concat(next.Tolerations, pod.Tolerations)
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(node kube.Node) bool {
		return !node.Takes(next) || !node.Metadata.HasLabels(pod.NodeSelector)
	})
	for _, volume := range pod.Volumes {
		if claim := volume.PersistentVolumeClaim.ClaimName; claim != "" {
			affinity, err := r.API.VolumeAffinity(ctx, claim)
			if err != nil && !kube.IsOutdated(err) && !kube.IsRBACDenied(err) {
				return nil, err
			}
			nodes = slices.DeleteFunc(nodes, func(node kube.Node) bool { return !affinity.Matches(node) })
		}
	}
	return nodes, nil
}

type requests map[kube.Resource]int

func requestsOf(spec kube.PodSpec) requests {
	return requests{kube.Memory: spec.Demand(kube.Memory).Request, kube.CPU: spec.Demand(kube.CPU).Request}
}

// nodeRoom has the requests on each node, by its name.
type nodeRoom struct {
	api      *kube.Client
	members  []probe.Member
	changes  []change
	used     map[string]requests
	isListed map[string]bool // used includes the pods that are no members
}

func (n nodeRoom) add(node string, more requests, times int) {
	old := n.used[node]
	n.used[node] = requests{kube.Memory: old[kube.Memory] + times*more[kube.Memory], kube.CPU: old[kube.CPU] + times*more[kube.CPU]}
}

// place puts a pod on a node, if possible on the preferred one. Otherwise it returns what the emptiest node lacks.
func (n nodeRoom) place(ctx context.Context, nodes []kube.Node, preferred string, wanted requests) (*sizing.Resize, error) {
	if at := slices.IndexFunc(nodes, func(node kube.Node) bool { return node.Metadata.Name == preferred }); at > 0 {
		nodes = slices.Concat(nodes[at:], nodes[:at])
	}
	scarce, least := n.changes[slices.IndexFunc(n.changes, change.IsSet)].Setting, 1.0
	for _, node := range nodes {
		if _, share := n.shortage(node, wanted); share >= least {
			continue
		} else if err := n.addOthers(ctx, node.Metadata.Name); err != nil {
			return nil, err
		}
		if found, share := n.shortage(node, wanted); share == 0 {
			n.add(node.Metadata.Name, wanted, 1)
			return nil, nil
		} else if share < least {
			scarce, least = found, share
		}
	}
	lacking := int(math.Round(least * float64(wanted[scarce.Resource])))
	return scarce.Blame(&sizing.Resize{Cause: sizing.NoRoom, Amount: lacking, Detail: "the emptiest node"}), nil
}

// shortage returns the largest share of a request that a node lacks, and its setting. The share is 1 if no option can lower it.
func (n nodeRoom) shortage(node kube.Node, wanted requests) (scarce sizing.Setting, most float64) {
	for _, resource := range []kube.Resource{kube.Memory, kube.CPU} {
		lacking := wanted[resource] + n.used[node.Metadata.Name][resource] - node.Status.Allocatable.Of(resource)
		if wanted[resource] == 0 || lacking <= 0 {
			continue
		}
		at := slices.IndexFunc(n.changes, func(c change) bool { return c.Resource == resource && c.IsSet() })
		if at < 0 {
			return sizing.Setting{}, 1
		} else if share := float64(lacking) / float64(wanted[resource]); share > most {
			scarce, most = n.changes[at].Setting, share
		}
	}
	return scarce, most
}

func (n nodeRoom) addOthers(ctx context.Context, node string) error {
	if n.isListed[node] {
		return nil
	}
	n.isListed[node] = true
	pods, err := n.api.PodsOn(ctx, node)
	for _, other := range pods {
		isMember := slices.ContainsFunc(n.members, func(m probe.Member) bool { return m.Pod.Metadata.UID == other.Metadata.UID })
		if !isMember && !other.HasEnded() {
			n.add(node, requestsOf(other.Spec), 1)
		}
	}
	return err
}
