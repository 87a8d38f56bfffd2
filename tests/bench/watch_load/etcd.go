package main

import (
	"context"
	"strconv"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/etcdserver/etcdserverpb"
)

// As in peer_bench: more connections cost etcd more CPU and gain nothing.
const connectionsPerNode = 2

// etcdStore uses the official gRPC client. The watchers of a connection share one stream.
type etcdStore struct {
	endpoints []string
	shared    [][connectionsPerNode]*clientv3.Client
	next      atomic.Int64
	separate  bool // each watcher has its own connection
}

type etcdSession struct {
	client *clientv3.Client
	// The client's KeepAliveOnce would open a stream per call, so the session keeps one.
	renewals       etcdserverpb.Lease_LeaseKeepAliveClient
	cancelRenewals context.CancelFunc
}

func dialEtcd(endpoint string) *clientv3.Client {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, DialTimeout: requestTimeout})
	check(err, "connecting to etcd")
	return client
}

func connectEtcd(endpoints []string, separate bool) *etcdStore {
	e := &etcdStore{endpoints: endpoints, separate: separate}
	for _, endpoint := range endpoints {
		var clients [connectionsPerNode]*clientv3.Client
		for i := range clients {
			clients[i] = dialEtcd(endpoint)
		}
		e.shared = append(e.shared, clients)
	}
	return e
}

func (e *etcdStore) sharedClient(node int) *clientv3.Client {
	return e.shared[node][e.next.Add(1)%connectionsPerNode]
}

func (e *etcdStore) session(node int) session {
	return &etcdSession{client: e.sharedClient(node)}
}

func (e *etcdStore) watch(node int, prefix string, deliver func(event)) {
	client := e.sharedClient(node)
	if e.separate {
		client = dialEtcd(e.endpoints[node])
	}
	responses := client.Watch(context.Background(), prefix, clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	if first := <-responses; !first.Created {
		fail("opening a watch: %v", first.Err())
	}
	go func() {
		for response := range responses {
			check(response.Err(), "a watch ended")
			for _, change := range response.Events {
				deliver(event{change.Kv.Key, change.Kv.Value, change.Type == clientv3.EventTypeDelete})
			}
		}
		fail("a watch was closed")
	}()
}

func leaseID(lease string) int64 {
	id, err := strconv.ParseInt(lease, 10, 64)
	check(err, "parsing a lease id")
	return id
}

func (s *etcdSession) put(key, value, lease string) error {
	ctx, cancel := requestContext()
	defer cancel()
	var options []clientv3.OpOption
	if lease != "" {
		options = append(options, clientv3.WithLease(clientv3.LeaseID(leaseID(lease))))
	}
	_, err := s.client.Put(ctx, key, value, options...)
	return err
}

func (s *etcdSession) grant(ttl time.Duration) (string, error) {
	ctx, cancel := requestContext()
	defer cancel()
	granted, err := s.client.Grant(ctx, int64(ttl.Seconds()))
	if err != nil {
		return "", err
	}
	return strconv.FormatInt(int64(granted.ID), 10), nil
}

func (s *etcdSession) keepAlive(lease string) (alive bool, err error) {
	defer func() {
		if err != nil {
			s.cancelRenewals()
			s.renewals = nil
		}
	}()
	if s.renewals == nil {
		var ctx context.Context
		ctx, s.cancelRenewals = context.WithCancel(context.Background())
		if s.renewals, err = clientv3.RetryLeaseClient(s.client).LeaseKeepAlive(ctx); err != nil {
			return false, err
		}
	}
	defer time.AfterFunc(requestTimeout, s.cancelRenewals).Stop()
	if err = s.renewals.Send(&etcdserverpb.LeaseKeepAliveRequest{ID: leaseID(lease)}); err != nil {
		return false, err
	}
	response, err := s.renewals.Recv()
	return err == nil && response.TTL > 0, err
}

func (s *etcdSession) count(prefix string) (int, error) {
	ctx, cancel := requestContext()
	defer cancel()
	response, err := s.client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err != nil {
		return 0, err
	}
	return int(response.Count), nil
}
