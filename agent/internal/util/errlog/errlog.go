// Package errlog deduplicates the logging of repeated errors, and keeps error messages on one line.
package errlog

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
)

// maxCauses is the maximum number of different errors logged for an operation that keeps failing.
const maxCauses = 3

// Log deduplicates the errors that a loop logs. The zero value is ready to use and safe for concurrent use. A nil Log
// logs nothing.
type Log struct {
	lock   sync.Mutex
	causes map[string][]string // logged causes, keyed by message and fields
}

// Record logs err, unless the operation has already logged the same root cause, or maxCauses different ones. A nil err means
// success, and clears the remembered causes. The message and fields identify the operation, so they must be the same for every
// attempt.
func (l *Log) Record(err error, message string, fields ...any) {
	if l == nil {
		return
	}
	l.lock.Lock()
	defer l.lock.Unlock()
	if err == nil && len(l.causes) == 0 {
		return
	}
	step := fmt.Sprint(message, fields)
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

// Warn logs err, if it is not nil, without deduplication.
func Warn(err error, message string, fields ...any) {
	if err != nil {
		slog.With(fields...).Warn(message, "error", err)
	}
}

// RootCause returns the innermost wrapped error. The outer errors may contain addresses and ports that change with each attempt.
func RootCause(err error) error {
	for inner := errors.Unwrap(err); inner != nil; inner = errors.Unwrap(err) {
		err = inner
	}
	return err
}

// Join is like errors.Join, but keeps the message on one line for statuses and logs.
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
