package grey

import (
	"sync"
	"time"
)

const (
	// No shorter silence counts against an endpoint.
	slowResponse = 50 * time.Millisecond
	// For how long calls may run out of time on an endpoint that serves none.
	missTolerance = time.Second
	// How often such calls may replace its connections.
	dropInterval = 5 * time.Second
)

// health is what all requests together have shown about an endpoint.
type health struct {
	mu          sync.Mutex
	usual       time.Duration // the average response time; 0 until it is known
	respondedAt time.Time
	droppedAt   time.Time
	unanswered  int       // the attempts abandoned since the last response
	silentSince time.Time // when the first of them was sent
	missedSince time.Time // the first call that ran out of time since one was served
}

// responded takes 0 for a response whose delay says nothing about the endpoint.
func (h *health) responded(took time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.respondedAt, h.unanswered = time.Now(), 0
	if took > 0 {
		h.usual = (7*orDefault(h.usual, took) + took) / 8
	}
}

func (h *health) hasRespondedSince(t time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.respondedAt.After(t)
}

func (h *health) served() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.missedSince = time.Time{}
}

// abandoned records an attempt whose caller stopped waiting. It reports whether the silence is
// unusual for this endpoint, and whether it also discredits the idle connections.
func (h *health) abandoned(sentAt time.Time, bodySize int) (isSilent, isHanging bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.respondedAt.After(sentAt) {
		return false, false
	}
	if h.unanswered++; h.unanswered == 1 {
		h.silentSince = sentAt
	}
	silence := time.Since(h.silentSince) - time.Duration(bodySize)*time.Microsecond // at 1 MB/s
	isSilent = silence >= longer(slowResponse, h.usual*3/2)
	return isSilent, isSilent && h.unanswered > 1 && h.usual > 0 && silence >= 4*h.usual
}

// missed records a call that ran out of time, and reports whether to try another endpoint.
func (h *health) missed() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.missedSince.IsZero() {
		h.missedSince = time.Now()
	} else if time.Since(h.missedSince) >= missTolerance {
		h.missedSince = time.Time{}
		return true
	}
	return false
}

// claimDrop reports whether to drop the connections, which is needless if that was done since t.
func (h *health) claimDrop(t time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.droppedAt.After(t) {
		return false
	}
	h.droppedAt, h.unanswered = time.Now(), 0
	return true
}
