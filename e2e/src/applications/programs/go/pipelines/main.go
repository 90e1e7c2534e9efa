// The overload of overload.ts, from go-redis.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

func main() {
	options, _ := redis.ParseURL(os.Args[1])
	if os.Args[2] == "long" {
		options.ReadTimeout = 10 * time.Minute
	}
	interval, _ := time.ParseDuration(os.Args[4] + "ms")
	total, _ := strconv.Atoi(os.Args[5])
	ctx, start := context.Background(), time.Now()
	var running sync.WaitGroup
	for _, key := range os.Args[6:] {
		client := redis.NewClient(options)
		running.Add(1)
		go func() {
			defer running.Done()
			for sent := 0; sent < total; {
				time.Sleep(time.Duration(sent)*interval - time.Since(start))
				pipeline := client.Pipeline()
				for ; sent < total && time.Duration(sent)*interval <= time.Since(start); sent++ {
					pipeline.Incr(ctx, key)
					pipeline.Eval(ctx, os.Args[3], nil)
				}
				if _, err := pipeline.Exec(ctx); err != nil {
					fmt.Println("failed:", err)
				}
			}
		}()
	}
	running.Wait()
}
