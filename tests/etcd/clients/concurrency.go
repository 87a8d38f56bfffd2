// Uses the mutex, election and STM of etcd's concurrency package. The arguments are the endpoints.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"

	"go.etcd.io/etcd/clientv3"
	"go.etcd.io/etcd/clientv3/concurrency"
)

const workers, rounds = 6, 15

var ctx = context.Background()

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func plusOne(text string) string {
	number, _ := strconv.Atoi(text)
	return strconv.Itoa(number + 1)
}

func get(client *clientv3.Client, key string) string {
	for _, item := range must(client.Get(ctx, key)).Kvs {
		return string(item.Value)
	}
	return ""
}

// Each primitive protects a counter of its own.
func work(name string) {
	client := must(clientv3.New(clientv3.Config{Endpoints: os.Args[1:]}))
	session := must(concurrency.NewSession(client))
	mutex, election := concurrency.NewMutex(session, "mutex"), concurrency.NewElection(session, "election")
	for round := 0; round < rounds; round++ {
		check(mutex.Lock(ctx))
		must(client.Put(ctx, "locked", plusOne(get(client, "locked"))))
		check(mutex.Unlock(ctx))

		check(election.Campaign(ctx, name))
		if leader := string(must(election.Leader(ctx)).Kvs[0].Value); leader != name {
			log.Fatalf("%s is elected, but %s leads", name, leader)
		}
		must(client.Put(ctx, "elected", plusOne(get(client, "elected"))))
		check(election.Resign(ctx))

		must(concurrency.NewSTM(client, func(stm concurrency.STM) error {
			stm.Put("stm-a", plusOne(stm.Get("stm-a")))
			stm.Put("stm-b", plusOne(stm.Get("stm-b")))
			return nil
		}))
	}
	check(session.Close())
}

func main() {
	var group sync.WaitGroup
	for number := 0; number < workers; number++ {
		group.Add(1)
		go func(name string) {
			defer group.Done()
			work(name)
		}(strconv.Itoa(number))
	}
	group.Wait()
	fmt.Println(workers * rounds)
}
