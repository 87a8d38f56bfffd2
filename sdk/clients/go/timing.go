package grey

import (
	"context"
	"hash/maphash"
	"strconv"
	"sync"
	"time"
)

func shorter(a, b time.Duration) time.Duration {
	if a < b {
		return a
	}
	return b
}

func longer(a, b time.Duration) time.Duration {
	if a > b {
		return a
	}
	return b
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func durationText(d time.Duration) string {
	return strconv.FormatInt(d.Milliseconds(), 10) + "ms"
}

// backoff returns a source of exponentially growing pauses with jitter.
func backoff(longest time.Duration) func() time.Duration {
	pause := 10 * time.Millisecond
	return func() time.Duration {
		pause = shorter(2*pause, longest)
		random := new(maphash.Hash).Sum64() // before Go 1.20, math/rand has a fixed seed
		return pause - time.Duration(random%uint64(pause/2))
	}
}

// sleep returns false if the context ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// stoppedBy returns a context that is also cancelled when stop is closed.
func stoppedBy(ctx context.Context, stop <-chan struct{}) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		select {
		case <-stop:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// whyStopped returns the context's error for a call that gives up at or just before its deadline.
func whyStopped(ctx context.Context, deadline time.Time) error {
	if own, ok := ctx.Deadline(); ok && ctx.Err() == nil && !own.After(deadline) {
		return context.DeadlineExceeded
	}
	return ctx.Err()
}

// detached has the values of a context, but never ends.
type detached struct{ context.Context }

func (detached) Deadline() (time.Time, bool) { return time.Time{}, false }
func (detached) Done() <-chan struct{}       { return nil }
func (detached) Err() error                  { return nil }

const timeoutSteps = 8

// ioTimeout calls expire after d, unless it is stopped. A pause of the process counts as at most an
// eighth of d, so that a response that has arrived meanwhile is still read.
func ioTimeout(d time.Duration, expire func()) (stop func()) {
	var mu sync.Mutex
	var timer *time.Timer
	remaining := timeoutSteps
	mu.Lock()
	defer mu.Unlock()
	timer = time.AfterFunc(d/timeoutSteps, func() {
		mu.Lock()
		defer mu.Unlock()
		if remaining--; remaining > 0 {
			timer.Reset(d / timeoutSteps)
		} else if remaining == 0 {
			expire()
		}
	})
	return func() {
		mu.Lock()
		defer mu.Unlock()
		remaining = 0
		timer.Stop()
	}
}
