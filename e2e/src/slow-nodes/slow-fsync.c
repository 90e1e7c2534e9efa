// Preloaded into a node. It delays each fsync by as many milliseconds as the file $SLOW_FSYNC_DIRECTORY/PID has bytes.
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int delayed(long call, int descriptor) {
  char path[4096];
  struct stat file;
  snprintf(path, sizeof path, "%s/%d", getenv("SLOW_FSYNC_DIRECTORY"), getpid());
  if (stat(path, &file) == 0) usleep(1000 * file.st_size);
  return syscall(call, descriptor);
}

int fsync(int descriptor) { return delayed(SYS_fsync, descriptor); }

int fdatasync(int descriptor) { return delayed(SYS_fdatasync, descriptor); }
