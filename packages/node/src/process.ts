/** `@holdfast/node/process`: the system clock and the process's resources, for the proxy and the CLI. Not a stable interface. */
export { keepKoffiLoaded } from './libc.ts';
export { processMemoryGauge } from './status/memory-gauge.ts';
export { machineMemoryBytes } from './status/memory-limits.ts';
export { descriptorsMax, processGauges } from './status/process-gauges.ts';
export { systemClock } from './system-clock.ts';
