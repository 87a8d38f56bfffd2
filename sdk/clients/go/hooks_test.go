package grey

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

type lineLogger chan string

func (l lineLogger) Printf(format string, arguments ...any) {
	select {
	case l <- fmt.Sprintf(format, arguments...):
	default:
	}
}

func echoHeader(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("ETag", `"1"`)
	fmt.Fprint(w, r.Header.Get("Trace"))
}

func newClient(t *testing.T, config Config) *Client {
	t.Helper()
	c, err := New(config)
	wantErr(t, err, nil)
	t.Cleanup(func() { c.Close(background) })
	return c
}

func TestATLSConfig(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(echoHeader))
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	t.Setenv("GREY_CACERT", "missing")
	given := &tls.Config{RootCAs: x509.NewCertPool(), NextProtos: []string{"h2"}}
	given.RootCAs.AddCert(server.Certificate())
	config := Config{Endpoints: []string{server.Listener.Addr().String()}, TLS: given}
	wantErr(t, errOf(newClient(t, config).Get(background, "k")), nil)
	want(t, given.ServerName, "")
	wantErr(t, errOf(New(Config{TLS: given, CAFile: "ca"})), ErrInvalid)
	wantErr(t, errOf(New(Config{TLS: given, Endpoints: []string{"http://a"}})), ErrInvalid)
}

func TestAWrapperSeesTheCallersValues(t *testing.T) {
	type traceKey struct{}
	server := httptest.NewServer(http.HandlerFunc(echoHeader))
	defer server.Close()
	wrap := func(next http.RoundTripper) http.RoundTripper {
		return roundTripper(func(r *http.Request) (*http.Response, error) {
			r = r.Clone(r.Context())
			r.Header.Set("Trace", r.Context().Value(traceKey{}).(string))
			return next.RoundTrip(r)
		})
	}
	c := newClient(t, Config{Endpoints: []string{server.URL}, WrapTransport: wrap})
	item, err := c.Get(context.WithValue(background, traceKey{}, "span"), "k")
	wantErr(t, err, nil)
	want(t, string(item.Value), "span")
}

func TestAWrapperThatSendsAWriteItselfLeavesItUnknown(t *testing.T) {
	broken := roundTripper(func(*http.Request) (*http.Response, error) {
		return nil, errors.New("the connection broke")
	})
	c := newClient(t, Config{
		Endpoints:     []string{"127.0.0.1:1"},
		WrapTransport: func(http.RoundTripper) http.RoundTripper { return broken },
	})
	wantErr(t, errOf(c.Batch(background, OpDelete("k"))), ErrUnknownOutcome)
}

func TestTheLoggerReportsAFailover(t *testing.T) {
	lines := make(lineLogger, 1)
	c := connect(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(502) }, echoHeader)
	c.logger = lines
	wantErr(t, errOf(c.Get(background, "k")), nil)
	from, to := c.pools[0].endpoint, c.pools[1].endpoint
	want(t, <-lines, fmt.Sprintf("grey: failing over from %v to %v", from, to))
}

func TestWatchContextEndsWithItsContext(t *testing.T) {
	ended := make(chan struct{})
	c := connect(t, func(w http.ResponseWriter, r *http.Request) {
		defer close(ended)
		for r.Context().Err() == nil {
			fmt.Fprintln(w, `{"token":"t","behind_ms":0}`)
			w.(http.Flusher).Flush()
			time.Sleep(10 * time.Millisecond)
		}
	})
	ctx, cancel := context.WithCancel(background)
	watch, err := c.WatchPrefixContext(ctx, "")
	cancel()
	wantErr(t, err, nil)
	wantErr(t, errOf(watch.Next(background)), ErrClosed, context.Canceled)
	<-ended
}

func TestACallThatSentNothingSaysSo(t *testing.T) {
	ctx, cancel := context.WithCancel(background)
	cancel()
	err := errOf(connect(t, hang).Put(ctx, "k", nil))
	wantErr(t, err, ErrUnavailable, context.Canceled)
	want(t, strings.Contains(err.Error(), "before a request was sent"), true)
}

func TestSilenceIsJudgedByTheUsualResponseTime(t *testing.T) {
	h := health{usual: time.Minute}
	for _, step := range []struct {
		waited              time.Duration
		isSilent, isHanging bool
	}{{time.Minute, false, false}, {2 * time.Minute, true, false}, {time.Hour, true, true}} {
		h.unanswered, h.silentSince = 1, time.Now().Add(-step.waited)
		isSilent, isHanging := h.abandoned(time.Now(), 0)
		want(t, []bool{isSilent, isHanging}, []bool{step.isSilent, step.isHanging})
	}
	h.responded(0)
	isSilent, _ := h.abandoned(time.Now().Add(-time.Hour), 0)
	want(t, isSilent, false)
}
