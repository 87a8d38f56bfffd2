package grey

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sort"
	"time"
)

const (
	progressInterval = 2 * time.Second
	// How much later than scheduled a progress line may be dated.
	progressSlack = progressInterval / 10
	// How long a connection may be silent, and how far its node may lag.
	tolerance = 6 * time.Second
)

type wireLine struct {
	Events          []wireItem
	Token           string
	Initial, Synced bool
	BehindMS        *int64 `json:"behind_ms"`
	Error           *wireError
}

func (w wireLine) events() (events []Event) {
	for _, each := range w.Events {
		item := each.decode()
		events = append(events, Event{each.Type, item.Key, item.Value, item.Revision})
	}
	return events
}

type line struct {
	events   []Event
	position string
	isSynced bool      // the initial listing is complete
	asOf     time.Time // every earlier change has been reported; zero if the line does not say
}

// stream follows a key or prefix over successive connections, in one goroutine.
type stream struct {
	client         *Client
	field, subject string // the field is "key" or "prefix"
	position       string
	initial        bool
	isMirror       bool
	outage         *outage
	itinerary      *itinerary
}

func (c *Client) newStream(field, subject string) *stream {
	o := c.newOutage(fmt.Sprintf("the watch of %s %q", field, subject))
	it := &itinerary{client: c, onFailure: o.set}
	return &stream{client: c, field: field, subject: subject, outage: o, itinerary: it}
}

func (s *stream) request(deadline time.Time) request {
	query := map[string]string{s.field: s.subject, "progress": durationText(progressInterval)}
	return request{
		method: "GET", path: "/v1/watch", query: query, isStream: true, deadline: deadline,
	}
}

// canOpenAnother fails over from a lagging node if another one can serve the watch.
func (s *stream) canOpenAnother(ctx context.Context, lagging route) bool {
	r := s.request(time.Now().Add(firstAttempt))
	// If no node can, the next check continues with the nodes that this one had no time for.
	if r.itinerary, r.defersVerdict = s.itinerary, true; s.itinerary.failures == 0 {
		s.itinerary.skip(lagging)
	}
	result, err := s.client.call(ctx, r)
	if err != nil {
		return false
	}
	defer result.stream.Close()
	var first wireLine
	if json.NewDecoder(result.stream).Decode(&first) != nil || first.Token == "" {
		s.itinerary.skip(result.route)
		return false
	}
	s.itinerary.suspects = []suspect{{lagging, true}}
	s.itinerary.served(result.route)
	return true
}

// readConnection delivers the lines of one connection until it fails or deliver returns false.
func (s *stream) readConnection(ctx context.Context, by time.Time, deliver func(line) bool) error {
	r := s.request(by)
	r.itinerary = s.itinerary
	if s.position != "" {
		r.query["since"] = s.position
	} else if s.initial {
		r.query["initial"] = "true"
	}
	result, err := s.client.call(ctx, r)
	if err != nil {
		return err
	}
	defer result.stream.Close()
	clock := lineClock{result.sentAt, time.Now(), time.Now(), 0, s.isMirror}
	for decoder := json.NewDecoder(result.stream); ; {
		var wire wireLine
		began := time.Now()
		if decoder.Decode(&wire) != nil {
			if result.route.sentAt = began; ctx.Err() == nil && time.Since(began) >= tolerance {
				s.client.silent(result.route)
			}
			break
		}
		clock.waited += time.Since(began)
		if wire.Error != nil {
			if wire.Error.Code == "compacted" {
				return wire.Error.decode()
			}
			if wire.Error.Code == "unauthenticated" {
				s.client.token.reread() // the node is healthy, so there is no failover
				return newError(ErrUnavailable, "the token has expired or was revoked")
			}
			break // if the error is permanent, the next connection is refused with it
		}
		next := line{events: wire.events(), position: wire.Token, isSynced: wire.Synced}
		next.asOf = clock.date(wire, time.Now())
		isLagging := wire.Events == nil && time.Since(clock.currentAt) > tolerance
		if isLagging {
			const reason = "the node, a shard or this process has fallen behind"
			s.outage.set(newError(ErrUnavailable, reason))
		} else if time.Since(next.asOf) <= tolerance {
			s.outage.set(nil)
		}
		if !deliver(next) {
			return nil
		}
		if isLagging {
			// The node may be cut off. But if a shard has no quorum, all nodes lag and none opens a
			// new watch, while this one still delivers the events of the other shards.
			if result.route.sentAt = time.Now(); s.canOpenAnother(ctx, result.route) {
				return newError(ErrUnavailable, "the node has fallen behind")
			}
			clock.currentAt = time.Now()
		}
	}
	ended := newError(ErrUnavailable, "the connection has ended")
	if ctx.Err() == nil {
		s.itinerary.skip(result.route)
		s.outage.set(ended)
	}
	return ended
}

