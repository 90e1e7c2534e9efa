import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { useLocalCluster } from '../../../../test-kit/src/local-cluster.ts';
import { Instance, newDatabase } from './first-screen.ts';

describe('logouts of Better Auth under load, as its README sets it up', () => {
  const nodes = useLocalCluster();

  function twoInstances(): [Instance, Instance] {
    const options = { database: newDatabase() };
    return [new Instance(nodes.client, options), new Instance(nodes.cluster.client(), options)];
  }

  it('lets no running request undo one of 200 revocations', async () => {
    const [one, two] = twoInstances();
    const owner = await one.signUp();
    let undone = 0;
    for (let round = 0; round < 200; round += 1) {
      const device = await one.logIn(owner);
      const saver = round % 2 === 0 ? one : two;
      // The delay varies the order in which the first save and the revocation arrive.
      saver.beforeWrite(device, () => sleep(round % 25));
      let isRevoked = false;
      const keepSaving = async (): Promise<void> => {
        for (let saves = 0; !isRevoked && saves < 50; saves += 1)
          await saver.send('update-user', device, { name: 'Eve' });
      };
      const saving = keepSaving();
      await one.call('revoke-session', owner, { token: device.token });
      isRevoked = true;
      await saving;
      if (await two.accepts(device)) undone += 1;
    }
    assert.equal(undone, 0);
  });

  it('neither undoes a logout nor loses a login while more sessions are used than it remembers', async () => {
    const [one, two] = twoInstances();
    const ann = await one.signUp();
    const value = (await two.storage.get(ann.token)) ?? '';
    await one.call('sign-out', ann, {});
    const { set } = two.storage;
    const update = (token: string) => set(token, JSON.stringify({ session: { token, userId: 'other' } }), 60);
    two.storage.set = async (key, text, ttl) => {
      if (!key.startsWith('active-sessions-'))
        await Promise.allSettled(Array.from({ length: 10_001 }, (_, at) => update(`other${at}`)));
      return set(key, text, ttl);
    };
    const login = await two.logIn(ann);
    await assert.rejects(set(ann.token, value, 60), { code: 'VALIDATION' });
    assert.deepEqual([await one.accepts(ann), await one.accepts(login)], [false, true]);
  });
});
