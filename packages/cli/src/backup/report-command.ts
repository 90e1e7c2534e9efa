/** `backup report`: tells the cluster how a run of an off-site backup job has ended. */
import { type Command, Option } from 'commander';
import { type ClusterOptions, clusterCommand, withClient } from '../command.ts';
import type { Io } from '../io.ts';
import { durationOption, usageError } from '../parse.ts';

interface ReportOptions extends ClusterOptions {
  readonly copied?: number;
  readonly failed?: string;
  readonly staleAfter?: number;
  readonly forget?: true;
}

const STALE_AFTER_MS = 3 * 3_600_000;

export function reportCommand(io: Io): Command {
  return clusterCommand(io, 'report')
    .summary('report the outcome of an off-site backup')
    .description('Reports a run of an off-site backup job, for doctor and the alerts. The packaged job calls it.')
    .option('--copied <age>', 'a backup of this age was copied, such as 30s', durationOption('--copied', 0))
    .option('--failed <cause>', 'the run failed')
    .option('--stale-after <age>', 'age at which a copy is overdue (default 3h)', durationOption('--stale-after', 0))
    .addOption(new Option('--forget', 'stop expecting off-site backups').conflicts(['copied', 'failed', 'staleAfter']))
    .action(async (options: ReportOptions) => {
      const { copied: copyAgeMs = null, failed: problem = null, staleAfter = STALE_AFTER_MS, forget } = options;
      if (copyAgeMs === null && problem === null && !forget)
        throw usageError('there is nothing to report', 'specify --copied AGE, --failed CAUSE or --forget');
      await withClient(io, options, async (client, output) => {
        await client.execute({ type: 'backup-report', copyAgeMs, problem, staleAfterMs: forget ? null : staleAfter });
        if (output.json) output.document({ reported: true });
      });
    });
}
