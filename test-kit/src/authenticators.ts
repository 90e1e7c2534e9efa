import { Authenticator, type AuthenticatorOptions } from '../../packages/frontend/src/index.ts';
import { ManualClock } from './manual-clock.ts';

export function authenticatorOf(rootSecret?: Uint8Array, options: Partial<AuthenticatorOptions> = {}): Authenticator {
  const authenticator = new Authenticator({
    mode: 'remote',
    clock: new ManualClock(),
    onRefusal: () => {},
    ...options,
  });
  if (rootSecret !== undefined) authenticator.rootSecrets = [rootSecret];
  return authenticator;
}
