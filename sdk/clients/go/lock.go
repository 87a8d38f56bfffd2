package grey

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sort"
	"strings"
	"sync/atomic"
	"time"
)

const (
	defaultLockTTL = 15 * time.Second
	// After this time, a failed contender leaves the queue in the background.
	cleanupWait = time.Second
	// After the wait has ended, a request can still get past one node that hangs.
	shortestCall = 2500 * time.Millisecond
)

// Lock is a lock that is held, or the leadership of an election.
type Lock struct {
	lease      *Lease
	ticket     Item
	isReleased atomic.Bool
}

// Key returns the holder's key in the lock's queue.
func (l *Lock) Key() string { return l.ticket.Key }

// FencingToken returns a number that rises with each holder.
func (l *Lock) FencingToken() uint64 { return l.ticket.Revision }

// Guard returns a condition that holds only while the lock is held.
func (l *Lock) Guard() Cond { return RevisionIs(l.ticket.Key, l.ticket.Revision) }

// Done is closed when the lock is released or lost. It is lost when its key is deleted, or a third
// of the TTL before its lease can expire.
func (l *Lock) Done() <-chan struct{} { return l.lease.Done() }

// Err returns nil while the lock is held, and then ErrLockLost with the reason.
func (l *Lock) Err() error { return l.lease.Err() }

// Release releases the lock. If the context ends first, that continues in the background.
// If it fails, the lock expires.
func (l *Lock) Release(ctx context.Context) error {
	if l.Err() == nil { // WithLock must still report an earlier loss
		l.isReleased.Store(true)
	}
	return l.lease.Close(ctx)
}

// Lock waits for a lock, which is not reentrant and shares its queue with greyctl lock. It takes
// WithTTL (15 s by default) and WithWait. If the wait or the context ends while another client
// holds the lock, the error is ErrLockBusy.
func (c *Client) Lock(ctx context.Context, name string, opts ...Option) (*Lock, error) {
	host, _ := os.Hostname() // it only describes the holder
	return c.Elect(ctx, name, []byte(fmt.Sprintf("%s:%d", host, os.Getpid())), opts...)
}

// WithLock runs work under a lock and releases it. If the lock is lost meanwhile, the context of
// work is cancelled, and the error is ErrLockLost, wrapping any error of work.
func (c *Client) WithLock(
	ctx context.Context, name string, work func(context.Context, *Lock) error, opts ...Option,
) error {
	held, err := c.Lock(ctx, name, opts...)
	if err != nil {
		return err
	}
	defer held.Release(ctx)
	working, cancel := stoppedBy(ctx, held.Done())
	defer cancel()
	err = work(working, held)
	if lost := held.Err(); lost != nil && !held.isReleased.Load() {
		return newError(ErrLockLost, "%s", details(lost).Message).because(err)
	}
	return err
}

// Elect waits to become the leader. An election is a Lock whose holder publishes a value.
func (c *Client) Elect(
	ctx context.Context, name string, value []byte, opts ...Option,
) (*Lock, error) {
	o, err := collect(opts, "WithTTL", "WithWait")
	if err != nil {
		return nil, err
	}
	me := contender{client: c, name: name, waiting: ctx}
	if me.prefix, err = lockPrefix(name); err != nil {
		return nil, err
	}
	if o.wait != nil {
		var cancel context.CancelFunc
		me.waiting, cancel = context.WithTimeout(ctx, *o.wait)
		defer cancel()
	}
	for {
		lease, err := c.grant(ctx, orDefault(o.ttl, defaultLockTTL), me.prefix, me.deadline(ctx))
		if err != nil {
			return nil, err
		}
		ticket, err := me.queue(ctx, lease, value)
		if err == nil {
			held := &Lock{lease: lease, ticket: ticket}
			go held.monitor()
			return held, nil
		}
		cleanup, cancel := context.WithTimeout(context.Background(), cleanupWait)
		_ = lease.Close(cleanup) // otherwise it expires
		cancel()
		if err != errPlaceLost {
			return nil, err
		}
	}
}

// Leader returns the key, value and fencing token (as the revision) of the current leader or lock
// holder, or ErrNotFound.
func (c *Client) Leader(ctx context.Context, name string) (Item, error) {
	prefix, err := lockPrefix(name)
	if err != nil {
		return Item{}, err
	}
	queue, err := c.readQueue(ctx, prefix, time.Time{})
	if err != nil {
		return Item{}, err
	}
	if len(queue) == 0 {
		return Item{}, newError(ErrNotFound, "%q has no leader", name)
	}
	return queue[0], nil
}

