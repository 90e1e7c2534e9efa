/** Checks that tests and the simulator turn on for their whole process. Production never does. */
export const debugChecks = {
  /** Fills every freed slot of the session heap, so that reading it gives a wrong result at once. */
  overwritesFreedMemory: false,
};
