import { fileURLToPath } from 'node:url';
import { promtoolRules } from './promtool.ts';

export const rulesFile = fileURLToPath(new URL('../../deploy/prometheus/alerts.yml', import.meta.url));

/** An alert with the node or the peer that it is about; neither: it is about the cluster. */
export type Firing = readonly [alert: string, about?: { readonly instance?: string; readonly peer?: string }];

/** What a Prometheus would have stored: all metrics of all nodes, one scrape after the other. */
export class Scrapes {
  readonly #everyS: number;
  /** By name and labels: the values of the scrapes so far. */
  readonly #series = new Map<string, string[]>();
  #count = 0;

  constructor(everyS: number) {
    this.#everyS = everyS;
  }

  /** Each page is a node's response, or undefined if the scrape failed. */
  add(pages: Readonly<Record<string, string | undefined>>, jobOf = (_instance: string) => 'holdfast'): void {
    for (const [instance, page] of Object.entries(pages)) {
      this.#note(`up{job="${jobOf(instance)}",instance="${instance}"}`, page === undefined ? '0' : '1');
      for (const line of page?.split('\n') ?? []) {
        const [, name, labels = '', value] = /^([a-z_]+)(?:\{(.*)\})? (\S+)$/.exec(line) ?? [];
        if (name === undefined || value === undefined) continue;
        this.#note(`${name}{job="${jobOf(instance)}",instance="${instance}"${labels && `,${labels}`}}`, value);
      }
    }
    this.#count += 1;
    for (const values of this.#series.values()) if (values.length < this.#count) values.push('stale');
  }

  /** Undefined when exactly these alerts fire as of the last scrape; else what promtool says of it. */
  difference(firing: readonly Firing[]): string | undefined {
    const expected = firing.map(([alertname, about = {}]) => {
      const labels = Object.entries({ alertname, ...about }).map(([name, value]) => `${name}="${value}"`);
      return { labels: `{${labels.join(',')}}`, value: 1 };
    });
    const test = {
      interval: `${this.#everyS}s`,
      input_series: [...this.#series].map(([series, values]) => ({ series, values: values.join(' ') })),
      promql_expr_test: [
        {
          expr: 'group by (alertname, instance, peer) (ALERTS{alertstate="firing"})',
          eval_time: `${(this.#count - 1) * this.#everyS}s`,
          exp_samples: expected,
        },
      ],
    };
    return promtoolRules('test', {
      rule_files: [rulesFile],
      evaluation_interval: `${this.#everyS}s`,
      tests: [test],
    });
  }

  #note(series: string, value: string): void {
    let values = this.#series.get(series);
    if (values === undefined) {
      values = Array.from({ length: this.#count }, () => '_');
      this.#series.set(series, values);
    }
    values.push(value);
  }
}
