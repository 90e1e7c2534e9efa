package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// The fields of a load are described at EtcdLoad in client.ts.
type load struct {
	Callers, Keys, ValueBytes      int
	WriteShare, Seconds, PerSecond float64
	Seed                           uint64
	PutsAfterGet                   bool
}

// run returns the latency of each request in microseconds. The first failure ends it.
func (l load) run(client *clientv3.Client) ([]int64, error) {
	duration := time.Duration(l.Seconds * float64(time.Second))
	end := time.Now().Add(duration)
	ctx, fail := context.WithCancelCause(context.Background())
	defer fail(nil)
	defer time.AfterFunc(duration+time.Minute, func() { fail(context.DeadlineExceeded) }).Stop()

	nextDue := time.Now
	if l.PerSecond > 0 {
		arrivals := l.arrivals(end)
		nextDue = func() time.Time { return <-arrivals }
	}
	value := strings.Repeat("v", l.ValueBytes)
	latencies := []int64{}
	var recording sync.Mutex
	var callers sync.WaitGroup
	for range l.Callers {
		callers.Add(1)
		go func() {
			defer callers.Done()
			for due := nextDue(); !due.IsZero() && due.Before(end); due = nextDue() {
				if err := l.send(ctx, client, value); err != nil {
					fail(err)
					return
				}
				recording.Lock()
				latencies = append(latencies, time.Since(due).Microseconds())
				recording.Unlock()
			}
		}()
	}
	callers.Wait()
	return latencies, context.Cause(ctx)
}

// arrivals yields the time at which each request is due, once that time has come.
func (l load) arrivals(end time.Time) <-chan time.Time {
	times := make(chan time.Time)
	random := rand.New(rand.NewPCG(l.Seed, 0))
	go func() {
		defer close(times)
		for due := time.Now(); due.Before(end); {
			time.Sleep(time.Until(due))
			times <- due
			interval := float64(time.Second) / l.PerSecond
			if l.Seed != 0 {
				interval *= random.ExpFloat64()
			}
			due = due.Add(time.Duration(interval))
		}
	}()
	return times
}

func (l load) send(ctx context.Context, client *clientv3.Client, value string) error {
	key := fmt.Sprintf("key:%012d", rand.IntN(l.Keys))
	if rand.Float64() < l.WriteShare {
		_, err := client.Put(ctx, key, value)
		return err
	}
	response, err := client.Get(ctx, key)
	if err == nil && len(response.Kvs) == 0 {
		return fmt.Errorf("etcd has no %s", key)
	}
	if err == nil && l.PutsAfterGet {
		_, err = client.Put(ctx, key, value)
	}
	return err
}
