package grey

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"os"
	"regexp"
	"sort"
	"strconv"
	"sync/atomic"
	"time"
)

// Go 1.19 has no error type for a TLS alert.
var tlsRejection = regexp.MustCompile(`x509: |tls: .*(certificate|look like a TLS handshake)`)

// attempt is one try of a request on one endpoint.
type attempt struct {
	client   *Client
	route    route
	request  request
	query    string // encoded, because the caller may change the request's map once it has left
	token    string
	timeout  time.Duration // the silence that the call tolerates
	patience time.Duration // the silence that counts against the endpoint; at least timeout
}

// send returns a 2xx response from the first address that accepts a connection. The addresses that
// have failed for this call come last.
func (a *attempt) send(ctx context.Context, failed map[string]int) (*response, *Error) {
	addresses, err := a.route.pool.addresses(ctx, a.timeout)
	if err != nil {
		return nil, (&exchange{attempt: *a}).failure(err)
	}
	sort.SliceStable(addresses, func(i, j int) bool {
		return failed[addresses[i]] < failed[addresses[j]]
	})
	for i := 0; ; i++ {
		began, limit, isLast := time.Now(), a.patience, i == len(addresses)-1
		if !isLast {
			limit = a.timeout / 2
		}
		a.route.address = addresses[i]
		result, failure := (&exchange{attempt: *a, dialTimeout: limit}).await(ctx)
		var network *net.OpError
		isUnreachable := failure != nil && errors.As(failure, &network) && network.Op == "dial"
		if isLast || !isUnreachable || ctx.Err() != nil {
			return result, failure
		}
		a.route.pool.avoid(a.route.address)
		spent := shorter(time.Since(began), limit)
		a.timeout, a.patience = a.timeout-spent, a.patience-spent
	}
}

// probe asks in the background whether a node responds, and leaves a connection in the pool.
func (c *Client) probe(r route) {
	if c.life.Err() != nil || !c.slots.background.tryAcquire() {
		return
	}
	r.sentAt, r.isFresh = time.Now(), false
	x := &exchange{dialTimeout: firstAttempt, attempt: attempt{
		client: c, route: r, request: request{method: "GET", path: "/healthz"},
		timeout: firstAttempt, patience: firstAttempt,
	}}
	x.start(context.Background())
	go x.linger()
}

// exchange is one HTTP request. It runs in a goroutine, so that it can outlive its call.
type exchange struct {
	attempt
	dialTimeout time.Duration

	cancel      context.CancelFunc
	cancelled   <-chan struct{}
	isConnected atomic.Bool
	isInPool    atomic.Bool // the transport wrapper has passed the request on
	hasHeader   atomic.Bool
	hasStalled  atomic.Bool
	done        chan struct{}
	result      *response // these two are set before done is closed
	err         *Error
}

type exchangeKey struct{}

// start takes only the values of the context.
func (x *exchange) start(ctx context.Context) {
	trace := httptrace.ClientTrace{
		GotConn: func(httptrace.GotConnInfo) { x.isConnected.Store(true) },
	}
	ctx = context.WithValue(httptrace.WithClientTrace(detached{ctx}, &trace), exchangeKey{}, x)
	ctx, x.cancel = context.WithCancel(ctx)
	x.cancelled, x.done = ctx.Done(), make(chan struct{})
	go func() {
		defer close(x.done)
		x.result, x.err = x.run(ctx)
	}()
}

func (x *exchange) isLarge() bool { return len(x.request.body) > largeBody }

// await runs the exchange for as long as the call has time.
func (x *exchange) await(ctx context.Context) (*response, *Error) {
	x.start(ctx)
	isImpatient, timedOut := x.timeout < x.patience, make(chan struct{})
	if isImpatient && !x.isLarge() {
		defer ioTimeout(x.timeout, func() {
			if !x.hasHeader.Load() {
				close(timedOut)
			}
		})()
	}
	select {
	case <-x.done:
		isOutOfTime := isImpatient || time.Now().After(x.request.deadline)
		if x.err == nil && x.request.isStream {
			go x.endStreamWith(ctx)
		}
		if x.err == nil || !x.hasStalled.Load() || !isOutOfTime {
			return x.result, x.err
		}
	case <-ctx.Done():
	case <-timedOut:
	}
	return x.abandon()
}

func (x *exchange) endStreamWith(ctx context.Context) {
	select {
	case <-ctx.Done():
		x.cancel()
	case <-x.cancelled:
	}
}

