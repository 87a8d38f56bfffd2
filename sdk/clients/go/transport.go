package grey

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// effect decides how a request that may have been applied is retried.
type effect int

const (
	harmless        effect = iota
	sessionWrite           // with the same serial
	repeatableWrite        // as it is
	singleWrite            // not at all
)

type request struct {
	method, path  string
	query, header map[string]string
	body          []byte
	effect        effect
	isStream      bool
	isUrgent      bool          // it never queues, and is sent even while the client closes
	deadline      time.Time     // replaces the client's timeout
	attempt       time.Duration // replaces firstAttempt
	itinerary     *itinerary    // continues that of earlier requests
	defersVerdict bool          // the caller tells the itinerary whether a 2xx response served it
	turn          *turn         // nil if it does not queue
	clientID      string
	serial        uint64
}

func jsonRequest(path string, document any) (request, error) {
	body, err := json.Marshal(document)
	header := map[string]string{"Content-Type": "application/json"}
	return request{method: "POST", path: path, header: header, body: body}, err
}

type response struct {
	route  route
	sentAt time.Time
	header http.Header
	body   []byte
	stream io.ReadCloser // instead of the body

	mayBeRepeat bool // an earlier attempt of this write may have been applied
}

func (r *response) malformed(fault string) error {
	return newError(nil, "the response of %v %s; is it a Grey node?", r.route.pool.endpoint, fault)
}

func (r *response) decode(document any) error {
	if json.Unmarshal(r.body, document) != nil {
		return r.malformed("is not the expected JSON")
	}
	return nil
}

func (r *response) revision() (uint64, error) {
	revision, err := strconv.ParseUint(strings.Trim(r.header.Get("ETag"), `W/"`), 10, 64)
	if err != nil {
		return 0, r.malformed("has no revision")
	}
	return revision, nil
}

func (r *response) age(isStale bool) time.Duration {
	if !isStale {
		return 0
	}
	if age, err := time.ParseDuration(r.header.Get("Grey-Age-Ms") + "ms"); err == nil {
		return age
	}
	return AgeUnknown
}

func (r *response) refusal(status int) *Error {
	var document struct {
		Error   *wireError
		Deleted int
	}
	e := newError(nil, "%v responded with status %d", r.route.pool.endpoint, status)
	if r.decode(&document) == nil && document.Error != nil && document.Error.Code != "" {
		e = document.Error.decode()
	}
	if target := r.header.Get("Location"); status < 400 && target != "" {
		e.Message += ", a redirect to " + target + "; the client does not follow redirects, " +
			"so correct the endpoint"
	}
	e.Status = status
	e.RetryAfter, _ = time.ParseDuration(r.header.Get("Retry-After") + "s")
	// A proxy can fail after it has forwarded the request.
	e.mayHaveApplied = e.Code == "" && status >= 500 ||
		e.Code == "unknown_outcome" || e.Code == "internal" || document.Deleted > 0
	return e
}

// timedBody fails when a read waits for too long. The time between reads does not count.
type timedBody struct {
	body    io.ReadCloser
	silence time.Duration
	cancel  context.CancelFunc
}

func (b timedBody) Read(buffer []byte) (int, error) {
	defer ioTimeout(b.silence, b.cancel)()
	return b.body.Read(buffer)
}

func (b timedBody) Close() error {
	defer b.cancel()
	return b.body.Close()
}

// escape encodes a space as %20, because the server takes a plus sign literally.
func escape(text string) string {
	return strings.ReplaceAll(url.QueryEscape(text), "+", "%20")
}

// encodeQuery ends each parameter with an ampersand.
func encodeQuery(query map[string]string) (text string) {
	for name, value := range query {
		text += name + "=" + escape(value) + "&"
	}
	return text
}
