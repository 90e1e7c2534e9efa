import { readFileSync } from 'node:fs';

/** PHP's workers would outlive their server, and keep serving on its port. */
export function killWorkers(server: number | undefined): void {
  const workers = readFileSync(`/proc/${server}/task/${server}/children`, 'utf8');
  for (const pid of workers.match(/\d+/g) ?? []) process.kill(Number(pid), 'SIGKILL');
}
