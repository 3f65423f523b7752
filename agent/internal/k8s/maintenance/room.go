package maintenance

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"pod-agent/internal/k8s/kube"
)

// whyTooLarge returns why Kubernetes would not run the pods with the wanted memory, or nil.
func (r resizer) whyTooLarge(ctx context.Context, members []member) (*Resize, error) {
	size := r.cluster.MemoryBytes
	quotas, err := r.api.Quotas(ctx)
	if err != nil {
		return nil, err
	}
	ranges, err := r.api.LimitRanges(ctx)
	if err != nil {
		return nil, err
	}
	if size == 0 {
		given := defaultMemory(ranges)
		return exceededQuotaWith(quotas, members, given, given), nil
	}
	if obstacle := cmp.Or(exceededQuota(quotas, members, size), exceededRange(ranges, members, size)); obstacle != nil {
		return obstacle, nil
	}
	return r.whyNoNode(ctx, members)
}

// defaultMemory returns the memory that the LimitRanges give a container without any.
func defaultMemory(ranges []kube.LimitRange) (given kube.Memory) {
	for _, each := range ranges {
		for _, bound := range each.Spec.Limits {
			given.Request = cmp.Or(given.Request, bound.DefaultRequest.Memory.Bytes())
			given.Limit = cmp.Or(given.Limit, bound.Default.Memory.Bytes())
		}
	}
	return given
}

// growth returns how much the requests and the limits of a pod rise with the wanted memory.
func growth(spec kube.PodSpec, redis, sentinel kube.Memory) kube.Memory {
	oldRedis, oldSentinel := spec.Memory(redisContainer), spec.Memory(sentinelContainer)
	return kube.Memory{
		Request: redis.Request + sentinel.Request - oldRedis.Request - oldSentinel.Request,
		Limit:   redis.Limit + sentinel.Limit - oldRedis.Limit - oldSentinel.Limit,
	}
}

func exceededQuota(quotas []kube.Quota, members []member, size int) *Resize {
	redis, sentinel := memoryFor(size)
	return exceededQuotaWith(quotas, members, redis, sentinel)
}

func exceededQuotaWith(quotas []kube.Quota, members []member, redis, sentinel kube.Memory) *Resize {
	var requests, limits int
	for _, each := range members {
		more := growth(each.pod.Spec, redis, sentinel)
		requests, limits = requests+more.Request, limits+more.Limit
	}
	for _, quota := range quotas {
		if !slices.ContainsFunc(members, func(m member) bool { return m.pod.Metadata.Name != "" && quota.Covers(m.pod.Spec) }) {
			continue
		}
		lacking := 0
		for _, name := range []string{"limits.memory", "requests.memory", "memory"} {
			value, more := redis.Request, requests
			if name == "limits.memory" {
				value, more = redis.Limit, limits
			}
			if hard, exists := quota.Status.Hard[name]; exists && value == 0 {
				return &Resize{Cause: Refused, Detail: fmt.Sprintf("the quota %s needs a value for %s", quota.Metadata.Name, name)}
			} else if exists {
				lacking = max(lacking, quota.Status.Used[name].Bytes()+more-hard.Bytes())
			}
		}
		if lacking > 0 {
			return &Resize{Cause: NoRoom, Bytes: lacking, Detail: "the quota " + quota.Metadata.Name}
		}
	}
	return nil
}

