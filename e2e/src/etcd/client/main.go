// Drives etcd with its own client, on one connection to the endpoint in the first argument.
// It reads requests as JSON lines from stdin, runs them concurrently, and prints a line for each.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// A request runs a load, or else times the gets of several keys, or else puts a value, or else gets a key.
type request struct {
	ID        int
	Load      *load
	Keys      []string
	Key       string
	Value     *string
	TimeoutMs int
}

func (r request) run(client *clientv3.Client) (any, error) {
	if r.Load != nil {
		return r.Load.run(client)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Duration(r.TimeoutMs)*time.Millisecond)
	defer cancel()
	if r.Keys != nil {
		return timeGets(ctx, client, r.Keys)
	}
	if r.Value != nil {
		_, err := client.Put(ctx, r.Key, *r.Value)
		return true, err
	}
	response, err := client.Get(ctx, r.Key)
	if err != nil || len(response.Kvs) == 0 {
		return nil, err
	}
	return string(response.Kvs[0].Value), nil
}

// timeGets returns the duration of one get after another, in microseconds.
func timeGets(ctx context.Context, client *clientv3.Client, keys []string) (int64, error) {
	start := time.Now()
	for _, key := range keys {
		response, err := client.Get(ctx, key)
		if err != nil {
			return 0, err
		}
		if len(response.Kvs) == 0 {
			return 0, fmt.Errorf("etcd has no %s", key)
		}
	}
	return time.Since(start).Microseconds(), nil
}

func main() {
	client, err := clientv3.New(clientv3.Config{Endpoints: os.Args[1:2]})
	if err != nil {
		log.Fatal(err)
	}
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var printing sync.Mutex
	for input.More() {
		var r request
		if err := input.Decode(&r); err != nil {
			log.Fatal(err)
		}
		go func() {
			result, err := r.run(client)
			response := map[string]any{"id": r.ID, "result": result}
			if err != nil {
				response["error"] = err.Error()
			}
			printing.Lock()
			defer printing.Unlock()
			if err := output.Encode(response); err != nil {
				log.Fatal(err)
			}
		}()
	}
}
