// Relays TCP connections on loopback, and delays their bytes. Timers of Node.js and Go cannot wait for half a millisecond.
// It reads orders from stdin, confirms each with a line, and exits when stdin closes:
//   relay PORT TARGET_PORT
//   delay MICROSECONDS 0      in each direction
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { DESCRIPTORS_MAX = 4096, CHUNK_BYTES = 65536, EVENTS_MAX = 64 };

// Bytes that a socket has received. A length of 0 stands for its end.
struct chunk {
  struct chunk *next;
  long long due_ns;
  int from;
  size_t length;
  char bytes[];
};

// By descriptor: the target of a listener, and the other socket of a connection.
static int target_port[DESCRIPTORS_MAX], peer[DESCRIPTORS_MAX], has_ended[DESCRIPTORS_MAX];
static struct chunk *oldest, *newest;
static long long delay_ns;
static int poller;

static int checked(int result, const char *what) {
  if (result >= 0 && result < DESCRIPTORS_MAX) return result;
  perror(what);
  exit(1);
}

static long long now_ns(void) {
  struct timespec time;
  clock_gettime(CLOCK_MONOTONIC, &time);
  return time.tv_sec * 1000000000LL + time.tv_nsec;
}

static struct sockaddr_in loopback(int port) {
  return (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

static void watch(int descriptor) {
  struct epoll_event event = {.events = EPOLLIN, .data.fd = descriptor};
  checked(epoll_ctl(poller, EPOLL_CTL_ADD, descriptor, &event), "epoll_ctl");
}

static void read_order(void) {
  char order[8];
  int first, second;
  if (scanf("%7s %d %d", order, &first, &second) != 3) exit(0);
  if (strcmp(order, "delay") == 0) delay_ns = 1000LL * first;
  else {
    struct sockaddr_in address = loopback(first);
    int listener = checked(socket(AF_INET, SOCK_STREAM, 0), "socket");
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    checked(bind(listener, (struct sockaddr *)&address, sizeof address), "bind");
    checked(listen(listener, 128), "listen");
    target_port[listener] = second;
    watch(listener);
  }
  puts("done");
  fflush(stdout);
}

static void pair(int one, int other) {
  setsockopt(one, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  peer[one] = other;
  has_ended[one] = 0;
  watch(one);
}

static void accept_on(int listener) {
  struct sockaddr_in address = loopback(target_port[listener]);
  int inbound = checked(accept(listener, NULL, NULL), "accept");
  int outbound = checked(socket(AF_INET, SOCK_STREAM, 0), "socket");
  if (connect(outbound, (struct sockaddr *)&address, sizeof address) == 0) {
    pair(inbound, outbound);
    pair(outbound, inbound);
  } else {
    close(inbound);
    close(outbound);
  }
}

static void receive(int from) {
  static char bytes[CHUNK_BYTES];
  long long due_ns = now_ns() + delay_ns;
  ssize_t received = recv(from, bytes, sizeof bytes, 0);
  size_t length = received > 0 ? received : 0;
  if (length == 0) epoll_ctl(poller, EPOLL_CTL_DEL, from, NULL);
  struct chunk *chunk = malloc(sizeof *chunk + length);
  *chunk = (struct chunk){.due_ns = due_ns, .from = from, .length = length};
  memcpy(chunk->bytes, bytes, length);
  if (oldest == NULL) oldest = chunk;
  else newest->next = chunk;
  newest = chunk;
}

static void deliver_oldest(void) {
  struct chunk *chunk = oldest;
  int from = chunk->from, to = peer[from];
  if (chunk->length > 0) send(to, chunk->bytes, chunk->length, MSG_NOSIGNAL);
  else if (has_ended[to]) {
    close(from);
    close(to);
  } else {
    has_ended[from] = 1;
    shutdown(to, SHUT_WR);
  }
  oldest = chunk->next;
  free(chunk);
}

int main(void) {
  prctl(PR_SET_TIMERSLACK, 1);
  poller = checked(epoll_create1(0), "epoll_create1");
  watch(STDIN_FILENO);
  for (;;) {
    long long wait_ns = 0;
    while (oldest != NULL && (wait_ns = oldest->due_ns - now_ns()) <= 0) deliver_oldest();
    // The timeout of epoll_wait is in whole milliseconds.
    struct timespec timeout = {wait_ns / 1000000000, wait_ns % 1000000000};
    if (ppoll(&(struct pollfd){.fd = poller, .events = POLLIN}, 1, oldest == NULL ? NULL : &timeout, NULL) <= 0) continue;
    struct epoll_event events[EVENTS_MAX];
    int count = epoll_wait(poller, events, EVENTS_MAX, 0);
    for (int index = 0; index < count; index++) {
      int descriptor = events[index].data.fd;
      if (descriptor == STDIN_FILENO) read_order();
      else if (target_port[descriptor] != 0) accept_on(descriptor);
      else receive(descriptor);
    }
  }
}
