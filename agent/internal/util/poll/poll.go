// Package poll provides helpers for polling, retrying, and querying hosts concurrently.
package poll

import "time"

// Polling intervals.
const (
	// Fast is for urgent waits, during which Redis clients may be blocked.
	Fast = 20 * time.Millisecond
	// Short and Long are for waiting until a server has started or changed state.
	Short, Long = 100 * time.Millisecond, 200 * time.Millisecond
)

var processStart = time.Now()

// Aligned returns the time until the next multiple of interval since the process started. Loops that sleep for this time wake up
// together, and waking an idle process costs more than a request.
func Aligned(interval time.Duration) time.Duration {
	return interval - time.Since(processStart)%interval
}

// Until repeats check until it returns true, and returns false if timeout expires first.
func Until(timeout, interval time.Duration, check func() bool) bool {
	deadline := Now().Add(timeout)
	for !check() {
		if Now().After(deadline) {
			return false
		}
		Sleep(interval)
	}
	return true
}

// Retry repeats attempt until it succeeds, and returns its last error if timeout expires first.
func Retry(timeout, interval time.Duration, attempt func() error) (err error) {
	Until(timeout, interval, func() bool {
		err = attempt()
		return err == nil
	})
	return err
}

// All calls a function for all hosts concurrently and returns the results in host order.
func All[T any](hosts []string, query func(host string) T) []T {
	results := make([]T, len(hosts))
	var group Group
	for i, host := range hosts {
		group.Go(func() { results[i] = query(host) })
	}
	group.Wait()
	return results
}

// Each calls do for all hosts concurrently and waits for them.
func Each(hosts []string, do func(host string)) {
	var group Group
	for _, host := range hosts {
		group.Go(func() { do(host) })
	}
	group.Wait()
}

// Filter calls matches for all hosts concurrently and returns, in their order, those that match.
func Filter(hosts []string, matches func(host string) bool) (found []string) {
	for i, isMatch := range All(hosts, matches) {
		if isMatch {
			found = append(found, hosts[i])
		}
	}
	return found
}

// Wait sleeps for d in real time, unlike Sleep. It returns false as soon as done is closed or gets a value.
func Wait(done <-chan struct{}, d time.Duration) (hasElapsed bool) {
	select {
	case <-done:
		return false
	case <-time.After(d):
		return true
	}
}

// IsClosed reports whether done is closed, without waiting.
func IsClosed(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}

// Signal wakes a loop. It has a capacity of one.
type Signal chan struct{}

// Send never blocks.
func (s Signal) Send() {
	select {
	case s <- struct{}{}:
	default:
	}
}
