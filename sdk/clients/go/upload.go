package grey

import (
	"bytes"
	"context"
	"io"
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
	body     []byte
	accepted atomic.Int64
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
// node's responses to other requests, or to probes, count as progress.
func (a *attempt) awaitStall(ctx context.Context, r route, u *upload) bool {
	accepted, acceptedAt := int64(0), time.Now()
	for quiet := 0; quiet < timeoutSteps; {
		began := time.Now()
		if !sleep(ctx, a.timeout/timeoutSteps) {
			return false
		}
		if time.Now().After(later(a.request.deadline, r.sentAt.Add(a.timeout))) {
			break
		}
		if now := u.accepted.Load(); now != accepted {
			accepted, acceptedAt, quiet = now, time.Now(), 0
		} else if r.pool.health.hasRespondedSince(began) &&
			time.Since(acceptedAt)+a.timeout < u.hiddenProgress() {
			quiet = 0
		} else if quiet++; quiet == 2 {
			a.client.probe(r)
		}
	}
	return true
}
