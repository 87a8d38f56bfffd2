// The gRPC client of the parts of benchmark.py that need a large keyspace. It checks each response.
//
//	scale ENDPOINT fill OBJECTS
//	scale ENDPOINT list|count OBJECTS
//	scale ENDPOINT update OBJECTS CHANGES            prints the revision of the first change
//	scale ENDPOINT watch OBJECTS WATCHES REVISION    each waits for the change of one object
//	scale ENDPOINT grant|renew LEASES
package main

import (
	"context"
	"fmt"
	"log"
	"math"
	"math/rand"
	"os"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/golang/protobuf/proto"
	"go.etcd.io/etcd/clientv3"
	pb "go.etcd.io/etcd/etcdserver/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const prefix, objectBytes, putsPerTxn = "/registry/objects/", 2000, 100

// For all writes of one run.
const retryBudget = 8

var ctx = context.Background()

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func expect(what string, got, wanted int) {
	if got != wanted {
		log.Fatalf("%s: got %d instead of %d", what, got, wanted)
	}
}

func key(number int) string { return fmt.Sprintf("%s%08d", prefix, number) }

// Calls work with each number below count.
func inParallel(workers, count int, work func(int)) {
	var group sync.WaitGroup
	for worker := 0; worker < workers; worker++ {
		group.Add(1)
		go func(number int) {
			defer group.Done()
			for ; number < count; number += workers {
				work(number)
			}
		}(worker)
	}
	group.Wait()
}

// The values are parts of one random text, so they cost nothing to make and do not repeat nearby.
func write(client *clientv3.Client, objects, changes int) {
	text := make([]byte, 4<<20)
	for i := range text {
		text[i] = 'a' + byte(rand.Intn(26))
	}
	kv := clientv3.RetryKVClient(client)
	var retries int32
	inParallel(4, (changes+putsPerTxn-1)/putsPerTxn, func(batch int) {
		var txn pb.TxnRequest
		for number := batch * putsPerTxn; number < (batch+1)*putsPerTxn && number < changes; number++ {
			put := &pb.PutRequest{Key: []byte(key(number % objects)),
				Value: text[number*objectBytes%(len(text)-objectBytes):][:objectBytes]}
			txn.Success = append(txn.Success, &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: put}})
		}
		// Loading at full speed can stall the storage engine for longer than a call's timeout.
		_, err := kv.Txn(ctx, &txn)
		for status.Code(err) == codes.Unavailable {
			if atomic.AddInt32(&retries, 1) > retryBudget {
				log.Fatalf("the writes needed more than %d retries: %v", retryBudget, err)
			}
			_, err = kv.Txn(ctx, &txn)
		}
		check(err)
	})
	if retries != 0 || changes > putsPerTxn {
		log.Printf("%d writes needed %d retries of at most %d", changes, retries, retryBudget)
	}
}

// Counts the items of a RangeResponse. Decoding them would need as much memory again.
type itemCounter struct{}

func (itemCounter) Name() string                        { return "proto" }
func (itemCounter) Marshal(request any) ([]byte, error) { return request.(*pb.RangeRequest).Marshal() }
func (itemCounter) Unmarshal(data []byte, count any) error {
	const itemsField, lengthDelimited = 2, 2
	for len(data) != 0 {
		tag, tagBytes := proto.DecodeVarint(data)
		number, numberBytes := proto.DecodeVarint(data[tagBytes:])
		if data = data[tagBytes+numberBytes:]; tag&7 == lengthDelimited {
			data = data[number:]
		}
		if tag>>3 == itemsField && number > objectBytes {
			*count.(*int)++
		}
	}
	return nil
}

func list(client *clientv3.Client) (items int) {
	request := &pb.RangeRequest{Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix))}
	check(client.ActiveConnection().Invoke(ctx, "/etcdserverpb.KV/Range", request, &items,
		grpc.ForceCodec(itemCounter{}), grpc.MaxCallRecvMsgSize(math.MaxInt32)))
	return items
}

// The library creates them on one stream and one after another, as it does when it reconnects.
func watch(client *clientv3.Client, objects, watches int, revision int64) {
	channels := make([]clientv3.WatchChan, watches)
	for number := range channels {
		channels[number] = client.Watch(ctx, key(number%objects), clientv3.WithRev(revision))
	}
	for number, channel := range channels {
		response := <-channel
		check(response.Err())
		if len(response.Events) == 0 || string(response.Events[0].Kv.Key) != key(number%objects) {
			log.Fatalf("the watch of %s got %v", key(number%objects), response)
		}
	}
}

// All on one stream, as the library sends those that are due.
func renew(client *clientv3.Client, leases int) {
	stream := must(pb.NewLeaseClient(client.ActiveConnection()).LeaseKeepAlive(ctx))
	go func() {
		for id := 1; id <= leases; id++ {
			check(stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(id)}))
		}
	}()
	for i := 0; i < leases; i++ {
		if response := must(stream.Recv()); response.TTL <= 0 {
			log.Fatalf("the lease %d has expired", response.ID)
		}
	}
}

func main() {
	client := must(clientv3.New(clientv3.Config{Endpoints: []string{os.Args[1]}}))
	number := func(index int) int { return must(strconv.Atoi(os.Args[index])) }
	switch mode, count := os.Args[2], number(3); mode {
	case "fill":
		write(client, count, count)
	case "list":
		expect("list", list(client), count)
	case "count":
		expect("count", int(must(client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())).Count), count)
	case "update":
		fmt.Println(must(client.Get(ctx, key(0))).Header.Revision + 1)
		write(client, count, number(4))
	case "watch":
		watch(client, count, number(4), int64(number(5)))
	case "grant":
		leases := pb.NewLeaseClient(client.ActiveConnection())
		inParallel(64, count, func(i int) { must(leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{ID: int64(i + 1), TTL: 7200})) })
	case "renew":
		renew(client, count)
	default:
		log.Fatalf("unknown mode %s", mode)
	}
}
