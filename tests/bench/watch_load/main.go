// watch_load generates the watch and lease loads of watches.py, with the same code for Grey and etcd.
// It prints one JSON object per step. Between steps it waits for a line on standard input.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	requestTimeout  = 5 * time.Second
	deliveryTimeout = 60 * time.Second
)

// event is a change to a key. The slices are valid only during the callback.
type event struct {
	key, value []byte
	removed    bool
}

// session is one worker's connection to one node. Only that worker uses it.
type session interface {
	// put attaches the key to the lease, unless that is empty.
	put(key, value, lease string) error
	grant(ttl time.Duration) (string, error)
	// keepAlive returns false if the lease has ended.
	keepAlive(lease string) (bool, error)
	count(prefix string) (int, error)
}

type store interface {
	session(node int) session
	// watch returns once the watch is established. One goroutine then calls deliver for each event.
	// A watch that ends fails the program.
	watch(node int, prefix string, deliver func(event))
}

type settings struct {
	endpoints []string
	prefix    string
	watchers  int
	writers   int
	writes    int
	rate      int
	valueSize int
	leases    int
	ttl       time.Duration
}

type report map[string]interface{}

var input = bufio.NewReader(os.Stdin)

func fail(format string, arguments ...interface{}) {
	fmt.Fprintf(os.Stderr, "watch_load: "+format+"\n", arguments...)
	os.Exit(1)
}

func check(err error, action string) {
	if err != nil {
		fail("%s: %v", action, err)
	}
}

func emit(fields report) {
	check(json.NewEncoder(os.Stdout).Encode(fields), "printing the report")
}

func awaitLine() string {
	line, err := input.ReadString('\n')
	check(err, "reading standard input")
	return strings.TrimSpace(line)
}

func requestContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), requestTimeout)
}

// inParallel runs work(0) to work(workers-1) concurrently and waits for them.
func inParallel(workers int, work func(worker int)) {
	var group sync.WaitGroup
	for worker := 0; worker < workers; worker++ {
		group.Add(1)
		go func(worker int) {
			defer group.Done()
			work(worker)
		}(worker)
	}
	group.Wait()
}

// distribute shares the jobs 0 to jobs-1 among the workers.
func distribute(workers, jobs int, work func(worker, job int)) {
	var next atomic.Int64
	inParallel(workers, func(worker int) {
		for job := int(next.Add(1)) - 1; job < jobs; job = int(next.Add(1)) - 1 {
			work(worker, job)
		}
	})
}

// quantileMs sorts the samples.
func quantileMs(samples []time.Duration, quantile float64) float64 {
	sort.Slice(samples, func(i, j int) bool { return samples[i] < samples[j] })
	return samples[int(quantile*float64(len(samples)-1)+0.5)].Seconds() * 1e3
}

func main() {
	var s settings
	system := flag.String("system", "grey", "grey|etcd")
	load := flag.String("load", "latency", "latency|fan-out|idle|leases")
	endpoints := flag.String("endpoints", "", "HOST:PORT of each node, comma-separated")
	separate := flag.Bool("separate-connections", false, "etcd: give each watcher its own connection")
	flag.StringVar(&s.prefix, "prefix", "watch/", "of all keys")
	flag.IntVar(&s.watchers, "watchers", 1000, "for fan-out and idle")
	flag.IntVar(&s.writers, "writers", 64, "concurrent requests")
	flag.IntVar(&s.writes, "writes", 1000, "for latency and fan-out")
	flag.IntVar(&s.rate, "rate", 200, "writes per second, for latency")
	flag.IntVar(&s.valueSize, "value-size", 256, "bytes")
	flag.IntVar(&s.leases, "leases", 1000, "leases that are kept alive")
	flag.DurationVar(&s.ttl, "ttl", 45*time.Second, "of the leases, in whole seconds")
	flag.Parse()
	s.endpoints = strings.Split(*endpoints, ",")
	if len(s.endpoints) < 2 {
		fail("--endpoints needs at least two nodes")
	}
	if s.watchers < 1 || s.writers < 1 || s.writes < 1 || s.rate < 1 || s.leases < 1 || s.ttl < time.Second {
		fail("--watchers, --writers, --writes, --rate, --leases and --ttl must be positive")
	}
	if s.valueSize < numberDigits || s.valueSize > maxValueSize {
		fail("--value-size must be between %d and %d", numberDigits, maxValueSize)
	}
	run := map[string]func(store, settings){
		"latency": measureLatency, "fan-out": measureFanOut, "idle": holdIdleWatches, "leases": holdLeases}[*load]
	switch {
	case run == nil:
		fail("unknown --load %s", *load)
	case *system == "grey":
		run(greyStore{s.endpoints}, s)
	case *system == "etcd":
		run(connectEtcd(s.endpoints, *separate), s)
	default:
		fail("unknown --system %s", *system)
	}
}
