/** `@holdfast/node/process`: exports the system clock and resource gauges to the proxy package. Not a stable interface. */
export { processMemoryGauge } from './status/memory-gauge.ts';
export { machineMemoryBytes } from './status/memory-limits.ts';
export { descriptorsMax, processGauges } from './status/process-gauges.ts';
export { systemClock } from './system-clock.ts';
