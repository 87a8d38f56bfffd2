package grey

// An external test package would import this module by name, which would break `go mod tidy` in
// programs that use it under its former name.

import (
	"context"
	"errors"
	"fmt"
	"log"
	"time"
)

var (
	ctx    = context.Background()
	client *Client // see the example of New
)

func ExampleNew() {
	client, err := New(Config{Endpoints: []string{"127.0.0.1:8081", "127.0.0.1:8082"}})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close(ctx)

	switch visits, err := client.Incr(ctx, "visits", 1); {
	case errors.Is(err, ErrUnknownOutcome):
		log.Print("the visit may have been counted")
	case err != nil:
		log.Print(err)
	default:
		fmt.Println(visits)
	}
}

func ExampleClient_Scan() {
	services := client.Scan(ctx, "services/web/")
	for services.Next() {
		fmt.Printf("%s\n", services.Item().Value)
	}
	if err := services.Err(); err != nil {
		log.Fatal(err)
	}
}

func ExampleClient_WatchPrefix() {
	watch, err := client.WatchPrefix(ctx, "jobs/", WithInitial())
	if err != nil {
		log.Fatal(err)
	}
	defer watch.Close()
	for {
		event, err := watch.Next(ctx)
		if err != nil {
			log.Print(err)
			return
		}
		fmt.Println(event.Type, event.Key, watch.Position())
	}
}

func ExampleLease_Outage() {
	lease, err := client.Lease(ctx, 10*time.Second)
	if err != nil {
		log.Fatal(err)
	}
	for lease.Err() == nil {
		changed, err := lease.Outage()
		fmt.Println("renewals fail:", err != nil)
		select {
		case <-changed:
		case <-lease.Done():
		}
	}
}

func ExampleClient_Mirror() {
	report := func(event Event) { log.Print(event.Key, " has changed") }
	config, err := client.Mirror(ctx, "config/", OnChange(report), WithMaxAge(time.Hour))
	if err != nil {
		log.Fatal(err)
	}
	defer config.Close()
	fmt.Println(config.Get("config/workers"))
}

func ExampleClient_Elect() {
	held, err := client.Elect(ctx, "scheduler", []byte("10.0.0.1:7000"))
	if err != nil {
		log.Fatal(err)
	}
	defer held.Release(ctx)
	for held.Err() == nil {
		fmt.Println("leading with fencing token", held.FencingToken())
		select {
		case <-held.Done():
		case <-time.After(time.Minute):
		}
	}
}
