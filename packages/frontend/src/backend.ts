import type { Logger } from '@holdfast/base';
import type { RequestService } from './requests/request-service.ts';

/** The node behind the HTTP and Redis listeners. It can be used at any time, also while the node starts or restarts. */
export interface Backend {
  /** The root secret; undefined: only this host is served. */
  readonly token: Uint8Array | undefined;
  readonly report: Logger;
  readonly requests: RequestService;
  /** Whether the node has completed its first start. */
  readonly hasStarted: () => boolean;
}
