package topology

import (
	"testing"
)

func TestChangedReplIDIndicatesPromotion(t *testing.T) {
	replica := Info{Role: RoleReplica, Stream: Stream{ReplID: "a"}}
	if replica.MayBePrimaryOf("a") || !replica.MayBePrimaryOf("b") {
		t.Error("only another replication ID shows a promotion")
	}
	if !(Info{Role: RolePrimary, Stream: replica.Stream}).MayBePrimaryOf("a") {
		t.Error("a primary is the primary of its stream")
	}
}
