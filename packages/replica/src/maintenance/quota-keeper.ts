import type { Logger } from '@holdfast/base';
import { describeScope, problemOf } from '@holdfast/protocol';
import type { Quota, SessionMachine } from '@holdfast/sessions';
import type { Timer } from '../time/clock.ts';
import type { MaintenancePorts } from './periodic-task.ts';
import { type EvictorPorts, QuotaEvictor } from './quota-evictor.ts';
import type { Sweeper } from './sweeper.ts';

/** Short, so that a flood of writes rarely uses up a tenth of a quota between two checks. */
const INTERVAL_MS = 25;
const IDLE_INTERVAL_MS = 500;
const SWEEP_INTERVAL_MS = 1_000;
const FAILURE_PAUSE_MS = 1_000;
const REPORT_INTERVAL_MS = 60_000;
const COMMAND_TIMEOUT_MS = 5_000;
/** After a scan that finds few sessions to evict, the next waits for this multiple of the scan's duration. */
const PAUSE_FACTOR = 4;
/** Replaces `PAUSE_FACTOR` while nothing has to be evicted yet. Scans then start at least `IDLE_PAUSE_MS` apart. */
const IDLE_PAUSE_FACTOR = 100;
const IDLE_PAUSE_MS = 1_000;

interface QuotaKeeperPorts extends EvictorPorts, MaintenancePorts {
  readonly sweeper: Sweeper;
  readonly report: Logger;
}

type Task = 'count' | 'sweep' | 'search' | 'evict' | 'report';

/** The state of the leader's tasks for one quota. Times are monotonic. */
interface QuotaTasks {
  readonly quota: Readonly<Quota>;
  readonly evictor: QuotaEvictor;
  /** When each task may run again; infinite while it is running. */
  readonly dueMs: Map<Task, number>;
  idleSearchMs: number;
}

/** On the leader, counts the existing sessions of new quotas, and frees space in full ones by sweeping and evicting. */
export class QuotaKeeper {
  readonly #ports: QuotaKeeperPorts;
  #tasks = new WeakMap<Readonly<Quota>, QuotaTasks>();
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(ports: QuotaKeeperPorts) {
    this.#ports = { ...ports, isLeader: () => !this.#isStopped && ports.isLeader() };
  }

  start(): void {
    if (this.#isStopped) return;
    const { clock, machine, isLeader } = this.#ports;
    const isEvicting = isLeader() && machine().quotas.all.some(({ limits }) => limits.evictAfterMs !== null);
    this.#timer = clock.after(isEvicting ? INTERVAL_MS : IDLE_INTERVAL_MS, () => {
      if (!isLeader()) this.#tasks = new WeakMap();
      else if (!machine().restores.isMoving) for (const quota of machine().quotas.all) this.#check(machine(), quota);
      this.start();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #check(machine: SessionMachine, quota: Readonly<Quota>): void {
    const { clock, commands, sweeper, nowMs, report } = this.#ports;
    const tasks = this.#tasksOf(machine, quota);
    const { countingSince } = quota;
    if (countingSince !== null) {
      this.#run(tasks, 'count', async () => {
        await commands.run(await machine.quotas.findBaseline(quota, countingSince), { timeoutMs: COMMAND_TIMEOUT_MS });
        return 0;
      });
    }
    if (!quota.isNearlyFull) return;
    this.#run(tasks, 'sweep', () => sweeper.catchUp(nowMs()).then(() => SWEEP_INTERVAL_MS));
    if (quota.limits.evictAfterMs === null) return;
    const { evictor } = tasks;
    const isEmpty = !evictor.hasCandidates && (quota.isExceeded || clock.monotonicMs() >= tasks.idleSearchMs);
    if (isEmpty || evictor.isRunningLow) this.#run(tasks, 'search', () => this.#search(tasks));
    if (!quota.isExceeded || !evictor.hasCandidates) return;
    this.#run(tasks, 'evict', () => evictor.evict().then(() => 0));
    this.#run(tasks, 'report', async () => {
      const fields = { scope: describeScope(quota.limits), evictedTotal: quota.evictedTotal };
      report('warn', 'quota exceeded; evicting anonymous sessions that were never read', fields);
      return REPORT_INTERVAL_MS;
    });
  }

  async #search(tasks: QuotaTasks): Promise<number> {
    const { clock } = this.#ports;
    const startedMs = clock.monotonicMs();
    const isEnough = await tasks.evictor.search();
    const tookMs = clock.monotonicMs() - startedMs;
    tasks.idleSearchMs = startedMs + Math.max(IDLE_PAUSE_MS, IDLE_PAUSE_FACTOR * tookMs);
    return isEnough ? 0 : PAUSE_FACTOR * tookMs;
  }

  #tasksOf(machine: SessionMachine, quota: Readonly<Quota>): QuotaTasks {
    let tasks = this.#tasks.get(quota);
    if (tasks === undefined) {
      tasks = { quota, evictor: new QuotaEvictor(machine, quota, this.#ports), dueMs: new Map(), idleSearchMs: 0 };
      this.#tasks.set(quota, tasks);
    }
    return tasks;
  }

  /** Starts a task if it is due. @param action resolves to the pause before the next run */
  #run({ quota, dueMs }: QuotaTasks, task: Task, action: () => Promise<number>): void {
    const { clock, isLeader, report } = this.#ports;
    if (clock.monotonicMs() < (dueMs.get(task) ?? 0)) return;
    dueMs.set(task, Number.POSITIVE_INFINITY);
    void action()
      .catch((error: unknown) => {
        // All progress is replicated, so the next run or the next leader continues.
        const fields = { scope: describeScope(quota.limits), task, problem: problemOf(error) };
        if (isLeader()) report('warn', 'quota maintenance failed', fields);
        return FAILURE_PAUSE_MS;
      })
      .then((pauseMs) => dueMs.set(task, clock.monotonicMs() + pauseMs));
  }
}
