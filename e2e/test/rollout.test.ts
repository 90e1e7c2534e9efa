/** The decisions of the chart's rollout Job, with mocks for the API server and for `holdfast`. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { chart } from '../src/kubernetes/programs.ts';

const script = readFileSync(join(chart, 'files/rollout.mjs'), 'utf8');

function pod(revision: string, container: { readonly started: boolean; readonly restartCount: number }) {
  const metadata = { uid: 'uid', labels: { 'controller-revision-hash': revision } };
  return { metadata, status: { conditions: [], containerStatuses: [container] } };
}

function pendingPod(revision: string, message = 'Insufficient memory') {
  const conditions = [{ type: 'PodScheduled', status: 'False', message }];
  return { ...pod(revision, { started: false, restartCount: 0 }), status: { phase: 'Pending', conditions } };
}

let nowMs = 0;

/** No pod is ready, and `holdfast status` fails. @returns the last line that the Job has printed after so many seconds */
function decide(seconds: number, ...pods: readonly object[]): Promise<string> {
  return runStep('rollout', {}, seconds, pods);
}

function runStep(
  step: string,
  env: object,
  seconds: number,
  pods: readonly object[],
  holdfast: (words: string[]) => object = () => assert.fail('no node answers'),
  variables: readonly string[] = [],
): Promise<string> {
  const template = { spec: { containers: [{ env: variables.map((name) => ({ name })) }] } };
  const set = {
    metadata: {},
    spec: { replicas: 3, template },
    status: { updateRevision: 'new', availableReplicas: 3 },
  };
  let last = '';
  nowMs = 0;
  return new Promise((resolve) => {
    const context = {
      process: { env, argv: ['', '', step, 'holdfast', '3'], on: () => {}, exit: () => assert.fail('exited') },
      console: {
        error: resolve,
        log: (line: string) => {
          if (line === 'done') resolve(last);
          last = line;
        },
      },
      Date: { now: () => nowMs, parse: Date.parse },
      AbortSignal,
      readFileSync: () => '',
      request: ({ path }: { path: string }) => ({ end: () => pods[Number(path.at(-1))] ?? set }),
      once: async (body: object) => [{ statusCode: 200, body }],
      json: ({ body }: { body: object }) => body,
      execFile: undefined,
      promisify: () => async (_program: string, words: string[]) => ({ stdout: JSON.stringify(holdfast(words)) }),
      sleep: (forMs: number) => {
        nowMs += forMs;
        return nowMs <= 1_000 * seconds || new Promise(() => resolve(last));
      },
    };
    runInNewContext(`(async () => {${script.replaceAll(/^import .*/gm, '')}})()`, context);
  });
}

