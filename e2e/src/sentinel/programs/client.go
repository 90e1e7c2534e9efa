package main

import (
	"bufio"
	"fmt"
	"os"
	"regexp"
	"time"

	"gopkg.in/redis.v5"
)

func main() {
	options := redis.FailoverOptions{MasterName: "mymaster", ReadTimeout: 3 * time.Second}
	for _, port := range os.Args[1:] {
		options.SentinelAddrs = append(options.SentinelAddrs, "127.0.0.1:"+port)
	}
	client := redis.NewFailoverClient(&options)
	tcpPort := regexp.MustCompile(`tcp_port:(\d+)`)
	for keys := bufio.NewScanner(os.Stdin); keys.Scan(); {
		if err := client.Set(keys.Text(), "1", 0).Err(); err != nil {
			fmt.Println("error", err)
		} else if info, err := client.Info("server").Result(); err != nil {
			fmt.Println("error", err)
		} else {
			fmt.Println("ok", tcpPort.FindStringSubmatch(info)[1])
		}
	}
}
