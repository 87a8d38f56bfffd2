package grey

import "sync"

// outage is whether a stream or a lease is cut off from the cluster.
type outage struct {
	client  *Client
	subject string

	mu      sync.Mutex
	err     error
	changed chan struct{}
}

func (c *Client) newOutage(subject string) *outage {
	return &outage{client: c, subject: subject, changed: make(chan struct{})}
}

func (o *outage) state() (changed <-chan struct{}, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.changed, o.err
}

// set begins the outage, updates its reason, or ends it with nil.
func (o *outage) set(err error) {
	o.mu.Lock()
	hasChanged := (o.err == nil) != (err == nil)
	if o.err = err; hasChanged {
		close(o.changed)
		o.changed = make(chan struct{})
	}
	o.mu.Unlock()
	if hasChanged && err != nil {
		o.client.logf("%s is interrupted: %s", o.subject, details(err).Message)
	} else if hasChanged {
		o.client.logf("%s has recovered", o.subject)
	}
}

// Outage returns why the watch is disconnected or more than 6 s behind, or nil, and a channel that
// is closed when an outage next begins or ends. The watch resumes automatically. It does not notice
// an outage while events wait for Next.
func (w *Watch) Outage() (changed <-chan struct{}, err error) { return w.outage.state() }

// Outage is like Watch.Outage.
func (m *Mirror) Outage() (changed <-chan struct{}, err error) { return m.connection.state() }

// Outage returns why the last renewal failed, or nil, and a channel that is closed when an outage
// next begins or ends. If the lease ends first, Done is closed instead.
func (l *Lease) Outage() (changed <-chan struct{}, err error) { return l.outage.state() }

// Outage is like Lease.Outage. The lock is held until Done is closed.
func (l *Lock) Outage() (changed <-chan struct{}, err error) { return l.lease.Outage() }
