export const TOO_MANY_CLIENTS = 'ERR max number of clients reached';

/** The commands that an administrator needs to find and disconnect clients at the connection limit. */
const reservedCommands = /^(auth|hello|info|client|slowlog|config|command|quit)$/i;

/** Whether a connection beyond the limit may send this request. */
export function isForAdministrators([name]: readonly Buffer[]): boolean {
  return reservedCommands.test(name?.toString('latin1', 0, 16) ?? '');
}
