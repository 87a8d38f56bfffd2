package main

import (
	"time"
)

const (
	concurrentOpens = 32
	warmupSeconds   = 1
)

// connectWriters spreads the sessions over the nodes, and connects them with a read.
func connectWriters(target store, s settings) []session {
	sessions := make([]session, s.writers)
	for i := range sessions {
		sessions[i] = target.session(i % len(s.endpoints))
		_, err := sessions[i].count(s.prefix)
		check(err, "connecting a writer")
	}
	return sessions
}

// measureLatency writes at a fixed rate through all nodes in turn, and watches on every node.
// A write yields one sample for each node other than its writer's.
func measureLatency(target store, s settings) {
	nodes := len(s.endpoints)
	warmup := warmupSeconds * s.rate
	total := warmup + s.writes
	expected := expectDeliveries(nodes, s.valueSize)
	received := make([][]time.Time, nodes)
	for node := range received {
		times, record := make([]time.Time, total), expected.watcher(0, total)
		received[node] = times
		target.watch(node, s.prefix, func(change event) {
			times[numberOf(change.key)] = time.Now()
			record(change)
		})
	}
	sessions := connectWriters(target, s)
	sent, acknowledged := make([]time.Time, total), make([]time.Duration, total)
	start := time.Now()
	inParallel(s.writers, func(writer int) {
		for write := writer; write < total; write += s.writers {
			key, value := numbered(s.prefix, write), randomValue(s.valueSize)
			time.Sleep(time.Until(start.Add(time.Duration(write) * time.Second / time.Duration(s.rate))))
			sent[write] = time.Now()
			check(sessions[writer].put(key, value, ""), "put")
			acknowledged[write] = time.Since(sent[write])
		}
	})
	expected.await()
	var samples []time.Duration
	for write := warmup; write < total; write++ {
		for node := range received {
			if node != write%s.writers%nodes {
				samples = append(samples, received[node][write].Sub(sent[write]))
			}
		}
	}
	emit(report{"samples": len(samples), "p50_ms": quantileMs(samples, 0.5), "p99_ms": quantileMs(samples, 0.99),
		"put_p50_ms": quantileMs(acknowledged[warmup:], 0.5), "put_p99_ms": quantileMs(acknowledged[warmup:], 0.99)})
}

// measureFanOut measures from the first write until every watcher has every event.
func measureFanOut(target store, s settings) {
	expected := expectDeliveries(s.watchers, s.valueSize)
	distribute(concurrentOpens, s.watchers, func(_, watcher int) {
		target.watch(watcher%len(s.endpoints), s.prefix, expected.watcher(0, s.writes))
	})
	sessions := connectWriters(target, s)
	emit(report{"watchers": s.watchers})
	awaitLine()
	start := time.Now()
	distribute(s.writers, s.writes, func(writer, write int) {
		check(sessions[writer].put(numbered(s.prefix, write), randomValue(s.valueSize), ""), "put")
	})
	writing := time.Since(start)
	elapsed := expected.await().Sub(start)
	events := s.watchers * s.writes
	emit(report{"events": events, "seconds": elapsed.Seconds(), "events_per_s": float64(events) / elapsed.Seconds(),
		"writes_per_s": float64(s.writes) / writing.Seconds()})
	awaitLine() // so that the servers' CPU time does not include disconnecting
}

// holdIdleWatches watches distinct prefixes on the first node. Afterwards it writes one key to each,
// which proves that the watches were alive.
func holdIdleWatches(target store, s settings) {
	prefixOf := func(watcher int) string { return numbered(s.prefix, watcher) + "/" }
	expected := expectDeliveries(s.watchers, s.valueSize)
	distribute(concurrentOpens, s.watchers, func(_, watcher int) {
		target.watch(0, prefixOf(watcher), expected.watcher(watcher, 1))
	})
	emit(report{"watchers": s.watchers})
	awaitLine()
	sessions := connectWriters(target, s)
	distribute(s.writers, s.watchers, func(writer, watcher int) {
		check(sessions[writer].put(numbered(prefixOf(watcher), watcher), randomValue(s.valueSize), ""), "put")
	})
	expected.await()
	emit(report{"events": s.watchers})
}
