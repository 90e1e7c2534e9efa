import { withThresholds } from '@holdfast/base';

const thresholdNames = {
  eventsMax: 'sessions.keptEvents',
  touchesMax: 'sessions.keptTouches',
  dataBytesMax: 'sessions.keptEventDataBytes',
};
type Bound = keyof typeof thresholdNames;

/** Declares a test that runs with a shorter event log. */
export function itWithEvents(
  bounds: Partial<Record<Bound, number>>,
): (title: string, test: () => Promise<void>) => void {
  const values = Object.entries(bounds).map(([bound, value]) => [thresholdNames[bound as Bound], value]);
  return (title, test) => void it(title, () => withThresholds(Object.fromEntries(values), test));
}
