package grey

import (
	"context"
	"time"
)

const (
	maxConcurrentCalls = 64
	maxOverdue         = 192
	overdueAfter       = 250 * time.Millisecond
)

// lane is a counting semaphore.
type lane chan struct{}

func (l lane) tryAcquire() bool {
	select {
	case l <- struct{}{}:
		return true
	default:
		return false
	}
}

// acquire returns the function that releases the slot, or nil if the context ends first.
func (l lane) acquire(ctx context.Context) (release func()) {
	select {
	case l <- struct{}{}:
		return l.release
	case <-ctx.Done():
		return nil
	}
}

func (l lane) release() { <-l }

// slots limits the requests in flight. Those in trouble have lanes of their own, so that they do
// not delay the others.
type slots struct {
	regular    lane // first attempts
	overdue    lane // first attempts that still wait for their response, and early retries
	refused    lane // attempts of calls that were refused repeatedly
	throttled  lane // calls that got 429 repeatedly; they keep it while they sleep, as backpressure
	background lane // abandoned attempts and probes
}

func newSlots() slots {
	usual := func() lane { return make(lane, maxConcurrentCalls) }
	return slots{usual(), make(lane, maxOverdue), usual(), usual(), usual()}
}

// acquireRegular is like lane.acquire, but the slot moves to the other lane once it is overdue.
func (s slots) acquireRegular(ctx context.Context) (release func()) {
	if s.regular.acquire(ctx) == nil {
		return nil
	}
	moved := make(chan lane, 1)
	timer := time.AfterFunc(overdueAfter, func() {
		if s.overdue.tryAcquire() {
			s.regular.release()
			moved <- s.overdue
		} else {
			moved <- s.regular
		}
	})
	return func() {
		if timer.Stop() {
			s.regular.release()
		} else {
			(<-moved).release()
		}
	}
}

// turn is the slot of one call. A nil turn never waits.
type turn struct {
	slots       slots
	release     func() // set while it holds a slot
	isThrottled bool
}

func (t *turn) end() {
	if t != nil && t.release != nil {
		t.release()
		t.release = nil
	}
}

func (t *turn) endAttempt() {
	if t != nil && !t.isThrottled {
		t.end()
	}
}

// beginAttempt returns false if the context ends or the deadline passes first. As with a call's
// first wait, the wait of a throttled call does not count against the client's timeout.
func (t *turn) beginAttempt(ctx context.Context, deadline *time.Time, past *history) bool {
	if t == nil || t.release != nil {
		return true
	}
	began := time.Now()
	limited, cancel := context.WithDeadline(ctx, later(*deadline, began.Add(shortestAttempt)))
	defer cancel()
	switch {
	case past.refusals > 1 && past.reason.Status == 429:
		t.release, t.isThrottled = t.slots.throttled.acquire(ctx), true
		if _, isOwn := ctx.Deadline(); !isOwn {
			*deadline = deadline.Add(time.Since(began))
		}
	case past.refusals > 1:
		t.release = t.slots.refused.acquire(limited)
	case t.slots.overdue.tryAcquire():
		t.release = t.slots.overdue.release
	default:
		t.release = t.slots.acquireRegular(limited)
	}
	return t.release != nil
}
