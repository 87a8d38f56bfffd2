package grey

import (
	"errors"
	"fmt"
	"time"
)

// The kinds of errors, for errors.Is. If a context has ended a call, its error matches too.
var (
	// ErrNotFound means that the key does not exist, or that an election has no leader.
	ErrNotFound = errors.New("grey: not found")
	// ErrUnavailable means that no node served the call in time. It had no effect.
	ErrUnavailable = errors.New("grey: unavailable")
	// ErrUnknownOutcome means that the write may have been applied, or may still be.
	// Repeating the call could apply it twice.
	ErrUnknownOutcome = errors.New("grey: unknown outcome")
	// ErrResultUnavailable means that the write was applied once, but its result was lost.
	ErrResultUnavailable = errors.New("grey: result unavailable")
	// ErrConditionFailed means that the revision differs or the lease has ended.
	// Nothing was written.
	ErrConditionFailed = errors.New("grey: condition failed")
	// ErrTxnAborted means that an operation of a transaction failed. Nothing was written.
	ErrTxnAborted = errors.New("grey: transaction aborted")
	// ErrBatchFailed means that some operations of a batch failed. The others were applied.
	ErrBatchFailed = errors.New("grey: batch failed")
	// ErrAccessDenied means that the credentials are missing or invalid, or lack a permission.
	ErrAccessDenied = errors.New("grey: access denied")
	// ErrCompacted means that the events that a watch has missed are no longer stored.
	ErrCompacted = errors.New("grey: compacted")
	// ErrLockBusy means that another client still held the lock when the wait ended.
	ErrLockBusy = errors.New("grey: lock busy")
	// ErrLockLost means that another client may hold the lock now.
	ErrLockLost = errors.New("grey: lock lost")
	// ErrLeaseLost means that the lease has ended.
	ErrLeaseLost = errors.New("grey: lease lost")
	// ErrClosed means that the client, watch or mirror is closed.
	ErrClosed = errors.New("grey: closed")
	// ErrInvalid means that an argument is wrong. No request was sent.
	ErrInvalid = errors.New("grey: invalid argument")
)

var kindOfCode = map[string]error{
	"not_found":        ErrNotFound,
	"unknown_outcome":  ErrUnknownOutcome,
	"condition_failed": ErrConditionFailed,
	"txn_aborted":      ErrTxnAborted,
	"unauthenticated":  ErrAccessDenied,
	"forbidden":        ErrAccessDenied,
	"compacted":        ErrCompacted,
}

// Error has the details of a failed call, for errors.As.
type Error struct {
	Message    string
	Code       string        // the HTTP API's error code, or "tls", "stale" or "closed"
	Status     int           // the HTTP status; 0 without a response
	RetryAfter time.Duration // the delay that the last response asked for

	kind, cause    error
	mayHaveApplied bool
	wasAbandoned   bool // the call stopped waiting for this attempt
}

func (e *Error) Error() string { return "grey: " + e.Message }

// Is reports whether target is the error's kind, such as ErrUnavailable.
func (e *Error) Is(target error) bool { return target == e.kind }

// Unwrap returns the error of the context or the network, if there was one.
func (e *Error) Unwrap() error { return e.cause }

func (e *Error) because(cause error) *Error {
	e.cause = cause
	return e
}

func newError(kind error, format string, arguments ...any) *Error {
	return &Error{kind: kind, Message: fmt.Sprintf(format, arguments...)}
}

func invalid(format string, arguments ...any) error {
	return newError(ErrInvalid, format, arguments...)
}

func closed(what string) *Error {
	return &Error{kind: ErrClosed, Code: "closed", Message: "the " + what + " is closed"}
}

// details returns the Error in err, which must not be nil, or wraps err in one.
func details(err error) *Error {
	var e *Error
	if errors.As(err, &e) {
		return e
	}
	return &Error{Message: err.Error(), cause: err}
}

type wireError struct {
	Code, Message string
	Retryable     bool
}

func (w *wireError) decode() *Error {
	e := &Error{kind: kindOfCode[w.Code], Code: w.Code, Message: w.Message}
	if e.kind == nil && w.Retryable {
		e.kind = ErrUnavailable
	}
	return e
}
