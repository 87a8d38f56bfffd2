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
	slowResponse    = 50 * time.Millisecond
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
		// Only the context would bound the wait of a request with a deadline of its own.
		if r.deadline.IsZero() {
			select {
			case c.slots <- struct{}{}:
				defer func() { <-c.slots }()
			case <-ctx.Done(): // retry reports it
			}
		}
	}
	if r.deadline.IsZero() {
		r.deadline = c.deadline(ctx)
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

func (c *Client) retry(ctx context.Context, r *request) (*response, error) {
	nextPause := backoff(shorter(time.Second, r.attempt/2))
	past := history{rejectedAt: map[*pool]time.Time{}}
	for {
		if c.life.Err() != nil && !r.isUrgent {
			past.reason = closed("client")
			return nil, past.verdict(nil)
		}
		if ctx.Err() != nil {
			return nil, past.verdict(ctx.Err())
		}
		token := c.token.current()
		sentAt, timeout := time.Now(), c.attemptTimeout(r, past.slowAttempts)
		a := attempt{request: r, token: token, timeout: timeout}
		a.route.pool = c.preferred.Load()
		result, failure := a.send(ctx)
		if failure == nil {
			return result, nil
		}
		past.mayHaveApplied = past.mayHaveApplied || r.effect != harmless && failure.mayHaveApplied
		if ctx.Err() != nil && failure.Status == 0 {
			// A caller with a short time limit must not stay with a node that hangs.
			if ctx.Err() == context.DeadlineExceeded || time.Since(sentAt) >= slowResponse {
				c.failOver(a.route)
			}
			continue
		}
		wasSlow, isFirst := time.Since(sentAt) >= timeout*3/4, past.reason == nil
		past.add(failure, a.route.pool, wasSlow)
		if (failure.Status == 401 || failure.Status == 403) && c.token.file != "" {
			if c.awaitToken(ctx, r, token, &past) {
				continue
			}
			return nil, past.verdict(nil)
		}
		past.graceEnd = time.Time{}
		if isFirst && !wasSlow && failure.Status == 0 {
			c.preferNext(a.route) // one broken connection does not justify replacing the others
		} else if isTransient(failure) {
			c.failOver(a.route)
		} else {
			return nil, past.verdict(nil)
		}
		isRejected := past.reason.Code == "tls" && len(past.rejectedAt) == len(c.pools) &&
			time.Since(past.rejectedAt[a.route.pool]) > tlsGrace
		if isRejected || past.mayHaveApplied && r.effect == singleWrite {
			return nil, past.verdict(nil)
		}
		pause := longer(nextPause(), failure.RetryAfter)
		if pause >= time.Until(r.deadline) {
			return nil, past.verdict(whyStopped(ctx, r.deadline))
		}
		sleep(ctx, pause)
	}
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

// attemptTimeout gives every address a short attempt before any gets a longer one.
func (c *Client) attemptTimeout(r *request, slowAttempts int) time.Duration {
	timeout, addresses := r.attempt, 0
	for _, pool := range c.pools {
		addresses += pool.addressCount()
	}
	for round := 0; round < slowAttempts/addresses; round++ {
		timeout = shorter(2*timeout, longestAttempt)
	}
	return longer(shorter(timeout, time.Until(r.deadline)), shortestAttempt)
}

// failOver also retires the endpoint's connections: behind a balancer, any of them may lead to the
// same node.
func (c *Client) failOver(failed route) {
	failed.pool.disconnect()
	c.preferNext(failed)
}

func (c *Client) preferNext(failed route) {
	failed.pool.avoid(failed.address)
	for i, pool := range c.pools {
		if pool == failed.pool {
			c.preferred.CompareAndSwap(pool, c.pools[(i+1)%len(c.pools)])
		}
	}
}

// history is what the failed attempts of a request have shown.
type history struct {
	reason         *Error
	retryAfter     time.Duration
	mayHaveApplied bool
	slowAttempts   int
	rejectedAt     map[*pool]time.Time // the first TLS rejection
	graceEnd       time.Time           // set while the token is being rejected
}

func (h *history) add(failure *Error, from *pool, wasSlow bool) {
	// A refusal explains more than a later connection error.
	if h.reason == nil || h.reason.Status == 0 || failure.Status != 0 {
		h.reason = failure
	}
	if failure.Code == "tls" && h.rejectedAt[from].IsZero() {
		h.rejectedAt[from] = time.Now()
	}
	if wasSlow {
		h.slowAttempts++
	}
	h.retryAfter = failure.RetryAfter
}

// verdict tells "not applied" from "unknown". Without a context's error, there must be a reason.
func (h *history) verdict(contextErr error) error {
	e := h.reason
	if e == nil {
		e = details(contextErr)
	} else if contextErr != nil {
		e.cause = contextErr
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
