package main

import (
	"fmt"
	"math/rand"
	"sync/atomic"
	"time"
)

const (
	numberDigits = 10
	maxValueSize = 64 << 10
	// How long a duplicate has to arrive after the last expected event.
	settleTime = 200 * time.Millisecond
)

var randomText = func() string {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
	text := make([]byte, 16*maxValueSize)
	for i := range text {
		text[i] = letters[rand.Intn(len(letters))]
	}
	return string(text)
}()

func numbered(prefix string, number int) string {
	return fmt.Sprintf("%s%0*d", prefix, numberDigits, number)
}

// numberOf reverses numbered.
func numberOf(key []byte) int {
	number := 0
	for _, digit := range key[len(key)-numberDigits:] {
		number = number*10 + int(digit-'0')
	}
	return number
}

func randomValue(size int) string {
	offset := rand.Intn(len(randomText) - size)
	return randomText[offset : offset+size]
}

// deliveries checks that each watcher receives each of its events exactly once.
type deliveries struct {
	valueSize  int
	incomplete atomic.Int64 // watchers
	complete   chan struct{}
}

func expectDeliveries(watchers, valueSize int) *deliveries {
	d := &deliveries{valueSize: valueSize, complete: make(chan struct{})}
	d.incomplete.Store(int64(watchers))
	return d
}

// watcher returns the callback of a watcher that expects puts of count keys, numbered from first.
func (d *deliveries) watcher(first, count int) func(event) {
	seen := make([]bool, count)
	missing := count
	return func(change event) {
		index := numberOf(change.key) - first
		if index < 0 || index >= count || seen[index] || len(change.value) != d.valueSize {
			fail("unexpected or repeated event for %s, with a value of %d bytes", change.key, len(change.value))
		}
		seen[index] = true
		if missing--; missing == 0 && d.incomplete.Add(-1) == 0 {
			close(d.complete)
		}
	}
}

// await returns the time at which the last event arrived.
func (d *deliveries) await() time.Time {
	select {
	case <-d.complete:
	case <-time.After(deliveryTimeout):
		fail("%d watchers still lack events %v after the last write", d.incomplete.Load(), deliveryTimeout)
	}
	defer time.Sleep(settleTime)
	return time.Now()
}
