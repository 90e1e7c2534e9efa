import type { Logger } from '@holdfast/base';
import type { Authenticator } from './authenticator.ts';
import type { RequestService } from './requests/request-service.ts';

/** The node behind the HTTP and Redis listeners. It can be used at any time, also while the node starts or restarts. */
export interface Backend {
  readonly authenticator: Authenticator;
  readonly report: Logger;
  readonly requests: RequestService;
  /** Whether the node has completed its first start. */
  readonly hasStarted: () => boolean;
}
