// Package errlog logs a lasting failure once, and keeps the text of errors on one line.
package errlog

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
)

// maxCauses bounds the lines of one lasting failure, whose cause may alternate or read differently each time.
const maxCauses = 3

// Log remembers what a loop has logged. The zero value is ready, also for concurrent use.
type Log struct {
	lock   sync.Mutex
	causes map[string][]string // by message and fields
}

// Note takes the result of every attempt at a step. It logs each cause of failure once, until the step has succeeded again.
// The message and the fields name the step, so they must not change from one attempt to the next.
func (l *Log) Note(err error, message string, fields ...any) {
	step := fmt.Sprint(message, fields)
	l.lock.Lock()
	defer l.lock.Unlock()
	if err == nil {
		delete(l.causes, step)
		return
	}
	cause, logged := RootCause(err).Error(), l.causes[step]
	if slices.Contains(logged, cause) || len(logged) == maxCauses {
		return
	}
	if l.causes == nil {
		l.causes = map[string][]string{}
	}
	l.causes[step] = append(logged, cause)
	Warn(err, message, fields...)
}

// Warn logs the failure of a step that is not repeated; nothing if err is nil.
func Warn(err error, message string, fields ...any) {
	if err != nil {
		slog.With(fields...).Warn(message, "error", err)
	}
}

// RootCause returns the innermost error, which is free of addresses and ports that change with each attempt.
func RootCause(err error) error {
	for inner := errors.Unwrap(err); inner != nil; inner = errors.Unwrap(err) {
		err = inner
	}
	return err
}

// Join is errors.Join with the text on one line, as a status or a log needs it.
func Join(errs ...error) (joined error) {
	for _, err := range errs {
		if joined == nil {
			joined = err
		} else if err != nil {
			joined = fmt.Errorf("%w; %w", joined, err)
		}
	}
	return joined
}
