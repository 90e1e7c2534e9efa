import { Meters } from '@holdfast/monitoring';
import { RequestError } from '@holdfast/protocol';
import { authenticatorOf } from '../../../test-kit/src/authenticators.ts';
import { testService } from '../../../test-kit/src/test-service.ts';
import type { HttpBackend } from '../src/backend.ts';

export const startingNode: HttpBackend = {
  authenticator: authenticatorOf(),
  report: () => {},
  requests: testService(),
  hasStarted: () => false,
  status() {
    throw new RequestError({ code: 'NOT_READY', problem: 'this node is starting' });
  },
  overview() {
    throw new RequestError({ code: 'NOT_READY', problem: 'this node is starting' });
  },
  notReady: async () => 'this node is starting',
  meters: new Meters(() => 0),
  gauges: () => ({
    process: {
      wallMs: 0,
      version: '1.2.3',
      startedAtMs: 0,
      memoryBytes: 0,
      memoryBytesMax: 0,
      processorMs: 0,
    },
    member: undefined,
  }),
};
