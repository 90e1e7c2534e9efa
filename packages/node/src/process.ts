/** The clock and the gauges of this process, for a proxy: `@holdfast/node/process`. Not a stable interface. */
export { processMemoryGauge } from './status/memory-gauge.ts';
export { machineMemoryBytes } from './status/memory-limits.ts';
export { descriptorsMax, processGauges } from './status/process-gauges.ts';
export { systemClock } from './system-clock.ts';
