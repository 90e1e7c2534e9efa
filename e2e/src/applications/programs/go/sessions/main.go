// SCS on go-redis. The recipe supplies newSessions and client.
package main

import (
	"encoding/json"
	"log"
	"net/http"
	"os"
	"time"
)

func main() {
	sessions := newSessions()
	sessions.Lifetime, _ = time.ParseDuration(os.Getenv("LIFETIME_S") + "s")
	http.HandleFunc("/login/{user}", func(w http.ResponseWriter, r *http.Request) {
		if err := sessions.RenewToken(r.Context()); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		sessions.Put(r.Context(), "user", r.PathValue("user"))
	})
	http.HandleFunc("/keep/{value}", func(_ http.ResponseWriter, r *http.Request) {
		sessions.Put(r.Context(), "value", r.PathValue("value"))
	})
	http.HandleFunc("/logout", func(w http.ResponseWriter, r *http.Request) {
		if err := sessions.Destroy(r.Context()); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
	http.HandleFunc("/count/{name}", func(w http.ResponseWriter, r *http.Request) {
		value, err := client.Incr(r.Context(), r.PathValue("name")).Result()
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		json.NewEncoder(w).Encode(value)
	})
	http.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		user, value := sessions.Get(r.Context(), "user"), sessions.Get(r.Context(), "value")
		json.NewEncoder(w).Encode(map[string]any{"user": user, "values": []any{value}})
	})
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), sessions.LoadAndSave(http.DefaultServeMux)))
}