// follow delivers lines until the context ends or an error is permanent. A watch must get its first
// line, and a mirror its listing, by startBy; started is closed after that has been delivered.
func (s *stream) follow(
	ctx context.Context, startBy time.Time, started chan<- struct{}, to receiver,
) error {
	known, nextPause := knownKeys{revisions: map[string]uint64{}}, backoff(time.Second)
	for {
		began := time.Now()
		if s.position == "" {
			known.beginListing()
		}
		err := s.readConnection(ctx, startBy, func(next line) bool {
			s.position = orDefault(next.position, s.position)
			isIdle := len(next.events) == 0
			if s.initial {
				next.events = known.changes(next)
			}
			to.receive(next)
			if started != nil && (next.isSynced || !s.isMirror) {
				s.outage.set(nil) // failures before the start are not an outage
				close(started)
				started, startBy = nil, time.Time{}
			}
			return ctx.Err() == nil && (started == nil || !isIdle || time.Now().Before(startBy))
		})
		switch {
		case err == nil:
			return newError(ErrUnavailable, "the listing has stalled")
		case errors.Is(err, ErrCompacted) && s.initial:
			s.position = ""
		case !s.outlasts(details(err), started == nil):
			return err
		}
		if to.interrupted(err); details(err).Status == 401 {
			s.outage.set(err)
		}
		if time.Since(began) > tolerance {
			nextPause = backoff(time.Second)
		}
		pause := longer(nextPause(), shorter(details(err).RetryAfter, longestAttempt))
		if started != nil && pause >= time.Until(startBy) || !sleep(ctx, pause) {
			return err
		}
	}
}

func (s *stream) outlasts(e *Error, hasStarted bool) bool {
	if e.Status == 401 { // the token file may be replaced
		return hasStarted && s.isMirror && s.client.token.file != ""
	}
	return e.kind == ErrUnavailable && (hasStarted || e.Code != "tls")
}

// receiver is a Watch or a Mirror. The stream's goroutine calls it.
type receiver interface {
	receive(line)
	interrupted(error) // the stream will reconnect
	fail(error)        // the stream has ended
}

// start follows the stream until life ends, and waits within ctx until it has started.
func (s *stream) start(ctx, life context.Context, to receiver) error {
	started, failed, deadline := make(chan struct{}), make(chan error, 1), s.client.deadline(ctx)
	go func() {
		err := s.follow(life, deadline, started, to)
		to.fail(err)
		failed <- err
	}()
	select {
	case <-started:
		return nil
	case err := <-failed:
		e := *details(err)
		if cause := whyStopped(ctx, deadline); cause != nil && isTransient(&e) && e.Code != "tls" {
			e.cause = cause
		}
		return &e
	case <-ctx.Done():
		return newError(ErrUnavailable, "the watch did not start: %v", ctx.Err()).because(ctx.Err())
	}
}

// lineClock dates the lines of one connection.
type lineClock struct {
	requestedAt time.Time
	writtenAt   time.Time     // of the last progress line
	currentAt   time.Time     // when the node was last known to keep up
	waited      time.Duration // for the node, since writtenAt was set
	isMirror    bool
}

// date returns the asOf of a line that is read now.
func (c *lineClock) date(wire wireLine, now time.Time) (asOf time.Time) {
	if wire.Initial {
		c.writtenAt, c.currentAt, c.waited = earlier(now, c.writtenAt.Add(c.waited)), now, 0
	}
	if wire.Events != nil {
		return time.Time{}
	}
	if c.isMirror {
		// After a pause or a slow callback, a line may come from a buffer. Its schedule dates it,
		// and only time spent waiting for the node can make it later than that.
		now = earlier(now, c.writtenAt.Add(progressInterval+shorter(c.waited, progressSlack)))
	}
	c.writtenAt, c.waited = now, 0
	if wire.BehindMS != nil {
		asOf = now.Add(-time.Duration(*wire.BehindMS) * time.Millisecond)
	}
	if wire.Synced {
		asOf = later(asOf, c.requestedAt)
	}
	if c.currentAt = later(c.currentAt, asOf); wire.Token == "" {
		return time.Time{} // the listing is incomplete
	}
	return asOf
}

// knownKeys reduces a repeated listing to its differences from what was already reported.
type knownKeys struct {
	revisions map[string]uint64
	unlisted  map[string]bool
}

func (k *knownKeys) beginListing() {
	k.unlisted = map[string]bool{}
	for key := range k.revisions {
		k.unlisted[key] = true
	}
}

func (k *knownKeys) changes(next line) []Event {
	var events, deleted []Event
	for _, event := range next.events {
		revision, isKnown := k.revisions[event.Key]
		isNews := isKnown
		if event.Type == EventPut {
			isNews = !k.unlisted[event.Key] || revision != event.Revision
			k.revisions[event.Key] = event.Revision
		} else {
			delete(k.revisions, event.Key)
		}
		if delete(k.unlisted, event.Key); isNews {
			events = append(events, event)
		}
	}
	if next.isSynced {
		for key := range k.unlisted {
			delete(k.revisions, key)
			deleted = append(deleted, Event{Type: EventDelete, Key: key})
		}
		k.unlisted = nil
		sort.Slice(deleted, func(i, j int) bool { return deleted[i].Key < deleted[j].Key })
	}
	return append(events, deleted...)
}