func exceededRange(ranges []kube.LimitRange, members []member, size int) *Resize {
	redis, sentinel := memoryFor(size)
	wanted := map[string][]kube.Memory{"Container": {redis, sentinel}}
	for _, each := range members {
		if spec := each.pod.Spec; len(spec.Containers) > 0 {
			total, more := spec.TotalMemory(), growth(spec, redis, sentinel)
			wanted["Pod"] = append(wanted["Pod"], kube.Memory{Request: total.Request + more.Request, Limit: total.Limit + more.Limit})
		}
	}
	for _, each := range ranges {
		name := "the LimitRange " + each.Metadata.Name
		for _, bound := range each.Spec.Limits {
			most, least, ratio := bound.Max.Memory.Bytes(), bound.Min.Memory, bound.MaxLimitRequestRatio.Memory.Value()
			for _, memory := range wanted[bound.Type] {
				request := kube.QuantityOf(memory.Request)
				switch {
				case 0 < most && most < memory.Limit:
					return &Resize{Cause: NoRoom, Bytes: memory.Limit - most, Detail: name}
				case memory.Request < least.Bytes():
					return &Resize{Cause: Refused, Detail: fmt.Sprintf("%s needs a request of %s, not %s", name, least, request)}
				case 0 < ratio && ratio*float64(memory.Request) < float64(memory.Limit):
					return &Resize{Cause: Refused, Detail: fmt.Sprintf("%s allows %g times the request of %s", name, ratio, request)}
				}
			}
		}
	}
	return nil
}

// whyNoNode replaces the pods in thought, in the order of the rollout, and reports if one finds no node with enough unrequested
// memory. It ignores taints and affinities.
func (r resizer) whyNoNode(ctx context.Context, members []member) (*Resize, error) {
	nodes, err := r.api.Nodes(ctx)
	if kube.IsRBACDenied(err) {
		return nil, nil // The trust ends at the namespace.
	} else if err != nil {
		return nil, err
	}
	nodes = slices.DeleteFunc(nodes, func(node kube.Node) bool { return node.Spec.Unschedulable })
	room := nodeRoom{api: r.api, members: members, used: map[string]int{}, others: map[string]int{}}
	for _, each := range members {
		room.used[each.pod.Spec.NodeName] += each.pod.Spec.TotalMemory().Request
	}
	redis, sentinel := memoryFor(r.cluster.MemoryBytes)
	for _, each := range slices.Backward(members) {
		spec := each.pod.Spec
		request, more := spec.TotalMemory().Request, growth(spec, redis, sentinel).Request
		if room.used[spec.NodeName] -= request; more <= 0 && spec.NodeName != "" {
			room.used[spec.NodeName] += request + more // It fits where it is.
		} else if lacking, err := room.place(ctx, nodes, spec.NodeName, request+more); err != nil {
			return nil, err
		} else if lacking > 0 {
			return &Resize{Cause: NoRoom, Bytes: lacking, Detail: "the emptiest node"}, nil
		}
	}
	return nil, nil
}

// nodeRoom has the memory requests on each node, by its name.
type nodeRoom struct {
	api     *kube.Client
	members []member
	used    map[string]int // by the members
	others  map[string]int // by all other pods, once they are listed
}

// place puts a request on a node, if possible on the preferred one. Otherwise it returns what the emptiest node lacks.
func (n nodeRoom) place(ctx context.Context, nodes []kube.Node, preferred string, request int) (lacking int, err error) {
	if at := slices.IndexFunc(nodes, func(node kube.Node) bool { return node.Metadata.Name == preferred }); at > 0 {
		nodes = slices.Concat(nodes[at:], nodes[:at])
	}
	most := 0
	for _, node := range nodes {
		name := node.Metadata.Name
		free := node.Status.Allocatable.Memory.Bytes() - n.used[name]
		if free <= most {
			continue
		}
		others, err := n.othersOn(ctx, name)
		if err != nil {
			return 0, err
		} else if most = max(most, free-others); most >= request {
			n.used[name] += request
			return 0, nil
		}
	}
	return request - most, nil
}

func (n nodeRoom) othersOn(ctx context.Context, node string) (sum int, err error) {
	if sum, isKnown := n.others[node]; isKnown {
		return sum, nil
	}
	pods, err := n.api.PodsOn(ctx, node)
	for _, other := range pods {
		isMember := slices.ContainsFunc(n.members, func(m member) bool { return m.pod.Metadata.UID == other.Metadata.UID })
		if !isMember && !other.HasEnded() {
			sum += other.Spec.TotalMemory().Request
		}
	}
	n.others[node] = sum
	return sum, err
}
