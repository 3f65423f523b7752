package supervisor

import (
	"time"

	"pod-agent/internal/util/poll"
)

// minInterval is the shortest time between two equal queries to other pods, and between two ticks that log lines trigger.
const minInterval = 40 * time.Millisecond

// query runs one request at a time in the background. The zero value is ready to use.
type query[T any] struct {
	result       chan T // nil unless a request is running, or its result has not been taken
	began, taken time.Time
}

// start runs a request, and sends done when its result is ready. The result of an earlier request is dropped.
func (q *query[T]) start(done poll.Signal, request func() T) { q.run(done, 0, request) }

func (q *query[T]) run(done poll.Signal, ifSlowerThan time.Duration, request func() T) {
	result, began := make(chan T, 1), poll.Now()
	q.result, q.began = result, began
	poll.Go(func() {
		result <- request()
		if poll.Since(began) >= ifSlowerThan {
			done.Send()
		}
	})
}

// isDue reports whether a new request is needed, given that those from before outdatedAt are useless.
func (q *query[T]) isDue(outdatedAt time.Time) bool {
	return q.began.Before(outdatedAt) || q.result == nil && poll.Since(q.taken) >= minInterval
}

// take returns the result if it is ready, and only once. Otherwise it returns the zero value.
func (q *query[T]) take() (result T) {
	if len(q.result) > 0 {
		result, q.result, q.taken = <-q.result, nil, poll.Now()
	}
	return result
}

// await starts a request unless one is running, and waits a limited time for the result. A slower request sends late when it ends.
func (q *query[T]) await(limit time.Duration, late poll.Signal, request func() T) (result T, isReady bool) {
	if q.result == nil {
		q.run(late, limit, request)
	}
	select {
	case result = <-q.result:
		q.result = nil
		return result, true
	case <-time.After(limit):
		return result, false
	}
}
