// A thread that kills its process at a limit of CPU time, even if the main thread never yields.
import { workerData as limitMs } from 'node:worker_threads';

setInterval(() => {
  const { user, system } = process.cpuUsage();
  if ((user + system) / 1_000 > limitMs[0]) process.kill(process.pid, 'SIGKILL');
}, 200);
