import { ClusterProcess } from '../cluster-process.ts';
import { startApplication } from '../outage/application-process.ts';
import { applications } from '../outage/applications.ts';
import { liveThrough } from '../outage/outage.ts';
import { print } from './telling.ts';

const NODES = 3;

export async function proveOutage(lengthS: number): Promise<boolean> {
  await using cluster = await ClusterProcess.start(NODES);
  const running: Awaited<ReturnType<typeof startApplication>>[] = [];
  try {
    for (const name of Object.keys(applications)) {
      running.push(await startApplication(name, 3_000, cluster.addresses));
    }
    const reports = await liveThrough(running, {
      begin: () => Promise.all(cluster.nodes.map((node) => node.kill())),
      end: () => Promise.all(cluster.nodes.map((node) => node.restart())),
      lengthMs: lengthS * 1_000,
    });
    for (const { name, requests, unanswered, sessions, lost } of reports) {
      print(`${name}: ${requests} requests meanwhile, ${unanswered} unanswered; ${lost} of ${sessions} sessions lost`);
    }
    const ended = running.filter(({ hasEnded }) => hasEnded).length;
    print(`${ended} of ${running.length} processes ended`);
    return ended === 0 && reports.every(({ unanswered, lost }) => unanswered + lost === 0);
  } finally {
    await Promise.all(running.map((application) => application.kill()));
  }
}
