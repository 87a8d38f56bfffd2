package grey

import (
	"context"
	"sync"
	"time"
)

// Mirror is a local copy of the keys under a prefix. During an outage it keeps the last state, and
// Err says why. Once it can no longer follow the cluster, for example after Close, reads fail.
type Mirror struct {
	life       context.Context
	stop       context.CancelFunc
	connection *outage
	maxAge     time.Duration
	onChange   func(Event)
	isLoaded   bool // used only by the stream's goroutine

	mu              sync.RWMutex
	values          map[string]string
	asOf            time.Time
	outage, failure error
}

// Mirror loads the keys under a prefix, and keeps the copy current until it is closed.
// It takes OnChange and WithMaxAge.
func (c *Client) Mirror(ctx context.Context, prefix string, opts ...Option) (*Mirror, error) {
	o, err := collect(opts, "OnChange", "WithMaxAge")
	if err != nil {
		return nil, err
	}
	m := &Mirror{maxAge: o.maxAge, onChange: o.onChange, values: map[string]string{}}
	m.life, m.stop = context.WithCancel(c.life)
	s := c.newStream("prefix", prefix)
	s.initial, s.isMirror, m.connection = true, true, s.outage
	if err := s.start(ctx, m.life, m); err != nil {
		m.Close()
		return nil, err
	}
	return m, nil
}

// Get returns a copy of the value of a key, which includes the prefix, or ErrNotFound.
func (m *Mirror) Get(key string) ([]byte, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if err := m.checkRead(); err != nil {
		return nil, err
	}
	if value, ok := m.values[key]; ok {
		return []byte(value), nil
	}
	return nil, ErrNotFound
}

// Snapshot returns a copy of all keys and values.
func (m *Mirror) Snapshot() (map[string][]byte, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if err := m.checkRead(); err != nil {
		return nil, err
	}
	values := make(map[string][]byte, len(m.values))
	for key, value := range m.values {
		values[key] = []byte(value)
	}
	return values, nil
}

// Age bounds the lag: the copy has every change that was made longer ago.
// It is up to 5 s on a healthy cluster.
func (m *Mirror) Age() time.Duration {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.age()
}

// Err returns nil while the mirror is current. Otherwise it says why the mirror is stale: it is
// disconnected, catching up, closed or more than 6 s behind.
func (m *Mirror) Err() error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if err := m.endReason(); err != nil {
		return err
	}
	if m.outage == nil && m.age() > tolerance {
		return newError(ErrUnavailable, "the node, a shard or this process has fallen behind")
	}
	return m.outage
}

// Close stops the mirror. It does not wait for a running OnChange function.
func (m *Mirror) Close() { m.stop() }

// age also asks the wall clock, because the monotonic one stops while the machine is suspended.
func (m *Mirror) age() time.Duration {
	return longer(time.Since(m.asOf), time.Since(m.asOf.Round(0)))
}

func (m *Mirror) endReason() error {
	if m.life.Err() != nil {
		return closed("mirror")
	}
	return m.failure
}

func (m *Mirror) checkRead() error {
	if err := m.endReason(); err != nil || m.maxAge == 0 || m.age() <= m.maxAge {
		return err
	}
	age := m.age().Round(time.Millisecond)
	e := newError(ErrUnavailable, "the mirror may be %v behind, which exceeds WithMaxAge", age)
	e.Code = "stale"
	return e.because(m.outage)
}

func (m *Mirror) receive(next line) {
	m.apply(next)
	for _, event := range next.events {
		if m.isLoaded && m.onChange != nil && m.life.Err() == nil {
			m.onChange(event)
		}
	}
	m.isLoaded = m.isLoaded || next.isSynced
}

func (m *Mirror) apply(next line) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, event := range next.events {
		if event.Type == EventPut {
			m.values[event.Key] = string(event.Value)
		} else {
			delete(m.values, event.Key)
		}
	}
	if !next.asOf.IsZero() {
		m.asOf, m.outage = later(m.asOf, next.asOf), nil
	} else if m.outage != nil {
		m.outage = newError(ErrUnavailable, "the mirror has reconnected and is catching up")
	}
}

func (m *Mirror) interrupted(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.outage = err
}

func (m *Mirror) fail(err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failure = err
}
