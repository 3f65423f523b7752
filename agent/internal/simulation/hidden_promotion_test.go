package simulation

import (
	"strings"
	"testing"

	"pod-agent/internal/config"
)

// hidePromotion freezes the pod of a Sentinel that has just promoted its own Redis. It runs until the old primary, which has
// resumed meanwhile, is named by no Sentinel.
func (w *world) hidePromotion(old, promoted, other *unit) {
	other.sentinel.retryAt = w.now + 10*second // So the Sentinel of promoted leads.
	old.isolate(10 * second)
	w.until(func() bool { return promoted.sentinel.stage == selecting })
	old.isolate(0)
	seen := &promoted.sentinel.servers[other.id]
	seen.priority, seen.infoAt = config.NotEligible, w.now
	w.until(func() bool { return promoted.sentinel.named == promoted })
	promoted.frozenUntil = w.lasting(stallLimit + second)
	w.until(old.redis.acceptsWrites)
	w.until(func() bool { return old.sentinel.named == promoted && other.sentinel.named == promoted })
}

func TestScriptsOfHiddenPromotions(t *testing.T) {
	cache := setup{size: 3, isVolatile: true}
	runScripts(t, []script{
		{"a cache loses the writes until the script has demoted the old primary", cache, func(w *world, a, b, c *unit) {
			w.hidePromotion(a, b, c)
			w.settleWithLoss(notYetDemoted)
		}},
		{"a later demotion excuses no more", cache, func(w *world, a, b, c *unit) {
			w.hidePromotion(a, b, c)
			a.agent.isSuspended, a.sentinel.scripts = true, nil
			w.runFor(untilScripted + 2*step)
			a.agent.isSuspended = false
			w.settle(reviveAfter+30*second, anyLoss)
			isFound := strings.Contains(w.violation, "no rule allows it")
			w.violation = ""
			w.require(isFound && w.hasSeen("LOSS: "+string(notYetDemoted)), "only the first writes are excused")
		}},
	})
}
