package grey

import (
	"context"
	"errors"
	"time"
)

const (
	firstAttempt    = 2 * time.Second
	shortestAttempt = 250 * time.Millisecond
	longestAttempt  = 30 * time.Second
	// A rotated token may reach its file a moment after the old one has ended.
	tokenGrace = 3 * time.Second
	tokenPoll  = 100 * time.Millisecond
	// An endpoint may lead to other nodes, whose certificates are valid.
	tlsGrace = time.Second
)

func isTransient(e *Error) bool {
	switch e.Status {
	case 0, 408, 429, 500, 502, 503, 504:
		return e.kind != ErrClosed
	}
	return e.Code == "no_space"
}

// isConclusive reports whether a response also settles the earlier attempts, because the session
// has recorded it or every attempt gets it.
func isConclusive(e *Error) bool {
	switch e.Code {
	case "not_found", "condition_failed", "txn_aborted", "bad_request", "too_large",
		"not_implemented":
		return true
	}
	return false
}

// call sends a request until it succeeds, fails permanently or runs out of time.
// The context of a stream must end when the client closes.
func (c *Client) call(ctx context.Context, r request) (*response, error) {
	if !r.isUrgent && !r.isStream {
		var cancel context.CancelFunc
		ctx, cancel = stoppedBy(ctx, c.life.Done())
		defer cancel()
		// The first wait does not count against the client's timeout. Only the context would bound
		// it, so a request with a deadline of its own does not queue.
		if r.deadline.IsZero() {
			r.turn = &turn{slots: c.slots, release: c.slots.acquireRegular(ctx)}
			defer r.turn.end()
		}
	}
	if r.deadline.IsZero() {
		r.deadline = c.deadline(ctx)
	}
	if r.itinerary == nil {
		r.itinerary = &itinerary{client: c}
	}
	r.attempt = orDefault(r.attempt, firstAttempt)
	if r.effect != sessionWrite {
		return c.retry(ctx, &r)
	}
	for {
		session, serial, err := c.sessions.reserve()
		if err != nil {
			return nil, err
		}
		r.clientID, r.serial = session.id, serial
		result, err := c.retry(ctx, &r)
		hasExpired := err != nil && details(err).Code == "session_expired"
		c.sessions.release(session, serial, hasExpired)
		// If no attempt was applied, the write can start again in a new session.
		if !hasExpired || errors.Is(err, ErrUnknownOutcome) || time.Now().After(r.deadline) {
			return result, err
		}
	}
}

func (c *Client) callJSON(ctx context.Context, r request, document any) (*response, error) {
	result, err := c.call(ctx, r)
	if err != nil {
		return nil, err
	}
	return result, result.decode(document)
}

// try makes one attempt, and records it in the history and the itinerary.
func (c *Client) try(
	ctx context.Context, r *request, token string, past *history,
) (*response, *Error) {
	it, query := r.itinerary, encodeQuery(r.query)
	a := attempt{client: c, route: it.next(), request: *r, query: query, token: token}
	timeout, patience := c.attemptTimeouts(r, past.slowAttempts)
	a.timeout, a.patience = timeout, patience
	result, failure := a.send(ctx, it.addresses)
	r.turn.endAttempt()
	if failure == nil || !isTransient(failure) {
		// A node that is cut off serves stale reads too.
		if r.query["consistency"] == "" && (failure != nil || !r.defersVerdict) {
			it.served(a.route)
		}
	}
	if failure == nil {
		result.mayBeRepeat = past.mayHaveApplied
		return result, nil
	}
	wasSlow := time.Since(a.route.sentAt) >= timeout*3/4
	past.mayHaveApplied = past.mayHaveApplied || r.effect != harmless && failure.mayHaveApplied
	past.add(failure, a.route.pool, wasSlow)
	if isTransient(failure) && (ctx.Err() == nil || failure.wasAbandoned) {
		it.failed(a.route, failure, wasSlow)
	}
	if it.onFailure != nil && ctx.Err() == nil && isTransient(failure) {
		reason := *past.reason
		reason.kind = ErrUnavailable
		it.onFailure(&reason)
	}
	return nil, failure
}

