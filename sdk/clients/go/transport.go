package grey

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// Go 1.19 has no error type for a TLS alert.
var tlsRejection = regexp.MustCompile(`x509: |tls: .*(certificate|look like a TLS handshake)`)

// effect decides how a request that may have been applied is retried.
type effect int

const (
	harmless        effect = iota
	sessionWrite           // with the same serial
	repeatableWrite        // as it is
	singleWrite            // not at all
)

type request struct {
	method, path  string
	query, header map[string]string
	body          []byte
	effect        effect
	isStream      bool
	isUrgent      bool          // it never queues, and is sent even while the client closes
	deadline      time.Time     // replaces the client's timeout
	attempt       time.Duration // replaces firstAttempt
	clientID      string
	serial        uint64
}

func jsonRequest(path string, document any) (request, error) {
	body, err := json.Marshal(document)
	header := map[string]string{"Content-Type": "application/json"}
	return request{method: "POST", path: path, header: header, body: body}, err
}

type response struct {
	route  route
	sentAt time.Time
	header http.Header
	body   []byte
	stream io.ReadCloser // instead of the body
}

func (r *response) malformed(fault string) error {
	return newError(nil, "the response of %v %s; is it a Grey node?", r.route.pool.endpoint, fault)
}

func (r *response) decode(document any) error {
	if json.Unmarshal(r.body, document) != nil {
		return r.malformed("is not the expected JSON")
	}
	return nil
}

func (r *response) revision() (uint64, error) {
	revision, err := strconv.ParseUint(strings.Trim(r.header.Get("ETag"), `W/"`), 10, 64)
	if err != nil {
		return 0, r.malformed("has no revision")
	}
	return revision, nil
}

func (r *response) age(isStale bool) time.Duration {
	if !isStale {
		return 0
	}
	if age, err := time.ParseDuration(r.header.Get("Grey-Age-Ms") + "ms"); err == nil {
		return age
	}
	return AgeUnknown
}

func (r *response) refusal(status int) *Error {
	var document struct {
		Error   *wireError
		Deleted int
	}
	e := newError(nil, "%v responded with status %d", r.route.pool.endpoint, status)
	if r.decode(&document) == nil && document.Error != nil && document.Error.Code != "" {
		e = document.Error.decode()
	}
	e.Status = status
	e.RetryAfter, _ = time.ParseDuration(r.header.Get("Retry-After") + "s")
	// A proxy can fail after it has forwarded the request.
	e.mayHaveApplied = e.Code == "" && status >= 500 ||
		e.Code == "unknown_outcome" || e.Code == "internal" || document.Deleted > 0
	return e
}

// timedBody fails when a read waits for too long. The time between reads does not count.
type timedBody struct {
	body    io.ReadCloser
	silence time.Duration
	cancel  context.CancelFunc
}

func (b timedBody) Read(buffer []byte) (int, error) {
	defer ioTimeout(b.silence, b.cancel)()
	return b.body.Read(buffer)
}

func (b timedBody) Close() error {
	defer b.cancel()
	return b.body.Close()
}

// escape encodes a space as %20, because the server takes a plus sign literally.
func escape(text string) string {
	return strings.ReplaceAll(url.QueryEscape(text), "+", "%20")
}

// attempt is one try of a request on one endpoint.
type attempt struct {
	route       route
	request     *request
	token       string
	timeout     time.Duration
	isConnected atomic.Bool
}

// send returns a 2xx response from the first address that accepts a connection.
func (a *attempt) send(ctx context.Context) (*response, *Error) {
	addresses, err := a.route.pool.addresses(ctx, a.timeout)
	if err != nil {
		return nil, a.failure(err)
	}
	for i := 0; ; i++ {
		began, limit, isLast := time.Now(), a.timeout, i == len(addresses)-1
		if !isLast {
			limit /= 2
		}
		a.route.address = addresses[i]
		result, failure := a.exchange(context.WithValue(ctx, dialTimeoutKey{}, limit))
		var network *net.OpError
		isUnreachable := failure != nil && errors.As(failure, &network) && network.Op == "dial"
		if isLast || !isUnreachable || ctx.Err() != nil {
			return result, failure
		}
		a.route.pool.avoid(a.route.address)
		a.timeout -= shorter(time.Since(began), limit)
	}
}

func (a *attempt) exchange(ctx context.Context) (*response, *Error) {
	trace := httptrace.ClientTrace{
		GotConn: func(httptrace.GotConnInfo) { a.isConnected.Store(true) },
	}
	ctx, cancel := context.WithCancel(httptrace.WithClientTrace(ctx, &trace))
	result := &response{route: a.route, sentAt: time.Now()}
	stop := ioTimeout(a.timeout, cancel)
	incoming, err := a.roundTrip(ctx)
	stop()
	if err != nil {
		cancel()
		return nil, a.failure(err)
	}
	result.header = incoming.Header
	if a.request.isStream && incoming.StatusCode < 300 {
		result.stream = timedBody{incoming.Body, tolerance, cancel}
		return result, nil
	}
	body := timedBody{incoming.Body, a.timeout, cancel}
	defer body.Close()
	if result.body, err = io.ReadAll(body); err != nil {
		return nil, a.failure(err)
	}
	if incoming.StatusCode >= 300 {
		return nil, result.refusal(incoming.StatusCode)
	}
	return result, nil
}

func (a *attempt) roundTrip(ctx context.Context) (*http.Response, error) {
	r, endpoint := a.request, a.route.pool.endpoint
	target := r.path + "?"
	for name, value := range r.query {
		target += name + "=" + escape(value) + "&"
	}
	// The node gives up first, so that its reason arrives.
	target += "timeout=" + durationText(longer(a.timeout*4/5, time.Millisecond))
	outgoing, err := http.NewRequestWithContext(ctx, r.method, target, bytes.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	outgoing.URL.Scheme = endpoint.scheme
	outgoing.URL.Host = net.JoinHostPort(a.route.address, endpoint.port)
	outgoing.Host = endpoint.String()
	for name, value := range r.header {
		outgoing.Header.Set(name, value)
	}
	if r.effect == sessionWrite {
		outgoing.Header.Set("Grey-Client-Id", r.clientID)
		outgoing.Header.Set("Grey-Serial", strconv.FormatUint(r.serial, 10))
	}
	if a.token != "" {
		outgoing.Header.Set("Authorization", "Bearer "+a.token)
	}
	return a.route.pool.connections().RoundTrip(outgoing)
}

func (a *attempt) failure(err error) *Error {
	if errors.Is(err, context.Canceled) {
		err = os.ErrDeadlineExceeded // by ioTimeout; retry reports the end of the caller's context
	}
	e := newError(nil, "%v: %v", a.route.pool.endpoint, err).because(err)
	if tlsRejection.MatchString(err.Error()) {
		e.Code = "tls"
	} else {
		e.mayHaveApplied = a.isConnected.Load()
	}
	return e
}
