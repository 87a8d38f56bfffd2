package grey

// These tests need no cluster. The scenarios in tests/clients run the client against one.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

var background = context.Background()

// connect returns a client with an endpoint for each handler.
func connect(t *testing.T, handlers ...http.HandlerFunc) *Client {
	t.Helper()
	config := Config{Token: "test"}
	for _, handler := range handlers {
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)
		config.Endpoints = append(config.Endpoints, server.URL)
	}
	c, err := New(config)
	wantErr(t, err, nil)
	t.Cleanup(func() { c.Close(background) })
	return c
}

func want[T any](t *testing.T, got, wanted T) {
	t.Helper()
	if !reflect.DeepEqual(got, wanted) {
		t.Fatalf("got %+v, want %+v", got, wanted)
	}
}

func wantErr(t *testing.T, err error, kinds ...error) {
	t.Helper()
	for _, kind := range kinds {
		if !errors.Is(err, kind) {
			t.Fatalf("got error %v, want %v", err, kind)
		}
	}
}

func errOf[T any](_ T, err error) error { return err }

func soon(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(background, 100*time.Millisecond)
	t.Cleanup(cancel)
	return ctx
}

func hang(_ http.ResponseWriter, r *http.Request) {
	io.Copy(io.Discard, r.Body)
	<-r.Context().Done()
}

func streamOf(lines <-chan string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for text := `{"token":"start","synced":true}`; r.Context().Err() == nil; {
			fmt.Fprintln(w, text)
			w.(http.Flusher).Flush()
			select {
			case text = <-lines:
			case <-r.Context().Done():
			}
		}
	}
}

func TestEndpoints(t *testing.T) {
	for text, wanted := range map[string]endpoint{
		"a": {"https", "a", "8080"}, "HTTP://a:80/": {"http", "a", "80"},
		"[::1]:1": {"https", "::1", "1"},
		"::1":     {}, "a:0": {}, "a:65536": {}, "a/v1": {}, "me@a": {}, ":1": {}, "ftp://a": {},
	} {
		got, err := parseEndpoint(text, true)
		if got != wanted || errors.Is(err, ErrInvalid) != (wanted == endpoint{}) {
			t.Errorf("%s: got %v, %v", text, got, err)
		}
	}
}

func TestFieldsOverrideTheEnvironment(t *testing.T) {
	t.Setenv("GREY_ENDPOINTS", "a, b")
	t.Setenv("GREY_TOKEN", "other")
	t.Setenv("GREY_KEY", "other.key")
	config, err := Config{TokenFile: "token", CertFile: "both.pem"}.withDefaults()
	wantErr(t, err, nil)
	want(t, config.Endpoints, []string{"a", "b"})
	want(t, config.Token+config.KeyFile, "")
}

func TestWrongArgumentsSendNothing(t *testing.T) {
	c := connect(t, func(_ http.ResponseWriter, r *http.Request) { t.Error("sent", r.URL) })
	for _, err := range []error{
		errOf(c.Put(background, "k", nil, WithTTL(10))),
		errOf(c.Put(background, "k", nil, WithLease(""))),
		errOf(c.Put(background, "k", nil, KeepTTL())),
		errOf(c.Get(background, "k", Option{})),
		errOf(c.Lease(background, 10)),
		errOf(c.Scan(background, "", IfRevision(1)).All()),
		errOf(c.Txn(background, Txn{Else: []Op{OpTouch("k", -1)}})),
		errOf(c.Batch(background, OpPut("k", nil, IfRevision(1)))),
		errOf(c.Mirror(background, "", WithMaxAge(0))),
	} {
		wantErr(t, err, ErrInvalid)
	}
}

func TestACancelledWriteSaysWhetherItWasSent(t *testing.T) {
	ctx, cancel := context.WithCancel(background)
	defer cancel()
	c := connect(t, func(w http.ResponseWriter, r *http.Request) { cancel(); hang(w, r) })
	wantErr(t, errOf(c.Put(ctx, "k", nil)), ErrUnknownOutcome, context.Canceled)
	wantErr(t, errOf(c.Put(ctx, "k", nil)), ErrUnavailable, context.Canceled)
}

func TestDeadlines(t *testing.T) {
	refuse := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(503) }
	for _, c := range []*Client{connect(t, hang), connect(t, refuse)} {
		wantErr(t, errOf(c.Get(soon(t), "k")), ErrUnavailable, context.DeadlineExceeded)
		wantErr(t, errOf(c.Lock(soon(t), "k")), ErrUnavailable, context.DeadlineExceeded)
		wantErr(t, errOf(c.Mirror(soon(t), "k")), ErrUnavailable, context.DeadlineExceeded)
	}
}