func (c *Client) retry(ctx context.Context, r *request) (*response, error) {
	nextPause := backoff(shorter(time.Second, r.attempt/2))
	past := history{rejectedAt: map[*pool]time.Time{}}
	for {
		hasSlot := r.turn.beginAttempt(ctx, &r.deadline, &past)
		if c.life.Err() != nil && !r.isUrgent {
			past.reason = closed("client")
			return nil, past.verdict(nil)
		}
		if ctx.Err() != nil || !hasSlot {
			break
		}
		token := c.token.current()
		result, failure := c.try(ctx, r, token, &past)
		if failure == nil {
			return result, nil
		}
		if ctx.Err() != nil && failure.Status == 0 {
			continue
		}
		if (failure.Status == 401 || failure.Status == 403) && c.token.file != "" {
			if c.awaitToken(ctx, r, token, &past) {
				continue
			}
			return nil, past.verdict(nil)
		}
		past.graceEnd = time.Time{}
		if !isTransient(failure) {
			return nil, past.verdict(nil)
		}
		isRejected := past.reason.Code == "tls" && len(past.rejectedAt) == len(c.pools) &&
			time.Since(past.rejectedAt[past.lastPool]) > tlsGrace
		if isRejected || past.mayHaveApplied && r.effect == singleWrite {
			r.itinerary.gaveUp()
			return nil, past.verdict(nil)
		}
		pause := longer(nextPause(), failure.RetryAfter)
		if pause >= time.Until(r.deadline) {
			break
		}
		sleep(ctx, pause)
	}
	r.itinerary.gaveUp()
	return nil, past.verdict(whyStopped(ctx, r.deadline))
}

// awaitToken reports whether to repeat a denied request. After a 401, it first waits for another
// token in the file. An unchanged token gets one more attempt at the end, because the node may not
// have known it yet.
func (c *Client) awaitToken(ctx context.Context, r *request, sent string, past *history) bool {
	mayRepeat := past.graceEnd.IsZero() || time.Now().Before(past.graceEnd)
	if past.graceEnd.IsZero() {
		past.graceEnd = earlier(time.Now().Add(tokenGrace), r.deadline.Add(-shortestAttempt))
	}
	if past.reason.Status == 403 {
		mayRepeat = mayRepeat && c.token.reread() != sent
	} else {
		for c.token.reread() == sent && time.Now().Before(past.graceEnd) && ctx.Err() == nil {
			sleep(ctx, shorter(tokenPoll, time.Until(past.graceEnd)))
		}
	}
	if problem := c.token.problem(); problem != "" {
		past.reason.Message += "; the token file is unusable: " + problem
	}
	return mayRepeat
}

// attemptTimeouts gives every address a short attempt before any gets a longer one.
func (c *Client) attemptTimeouts(r *request, slowAttempts int) (timeout, patience time.Duration) {
	timeout = r.attempt
	for round := slowAttempts / c.addressCount(); round > 0; round-- {
		timeout = shorter(2*timeout, longestAttempt)
	}
	patience = longer(timeout, firstAttempt)
	return longer(shorter(timeout, time.Until(r.deadline)), shortestAttempt), patience
}

// history is what the failed attempts of a request have shown.
type history struct {
	reason         *Error
	retryAfter     time.Duration
	mayHaveApplied bool
	slowAttempts   int
	refusals       int
	lastPool       *pool
	rejectedAt     map[*pool]time.Time // the first TLS rejection
	graceEnd       time.Time           // set while the token is being rejected
}

func (h *history) add(failure *Error, from *pool, wasSlow bool) {
	// A refusal explains more than a later connection error.
	if h.reason == nil || h.reason.Status == 0 && !failure.wasAbandoned || failure.Status != 0 {
		h.reason = failure
	}
	if h.lastPool = from; failure.Status != 0 {
		h.refusals++
	}
	if failure.Code == "tls" && h.rejectedAt[from].IsZero() {
		h.rejectedAt[from] = time.Now()
	}
	if wasSlow {
		h.slowAttempts++
	}
	h.retryAfter = failure.RetryAfter
}

// verdict tells "not applied" from "unknown".
func (h *history) verdict(contextErr error) error {
	e := h.reason
	if e == nil {
		const format = "the call ended before a request was sent: %v"
		reason := contextErr
		if reason == nil {
			reason = errors.New("it timed out behind this client's other calls")
		}
		return newError(ErrUnavailable, format, reason).because(contextErr)
	}
	if contextErr != nil {
		if e.cause = contextErr; e.wasAbandoned {
			e.Message += ": " + contextErr.Error()
		}
	}
	e.RetryAfter = h.retryAfter
	if h.mayHaveApplied && !isConclusive(e) {
		e.kind = ErrUnknownOutcome
		e.Message = "the write may or may not have been applied; last error: " + e.Message
	} else if isTransient(e) {
		e.kind = ErrUnavailable
		e.Message = "no node served the request; last error: " + e.Message
	}
	return e
}
