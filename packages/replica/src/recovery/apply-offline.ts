import { type Command, encodeBatch, encodeCommandBody, operationCodes } from '@holdfast/protocol';
import type { SessionMachine } from '@holdfast/sessions';

/** Applies a command to a survivor's working copy of its state, as its next log entry, and returns the reply. */
export function applyOffline(machine: SessionMachine, command: Command) {
  const header = { originNode: 0, originIncarnation: 0, batchNumber: 0, timeMs: machine.logTimeMs };
  const body = encodeCommandBody(command);
  const payload = encodeBatch(header, [{ identity: undefined, operationCode: operationCodes[command.type], body }]);
  return machine.apply({ index: machine.appliedIndex + 1, term: machine.appliedTerm, payload }).replies[0];
}
