/** Adds up the records. */
import type { Records } from './records.ts';
import type { KeyedStep } from './step.ts';

/** The time that these steps take, if the lanes are evenly filled. */
function minutesOf(steps: readonly KeyedStep[], lanes: number): number {
  return Math.ceil(steps.reduce((sum, { isAlone, minutes }) => sum + (isAlone ? minutes : minutes / lanes), 0));
}

interface Verdict {
  /** Every step has passed, and none has failed on the same content. */
  readonly holds: boolean;
  /** One line for each step that is open or flaky, and then the totals. */
  readonly text: string;
}

export function verdictOf(steps: readonly KeyedStep[], records: Records, lanes: number): Verdict {
  const open = steps.filter((step) => !records.hasPassed(step));
  const missing = open.map((step) => {
    const last = records.attemptsOf(step).at(-1);
    return `${(last?.outcome ?? 'not run').padEnd(11)}${step.name}${last === undefined ? '' : `: ${last.log}`}`;
  });
  const flaky = steps.flatMap((step) => {
    const failure = records.attemptsOf(step).find(({ outcome }) => outcome === 'failed');
    return failure === undefined || open.includes(step) ? [] : [`${'flaky'.padEnd(11)}${step.name}: ${failure.log}`];
  });
  const counts = [
    `${steps.length - open.length} of ${steps.length} steps have passed`,
    ...(flaky.length > 0 ? [`${flaky.length} of them only after failing on the same content`] : []),
    ...(open.length > 0 ? [`and the others take about ${minutesOf(open, lanes)} min`] : []),
  ];
  const holds = open.length === 0 && flaky.length === 0;
  const totals = `${holds ? 'holds' : 'DOES NOT HOLD'}: ${counts.join(', ')}`;
  return { holds, text: [...missing, ...flaky, totals].join('\n') };
}
