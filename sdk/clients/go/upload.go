package grey

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"sync/atomic"
	"time"
)

const (
	slowestUpload = 8 << 10 // bytes per second
	largeBody     = 2 * slowestUpload
	// A blocked writer wakes up when the kernel has sent at most this much.
	largestWriteGap = 2 << 20
)

// upload is a request body that counts what the connection has accepted.
type upload struct {
	body        []byte
	accepted    atomic.Int64
	isConfirmed atomic.Bool // 100 Continue has arrived
}

type uploadReader struct {
	rest   io.Reader
	upload *upload
}

func (r uploadReader) Read(buffer []byte) (int, error) {
	n, err := r.rest.Read(buffer)
	r.upload.accepted.Add(int64(n))
	return n, err
}

func (u *upload) open() (io.ReadCloser, error) {
	u.accepted.Store(0)
	return io.NopCloser(uploadReader{bytes.NewReader(u.body), u}), nil
}

// attach returns the request with this body, asking for 100 Continue.
func (u *upload) attach(r *http.Request) *http.Request {
	r.Body, _ = u.open()
	r.GetBody = u.open
	// Under the canonical key, net/http may withhold the body after an early response, and yet reuse
	// the connection.
	r.Header["expect"] = []string{"100-continue"}
	trace := httptrace.ClientTrace{Got1xxResponse: func(int, textproto.MIMEHeader) error {
		u.isConfirmed.Store(true)
		return nil
	}}
	return r.WithContext(httptrace.WithClientTrace(r.Context(), &trace))
}

// hiddenProgress returns for how long buffers can hide the progress of an upload that a node would
// still accept.
func (u *upload) hiddenProgress() time.Duration {
	size := time.Duration(len(u.body))
	limit := shorter(time.Second*size/slowestUpload, longestAttempt)
	if u.accepted.Load() < int64(size) {
		return shorter(limit, longestAttempt*largestWriteGap/size)
	}
	return limit
}

// awaitStall returns true when a large request has made no progress for the attempt's timeout, or
// the call's deadline has passed. Megabytes can drain from buffers unseen, so for a while the
// node's responses to other requests, or to probes, count as progress. They say nothing about this
// connection, so they count only after 100 Continue has arrived on it.
func (a *attempt) awaitStall(ctx context.Context, r route, u *upload) bool {
	accepted, acceptedAt, checkedAt, isConfirmed := int64(0), time.Now(), time.Now(), false
	for quiet := 0; quiet < timeoutSteps; {
		if !sleep(ctx, a.timeout/timeoutSteps) {
			return false
		}
		if time.Now().After(later(a.request.deadline, r.sentAt.Add(a.timeout))) {
			break
		}
		since := checkedAt
		checkedAt = time.Now() // before the probe, whose response may arrive at once
		if now := u.accepted.Load(); now != accepted {
			accepted, acceptedAt, quiet = now, time.Now(), 0
		} else if !isConfirmed && u.isConfirmed.Load() {
			isConfirmed, quiet = true, 0
		} else if isConfirmed && r.pool.health.hasRespondedSince(since) &&
			time.Since(acceptedAt)+a.timeout < u.hiddenProgress() {
			quiet = 0
		} else if quiet++; quiet == 2 && isConfirmed {
			a.client.probe(r)
		}
	}
	return true
}
