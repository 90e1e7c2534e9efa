import { ConfChangeProblem, ConfChanger } from './conf-changer.ts';
import { Tracker } from './tracker.ts';
import type { ConfChange, ConfState } from './types.ts';

/** Computes the configuration that `RawNode.applyConfChange` would return, to replay a log without a running node. */
export function confAfter(conf: ConfState, change: ConfChange): ConfState {
  const tracker = new Tracker({ messagesMax: 1, bytesMax: 1 });
  const changer = new ConfChanger(tracker, 0);
  const before = changer.restore(conf);
  tracker.use(before.config, before.progress);
  try {
    const after = changer.change(change);
    tracker.use(after.config, after.progress);
  } catch (error) {
    if (!(error instanceof ConfChangeProblem)) throw error;
  }
  return tracker.confState();
}