describe('the rollout Job without a quorum', () => {
  const running = { started: true, restartCount: 0 };
  const crashing = { started: false, restartCount: 1 };

  it('replaces the pods that are down, because the new revision may be the repair', async () => {
    const decision = await decide(30, pod('old', crashing), pod('old', crashing), pod('new', running));
    assert.equal(decision, 'deleted holdfast-0, which was down');
  });

  it('deletes no pod of a cluster that has only just stopped answering', async () => {
    const decision = await decide(29, pod('old', running), pod('old', running), pod('old', running));
    assert.equal(decision, 'waiting: holdfast status: no node answers');
  });

  it('does not count the time in which it sent no request as silence', async () => {
    const recovering = {
      restartCount: 1,
      get started() {
        return nowMs === 0 || nowMs >= 40_000;
      },
    };
    const decision = await decide(40, pod('old', running), pod('old', running), pod('new', recovering));
    assert.equal(decision, 'waiting: holdfast status: no node answers');
  });

  it('keeps a pod that restarts while one of the new revision is Pending, and says why that is', async () => {
    const decision = await decide(60, pod('old', running), pod('old', crashing), pendingPod('new'));
    assert.match(decision, /^waiting: not ready: .*holdfast-2 \(Pending: Insufficient memory\)$/);
  });

  it('replaces an outdated pod that is Pending too', async () => {
    const decision = await decide(30, pod('old', running), pendingPod('old'), pendingPod('new'));
    assert.equal(decision, 'deleted holdfast-1, which was down');
  });

  it('keeps a pod that restarts while another cannot be created, and says where to look', async () => {
    const decision = await decide(60, pod('old', running), pod('old', crashing), {});
    assert.match(decision, /^waiting: not ready: .*holdfast-2 \(missing: see kubectl describe statefulset holdfast\)$/);
  });

  it('keeps a pod that restarts until one of the new revision has started', async () => {
    const starting = pod('new', { started: false, restartCount: 0 });
    assert.match(await decide(60, pod('old', running), pod('old', crashing), starting), /^waiting: not ready/);
  });

  it('repairs a pod beside one that a dead host leaves Terminating, once its grace period is over', async () => {
    const terminating = { metadata: { deletionTimestamp: new Date(60_000).toISOString() } };
    const pods = [terminating, pod('new', running), pod('old', crashing)];
    assert.match(await decide(59, ...pods), /^waiting: not ready/);
    assert.equal(await decide(91, ...pods), 'deleted holdfast-2, which was down');
  });

  describe('after a change to preferred anti-affinity on too few hosts', () => {
    const blocked = pendingPod('new', "1 node(s) didn't satisfy existing pods anti-affinity rules");

    it('replaces the Pending pods first, which would otherwise take the freed host', async () => {
      const decision = await decide(30, pod('old', running), pendingPod('old'), pendingPod('old'));
      assert.equal(decision, 'deleted holdfast-1, which was down');
    });

    it('replaces the old pod that keeps the new ones off its host', async () => {
      assert.equal(await decide(30, pod('old', running), blocked, blocked), 'deleted holdfast-0, which was down');
    });

    it('then has each new pod scheduled again, but only once', async () => {
      const pods = [pod('new', running), blocked, blocked];
      assert.equal(await decide(1, ...pods), 'deleted holdfast-2, to have it scheduled again');
      assert.match(await decide(2, ...pods), /^waiting: not ready/);
    });
  });

  it('gives no further pod a revision with which one cannot start', async () => {
    const decision = await decide(60, pod('old', running), pod('old', running), pod('new', crashing));
    assert.match(decision, /^waiting: not ready: holdfast-2, which fails to start/);
  });
});

describe('the rollout Job with ready pods', () => {
  function decideIf(refusal: string | undefined, env = {}): Promise<string> {
    const { metadata, status } = pod('old', { started: true, restartCount: 0 });
    const ready = { metadata, status: { ...status, conditions: [{ type: 'Ready', status: 'True' }] } };
    const nodes = [0, 1, 2].map((ordinal) => ({ name: `holdfast-${ordinal}`, role: 'follower', state: 'up' }));
    return runStep('rollout', env, 0, [ready, ready, ready], ([command]) =>
      command === 'drain' && refusal !== undefined ? assert.fail(refusal) : { leader: 'holdfast-0', nodes },
    );
  }

  it('evicts a pod only if drain would approve, or the rollout is forced', async () => {
    const refusal = 'holdfast-1 is low on disk space';
    assert.equal(await decideIf(undefined), 'evicted holdfast-2');
    assert.match(await decideIf(refusal), /^waiting: holdfast drain holdfast-2 --dry-run: .*disk space.*rollout.force/);
    assert.equal(await decideIf(refusal, { FORCE: 'true' }), 'evicted holdfast-2');
  });
});

describe('the prepare Job of an existing release', () => {
  it('generates no encryption keys, as a rollback to the first revision would ask', async () => {
    const env = { GENERATED_SECRETS: JSON.stringify([{ key: 'keys', metadata: { name: 'holdfast-keys' } }]) };
    assert.match(await runStep('prepare', env, 1, []), /^holdfast-keys is not generated/);
  });

  it('fails while the nodes accept plaintext unasked, and the values do not say whether that stays', async () => {
    const prepare = (env: object, ...variables: string[]) => runStep('prepare', env, 1, [], undefined, variables);
    const undecided = { PLAINTEXT_REFUSAL: 'choose' };
    assert.equal(await prepare(undecided, 'HOLDFAST_REDIS'), 'error: choose');
    assert.equal(await prepare({}, 'HOLDFAST_REDIS'), '');
    assert.equal(await prepare(undecided, 'HOLDFAST_REDIS', 'HOLDFAST_REDIS_PLAINTEXT'), '');
    assert.equal(await prepare(undecided, 'HOLDFAST_NAME'), '');
  });
});
