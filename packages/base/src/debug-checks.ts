/** Checks that tests and the simulator turn on for their whole process. Production never does. */
export const debugChecks = {
  /** Overwrites freed session memory, so that a use after free gives a wrong result at once. */
  overwritesFreedMemory: false,
};
