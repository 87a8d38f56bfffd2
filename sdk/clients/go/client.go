// Package grey is a client for the Grey Distributed key-value store. It fails over between nodes,
// applies each retried write once, resumes watches, and renews leases and locks.
//
// A call retries until its context's deadline or, without one, for Config.Timeout. As with
// net.Dialer, the context bounds only the call: a Watch, Mirror, Lease or Lock that it returns
// lasts until that or the client is closed. The exceptions are WatchContext and WatchPrefixContext.
//
// Keys are strings of any bytes. All types except Scanner are safe for concurrent use.
package grey

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"time"
)

// Client is a client of one cluster. Share one per process.
type Client struct {
	timeout   time.Duration
	token     *tokenSource
	pools     []*pool
	preferred atomic.Pointer[pool]
	sessions  sessions
	slots     slots
	transport http.RoundTripper
	logger    Logger
	life      context.Context // ends with Close
	endLife   context.CancelFunc

	mu     sync.Mutex
	leases map[*Lease]struct{}
}

// New checks the configuration and reads its files. It does not connect.
func New(config Config) (*Client, error) {
	// The environment's files may be meant for another cluster.
	wantsTLS := config.TLS != nil || config.hasTLSFiles()
	config, err := config.withDefaults()
	if err != nil {
		return nil, err
	}
	c := &Client{
		timeout:   config.Timeout,
		slots:     newSlots(),
		transport: pooledTransport{},
		logger:    config.Logger,
		leases:    map[*Lease]struct{}{},
	}
	if c.pools, err = config.newPools(wantsTLS); err != nil {
		return nil, err
	}
	if c.token, err = newTokenSource(config.Token, config.TokenFile); err != nil {
		return nil, err
	}
	if config.WrapTransport != nil {
		if c.transport = config.WrapTransport(c.transport); c.transport == nil {
			return nil, invalid("WrapTransport must not return nil")
		}
	}
	c.preferred.Store(c.pools[0])
	c.life, c.endLife = context.WithCancel(context.Background())
	return c, nil
}

// Close ends the calls, watches and mirrors, revokes the leases and releases the locks.
// After an error, the client is closed all the same, and its leases expire.
func (c *Client) Close(ctx context.Context) error {
	c.mu.Lock()
	c.endLife()
	results := make(chan error, len(c.leases))
	for lease := range c.leases {
		go func(lease *Lease) { results <- lease.Close(ctx) }(lease)
	}
	c.mu.Unlock()
	var first error
	for i := 0; i < cap(results); i++ {
		if err := <-results; first == nil {
			first = err
		}
	}
	for _, pool := range c.pools {
		pool.disconnect()
	}
	return first
}

// adopt makes Close close the lease too. It returns false if it is too late.
func (c *Client) adopt(lease *Lease) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leases[lease] = struct{}{}
	return c.life.Err() == nil
}

func (c *Client) disown(lease *Lease) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.leases, lease)
}

func (c *Client) logf(format string, arguments ...any) {
	if c.logger != nil {
		c.logger.Printf("grey: "+format, arguments...)
	}
}

// deadline returns when a call that starts now stops retrying.
func (c *Client) deadline(ctx context.Context) time.Time {
	if deadline, ok := ctx.Deadline(); ok {
		return deadline
	}
	return time.Now().Add(c.timeout)
}
