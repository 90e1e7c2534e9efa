import { ManualClock } from '../../replica/test/manual-clock.ts';
import { Authenticator, type AuthenticatorOptions } from '../src/index.ts';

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
