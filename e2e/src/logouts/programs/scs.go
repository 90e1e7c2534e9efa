// SCS on go-redis. The recipe supplies newSessions.
package main

import (
	"encoding/json"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

func main() {
	sessions := newSessions()
	// With an idle timeout, every request saves its session.
	sessions.IdleTimeout = time.Hour
	serve := func(w http.ResponseWriter, r *http.Request) {
		ctx := r.Context()
		page := map[string]any{"user": sessions.Get(ctx, "user"), "cart": sessions.Get(ctx, "cart")}
		if response, err := http.Get(r.FormValue("gate")); err == nil {
			response.Body.Close()
		}
		var err error
		switch action, word, _ := strings.Cut(r.URL.Path[1:], "/"); action {
		case "login":
			err = sessions.RenewToken(ctx)
			sessions.Put(ctx, "user", word)
		case "logout":
			if err = sessions.Destroy(ctx); word != "" {
				sessions.Put(ctx, "message", word)
			}
		case "keep":
			sessions.Put(ctx, "cart", word)
		default:
			page["message"] = sessions.Pop(ctx, "message")
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		json.NewEncoder(w).Encode(page)
	}
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), sessions.LoadAndSave(http.HandlerFunc(serve))))
}
