package grey

import (
	"context"
	"errors"
	"time"
)

const batchWriteAttempt = 10 * time.Second // a write that times out cannot be sent again

// BatchResult is the result or the error of one operation of a batch.
type BatchResult struct {
	OpResult
	Err error // ErrNotFound for a missing key, which does not fail the batch
}

// Batch runs independent gets, puts and deletes, not atomically. If some fail, it returns all
// results and ErrBatchFailed. A batch has no session, so only operations that certainly had no
// effect are retried, and a lost response to writes is ErrUnknownOutcome.
func (c *Client) Batch(ctx context.Context, ops ...Op) ([]BatchResult, error) {
	b := batch{ops: ops, results: make([]BatchResult, len(ops)), itinerary: &itinerary{client: c}}
	for i, op := range ops {
		isSimple := op.kind == "get" || op.kind == "put" || op.kind == "delete"
		if !isSimple || op.fields["keep_ttl"] != nil {
			return nil, invalid("a batch takes only OpGet, OpDelete, and OpPut without KeepTTL")
		}
		b.pending = append(b.pending, i)
	}
	if len(ops) == 0 {
		return nil, nil
	}
	deadline, nextPause := c.deadline(ctx), backoff(time.Second)
	if err := b.send(ctx, c, time.Time{}); err != nil {
		return nil, err
	}
	for len(b.pending) > 0 && sleep(ctx, nextPause()) && time.Now().Before(deadline) {
		if err := b.send(ctx, c, deadline); err != nil {
			for _, i := range b.pending {
				b.results[i].Err = err
			}
			break
		}
	}
	b.itinerary.gaveUp()
	for i, result := range b.results {
		if result.Err != nil && !errors.Is(result.Err, ErrNotFound) {
			first := details(result.Err)
			e := newError(ErrBatchFailed, "operation %d of the batch failed: %s", i, first.Message)
			e.Code = first.Code
			return b.results, e.because(ctx.Err())
		}
	}
	return b.results, nil
}

type batch struct {
	ops       []Op
	results   []BatchResult
	pending   []int // the operations to send next
	itinerary *itinerary
}

func (b *batch) request() (request, error) {
	var ops []Op
	for _, i := range b.pending {
		ops = append(ops, b.ops[i])
	}
	documents, writes, err := encodeOps(ops)
	if err != nil {
		return request{}, err
	}
	r, err := jsonRequest("/v1/batch", object{"ops": documents})
	if writes {
		r.effect, r.attempt = singleWrite, batchWriteAttempt
	}
	return r, err
}

func (b *batch) send(ctx context.Context, c *Client, deadline time.Time) error {
	r, err := b.request()
	if err != nil {
		return err
	}
	r.deadline, r.itinerary, r.defersVerdict = deadline, b.itinerary, true
	var document struct{ Results []wireItem }
	response, err := c.callJSON(ctx, r, &document)
	if err != nil {
		return err
	}
	if len(document.Results) != len(b.pending) {
		return response.malformed("has the wrong number of results")
	}
	lastRun, troubled := map[string]int{}, 0
	for place, i := range b.pending {
		result, err := document.Results[place].result()
		b.results[i] = BatchResult{result, err}
		hasRun := !errors.Is(err, ErrUnavailable)
		if hasRun {
			lastRun[b.ops[i].key] = i
		}
		if !hasRun || errors.Is(err, ErrUnknownOutcome) {
			troubled++
		}
	}
	if troubled == 0 {
		b.itinerary.served(response.route)
	} else if b.itinerary.doubt(response.route, true); troubled < len(b.pending) {
		response.route.pool.health.served()
	}
	// Operations on one key run in order, so none is retried after a later one has run.
	var again []int
	for _, i := range b.pending {
		if last, ok := lastRun[b.ops[i].key]; !ok || i > last {
			again = append(again, i)
		}
	}
	b.pending = again
	return nil
}
