/** Code shared by all listeners: sockets, TLS, authentication, resource limits and the request service. */

export * from './authenticator.ts';
export { hasAccess, mayUseKey, missingAccess, outsideScope } from './authorization/rights.ts';
export type { Backend } from './backend.ts';
export * from './credential.ts';
export { isSocketPath, listenAt } from './listen.ts';
export { OpenSockets } from './open-sockets.ts';
export { readCertificates, readPrivateKey } from './pem-file.ts';
export * from './principal.ts';
export { type Admission, type Share, writeCost } from './requests/admission.ts';
export type { FailoverSink } from './requests/attached-member.ts';
export type { AuditLog } from './requests/audit-log.ts';
export { getBatchBytes, LARGE_READ_BYTES, viewOfGets } from './requests/batched-gets.ts';
export {
  behindOutage,
  budgetBytes,
  type CostlyWrite,
  chargedBytes,
  FairQueue,
  isLargeValue,
  isSmallWrite,
  notItsTurn,
} from './requests/fair-queue.ts';
export { isLateWrite, lateWrite, Sender } from './requests/late-writes.ts';
export type { ListenerCall, RequestRoute } from './requests/listener-call.ts';
export type { PauseWatch } from './requests/pause-watch.ts';
export type {
  HandledQuery,
  ProxiedCommand,
  ProxiedWrite,
  ProxyConnection,
  ProxyHandler,
  RedisCommand,
} from './requests/proxy-ports.ts';
export { ProxySenders } from './requests/proxy-senders.ts';
export type { Measurement, RequestDescription } from './requests/recorder.ts';
export { RequestService } from './requests/request-service.ts';
export { Requester } from './requests/requester.ts';
export { retryingRoute } from './requests/retry-loop.ts';
export { belongsInSlowLog, dataBytes, firstIdOf } from './requests/slow-requests.ts';
export type { WriteQueue } from './requests/write-queue.ts';
export type { ConnectionSlot, ListenerSlots } from './resources/connection-limits.ts';
export type { BufferHolder, MemoryBudget, MemoryGauge } from './resources/memory-budget.ts';
export { Resources } from './resources/resources.ts';
export { ServedCertificate } from './served-certificate.ts';
export { clientCertificateProblem, handleFailedHandshakes } from './tls-failures.ts';
export type { TokenSource } from './token-view.ts';
