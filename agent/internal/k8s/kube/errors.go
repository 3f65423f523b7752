package kube

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

// APIError is an error response from the Kubernetes API.
type APIError struct {
	Code    int
	Message string // message of the Status object; may be empty
	text    string
}

func newAPIError(method, path string, response *http.Response, body []byte) *APIError {
	var status struct{ Message string }
	_ = json.Unmarshal(body, &status) // A proxy may not return JSON; the status code is enough then.
	return &APIError{response.StatusCode, status.Message, fmt.Sprintf("%s %s: %s", method, path, response.Status)}
}

func (r *APIError) Error() string {
	if r.Is(ErrForbidden) {
		return fmt.Sprintf("%v: %s", ErrForbidden, r.text)
	}
	return "Kubernetes refuses " + r.text
}

// Cause returns the message without the name of the object, or the HTTP status if there is no message.
func (r *APIError) Cause() string {
	_, cause, _ := strings.Cut(r.Message, " is forbidden: ")
	return cmp.Or(cause, r.Message, r.text)
}

// Is makes errors.Is(err, ErrForbidden) true for HTTP status 401 and 403.
func (r *APIError) Is(target error) bool {
	return target == ErrForbidden && (r.Code == http.StatusUnauthorized || r.Code == http.StatusForbidden)
}

// HasCode reports whether err is an API error with the given HTTP status.
func HasCode(err error, code int) bool {
	var apiErr *APIError
	return errors.As(err, &apiErr) && apiErr.Code == code
}

// IsRefused reports whether permissions, validation or an admission policy reject the request, so that a retry cannot help.
func IsRefused(err error) bool {
	return errors.Is(err, ErrForbidden) || HasCode(err, http.StatusBadRequest) || HasCode(err, http.StatusUnprocessableEntity)
}

// IsOutdated reports whether a request failed because the object was modified or deleted after it was read.
func IsOutdated(err error) bool {
	return HasCode(err, http.StatusConflict) || HasCode(err, http.StatusNotFound)
}

// IsRBACDenied reports whether RBAC denied the request, as opposed to a quota or an admission policy, which also return 403.
func IsRBACDenied(err error) bool {
	var apiErr *APIError
	return errors.As(err, &apiErr) && apiErr.Code == http.StatusForbidden && strings.Contains(apiErr.Message, `" cannot `)
}
