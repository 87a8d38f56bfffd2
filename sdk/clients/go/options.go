package grey

import (
	"strconv"
	"time"
)

// Option modifies a call or an operation. Each of those names the options that it takes, and
// refuses the others with ErrInvalid.
type Option struct {
	name  string
	apply func(*options)
	fault string
}

type options struct {
	ttl, maxAge                      time.Duration
	wait                             *time.Duration
	revision                         *uint64
	lease, start, end, since         string
	keepTTL, stale, reverse, initial bool
	onChange                         func(Event)
}

func option(name string, apply func(*options)) Option {
	return Option{name: name, apply: apply}
}

func (o Option) needs(isMet bool, what string) Option {
	if !isMet {
		o.fault = o.name + " needs " + what
	}
	return o
}

// WithTTL makes a key expire, or sets the TTL of a lock's lease.
func WithTTL(ttl time.Duration) Option {
	set := option("WithTTL", func(o *options) { o.ttl = ttl })
	return set.needs(ttl >= time.Millisecond, "at least 1ms, not "+ttl.String())
}

// WithLease attaches a key to the lease with this id.
func WithLease(id string) Option {
	return option("WithLease", func(o *options) { o.lease = id }).needs(id != "", "a lease's id")
}

// KeepTTL lets an existing key keep its TTL or lease.
func KeepTTL() Option {
	return option("KeepTTL", func(o *options) { o.keepTTL = true })
}

// IfRevision fails a write with ErrConditionFailed unless the key has this revision.
// Revision 0 means that the key must not exist.
func IfRevision(revision uint64) Option {
	return option("IfRevision", func(o *options) { o.revision = &revision })
}

// AllowStale lets any replica serve a read, even without a quorum. See Item.Age.
func AllowStale() Option {
	return option("AllowStale", func(o *options) { o.stale = true })
}

// WithRange limits a scan to the keys from start to before end. Either may be empty.
func WithRange(start, end string) Option {
	return option("WithRange", func(o *options) { o.start, o.end = start, end })
}

// Reverse scans in descending order.
func Reverse() Option {
	return option("Reverse", func(o *options) { o.reverse = true })
}

// WithInitial makes a watch report the existing keys first. Instead of failing with ErrCompacted,
// such a watch lists the keys again and reports the differences.
func WithInitial() Option {
	return option("WithInitial", func(o *options) { o.initial = true })
}

// Since continues after the Position of an earlier watch. An empty position has no effect.
func Since(position string) Option {
	return option("Since", func(o *options) { o.since = position })
}

// OnChange makes a mirror's goroutine call f for each change after the first listing, once it has
// been applied. The mirror does not advance while f runs.
func OnChange(f func(Event)) Option {
	return option("OnChange", func(o *options) { o.onChange = f })
}

// WithMaxAge fails the reads of a mirror with ErrUnavailable while its Age exceeds age.
func WithMaxAge(age time.Duration) Option {
	set := option("WithMaxAge", func(o *options) { o.maxAge = age })
	return set.needs(age > 0, "a positive age")
}

// WithWait limits the wait for a lock that another client holds. Unlike a context's deadline, it
// leaves time to take a free lock, so WithWait(0) tries once.
func WithWait(wait time.Duration) Option {
	return option("WithWait", func(o *options) { o.wait = &wait })
}

func collect(given []Option, allowed ...string) (options, error) {
	var o options
	for _, each := range given {
		isAllowed := false
		for _, name := range allowed {
			isAllowed = isAllowed || name == each.name
		}
		if !isAllowed {
			return o, invalid("option %q does not apply here, only %v", each.name, allowed)
		}
		if each.fault != "" {
			return o, invalid("%s", each.fault)
		}
		each.apply(&o)
	}
	return o, nil
}

// query returns the options that are parameters of a request for keys.
func (o options) query() map[string]string {
	query := map[string]string{}
	set := func(isSet bool, name, value string) {
		if isSet {
			query[name] = value
		}
	}
	set(o.ttl != 0, "ttl", durationText(o.ttl))
	set(o.lease != "", "lease", o.lease)
	set(o.start != "", "start", o.start)
	set(o.end != "", "end", o.end)
	set(o.reverse, "reverse", "true")
	set(o.stale, "consistency", "stale")
	return query
}

func (o options) precondition() map[string]string {
	switch {
	case o.revision == nil:
		return nil
	case *o.revision == 0:
		return map[string]string{"If-None-Match": "*"}
	}
	return map[string]string{"If-Match": `"` + strconv.FormatUint(*o.revision, 10) + `"`}
}
