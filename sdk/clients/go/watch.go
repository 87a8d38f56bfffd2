package grey

import (
	"context"
	"sync"
)

// EventType says what happened to a key.
type EventType string

// The types of events.
const (
	EventPut     EventType = "put"
	EventDelete  EventType = "delete"
	EventExpired EventType = "expired" // its TTL has passed, or its lease has ended
)

// Event is a change to a key.
type Event struct {
	Type     EventType
	Key      string
	Value    []byte // of a put
	Revision uint64 // 0 for a deletion that a new listing revealed
}

// Watch reports changes, and resumes after a failure without missing or repeating one.
type Watch struct {
	life   context.Context
	stop   context.CancelFunc
	outage *outage
	bound  context.Context // ends the watch too; nil unless it comes from WatchContext

	mu       sync.Mutex
	changed  chan struct{} // closed and replaced when a waiter should look again
	pending  line
	position string
	err      error
}

// Watch reports every change to a key after it returns. It takes WithInitial or Since.
// The context bounds only this call; close the watch when it is no longer needed.
func (c *Client) Watch(ctx context.Context, key string, opts ...Option) (*Watch, error) {
	if key == "" {
		return nil, invalid("a key must not be empty")
	}
	return c.watch(ctx, c.newStream("key", key), opts)
}

// WatchPrefix is like Watch, for all keys under a prefix.
func (c *Client) WatchPrefix(ctx context.Context, prefix string, opts ...Option) (*Watch, error) {
	return c.watch(ctx, c.newStream("prefix", prefix), opts)
}

// WatchContext is like Watch, but the watch is also closed when the context ends. The error of Next
// then matches both ErrClosed and the context's error.
func (c *Client) WatchContext(ctx context.Context, key string, opts ...Option) (*Watch, error) {
	w, err := c.Watch(ctx, key, opts...)
	if err == nil {
		w.closeWith(ctx)
	}
	return w, err
}

// WatchPrefixContext is like WatchContext, for all keys under a prefix.
func (c *Client) WatchPrefixContext(
	ctx context.Context, prefix string, opts ...Option,
) (*Watch, error) {
	w, err := c.WatchPrefix(ctx, prefix, opts...)
	if err == nil {
		w.closeWith(ctx)
	}
	return w, err
}

func (w *Watch) closeWith(ctx context.Context) {
	w.bound = ctx
	go func() {
		select {
		case <-ctx.Done():
			w.Close()
		case <-w.life.Done():
		}
	}()
}

func (c *Client) watch(ctx context.Context, s *stream, opts []Option) (*Watch, error) {
	o, err := collect(opts, "WithInitial", "Since")
	if err != nil {
		return nil, err
	}
	if o.initial && o.since != "" {
		return nil, invalid("pass either Since or WithInitial")
	}
	s.initial, s.position = o.initial, o.since
	w := &Watch{changed: make(chan struct{}), position: o.since, outage: s.outage}
	w.life, w.stop = context.WithCancel(c.life)
	if err := s.start(ctx, w.life, w); err != nil {
		w.Close()
		return nil, err
	}
	return w, nil
}

// Next waits for an event; each goes to one caller. If the context ends, it returns the context's
// error, and the watch can continue. Other errors, such as ErrCompacted and ErrClosed, are final.
func (w *Watch) Next(ctx context.Context) (Event, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for {
		switch {
		case w.bound != nil && w.bound.Err() != nil:
			return Event{}, closed("watch").because(w.bound.Err())
		case w.life.Err() != nil:
			return Event{}, closed("watch")
		case ctx.Err() != nil:
			return Event{}, ctx.Err()
		case len(w.pending.events) > 0:
			event := w.pending.events[0]
			w.pending.events = w.pending.events[1:]
			w.advance()
			return event, nil
		case w.err != nil:
			return Event{}, w.err
		}
		w.wait(ctx)
	}
}

// Position returns the argument for Since that continues after the events returned so far. It is
// empty during the initial listing. Events that arrived together are all repeated unless the last
// of them has been returned.
func (w *Watch) Position() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.position
}

// Close ends the watch, and any call of Next.
func (w *Watch) Close() { w.stop() }

func (w *Watch) receive(next line) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.pending.events) > 0 && w.life.Err() == nil {
		w.wait(w.life)
	}
	if w.life.Err() == nil {
		w.pending = next
		w.advance()
	}
}

func (w *Watch) interrupted(error) {}

func (w *Watch) fail(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.err = err
	w.advance()
}

// advance updates the position and wakes the waiters. It needs mu.
func (w *Watch) advance() {
	if len(w.pending.events) == 0 {
		w.position = orDefault(w.pending.position, w.position)
	}
	close(w.changed)
	w.changed = make(chan struct{})
}

// wait is like sync.Cond.Wait, but also ends with the context or the watch.
func (w *Watch) wait(ctx context.Context) {
	changed := w.changed
	w.mu.Unlock()
	defer w.mu.Lock()
	select {
	case <-changed:
	case <-ctx.Done():
	case <-w.life.Done():
	}
}
