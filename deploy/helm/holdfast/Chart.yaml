apiVersion: v2
name: holdfast
description: A session store that replicates every write through Raft, with native, Redis and HTTP clients
type: application
version: 0.12.0
appVersion: 0.12.0
kubeVersion: ">=1.25.0-0"
keywords: [sessions, redis, raft]
