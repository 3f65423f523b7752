package kube

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

// Refusal is an answer of Kubernetes with an error code.
type Refusal struct {
	Code    int
	Message string // the reason, in the words of Kubernetes; it may be empty
	text    string
}

func newRefusal(method, path string, response *http.Response, body []byte) *Refusal {
	var status struct{ Message string }
	_ = json.Unmarshal(body, &status) // A proxy answers with any text, and the code is enough then.
	return &Refusal{response.StatusCode, status.Message, fmt.Sprintf("%s %s: %s", method, path, response.Status)}
}

func (r *Refusal) Error() string {
	if r.Is(ErrForbidden) {
		return fmt.Sprintf("%v: %s", ErrForbidden, r.text)
	}
	return "Kubernetes refuses " + r.text
}

// Is makes the codes 401 and 403 an ErrForbidden.
func (r *Refusal) Is(target error) bool {
	return target == ErrForbidden && (r.Code == http.StatusUnauthorized || r.Code == http.StatusForbidden)
}

// HasCode returns whether Kubernetes has answered with this HTTP code.
func HasCode(err error, code int) bool {
	var refusal *Refusal
	return errors.As(err, &refusal) && refusal.Code == code
}

// IsOutdated returns whether a request has failed because its object has changed or gone since it was read.
func IsOutdated(err error) bool {
	return HasCode(err, http.StatusConflict) || HasCode(err, http.StatusNotFound)
}

// LacksRight returns whether the role of the service account forbids a request. A quota or a policy has the same code.
func LacksRight(err error) bool {
	var refusal *Refusal
	return errors.As(err, &refusal) && refusal.Code == http.StatusForbidden && strings.Contains(refusal.Message, `" cannot `)
}
