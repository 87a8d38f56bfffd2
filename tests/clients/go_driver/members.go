package main

// Translates the members and options of the Python client.

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"grey.internal/grey"
)

var hosts sync.Map

func as[T any](value any) (result T) {
	if value != nil {
		result = decode(value).(T)
	}
	return result
}

func list[T any](value any) []T { return each(as[[]any](value), as[T]) }

func seconds(value any) time.Duration { return time.Duration(as[float64](value) * 1e9) }

func (r request) argument(index int) any {
	if index < len(r.Arguments) {
		return r.Arguments[index]
	}
	return nil
}

func (r request) key() string             { return as[string](r.argument(0)) }
func (r request) value() []byte           { return []byte(as[string](r.argument(1))) }
func (r request) number() int64           { return int64(as[float64](r.argument(1))) }
func (r request) text(name string) string { return as[string](r.Options[name]) }

func (r request) options() (options []grey.Option) {
	for name, value := range r.Options {
		var option grey.Option
		switch name {
		case "key", "prefix", "timeout":
			continue
		case "ttl":
			option = grey.WithTTL(seconds(value))
		case "wait":
			option = grey.WithWait(seconds(value))
		case "max_age":
			option = grey.WithMaxAge(seconds(value))
		case "if_revision":
			option = grey.IfRevision(uint64(as[float64](value)))
		case "lease":
			if lease, ok := decode(value).(*grey.Lease); ok {
				value = lease.ID()
			}
			option = grey.WithLease(as[string](value))
		case "start", "end":
			option = grey.WithRange(r.text("start"), r.text("end"))
		case "since":
			option = grey.Since(r.text(name))
		case "reverse":
			option = grey.Reverse()
		case "stale":
			option = grey.AllowStale()
		case "initial":
			option = grey.WithInitial()
		}
		options = append(options, option)
	}
	return options
}

func (r request) build() any {
	switch r.Member {
	case "exists":
		return grey.Exists(r.key())
	case "missing":
		return grey.Missing(r.key())
	case "revision":
		return grey.RevisionIs(r.key(), uint64(r.number()))
	case "value":
		return grey.ValueIs(r.key(), r.value())
	case "at_least":
		return grey.AtLeast(r.key(), r.number())
	case "at_most":
		return grey.AtMost(r.key(), r.number())
	case "get":
		return grey.OpGet(r.key())
	case "put":
		return grey.OpPut(r.key(), r.value(), r.options()...)
	case "delete":
		return grey.OpDelete(r.key())
	case "add":
		return grey.OpAdd(r.key(), r.number(), r.options()...)
	case "append":
		return grey.OpAppend(r.key(), r.value(), r.options()...)
	case "touch":
		return grey.OpTouch(r.key(), seconds(r.argument(1)))
	}
	panic(r.Member)
}

func (r request) invoke() (any, error) {
	ctx := context.Background()
	if timeout, ok := r.Options["timeout"]; ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, seconds(timeout))
		defer cancel()
	}
	target, _ := objects.Load(r.Target)
	switch r.Member {
	case "with_notices":
		return r.withNotices()
	case "notices":
		return notices.read(r.key()), nil
	case "outage_code":
		if _, err := target.(interruptible).Outage(); err != nil {
			return describe(err)[1], nil
		}
		return nil, nil
	}
	switch target := target.(type) {
	case *grey.Client:
		return r.onKeys(ctx, target)
	case *grey.Watch:
		return r.onWatch(ctx, target)
	case *grey.Mirror:
		return r.onMirror(target)
	case holding:
		return r.onHolding(ctx, target)
	case grey.TxnResult:
		if r.Member == "succeeded" {
			return target.Succeeded, nil
		}
		return target.Result(int(as[float64](r.argument(0))))
	}
	if r.Member == "set_addresses" {
		hosts.Store(r.key(), list[string](r.argument(1)))
		return nil, nil
	}
	endpoints := r.argument(0)
	if text, ok := endpoints.(string); ok {
		endpoints = []any{text}
	}
	return grey.New(grey.Config{
		Endpoints: list[string](endpoints), Timeout: seconds(r.Options["timeout"]),
		Token: r.text("token"), TokenFile: r.text("token_file"), LookupHost: lookupHost,
		CAFile: r.text("ca_file"), CertFile: r.text("cert_file"), KeyFile: r.text("key_file"),
	})
}

func lookupHost(ctx context.Context, host string) ([]string, error) {
	if addresses, ok := hosts.Load(host); ok {
		return addresses.([]string), nil
	}
	return net.DefaultResolver.LookupHost(ctx, host)
}

