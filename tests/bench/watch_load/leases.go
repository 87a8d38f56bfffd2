package main

import (
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

const (
	abandonedLeases = 100
	// The run continues this much longer than a TTL after the kill.
	failoverAllowance = 10 * time.Second
	retryPause        = 20 * time.Millisecond
	retryLimit        = 60 * time.Second
)

type lease struct {
	id string

	mutex   sync.Mutex
	renewed time.Time // when the last successful grant or keep-alive was sent
	ended   time.Time // when a keep-alive or the watch first reported the end
}

func (l *lease) recordRenewal(sent time.Time) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.renewed = sent
}

func (l *lease) recordEnd() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if l.ended.IsZero() {
		l.ended = time.Now()
	}
}

// leaseRun has the leases that are kept alive, followed by the abandoned ones. Each has one key.
type leaseRun struct {
	settings
	target              store
	all                 []lease
	granting            sync.WaitGroup
	stopping            atomic.Bool
	keepAlives, retries atomic.Int64
}

// holder is a worker that moves to the next node after any failure.
type holder struct {
	run        *leaseRun
	node       int
	sessions   []session
	queue      []*lease // least recently renewed first
	longestGap time.Duration
}

func (r *leaseRun) newHolder(node int) *holder {
	h := &holder{run: r, node: node % len(r.endpoints)}
	for each := range r.endpoints {
		h.sessions = append(h.sessions, r.target.session(each))
	}
	return h
}

// retry returns the time at which the successful attempt began.
func (h *holder) retry(action string, attempt func(session) error) time.Time {
	for first := time.Now(); ; time.Sleep(retryPause) {
		sent := time.Now()
		err := attempt(h.sessions[h.node])
		if err == nil {
			return sent
		}
		if time.Since(first) > retryLimit {
			check(err, action)
		}
		h.run.retries.Add(1)
		h.node = (h.node + 1) % len(h.sessions)
	}
}

func (h *holder) grant(number int, prefix string) *lease {
	l := &h.run.all[number]
	l.recordRenewal(h.retry("grant", func(s session) (err error) {
		l.id, err = s.grant(h.run.ttl)
		return err
	}))
	h.retry("put", func(s session) error { return s.put(numbered(prefix, number), randomValue(h.run.valueSize), l.id) })
	return l
}

// renewOldest returns false if no lease is due, which it is after a third of its TTL.
func (h *holder) renewOldest() bool {
	if len(h.queue) == 0 || time.Since(h.queue[0].renewed) < h.run.ttl/3 {
		return false
	}
	l, alive := h.queue[0], false
	h.queue = h.queue[1:]
	sent := h.retry("keep-alive", func(s session) (err error) {
		alive, err = s.keepAlive(l.id)
		return err
	})
	if gap := time.Since(l.renewed); gap > h.longestGap {
		h.longestGap = gap
	}
	if alive {
		h.run.keepAlives.Add(1)
		l.recordRenewal(sent)
		h.queue = append(h.queue, l)
	} else {
		l.recordEnd()
	}
	return true
}

func (h *holder) hold(worker int) {
	for number := worker; number < h.run.leases; number += h.run.writers {
		h.queue = append(h.queue, h.grant(number, h.run.prefix+"kept/"))
		// A bounded share for renewals lets granting finish on a saturated store.
		for renewals := 0; renewals < 3 && h.renewOldest(); renewals++ {
		}
	}
	h.run.granting.Done()
	for !h.run.stopping.Load() {
		if !h.renewOldest() {
			time.Sleep(retryPause)
		}
	}
}

// countEnded returns how many of the leases ended, and how many did so less than a TTL after a renewal.
func countEnded(leases []lease, ttl time.Duration) (ended, early int) {
	for i := range leases {
		l := &leases[i]
		l.mutex.Lock()
		if !l.ended.IsZero() {
			ended++
			if l.ended.Sub(l.renewed) < ttl {
				early++
			}
		}
		l.mutex.Unlock()
	}
	return ended, early
}

// holdLeases grants the leases, reads the index of a node that will survive, watches the keys there,
// and keeps the leases alive for more than a TTL while the caller kills another node.
func holdLeases(target store, s settings) {
	run := &leaseRun{settings: s, target: target, all: make([]lease, s.leases+abandonedLeases)}
	holders := make([]*holder, s.writers)
	for worker := range holders {
		holders[worker] = run.newHolder(worker)
	}
	start, stopped := time.Now(), make(chan struct{})
	run.granting.Add(s.writers)
	go func() {
		inParallel(s.writers, func(worker int) { holders[worker].hold(worker) })
		close(stopped)
	}()
	run.granting.Wait()
	emit(report{"leases": s.leases, "grants_per_s": float64(s.leases) / time.Since(start).Seconds()})

	survivor, err := strconv.Atoi(awaitLine())
	if err != nil || survivor < 0 || survivor >= len(s.endpoints) {
		fail("expected the index of a node on standard input")
	}
	target.watch(survivor, s.prefix, func(change event) {
		if change.removed {
			run.all[numberOf(change.key)].recordEnd()
		}
	})
	distribute(concurrentOpens, abandonedLeases, func(_, number int) {
		run.newHolder(survivor).grant(s.leases+number, s.prefix+"abandoned/")
	})
	emit(report{"abandoned": abandonedLeases})
	before, duration := run.keepAlives.Load(), s.ttl+failoverAllowance
	time.Sleep(duration)
	keepAlives, keys := run.keepAlives.Load()-before, 0
	run.newHolder(survivor).retry("count", func(reader session) (err error) {
		keys, err = reader.count(s.prefix + "kept/")
		return err
	})
	run.stopping.Store(true)
	<-stopped

	var longestGap time.Duration
	for _, h := range holders {
		if h.longestGap > longestGap {
			longestGap = h.longestGap
		}
	}
	lost, keptEarly := countEnded(run.all[:s.leases], s.ttl)
	expired, abandonedEarly := countEnded(run.all[s.leases:], s.ttl)
	emit(report{"keys": keys, "lost": lost, "early": keptEarly + abandonedEarly, "abandoned_expired": expired,
		"keep_alives_per_s": float64(keepAlives) / duration.Seconds(), "longest_gap_s": longestGap.Seconds(),
		"retries": run.retries.Load()})
}