func TestAShortDeadlineLeavesANodeThatHangs(t *testing.T) {
	c := connect(t, hang, hang)
	for i := 0; i < 20 && c.preferred.Load() == c.pools[0]; i++ {
		wantErr(t, errOf(c.Get(soon(t), "k")), context.DeadlineExceeded)
	}
	want(t, c.preferred.Load() == c.pools[1], true)
}

func TestKnownAddressesOutlastTheNameServer(t *testing.T) {
	var lookups atomic.Int32
	p := pool{lookupHost: func(context.Context, string) ([]string, error) {
		if lookups.Add(1) > 1 {
			return nil, errors.New("no name server")
		}
		return []string{"a", "b", "c"}, nil
	}}
	for _, wanted := range []string{"abc", "bca", "cab", "abc"} {
		addresses, err := p.addresses(background, time.Hour)
		wantErr(t, err, nil)
		want(t, strings.Join(addresses, ""), wanted)
		p.avoid(addresses[0])
	}
}

func TestASlowWriteFillsItsSession(t *testing.T) {
	var all sessions
	slow, _, _ := all.reserve()
	for serial := 2; serial <= sessionWindow+1; serial++ {
		used, number, _ := all.reserve()
		all.release(used, number, false)
		want(t, used == slow, serial <= sessionWindow)
	}
}

func TestAWatchOutlastsItsContexts(t *testing.T) {
	lines := make(chan string)
	opening, cancel := context.WithCancel(background)
	watch, err := connect(t, streamOf(lines)).WatchPrefix(opening, "")
	cancel()
	wantErr(t, err, nil)
	wantErr(t, errOf(watch.Next(soon(t))), context.DeadlineExceeded)
	lines <- `{"events":[{"key":"a"},{"key_base64":"/w=="}],"token":"end"}`
	for _, wanted := range []string{"a start", "\xff end"} {
		event, err := watch.Next(background)
		wantErr(t, err, nil)
		want(t, event.Key+" "+watch.Position(), wanted)
	}
}

func TestOnlyTimelyProgressMakesAMirrorCurrent(t *testing.T) {
	start, behind := time.Now(), int64(0)
	clock := lineClock{start, start, start, 0, true}
	want(t, clock.date(wireLine{BehindMS: &behind}, start).IsZero(), true)
	want(t, clock.date(wireLine{Token: "t"}, start).IsZero(), true)
	clock.waited = time.Hour // the process was paused during a read
	buffered := clock.date(wireLine{Token: "t", BehindMS: &behind}, start.Add(time.Hour))
	want(t, buffered.Sub(start), progressInterval+progressSlack)
}

func TestAMirrorThatSlowlyFallsBehindAges(t *testing.T) {
	now, behind := time.Now(), int64(0)
	clock := lineClock{now, now, now, 0, true}
	for lag := progressSlack / 2; lag < time.Minute; lag += progressSlack / 2 {
		now = now.Add(progressInterval + progressSlack/2)
		want(t, now.Sub(clock.date(wireLine{Token: "t", BehindMS: &behind}, now)), lag)
	}
}

func TestReleaseDoesNotHideALostLock(t *testing.T) {
	c := connect(t, func(w http.ResponseWriter, _ *http.Request) {
		// This grants the lease, lists the queue, and tells the watch that the key is gone.
		fmt.Fprint(w, `{"lease":"1","items":[{"key":"lock/{a}/1"}],"synced":true}`)
	})
	wantErr(t, c.WithLock(background, "a", func(ctx context.Context, held *Lock) error {
		<-ctx.Done()
		return held.Release(background)
	}), ErrLockLost)
}

func TestTheClientForgetsAnExpiredLease(t *testing.T) {
	c := connect(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/v1/leases" {
			w.WriteHeader(404)
		}
		fmt.Fprint(w, `{"lease":"1","error":{"code":"not_found"}}`)
	})
	lease, err := c.Lease(background, time.Second)
	wantErr(t, err, nil)
	<-lease.Done()
	want(t, len(c.leases), 0)
}

func TestCloseEndsEveryGoroutine(t *testing.T) {
	c := connect(t, streamOf(nil))
	before := runtime.NumGoroutine()
	watch, _ := c.Watch(background, "k")
	mirror, _ := c.Mirror(background, "")
	ended := make(chan error)
	go func() { ended <- errOf(watch.Next(background)) }()
	go func() { ended <- errOf(c.Get(background, "k")) }()
	<-soon(t).Done()
	wantErr(t, c.Close(background), nil)
	for _, err := range []error{<-ended, <-ended, mirror.Err(), errOf(c.Watch(background, "k"))} {
		wantErr(t, err, ErrClosed)
	}
	for began := time.Now(); runtime.NumGoroutine() > before; time.Sleep(10 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatalf("%d goroutines remain", runtime.NumGoroutine()-before)
		}
	}
}
