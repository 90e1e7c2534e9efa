export const tooManyClients = 'ERR max number of clients reached';

/** What an administrator needs to find and disconnect the clients that use up the connections. */
const reservedCommands = /^(auth|hello|info|client|slowlog|config|command|quit)$/i;

/** Whether a connection beyond the limit may send this request. */
export function isForAdministrators([name]: readonly Buffer[]): boolean {
  return reservedCommands.test(name?.toString('latin1', 0, 16) ?? '');
}
