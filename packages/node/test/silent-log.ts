import type { Logger } from '@holdfast/base';

/** For callers that do not care. */
export const silentLog: Logger = () => {};
