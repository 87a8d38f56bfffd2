package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"
)

const maxLineSize = 16 << 20

// greyStore uses the HTTP API, with one connection per watcher and per session.
type greyStore struct{ endpoints []string }

// greySession writes requests directly, which costs much less CPU than http.Client.
type greySession struct {
	endpoint   string
	connection net.Conn
	reader     *bufio.Reader
}

func (g greyStore) session(node int) session {
	return &greySession{endpoint: g.endpoints[node]}
}

func (g greyStore) watch(node int, prefix string, deliver func(event)) {
	stream := greySession{endpoint: g.endpoints[node]}
	response, err := stream.send("GET", "/v1/watch?prefix="+prefix, "")
	check(err, "opening a watch")
	lines := bufio.NewScanner(response.Body)
	lines.Buffer(nil, maxLineSize)
	if !lines.Scan() || response.StatusCode != http.StatusOK {
		fail("opening a watch: status %d: %s", response.StatusCode, lines.Text())
	}
	check(stream.connection.SetDeadline(time.Time{}), "opening a watch")
	go func() {
		for lines.Scan() {
			if bytes.HasPrefix(lines.Bytes(), []byte(`{"error"`)) {
				fail("a watch ended: %s", lines.Text())
			}
			scanEvents(lines.Bytes(), deliver)
		}
		fail("a watch was disconnected: %v", lines.Err())
	}()
}

// scanEvents relies on the order of the fields, and on keys and values that need no escaping.
// With encoding/json, the load generator would be the bottleneck.
func scanEvents(line []byte, deliver func(event)) {
	for {
		var kind []byte
		if kind, line = stringField(line, `"type":"`); kind == nil {
			return
		}
		change := event{removed: string(kind) != "put"}
		change.key, line = stringField(line, `"key":"`)
		if !change.removed {
			change.value, line = stringField(line, `"value":"`)
		}
		deliver(change)
	}
}

func stringField(text []byte, opening string) (value, rest []byte) {
	_, rest, _ = bytes.Cut(text, []byte(opening))
	value, rest, _ = bytes.Cut(rest, []byte(`"`))
	return value, rest
}

func (s *greySession) send(method, target, body string) (*http.Response, error) {
	if s.connection == nil {
		connection, err := net.DialTimeout("tcp", s.endpoint, requestTimeout)
		if err != nil {
			return nil, err
		}
		s.connection, s.reader = connection, bufio.NewReader(connection)
	}
	if err := s.connection.SetDeadline(time.Now().Add(requestTimeout)); err != nil {
		return nil, err
	}
	if _, err := fmt.Fprintf(s.connection, "%s %s HTTP/1.1\r\nHost: %s\r\nContent-Length: %d\r\n\r\n%s",
		method, target, s.endpoint, len(body), body); err != nil {
		return nil, err
	}
	return http.ReadResponse(s.reader, nil)
}

// call returns the status, which is 0 without a response, and an error unless it is 2xx.
// It decodes the response into result, unless that is nil.
func (s *greySession) call(method, target, body string, result interface{}) (int, error) {
	var content []byte
	response, err := s.send(method, target, body)
	if err == nil {
		content, err = io.ReadAll(response.Body)
	}
	if s.connection != nil && (err != nil || response.Close) {
		s.connection.Close()
		s.connection = nil
	}
	switch {
	case err != nil:
		return 0, err
	case response.StatusCode >= 300:
		err = fmt.Errorf("status %d: %s", response.StatusCode, content)
	case result != nil:
		err = json.Unmarshal(content, result)
	}
	return response.StatusCode, err
}

func (s *greySession) put(key, value, lease string) error {
	target := "/v1/kv/" + key
	if lease != "" {
		target += "?lease=" + lease
	}
	_, err := s.call("PUT", target, value, nil)
	return err
}

func (s *greySession) grant(ttl time.Duration) (string, error) {
	var granted struct{ Lease string }
	_, err := s.call("POST", fmt.Sprintf("/v1/leases?ttl=%dms", ttl.Milliseconds()), "", &granted)
	return granted.Lease, err
}

func (s *greySession) keepAlive(lease string) (bool, error) {
	status, err := s.call("POST", "/v1/leases/"+lease, "", nil)
	if status == http.StatusNotFound {
		return false, nil
	}
	return err == nil, err
}

func (s *greySession) count(prefix string) (int, error) {
	total := 0
	for cursor := ""; ; {
		var page struct {
			Count int
			Next  string
		}
		_, err := s.call("GET", "/v1/kv?count_only=true&timeout=1s&prefix="+prefix+cursor, "", &page)
		total += page.Count
		if err != nil || page.Next == "" {
			return total, err
		}
		cursor = "&cursor=" + page.Next
	}
}
