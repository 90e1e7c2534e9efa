/** Undefined if `read` finds damage. Other errors may be transient, and are rethrown. */
export function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? error.code : undefined;
    if (code === 'ENGINE_DAMAGED' || code === 'CORRUPT' || code === 'VALIDATION') return undefined;
    throw error;
  }
}