func lockPrefix(name string) (string, error) {
	if name == "" || strings.ContainsAny(name, "{}/") {
		return "", invalid("a lock's name must not be empty or contain braces or slashes: %q", name)
	}
	return "lock/{" + name + "}/", nil
}

// readQueue returns the keys of the contenders, holder first.
func (c *Client) readQueue(ctx context.Context, prefix string, deadline time.Time) ([]Item, error) {
	scanner := c.Scan(ctx, prefix)
	scanner.request.deadline = deadline
	queue, err := scanner.All()
	sort.SliceStable(queue, func(i, j int) bool { return queue[i].Revision < queue[j].Revision })
	return queue, err
}

func (l *Lock) monitor() {
	if err := l.lease.client.waitUntilChanged(l.lease.life, l.ticket); err != nil {
		l.lease.end("the key cannot be read: " + details(err).Message)
	} else {
		l.lease.end("the key has expired, or was deleted or overwritten")
	}
}

// waitUntilChanged also returns nil when the context ends. It polls while no watch can be opened,
// because a waiter that misses its turn blocks the whole queue.
func (c *Client) waitUntilChanged(ctx context.Context, ticket Item) error {
	s := c.newStream("key", ticket.Key)
	s.initial = true
	for nextPause := backoff(time.Second); ; {
		exists := false
		err := s.readConnection(ctx, time.Now().Add(firstAttempt), func(next line) bool {
			for _, event := range next.events {
				if event.Type != EventPut || event.Revision != ticket.Revision {
					return false
				}
				exists = true
			}
			return exists || !next.isSynced
		})
		if err == nil || !sleep(ctx, nextPause()) {
			return nil
		}
		item, err := c.Get(ctx, ticket.Key)
		if errors.Is(err, ErrNotFound) || err == nil && item.Revision != ticket.Revision {
			return nil
		}
		if err != nil && !errors.Is(err, ErrUnavailable) {
			return err
		}
	}
}

var errPlaceLost = errors.New("the contender's key or lease is gone")

// contender follows the lock protocol of docs/coordination.md.
type contender struct {
	client       *Client
	name, prefix string
	waiting      context.Context // ends with the call's context or WithWait
}

// deadline returns the deadline of a request that starts now.
func (c *contender) deadline(ctx context.Context) time.Time {
	if end, ok := c.waiting.Deadline(); ok {
		return earlier(c.client.deadline(ctx), later(end, time.Now().Add(shortestCall)))
	}
	return c.client.deadline(ctx)
}

// queue joins the queue, and returns the contender's key once it holds the lock.
func (c *contender) queue(ctx context.Context, lease *Lease, value []byte) (Item, error) {
	key := c.prefix + lease.id
	put := keyRequest("PUT", key, value, options{lease: lease.id, revision: new(uint64)})
	put.deadline = c.deadline(ctx)
	// The condition fails if the lease has ended, which the queue shows too.
	if _, err := c.client.call(ctx, put); err != nil && !errors.Is(err, ErrConditionFailed) {
		return Item{}, err
	}
	hasWaited := false
	for lease.Err() == nil {
		queue, err := c.client.readQueue(ctx, c.prefix, c.deadline(ctx))
		place := 0
		for place < len(queue) && queue[place].Key != key {
			place++
		}
		switch {
		case err != nil:
		case place == len(queue):
			return Item{}, errPlaceLost
		case place > 0:
			hasWaited, err = true, c.waitBehind(ctx, lease, queue[:place])
		case lease.makeStrict():
			return queue[0], nil
		default:
			err = lease.renew(ctx, c.deadline(ctx), nil)
		}
		// A waiter keeps its place through an outage.
		if hasWaited && errors.Is(err, ErrUnavailable) && c.waiting.Err() == nil {
			sleep(c.waiting, time.Second)
		} else if err != nil {
			return Item{}, err
		}
	}
	return Item{}, errPlaceLost
}

func (c *contender) waitBehind(ctx context.Context, lease *Lease, ahead []Item) error {
	waiting, cancel := stoppedBy(c.waiting, lease.Done())
	defer cancel()
	err := c.client.waitUntilChanged(waiting, ahead[len(ahead)-1])
	if c.waiting.Err() != nil {
		busy := newError(ErrLockBusy, "lock %q is held by %q", c.name, ahead[0].Value)
		return busy.because(ctx.Err())
	}
	return err
}