// abandon lets a small request finish in the background. That saves its connection, which a short
// deadline may leave no time to replace, and shows whether the node responds.
func (x *exchange) abandon() (*response, *Error) {
	// A write that is reported as not applied must never be sent.
	mayLinger := (x.request.effect == harmless || x.isConnected.Load()) &&
		!x.request.isStream && !x.isLarge() && !x.hasHeader.Load()
	if mayLinger && x.client.slots.background.tryAcquire() {
		go x.linger()
	} else {
		x.cancel()
		if <-x.done; x.err != nil && x.err.Status != 0 || x.err == nil && !x.request.isStream {
			return x.result, x.err
		}
		if x.err == nil {
			x.result.stream.Close()
		}
		x.client.probe(x.route)
	}
	x.client.abandoned(x.route, len(x.request.body))
	e := x.failure(os.ErrDeadlineExceeded)
	e.Message = x.route.pool.endpoint.String() + " had not responded yet"
	e.wasAbandoned = true
	return nil, e
}

// linger waits for an exchange without a caller, which holds a background slot.
func (x *exchange) linger() {
	defer x.client.slots.background.release()
	defer x.cancel()
	defer ioTimeout(x.patience, x.cancel)() // also bounds a long download
	select {
	case <-x.done:
		if x.err != nil && x.err.Status == 0 {
			x.client.silent(x.route)
		}
	case <-x.client.life.Done():
	}
}

// watchForSilence cancels an exchange that gets no response, until it is stopped.
func (x *exchange) watchForSilence(ctx context.Context, body *upload) (stop func()) {
	if !x.isLarge() {
		return ioTimeout(x.patience, x.cancel)
	}
	ctx, stop = context.WithCancel(ctx)
	go func() {
		if x.awaitStall(ctx, x.route, body) {
			x.hasStalled.Store(true)
			x.cancel()
		}
	}()
	return stop
}

func (x *exchange) run(ctx context.Context) (*response, *Error) {
	result, sent := &response{route: x.route, sentAt: time.Now()}, &upload{body: x.request.body}
	stop := x.watchForSilence(ctx, sent)
	incoming, err := x.roundTrip(ctx, sent)
	stop()
	if err != nil {
		x.cancel()
		return nil, x.failure(err)
	}
	x.hasHeader.Store(true)
	took := time.Since(result.sentAt)
	if x.isLarge() || incoming.StatusCode > 412 {
		took = 0
	}
	x.route.pool.health.responded(took)
	result.header = incoming.Header
	if x.request.isStream && incoming.StatusCode < 300 {
		result.stream = timedBody{incoming.Body, tolerance, x.cancel}
		return result, nil
	}
	body := timedBody{incoming.Body, x.timeout, x.cancel}
	defer body.Close()
	if result.body, err = io.ReadAll(body); err != nil {
		return nil, x.failure(err)
	}
	if incoming.StatusCode >= 300 {
		return nil, result.refusal(incoming.StatusCode)
	}
	return result, nil
}

func (x *exchange) roundTrip(ctx context.Context, body *upload) (*http.Response, error) {
	r, endpoint := x.request, x.route.pool.endpoint
	// The node gives up first, so that its reason arrives.
	target := r.path + "?" + x.query + "timeout=" +
		durationText(longer(x.timeout*4/5, time.Millisecond))
	outgoing, err := http.NewRequestWithContext(ctx, r.method, target, bytes.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	if x.isLarge() {
		outgoing = body.attach(outgoing)
	}
	outgoing.URL.Scheme = endpoint.scheme
	outgoing.URL.Host = net.JoinHostPort(x.route.address, endpoint.port)
	outgoing.Host = endpoint.String()
	for name, value := range r.header {
		outgoing.Header.Set(name, value)
	}
	if r.effect == sessionWrite {
		outgoing.Header.Set("Grey-Client-Id", r.clientID)
		outgoing.Header.Set("Grey-Serial", strconv.FormatUint(r.serial, 10))
	}
	if x.token != "" {
		outgoing.Header.Set("Authorization", "Bearer "+x.token)
	}
	incoming, err := x.client.transport.RoundTrip(outgoing)
	if !x.isInPool.Load() {
		x.isConnected.Store(true) // the wrapper may have sent it another way
	}
	return incoming, err
}

func (x *exchange) failure(err error) *Error {
	if errors.Is(err, context.Canceled) {
		err = os.ErrDeadlineExceeded // by ioTimeout; retry reports the end of the caller's context
	}
	e := newError(nil, "%v: %v", x.route.pool.endpoint, err).because(err)
	if tlsRejection.MatchString(err.Error()) {
		e.Code = "tls"
	} else {
		e.mayHaveApplied = x.isConnected.Load()
	}
	return e
}

// pooledTransport sends a request on a connection of its exchange's endpoint.
type pooledTransport struct{}

func (pooledTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	x, ok := r.Context().Value(exchangeKey{}).(*exchange)
	if !ok {
		return nil, errors.New("the transport from WrapTransport must keep the request's context")
	}
	x.isInPool.Store(true)
	return x.route.pool.connections(x.route.isFresh).RoundTrip(r)
}

func dial(ctx context.Context, network, address string) (net.Conn, error) {
	x := ctx.Value(exchangeKey{}).(*exchange)
	return (&net.Dialer{Timeout: x.dialTimeout}).DialContext(ctx, network, address)
}
