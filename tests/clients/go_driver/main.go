// Serves remote.py's requests with the Go client.
package main

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"sync"
	"sync/atomic"

	"grey.internal/grey"
)

type object = map[string]any

type request struct {
	ID, Target, Repeat int64
	Member             string
	Arguments          []any
	Options            object
}

var (
	objects sync.Map
	handles atomic.Int64
	output  sync.Mutex
)

var errorNames = map[error]string{
	grey.ErrUnavailable: "Unavailable", grey.ErrUnknownOutcome: "UnknownOutcome",
	grey.ErrResultUnavailable: "ResultUnavailable", grey.ErrConditionFailed: "ConditionFailed",
	grey.ErrTxnAborted: "TxnAborted", grey.ErrBatchFailed: "BatchFailed",
	grey.ErrAccessDenied: "AccessDenied", grey.ErrCompacted: "Compacted",
	grey.ErrLockBusy: "LockBusy", grey.ErrLockLost: "LockLost", grey.ErrInvalid: "ValueError",
}

func describe(err error) []string {
	name, details := "Error", &grey.Error{}
	errors.As(err, &details)
	for kind, text := range errorNames {
		if details.Is(kind) {
			name = text
		}
	}
	return []string{name, details.Code, err.Error()}
}

func each[T, U any](values []T, convert func(T) U) []U {
	results := []U{}
	for _, value := range values {
		results = append(results, convert(value))
	}
	return results
}

func encodeAll[T any](values []T) any {
	return each(values, func(value T) any { return encode(value) })
}

func encode(value any) any {
	switch v := value.(type) {
	case nil, bool, int, int64, uint64, float64:
		return v
	case string:
		if v == string([]rune(v)) {
			return v
		}
		return encode([]byte(v)) // JSON has only UTF-8
	case []byte:
		return object{"hex": hex.EncodeToString(v)}
	case []any:
		return encodeAll(v)
	case []grey.Item:
		return encodeAll(v)
	case grey.Item:
		return object{"key": encode(v.Key), "value": encode(v.Value), "revision": v.Revision,
			"age": v.Age.Seconds()}
	case grey.Event:
		return object{"key": encode(v.Key), "value": encode(v.Value), "revision": v.Revision,
			"type": v.Type}
	case grey.OpResult:
		return object{"value": encode(v.Value), "revision": v.Revision}
	}
	handle := handles.Add(1)
	objects.Store(handle, value)
	return object{"handle": handle}
}

func decode(value any) any {
	fields, _ := value.(object)
	if handle, ok := fields["handle"].(float64); ok {
		value, _ = objects.Load(int64(handle))
	} else if digits, ok := fields["hex"].(string); ok {
		bytes, _ := hex.DecodeString(digits)
		return string(bytes)
	} else if call, ok := fields["build"].([]any); ok {
		member, arguments, options := call[1].(string), call[2].([]any), call[3].(object)
		return request{Member: member, Arguments: arguments, Options: options}.build()
	}
	return value
}

func (r request) serve() object {
	var results []any
	for len(results) == 0 || len(results) < int(r.Repeat) {
		result, err := r.invoke()
		if errors.Is(err, grey.ErrNotFound) {
			result = nil
		} else if err != nil {
			return object{"id": r.ID, "error": describe(err)}
		}
		results = append(results, result)
	}
	if r.Repeat == 0 {
		return object{"id": r.ID, "result": encode(results[0])}
	}
	return object{"id": r.ID, "result": encode(results)}
}

func main() {
	for input := json.NewDecoder(os.Stdin); ; {
		var r request
		if input.Decode(&r) != nil {
			return
		}
		go func() {
			response := r.serve()
			output.Lock()
			defer output.Unlock()
			json.NewEncoder(os.Stdout).Encode(response)
		}()
	}
}
