package main

// Turns Outage into the callbacks of the other clients.

import "sync"

type interruptible interface {
	Outage() (<-chan struct{}, error)
}

type noticeLogs struct {
	mu   sync.Mutex
	logs map[string][]any
}

var notices = noticeLogs{logs: map[string][]any{}}

func (n *noticeLogs) read(log string) []any {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.logs[log]
}

func (n *noticeLogs) record(log string, resource interruptible, changed <-chan struct{}) {
	for {
		<-changed
		var err error
		changed, err = resource.Outage()
		n.mu.Lock()
		n.logs[log] = append(n.logs[log], err != nil)
		n.mu.Unlock()
	}
}

func (r request) withNotices() (any, error) {
	log := r.key()
	r.Member, r.Arguments = as[string](r.argument(1)), r.Arguments[2:]
	resource, err := r.invoke()
	if err == nil {
		changed, _ := resource.(interruptible).Outage()
		go notices.record(log, resource.(interruptible), changed)
	}
	return resource, err
}
