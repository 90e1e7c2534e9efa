/** One user's pending, machine and plain logins, which race with each other and with their own deletion. */
import type { Words } from '../model/redis-units.ts';
import type { CallerPorts } from './caller.ts';
import { RedisCaller } from './redis-caller.ts';

const LOGINS_MAX = 8;
const PAUSE_MS_MAX = 30;

/** @param application the prefix of the keys, which no other caller may use */
export async function raceLogins(ports: CallerPorts, application: string): Promise<void> {
  const { world, inputs } = ports;
  const { random } = inputs;
  const [user, prefix] = [inputs.user(), `${application}login:d`];
  const limit = ['LIMIT', String(1 + random.below(3)), 'PREFIX', prefix];
  const pending = [...limit, 'PENDING'];
  const newKey = (): string => prefix + inputs.serial().padStart(31, '0');
  const sendLater = async (...commands: Words[]): Promise<void> => {
    await world.scheduler.sleep(random.between(0, random.pick([0, PAUSE_MS_MAX])));
    await new RedisCaller(ports).run(commands);
  };

  const logIn = async (): Promise<void> => {
    const [key, renamed] = [newKey(), newKey()];
    const address = (): string[] => random.pick([[], ['ADDRESS', `192.0.2.${random.below(5)}`]]);
    const check = (...options: string[]): Words => ['session.check', key, user, ...options, ...address()];
    const settings = ['PX', '60000', ...random.pick([[], ['LIFETIME', '30000']]), 'DEVICE', random.pick(['a', 'b'])];
    const options = random.pick([pending, pending, pending, pending, limit, ['PENDING'], ['MACHINE']]);
    await sendLater(['session.create', key, user, inputs.value(), ...settings, ...options, ...address()]);
    const next: Words[] = [
      check(),
      check(),
      check('KEEPTTL'),
      check('PX', '90000'),
      ['del', key],
      ['session.end', key, 'REASON', 'logout'],
      ['session.rename', key, renamed, user],
      ['session.list', user, 'PREFIX', prefix, 'WITHVALUES', 'WITHSTATE', 'WITHADDRESSES'],
    ];
    await Promise.all(inputs.some(0, 3, () => sendLater(random.pick(next))));
    await Promise.all(inputs.some(0, 2, () => sendLater(check())));
  };
  await Promise.all(inputs.some(3, LOGINS_MAX, logIn));
}
