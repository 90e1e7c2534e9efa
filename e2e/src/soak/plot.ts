/** Line charts over a common time axis, as one SVG image. */

export interface Chart {
  readonly title: string;
  /** By the name in the legend: one value for each time. Null leaves a point out. */
  readonly lines: Readonly<Record<string, readonly (number | null)[]>>;
}

/** Okabe and Ito's palette, which readers with color blindness can tell apart. */
const colors = ['#0072b2', '#d55e00', '#009e73', '#cc79a7', '#e69f00'];
const cell = { width: 480, height: 220 } as const;
const area = { left: 56, top: 52, width: 404, height: 130 } as const;
const COLUMNS = 2;

/** From 0 to at least `max`, in up to six steps of 1, 2 or 5 times a power of ten. */
function ticksUpTo(max: number): number[] {
  const power = 10 ** Math.floor(Math.log10((max || 1) / 6));
  const step = power * ([1, 2, 5].find((factor) => 6 * factor * power >= max) ?? 10);
  return Array.from({ length: Math.ceil((max || 1) / step) + 1 }, (_, index) => Number((index * step).toPrecision(3)));
}

function draw({ title, lines }: Chart, minutes: readonly number[], shaded: readonly (readonly number[])[]): string[] {
  const end = minutes.at(-1) ?? 1;
  const ticks = ticksUpTo(Math.max(0, ...Object.values(lines).flatMap((values) => values.map((value) => value ?? 0))));
  const x = (minute: number): number => Math.round(area.left + (area.width * minute) / end);
  const y = (value: number): number => Math.round(area.top + area.height * (1 - value / (ticks.at(-1) ?? 1)));
  const bottom = area.top + area.height;
  return [
    `<text x="${area.left}" y="22" font-size="13" font-weight="bold">${title}</text>`,
    ...shaded.map(([from = 0, to = 0]) => {
      const [left, right] = [x(from * end), x(to * end)];
      return `<rect x="${left}" y="${area.top}" width="${right - left}" height="${area.height}" fill="#f0f0f0"/>`;
    }),
    ...ticks.flatMap((tick) => [
      `<path d="M${area.left} ${y(tick)}h${area.width}" stroke="#ddd"/>`,
      `<text x="${area.left - 6}" y="${y(tick) + 4}" text-anchor="end">${tick}</text>`,
    ]),
    ...ticksUpTo(end)
      .filter((tick) => tick <= end)
      .map((tick) => `<text x="${x(tick)}" y="${bottom + 15}" text-anchor="middle">${tick}</text>`),
    `<text x="${x(end / 2)}" y="${bottom + 30}" text-anchor="middle">minutes</text>`,
    ...Object.entries(lines).flatMap(([name, values], index) => {
      const color = colors[index % colors.length];
      const points = values.flatMap((value, at) => (value === null ? [] : [`${x(minutes[at] ?? 0)},${y(value)}`]));
      return [
        `<polyline points="${points.join(' ')}" fill="none" stroke="${color}" stroke-width="1.2"/>`,
        `<text x="${area.left + 80 * index}" y="40" fill="${color}">━ ${name}</text>`,
      ];
    }),
  ];
}

/** @param shaded periods to mark, each from one fraction of the time axis to another */
export function plot(
  charts: readonly Chart[],
  minutes: readonly number[],
  shaded: readonly (readonly number[])[],
): string {
  const [width, height] = [COLUMNS * cell.width, Math.ceil(charts.length / COLUMNS) * cell.height];
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="11">`,
    '<title>Resource use and latency during the soak test</title>',
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    ...charts.flatMap((chart, index) => [
      `<g transform="translate(${(index % COLUMNS) * cell.width} ${Math.floor(index / COLUMNS) * cell.height})">`,
      ...draw(chart, minutes, shaded),
      '</g>',
    ]),
    '</svg>\n',
  ].join('\n');
}
