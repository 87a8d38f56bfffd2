package grey

import (
	"context"
	"errors"
	"math"
	"time"
)

// AgeUnknown is the Age of a stale read from a replica that cannot bound its lag.
const AgeUnknown time.Duration = math.MaxInt64

// Item is a stored key.
type Item struct {
	Key      string
	Value    []byte
	Revision uint64
	Age      time.Duration // with AllowStale: at most how far the replica was behind
}

// wireItem is an item, event or result in a response.
type wireItem struct {
	Type        EventType
	Key         string
	KeyBase64   []byte `json:"key_base64"`
	Value       *string
	ValueBase64 []byte `json:"value_base64"`
	Revision    uint64 `json:",string"`
	Error       *wireError
}

func (w wireItem) decode() Item {
	item := Item{Key: w.Key + string(w.KeyBase64), Value: w.ValueBase64, Revision: w.Revision}
	if w.Value != nil {
		item.Value = []byte(*w.Value)
	}
	return item
}

func clone(value []byte) []byte { return append([]byte{}, value...) }

func keyRequest(method, key string, value []byte, o options) request {
	r := request{method: method, path: "/v1/kv/" + escape(key), query: o.query()}
	if method != "GET" {
		// net/http may still read the body after a failed call has returned.
		r.header, r.body, r.effect = o.precondition(), clone(value), sessionWrite
	}
	return r
}

func keyOptions(key string, given []Option, allowed ...string) (options, error) {
	if key == "" {
		return options{}, invalid("a key must not be empty")
	}
	return collect(given, allowed...)
}

// Get reads a key, or returns ErrNotFound. It takes AllowStale.
func (c *Client) Get(ctx context.Context, key string, opts ...Option) (Item, error) {
	o, err := keyOptions(key, opts, "AllowStale")
	if err != nil {
		return Item{}, err
	}
	result, err := c.call(ctx, keyRequest("GET", key, nil, o))
	if err != nil {
		return Item{}, err
	}
	revision, err := result.revision()
	if err != nil {
		return Item{}, err
	}
	return Item{key, result.body, revision, result.age(o.stale)}, nil
}

// Put stores a value and returns the new revision, or 0 with a lease, where a retry could not
// recover it. It takes WithTTL, WithLease and IfRevision.
func (c *Client) Put(
	ctx context.Context, key string, value []byte, opts ...Option,
) (uint64, error) {
	o, err := keyOptions(key, opts, "WithTTL", "WithLease", "IfRevision")
	if err != nil {
		return 0, err
	}
	result, err := c.call(ctx, keyRequest("PUT", key, value, o))
	if err != nil || o.lease != "" {
		return 0, err
	}
	return result.revision()
}

// Delete deletes a key and reports whether it existed. It takes IfRevision.
func (c *Client) Delete(ctx context.Context, key string, opts ...Option) (bool, error) {
	o, err := keyOptions(key, opts, "IfRevision")
	if err != nil {
		return false, err
	}
	if _, err = c.call(ctx, keyRequest("DELETE", key, nil, o)); errors.Is(err, ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// DeletePrefix deletes the keys under a non-empty prefix in steps, not atomically. It returns their
// number, which is a lower bound after a retry or an error.
func (c *Client) DeletePrefix(ctx context.Context, prefix string) (int, error) {
	if prefix == "" {
		return 0, invalid("the prefix must not be empty: that would delete every key")
	}
	query := map[string]string{"prefix": prefix}
	r := request{method: "DELETE", path: "/v1/kv", query: query, effect: repeatableWrite}
	deleted, mayHaveDeleted, deadline := 0, false, c.deadline(ctx)
	for {
		var step struct {
			Deleted int
			More    bool
			Next    string
		}
		result, err := c.callJSON(ctx, r, &step)
		if err != nil && details(err).Status == 400 && query["cursor"] != "" {
			delete(query, "cursor") // Nodes before version 0.5.0 reject it.
			continue
		}
		mayHaveDeleted = mayHaveDeleted || step.Deleted > 0 || result != nil && result.mayBeRepeat
		if step.Next != "" {
			query["cursor"] = step.Next
			// An old node's rejection of the cursor hides the step's earlier attempts.
			mayHaveDeleted = true
		}
		if deleted += step.Deleted; step.Deleted > 0 {
			deadline = c.deadline(ctx)
		} else if step.More && (!sleep(ctx, 100*time.Millisecond) || time.Now().After(deadline)) {
			err = newError(ErrUnavailable, "the prefix delete made no progress").because(ctx.Err())
		}
		if mayHaveDeleted && errors.Is(err, ErrUnavailable) {
			progress := "some keys were deleted"
			if deleted == 0 {
				progress = "keys may have been deleted"
			}
			e := details(err)
			e.kind = ErrUnknownOutcome
			e.Message = progress + ", and more may remain: " + e.Message
		}
		if err != nil || !step.More {
			return deleted, err
		}
	}
}

// Scanner iterates over keys, fetching pages as needed. It needs no closing.
type Scanner struct {
	client  *Client
	ctx     context.Context
	request request
	isStale bool
	isLast  bool
	page    []wireItem
	age     time.Duration
	item    Item
	err     error
}

// Scan lists the keys under a prefix in order. The context bounds the whole iteration.
// It takes WithRange, Reverse and AllowStale.
func (c *Client) Scan(ctx context.Context, prefix string, opts ...Option) *Scanner {
	o, err := collect(opts, "WithRange", "Reverse", "AllowStale")
	r := request{method: "GET", path: "/v1/kv", query: o.query()}
	if prefix != "" {
		r.query["prefix"] = prefix
	}
	return &Scanner{client: c, ctx: ctx, request: r, isStale: o.stale, err: err}
}

// Next advances to the next item. When it returns false, check Err.
func (s *Scanner) Next() bool {
	for len(s.page) == 0 {
		if s.isLast || s.err != nil {
			return false
		}
		s.err = s.fetch()
	}
	s.item, s.page = s.page[0].decode(), s.page[1:]
	s.item.Age = s.age
	return true
}

// Item returns the item that Next has advanced to.
func (s *Scanner) Item() Item { return s.item }

// Err returns the error that has ended the iteration, if any.
func (s *Scanner) Err() error { return s.err }

// All returns the remaining items.
func (s *Scanner) All() ([]Item, error) {
	var items []Item
	for s.Next() {
		items = append(items, s.item)
	}
	return items, s.err
}

func (s *Scanner) fetch() error {
	var page struct {
		Items []wireItem
		Next  string
	}
	result, err := s.client.callJSON(s.ctx, s.request, &page)
	if err != nil {
		return err
	}
	s.page, s.isLast, s.age = page.Items, page.Next == "", result.age(s.isStale)
	s.request.query["cursor"] = page.Next
	return nil
}
