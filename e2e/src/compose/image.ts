/** Single containers of the image. */
import assert from 'node:assert/strict';
import { until } from '../../../test-kit/src/waiting.ts';
import { REPOSITORY } from '../containers/images.ts';
import type { Project } from './project.ts';

const IMAGE = `${REPOSITORY}:0.12.0`;

/** Starts a proxy, and stops it once it has printed that text. */
async function stopProxy(project: Project, options: string, text: string): Promise<{ code: string; log: string }> {
  const id = await project.run(`docker run --detach --read-only ${options} ${IMAGE} proxy`);
  const log = () => project.run(`docker logs ${id} 2>&1`);
  await until(`the proxy prints "${text}"`, async () => (await log()).includes(text), 60_000, 500);
  return { code: await project.run(`docker stop ${id} > /dev/null; docker wait ${id}`), log: await log() };
}

async function earlySignal(project: Project): Promise<string> {
  const stall = encodeURIComponent(
    `console.log('loading'); await new Promise(() => setTimeout(process.exit, 60_000));`,
  );
  for (const init of ['', '--init']) {
    const { code, log } = await stopProxy(
      project,
      `${init} --env "NODE_OPTIONS=--import=data:text/javascript,${stall}"`,
      'loading',
    );
    assert.deepEqual({ code, log }, { code: '143', log: 'loading' });
  }
  return 'a SIGTERM ends a proxy that does not handle signals yet, with and without --init';
}

async function messages(project: Project): Promise<string> {
  for (const address of ['', '127.0.0.1:6379']) {
    const { code, log } = await stopProxy(project, address && `--env HOLDFAST_REDIS=${address}`, 'ready proxy');
    assert.equal(code, '0');
    assert.equal(/published port.*--redis/.test(log), address === '', log);
    assert.doesNotMatch(log, /HOLDFAST_/);
  }
  // A container engine passes its listeners to process 1.
  const activated = await project.attempt(`docker run --rm --env LISTEN_PID=1 --env LISTEN_FDS=2 ${IMAGE} proxy`);
  assert.equal(activated.code, 2);
  assert.match(activated.stderr, /LISTEN_FDS is 2/);
  const denied = await project.attempt(`echo secret of the services > /lab/denied.token; chmod 400 /lab/denied.token
    docker run --rm --volume /lab/denied.token:/token --env HOLDFAST_TOKEN_FILE=/token ${IMAGE}`);
  assert.equal(denied.code, 2);
  assert.match(denied.stderr, /\/token: permission denied\n +hint: .*chown 1000/);
  return "a loopback address and an unreadable secret get their hints, and the image's variables no warning";
}

export const imageScenarios: Readonly<Record<string, (project: Project) => Promise<string>>> = {
  'early-signal': earlySignal,
  messages,
};
