import type { ClusterEvent } from '@holdfast/protocol';
import { time } from '../markup/format.ts';
import { redraw } from '../markup/redraw.ts';
import { button, type Child, vnode } from '../markup/vnode.ts';

const WIDTH = 240;
const HEIGHT = 40;

/** The index of each chart's selected sample, by chart name. */
const selected = new Map<string, number>();

/** The time ranges on offer. A node keeps ten minutes of history. */
const rangesMinutes = [1, 5, 10];
let rangeMinutes = 10;

/** Buttons that choose the time range of all charts. */
export function rangeChoice(): Child {
  const choice = (minutes: number) => {
    const onclick = () => {
      rangeMinutes = minutes;
      selected.clear();
      redraw();
    };
    return button(`${minutes} min`, onclick, { 'aria-pressed': `${minutes === rangeMinutes}` });
  };
  const attributes = { class: 'buttons range', role: 'group', 'aria-label': 'Time range' };
  const legend = vnode('span', { class: 'legend' }, 'Leader election');
  return vnode('div', attributes, legend, 'Time range', ...rangesMinutes.map(choice));
}

interface Samples {
  readonly values: readonly (number | null)[];
  readonly everyMs: number;
  /** The time of the last sample. */
  readonly endMs: number;
  readonly elections: readonly ClusterEvent[];
  readonly write: (value: number) => string;
  /** The caption while no sample is selected. Default: the peak value. */
  readonly note?: string | undefined;
}

/**
 * A line chart whose y-axis starts at 0, with gaps for missing samples. The pointer and the arrow keys select single
 * samples.
 */
export function chart(name: string, { values: all, everyMs, endMs, elections, write, note }: Samples): Child {
  const values = sinceFirst(all.slice(-1 - (rangeMinutes * 60_000) / everyMs), everyMs);
  const peak = Math.max(0, ...values.filter((value) => value !== null));
  const top = axisMaximum(peak);
  const last = values.length - 1;
  if (last < 1 || values.every((value) => value === null))
    return vnode('div', { class: 'chart' }, vnode('p', { class: 'below' }, 'No data yet.'));
  const span = `${Math.round((last * everyMs) / 60_000)} min`;
  const x = (at: number) => (at / last) * WIDTH;
  const marks = elections.map(({ atMs }) => x(last - (endMs - atMs) / everyMs)).filter((mark) => mark >= 0);
  const at = selected.get(name);
  const describeSample = (at: number) => {
    const value = values[at] ?? null;
    return `${value === null ? 'no data' : write(value)} at ${time(endMs - (last - at) * everyMs, endMs)}`;
  };
  const select = (to: number | undefined) => {
    if (to === undefined) selected.delete(name);
    else selected.set(name, Math.max(0, Math.min(last, to)));
    redraw();
  };
  return vnode(
    'div',
    {
      class: 'chart',
      role: 'slider',
      tabindex: 0,
      'aria-label': `${name}, last ${span}`,
      'aria-valuemin': 0,
      'aria-valuemax': last,
      'aria-valuenow': at ?? last,
      'aria-valuetext': describeSample(at ?? last),
      onpointermove: ({ clientX, currentTarget }: PointerEvent) => {
        const plot = (currentTarget as Element).querySelector('svg') as Element;
        const { left, width } = plot.getBoundingClientRect();
        select(Math.round(((clientX - left) / width) * last));
      },
      onpointerleave: () => select(undefined),
      onblur: () => select(undefined),
      onkeydown: (event: KeyboardEvent) => {
        const to = { ArrowLeft: (at ?? last) - 1, ArrowRight: (at ?? last) + 1, Home: 0, End: last }[event.key];
        if (to === undefined) return;
        event.preventDefault();
        select(to);
      },
    },
    axis('y', [top, top / 2, 0].map(write)),
    vnode(
      'svg',
      { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
      ...runsOf(values).map(({ from, run }) => {
        const points = run.map((value, i) => `${x(from + i).toFixed(1)} ${heightOf(value, top).toFixed(1)}`);
        const line = `M${points.join('L')}`;
        const end = x(from + run.length - 1);
        return vnode(
          'svg',
          {},
          vnode('path', { class: 'area', d: `${line}L${end.toFixed(1)} ${HEIGHT}L${x(from).toFixed(1)} ${HEIGHT}Z` }),
          vnode('path', { class: 'line', d: line }),
        );
      }),
      ...[0, HEIGHT / 2].map((y) => vnode('line', { class: 'gridline', x1: 0, x2: WIDTH, y1: y, y2: y })),
      ...marks.map((mark) => vnode('line', { class: 'election', x1: mark, x2: mark, y1: 0, y2: HEIGHT })),
      at !== undefined && vnode('line', { class: 'looked', x1: x(at), x2: x(at), y1: 0, y2: HEIGHT }),
    ),
    axis(
      'x',
      [endMs - last * everyMs, endMs].map((atMs) => time(atMs, endMs)),
    ),
    vnode(
      'p',
      { class: 'below' },
      at === undefined ? (note ?? `Peak ${write(peak)} in the last ${span}`) : describeSample(at),
    ),
  );
}

function axis(direction: 'x' | 'y', labels: readonly string[]): Child {
  return vnode('div', { class: `axis ${direction}` }, ...labels.map((label) => vnode('span', {}, label)));
}

/** Rounds the peak up for the top of the axis. The result is even, so that the middle label is a whole number. */
function axisMaximum(peak: number): number {
  const step = 2 * 10 ** Math.floor(Math.log10(Math.max(1, peak / 2)));
  return Math.max(1, Math.ceil(peak / step)) * step;
}

/** Drops the empty samples from before the node started, which would squeeze the line. Keeps at least a minute. */
function sinceFirst(values: Samples['values'], everyMs: number): Samples['values'] {
  const first = values.findIndex((value) => value !== null);
  return values.slice(Math.max(0, Math.min(first, values.length - 1 - 60_000 / everyMs)));
}

function heightOf(value: number, top: number): number {
  return HEIGHT - (value / top) * HEIGHT;
}

/** Splits the samples into runs without gaps. */
function runsOf(values: readonly (number | null)[]): readonly { readonly from: number; readonly run: number[] }[] {
  const runs: { from: number; run: number[] }[] = [];
  for (const [at, value] of values.entries()) {
    if (value === null) continue;
    const current = runs.at(-1);
    if (current !== undefined && current.from + current.run.length === at) current.run.push(value);
    else runs.push({ from: at, run: [value] });
  }
  return runs;
}