func (r request) onKeys(ctx context.Context, c *grey.Client) (any, error) {
	switch r.Member {
	case "get":
		return c.Get(ctx, r.key(), r.options()...)
	case "put":
		revision, err := c.Put(ctx, r.key(), r.value(), r.options()...)
		if revision == 0 {
			return nil, err
		}
		return revision, err
	case "delete":
		return c.Delete(ctx, r.key(), r.options()...)
	case "delete_prefix":
		return c.DeletePrefix(ctx, r.key())
	case "scan":
		return c.Scan(ctx, r.key(), r.options()...).All()
	case "incr":
		r.Arguments = append(r.Arguments, 1.0)
		return c.Incr(ctx, r.key(), r.number(), r.options()...)
	case "txn":
		return c.Txn(ctx, grey.Txn{If: list[grey.Cond](r.argument(0)),
			Then: list[grey.Op](r.argument(1)), Else: list[grey.Op](r.argument(2))})
	case "batch", "failed_batch":
		results, err := c.Batch(ctx, list[grey.Op](r.argument(0))...)
		if r.Member == "failed_batch" && errors.Is(err, grey.ErrBatchFailed) {
			err = nil
		}
		return each(results, outcome), err
	case "append_by_update":
		return c.Update(ctx, r.key(), func(old []byte) ([]byte, error) {
			return append(old, r.value()...), nil
		})
	}
	return r.onClient(ctx, c)
}

func outcome(result grey.BatchResult) any {
	if result.Err == nil {
		return result.OpResult
	}
	if errors.Is(result.Err, grey.ErrNotFound) {
		return nil
	}
	return describe(result.Err)[0]
}

func (r request) onClient(ctx context.Context, c *grey.Client) (any, error) {
	switch r.Member {
	case "watch":
		if r.Options["prefix"] != nil {
			return c.WatchPrefix(ctx, r.text("prefix"), r.options()...)
		}
		return c.Watch(ctx, r.text("key"), r.options()...)
	case "mirror":
		return c.Mirror(ctx, r.key(), r.options()...)
	case "log_changes":
		return c.Mirror(ctx, r.key(), grey.OnChange(func(event grey.Event) {
			entry := grey.OpAppend(string(r.value()), append([]byte(event.Type), event.Value...))
			c.Txn(ctx, grey.Txn{Then: []grey.Op{entry}})
		}))
	case "lease":
		if r.Options["ttl"] == nil {
			return c.Lease(ctx, 15*time.Second)
		}
		return c.Lease(ctx, seconds(r.Options["ttl"]))
	case "lock":
		return c.Lock(ctx, r.key(), r.options()...)
	case "elect":
		return c.Elect(ctx, r.key(), r.value(), r.options()...)
	case "leader":
		return c.Leader(ctx, r.key())
	case "hold_until_lost":
		return nil, c.WithLock(ctx, r.key(), func(ctx context.Context, _ *grey.Lock) error {
			<-ctx.Done()
			return ctx.Err()
		}, r.options()...)
	case "close":
		return c.Close(ctx) == nil, nil // the other clients ignore a failed revocation
	}
	panic(r.Member)
}

func (r request) onWatch(ctx context.Context, w *grey.Watch) (any, error) {
	switch r.Member {
	case "next":
		if event, err := w.Next(ctx); !errors.Is(err, grey.ErrClosed) {
			return event, err
		}
		return nil, nil
	case "position":
		return w.Position(), nil
	case "close":
		w.Close()
		return nil, nil
	}
	panic(r.Member)
}

func (r request) onMirror(m *grey.Mirror) (any, error) {
	switch r.Member {
	case "get":
		return m.Get(r.key())
	case "snapshot":
		var pairs []any
		values, err := m.Snapshot()
		for key, value := range values {
			pairs = append(pairs, []any{key, value})
		}
		return pairs, err
	case "age":
		return m.Age().Seconds(), nil
	case "stale":
		return m.Err() != nil, nil
	case "error_code":
		if err := m.Err(); err != nil {
			return describe(err)[1], nil
		}
		return nil, nil
	case "denied":
		if err := m.Err(); errors.Is(err, grey.ErrAccessDenied) {
			return err, nil
		}
		return nil, nil
	case "close":
		m.Close()
		return nil, nil
	}
	panic(r.Member)
}

// holding is a lease or a lock.
type holding interface {
	Done() <-chan struct{}
	Err() error
}

func (r request) onHolding(ctx context.Context, h holding) (any, error) {
	switch r.Member {
	case "wait_lost":
		<-h.Done()
		return h.Err() != nil, nil
	case "lost":
		return h.Err() != nil, nil
	case "check":
		return nil, h.Err()
	case "id":
		return h.(*grey.Lease).ID(), nil
	case "close":
		return h.(*grey.Lease).Close(ctx) == nil, nil
	case "release":
		return h.(*grey.Lock).Release(ctx) == nil, nil
	case "key":
		return h.(*grey.Lock).Key(), nil
	case "guard":
		return h.(*grey.Lock).Guard(), nil
	case "fencing_token":
		return h.(*grey.Lock).FencingToken(), nil
	}
	panic(r.Member)
}
