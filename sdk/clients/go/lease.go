package grey

import (
	"context"
	"errors"
	"sync"
	"time"
)

// Lease deletes its keys when it is closed, or one TTL after this process stops renewing it.
type Lease struct {
	client     *Client
	id         string
	ttl        time.Duration
	lockPrefix string // only for the lease of a lock
	outage     *outage
	life       context.Context
	stop       context.CancelFunc
	revoking   sync.Once
	revoked    chan struct{}
	revokeErr  error // set before revoked is closed

	mu        sync.Mutex
	renewedAt time.Time // when the last successful request was sent
	isStrict  bool
	err       error
}

// Lease grants a lease with a TTL from 1 s to 24 h, and renews it until it is closed.
func (c *Client) Lease(ctx context.Context, ttl time.Duration) (*Lease, error) {
	if ttl < time.Millisecond {
		return nil, invalid("a lease needs a TTL of at least 1s, not %v", ttl)
	}
	return c.grant(ctx, ttl, "", time.Time{})
}

func (c *Client) grant(
	ctx context.Context, ttl time.Duration, lockPrefix string, deadline time.Time,
) (*Lease, error) {
	query := options{ttl: ttl}.query()
	if lockPrefix != "" {
		query["key"] = lockPrefix
	}
	// A session would tie the grant to one shard. A duplicate has no keys and expires.
	r := request{method: "POST", path: "/v1/leases", query: query, deadline: deadline}
	var granted struct{ Lease string }
	result, err := c.callJSON(ctx, r, &granted)
	if err != nil {
		return nil, err
	}
	l := &Lease{
		client: c, id: granted.Lease, ttl: ttl, lockPrefix: lockPrefix,
		revoked: make(chan struct{}), renewedAt: result.sentAt,
		outage: c.newOutage("lease " + granted.Lease),
	}
	l.life, l.stop = context.WithCancel(context.Background())
	if !c.adopt(l) {
		_ = l.Close(ctx) // otherwise it expires
		return nil, closed("client")
	}
	go l.keepAlive()
	return l, nil
}

// ID returns the argument for WithLease.
func (l *Lease) ID() string { return l.id }

// Done is closed once the lease is known to have ended. Renewals continue during an outage.
func (l *Lease) Done() <-chan struct{} { return l.life.Done() }

// Err returns nil until Done is closed, and then ErrLeaseLost with the reason.
func (l *Lease) Err() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.check()
}

// Close revokes the lease. If the context ends first, that continues in the background.
// If it fails, the lease expires.
func (l *Lease) Close(ctx context.Context) error {
	l.end("it was released")
	l.revoking.Do(func() { go l.revoke() })
	select {
	case <-l.revoked:
		return l.revokeErr
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (l *Lease) revoke() {
	defer close(l.revoked)
	defer l.client.disown(l)
	remaining := longer(time.Until(l.lastRenewal().Add(l.ttl)), firstAttempt)
	deadline := time.Now().Add(shorter(l.client.timeout, remaining))
	remove := func(path string) error {
		r := request{method: "DELETE", path: path, isUrgent: true, deadline: deadline}
		_, err := l.client.call(context.Background(), r)
		return err
	}
	if l.lockPrefix != "" {
		// Deleting a lock's key first is faster, and also removes a key that was overwritten.
		_ = remove("/v1/kv/" + escape(l.lockPrefix+l.id))
	}
	if err := remove(l.path()); !errors.Is(err, ErrNotFound) {
		l.revokeErr = err
	}
}

func (l *Lease) path() string { return "/v1/leases/" + escape(l.id) }

func (l *Lease) lastRenewal() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.renewedAt
}

// check reads the clock, so it is right even just after a pause. It needs mu.
func (l *Lease) check() error {
	if l.isStrict && time.Since(l.renewedAt) >= l.ttl*2/3 {
		l.endLocked("no keep-alive succeeded for two thirds of the TTL")
	}
	return l.err
}

func (l *Lease) end(reason string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.endLocked(reason)
}

func (l *Lease) endLocked(reason string) {
	switch {
	case l.err != nil:
	case l.lockPrefix == "":
		l.err = newError(ErrLeaseLost, "lease %s has ended: %s", l.id, reason)
	default:
		l.err = newError(ErrLockLost, "%s no longer holds the lock: %s", l.lockPrefix+l.id, reason)
	}
	l.stop()
}

// makeStrict makes the lease end before the cluster can expire it, unless a renewal is overdue.
func (l *Lease) makeStrict() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isStrict = l.err == nil && time.Since(l.renewedAt) < l.ttl/2; l.isStrict {
		go func() {
			for l.Err() == nil {
				sleep(l.life, time.Until(l.lastRenewal().Add(l.ttl*2/3)))
			}
		}()
	}
	return l.isStrict
}

func (l *Lease) renew(ctx context.Context, deadline time.Time, it *itinerary) error {
	r := request{method: "POST", path: l.path(), isUrgent: true, deadline: deadline, itinerary: it}
	// Short attempts get past a node that hangs while there is still time.
	r.attempt = shorter(longer(l.ttl/8, shortestAttempt), firstAttempt)
	result, err := l.client.call(ctx, r)
	if errors.Is(err, ErrNotFound) && l.lockPrefix == "" {
		l.client.disown(l) // nothing is left to revoke, and the application may never close it
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if errors.Is(err, ErrNotFound) {
		l.endLocked("the lease has expired or was revoked")
		return nil
	}
	if err == nil && l.check() == nil {
		l.renewedAt = later(l.renewedAt, result.sentAt)
	}
	return err
}

func (l *Lease) keepAlive() {
	lostAfter := l.ttl
	if l.lockPrefix != "" {
		lostAfter = l.ttl * 2 / 3
	}
	var triedAt, retryAt time.Time
	it := &itinerary{client: l.client, onFailure: l.outage.set}
	for l.Err() == nil {
		// One attempt is made just before the lock or lease would be lost, despite Retry-After.
		renewedAt := l.lastRenewal()
		lastChance := renewedAt.Add(lostAfter - l.ttl/12)
		if triedAt.Before(lastChance) {
			retryAt = earlier(retryAt, lastChance)
		}
		if dueIn := time.Until(later(renewedAt.Add(l.ttl/3), retryAt)); dueIn > 0 {
			sleep(l.life, shorter(dueIn, l.ttl/3))
			continue
		}
		deadline := lastChance
		if triedAt = time.Now(); !triedAt.Before(lastChance) {
			deadline = triedAt.Add(l.ttl)
		}
		err := l.renew(l.life, deadline, it)
		if l.Err() == nil {
			l.outage.set(err)
		}
		if err != nil {
			if time.Since(renewedAt) > l.ttl && !errors.Is(err, ErrUnavailable) {
				l.end("its renewal is refused: " + details(err).Message)
			}
			retryAt = time.Now().Add(longer(details(err).RetryAfter, shorter(l.ttl/8, time.Second)))
		}
	}
}
