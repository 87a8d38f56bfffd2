package grey

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"sort"
	"sync"
	"time"
)

const lookupInterval = 30 * time.Second

// route is where an attempt went. The address is empty until one has been chosen.
type route struct {
	pool    *pool
	address string
	isFresh bool // on a connection of its own
	sentAt  time.Time
}

// pool has the addresses and connections of one endpoint, which may lead to several nodes.
type pool struct {
	endpoint   endpoint
	currentTLS func() *tls.Config // nil without TLS
	health     health
	lookupHost func(context.Context, string) ([]string, error)

	mu        sync.Mutex
	transport *http.Transport
	tls       *tls.Config // from which the transport was made
	known     []string
	failedAt  map[string]time.Time // has every known address
	lookup    chan struct{}        // closed when the lookup in progress ends
	lookupErr error
	lookupDue time.Time
}

// connections returns the shared transport, or one that opens a connection for one request.
func (p *pool) connections(isFresh bool) *http.Transport {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.currentTLS != nil {
		if config := p.currentTLS(); config != p.tls {
			p.tls = config
			p.retireConnections()
		}
	}
	if isFresh {
		return p.newTransport(false)
	}
	if p.transport == nil {
		p.transport = p.newTransport(true)
	}
	return p.transport
}

func (p *pool) newTransport(keepsAlive bool) *http.Transport {
	config := p.tls.Clone()
	if config != nil {
		config.ServerName = orDefault(config.ServerName, p.endpoint.host)
		config.NextProtos = nil // this transport speaks only HTTP/1.1
	}
	return &http.Transport{
		DialContext:         dial,
		TLSClientConfig:     config,
		TLSHandshakeTimeout: longestAttempt,
		MaxIdleConnsPerHost: maxConcurrentCalls,
		IdleConnTimeout:     90 * time.Second,
		DisableCompression:  true,
		DisableKeepAlives:   !keepsAlive,
	}
}

// avoid tries the address last from now on.
func (p *pool) avoid(address string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, ok := p.failedAt[address]; ok {
		p.failedAt[address] = time.Now()
	}
	p.lookupDue = time.Time{}
}

func (p *pool) disconnect() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.retireConnections()
}

// retireConnections closes the idle ones, and the others when their requests end. It needs mu.
func (p *pool) retireConnections() {
	if p.transport != nil {
		p.transport.CloseIdleConnections()
		p.transport = nil
	}
}

func (p *pool) addressCount() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return orDefault(len(p.known), 1)
}

// addresses puts the one that failed last at the end. While lookups fail, it uses the known ones.
func (p *pool) addresses(ctx context.Context, timeout time.Duration) ([]string, error) {
	if net.ParseIP(p.endpoint.host) != nil {
		return []string{p.endpoint.host}, nil
	}
	if done, hasFallback := p.lookUpIfDue(); done != nil {
		if hasFallback {
			timeout /= 4
		}
		waiting, cancel := stoppedBy(ctx, done)
		sleep(waiting, timeout)
		cancel()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.known) == 0 {
		if p.lookupErr != nil {
			return nil, p.lookupErr
		}
		return nil, errors.New("the name lookup gave no address in time")
	}
	list := append([]string(nil), p.known...)
	sort.SliceStable(list, func(i, j int) bool {
		return p.failedAt[list[i]].Before(p.failedAt[list[j]])
	})
	return list, nil
}

func (p *pool) lookUpIfDue() (done <-chan struct{}, hasFallback bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.known) > 0 && time.Now().Before(p.lookupDue) {
		return nil, true
	}
	p.lookupDue = time.Now().Add(lookupInterval)
	if p.lookup == nil {
		p.lookup = make(chan struct{})
		go p.resolve() // it outlasts the attempt, so that a slow name server still gets through
	}
	return p.lookup, len(p.known) > 0
}

func (p *pool) resolve() {
	ctx, cancel := context.WithTimeout(context.Background(), longestAttempt)
	defer cancel()
	found, err := p.lookupHost(ctx, p.endpoint.host)
	p.mu.Lock()
	defer p.mu.Unlock()
	if err == nil && len(found) > 0 {
		failedAt := map[string]time.Time{}
		for _, address := range found {
			failedAt[address] = p.failedAt[address]
		}
		p.known, p.failedAt = found, failedAt
	}
	close(p.lookup)
	p.lookup, p.lookupErr = nil, err
}
