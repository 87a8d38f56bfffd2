package grey

import (
	"context"
	"errors"
	"strconv"
	"time"
)

type object = map[string]any

// Cond is a condition of a transaction.
type Cond struct{ fields object }

func newCond(key, name string, value any) Cond {
	return Cond{object{"key_base64": []byte(key), name: value}}
}

// Exists holds if the key exists.
func Exists(key string) Cond { return newCond(key, "exists", true) }

// Missing holds if the key does not exist.
func Missing(key string) Cond { return newCond(key, "exists", false) }

// RevisionIs holds if the key has this revision. Revision 0 means that it does not exist.
func RevisionIs(key string, revision uint64) Cond {
	if revision == 0 {
		return Missing(key)
	}
	return newCond(key, "revision", strconv.FormatUint(revision, 10))
}

// ValueIs holds if the key has this value.
func ValueIs(key string, value []byte) Cond { return newCond(key, "value_base64", clone(value)) }

// AtLeast holds if the value is an integer of at least bound. A missing key counts as 0.
func AtLeast(key string, bound int64) Cond { return newCond(key, "at_least", bound) }

// AtMost holds if the value is an integer of at most bound. A missing key counts as 0.
func AtMost(key string, bound int64) Cond { return newCond(key, "at_most", bound) }

// Op is an operation of a transaction or a batch, which reports any wrong arguments.
type Op struct {
	kind, key string
	fields    object
	err       error
}

func newOp(kind, key string, fields object, opts []Option, allowed ...string) Op {
	o, err := keyOptions(key, opts, allowed...)
	fields["key_base64"] = []byte(key)
	for name, value := range o.query() {
		fields[name] = value
	}
	if o.keepTTL {
		fields["keep_ttl"] = true
	}
	return Op{kind, key, fields, err}
}

// OpGet reads a key.
func OpGet(key string) Op { return newOp("get", key, object{}, nil) }

// OpPut stores a value. It takes WithTTL, WithLease and, in a transaction, KeepTTL.
func OpPut(key string, value []byte, opts ...Option) Op {
	fields := object{"value_base64": clone(value)}
	return newOp("put", key, fields, opts, "WithTTL", "WithLease", "KeepTTL")
}

// OpDelete deletes a key.
func OpDelete(key string) Op { return newOp("delete", key, object{}, nil) }

// OpAdd adds to an integer. It takes WithTTL, which applies only if the key is created.
func OpAdd(key string, by int64, opts ...Option) Op {
	return newOp("add", key, object{"by": by}, opts, "WithTTL")
}

// OpAppend appends to a value. It takes WithTTL, which applies only if the key is created.
func OpAppend(key string, value []byte, opts ...Option) Op {
	return newOp("append", key, object{"value_base64": clone(value)}, opts, "WithTTL")
}

// OpTouch sets a key's TTL, or removes it if ttl is 0.
func OpTouch(key string, ttl time.Duration) Op {
	if ttl == 0 {
		return newOp("touch", key, object{"ttl": nil}, nil)
	}
	return newOp("touch", key, object{}, []Option{WithTTL(ttl)}, "WithTTL")
}

func encodeOps(ops []Op) (documents []object, writes bool, err error) {
	documents = make([]object, len(ops))
	for i, op := range ops {
		if op.err != nil {
			return nil, false, op.err
		}
		documents[i], writes = object{op.kind: op.fields}, writes || op.kind != "get"
	}
	return documents, writes, nil
}

// Txn is a transaction: Then runs if all conditions hold, and Else otherwise.
type Txn struct {
	If         []Cond
	Then, Else []Op
}

// OpResult is the result of an operation.
type OpResult struct {
	Revision uint64
	Value    []byte // of a get or an add
}

func (w wireItem) result() (OpResult, error) {
	if w.Error != nil {
		return OpResult{}, w.Error.decode()
	}
	return OpResult{w.Revision, w.decode().Value}, nil
}

// TxnResult is the result of a transaction.
type TxnResult struct {
	Succeeded bool // whether the conditions held
	results   []wireItem
}

// Result returns the result of an operation in the branch that ran. The error is ErrNotFound if its
// key did not exist, and ErrResultUnavailable if it was lost with an earlier attempt's response.
func (t TxnResult) Result(index int) (OpResult, error) {
	if t.results == nil {
		return OpResult{}, newError(ErrResultUnavailable, "the transaction was applied once, but "+
			"its results were lost with a response; read the keys instead of repeating it")
	}
	if index < 0 || index >= len(t.results) {
		return OpResult{}, invalid("the branch that ran has no operation %d", index)
	}
	result, err := t.results[index].result()
	if err != nil && !errors.Is(err, ErrNotFound) {
		details(err).kind = ErrResultUnavailable
	}
	return result, err
}

// Txn runs a transaction atomically. If an operation fails, nothing is written and the error is
// ErrTxnAborted.
func (c *Client) Txn(ctx context.Context, txn Txn) (TxnResult, error) {
	conditions := make([]object, len(txn.If))
	for i, condition := range txn.If {
		conditions[i] = condition.fields
	}
	ops, writes, err := encodeOps(append(append([]Op{}, txn.Then...), txn.Else...))
	if err != nil {
		return TxnResult{}, err
	}
	r, err := jsonRequest("/v1/txn", object{
		"on_error": "abort",
		"if":       conditions,
		"then":     ops[:len(txn.Then)],
		"else":     ops[len(txn.Then):],
	})
	if err != nil {
		return TxnResult{}, err
	}
	if writes {
		r.effect = sessionWrite
	}
	var document struct {
		Succeeded bool
		Results   []wireItem
	}
	_, err = c.callJSON(ctx, r, &document)
	return TxnResult{document.Succeeded, document.Results}, err
}

// Incr adds to an integer and returns the sum. A missing key counts as 0. It takes WithTTL, which
// applies only if the key is created.
func (c *Client) Incr(ctx context.Context, key string, by int64, opts ...Option) (int64, error) {
	done, err := c.Txn(ctx, Txn{Then: []Op{OpAdd(key, by, opts...)}})
	if err != nil {
		return 0, err
	}
	sum, err := done.Result(0)
	if err != nil {
		return 0, err
	}
	return strconv.ParseInt(string(sum.Value), 10, 64)
}

// Update stores and returns change(current value), keeping the TTL. The value of a missing key is
// nil. After a conflict it calls change again, and after an error from change it writes nothing.
func (c *Client) Update(
	ctx context.Context, key string, change func(old []byte) ([]byte, error),
) ([]byte, error) {
	deadline, nextPause := c.deadline(ctx), backoff(250*time.Millisecond)
	for {
		item, err := c.Get(ctx, key)
		if err != nil && !errors.Is(err, ErrNotFound) {
			return nil, err
		}
		value, err := change(item.Value)
		if err != nil {
			return nil, err
		}
		done, err := c.Txn(ctx, Txn{
			If:   []Cond{RevisionIs(key, item.Revision)},
			Then: []Op{OpPut(key, value, KeepTTL())},
		})
		if err != nil {
			return nil, err
		}
		if done.Succeeded {
			return value, nil
		}
		if !sleep(ctx, nextPause()) || time.Now().After(deadline) {
			const format = "other clients kept changing %q; nothing was written"
			return nil, newError(ErrConditionFailed, format, key).because(whyStopped(ctx, deadline))
		}
	}
}
