// The gRPC client of benchmark.py. It prints only numbers.
//
//	load ENDPOINTS fill KEYS             creates the keys, and prints how many
//	load ENDPOINTS get|update KEYS SECONDS   an empty line as it starts, then the requests and their seconds
//	load ENDPOINTS list KEYS             the seconds that a list in pages of 500 takes
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/clientv3"
)

const clients, prefix = 256, "/registry/objects/"

var ctx, value = context.Background(), strings.Repeat("v", 256)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func key(number int) string { return fmt.Sprintf("%s%08d", prefix, number) }

func fill(client *clientv3.Client, keys int) {
	for first := 0; first < keys; first += 100 {
		var puts []clientv3.Op
		for number := first; number < first+100 && number < keys; number++ {
			puts = append(puts, clientv3.OpPut(key(number), value))
		}
		must(client.Txn(ctx).Then(puts...).Commit())
	}
}

// Returns the mod revision of each key.
func list(client *clientv3.Client) (revisions []int64) {
	for start, revision := prefix, int64(0); ; {
		page := must(client.Get(ctx, start, clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix)),
			clientv3.WithLimit(500), clientv3.WithRev(revision)))
		for _, item := range page.Kvs {
			revisions = append(revisions, item.ModRevision)
		}
		if !page.More {
			return revisions
		}
		if start = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"; revision == 0 {
			revision = page.Header.Revision
		}
	}
}

// The transaction with which Kubernetes updates an object.
func update(client *clientv3.Client, name string, revision *int64) {
	response := must(client.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(name), "=", *revision)).
		Then(clientv3.OpPut(name, value)).Else(clientv3.OpGet(name)).Commit())
	if !response.Succeeded {
		log.Fatalf("%s has changed", name)
	}
	*revision = response.Header.Revision
}

func rate(client *clientv3.Client, writes bool, seconds int) (int64, float64) {
	revisions := list(client)
	fmt.Println()
	var done atomic.Int64
	var group sync.WaitGroup
	started := time.Now()
	for first := 0; first < clients; first++ {
		group.Add(1)
		go func(first int) {
			defer group.Done()
			for number := first; time.Since(started).Seconds() < float64(seconds); done.Add(1) {
				if writes {
					update(client, key(number), &revisions[number])
				} else if must(client.Get(ctx, key(number))).Count != 1 {
					log.Fatalf("%s is missing", key(number))
				}
				if number += clients; number >= len(revisions) {
					number = first
				}
			}
		}(first)
	}
	group.Wait()
	return done.Load(), time.Since(started).Seconds()
}

func main() {
	debug.SetGCPercent(800)
	client := must(clientv3.New(clientv3.Config{Endpoints: strings.Split(os.Args[1], ",")}))
	switch mode, keys := os.Args[2], must(strconv.Atoi(os.Args[3])); mode {
	case "fill":
		fill(client, keys)
		fmt.Println(keys)
	case "list":
		started := time.Now()
		if listed := len(list(client)); listed != keys {
			log.Fatalf("listed %d keys", listed)
		}
		fmt.Println(time.Since(started).Seconds())
	default:
		fmt.Println(rate(client, mode == "update", must(strconv.Atoi(os.Args[4]))))
	}
}
