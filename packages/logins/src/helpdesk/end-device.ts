/** Ends one row of a user's devices, as the login packages do. */

import type { RequestOptions } from '@holdfast/client';
import type { Selection } from '@holdfast/client/internal';
import type { Requester } from '@holdfast/frontend';
import {
  isRequestError,
  type ListItem,
  loginKeyOf,
  loginStateOf,
  mayBeApplied,
  partialDeletion,
  RequestError,
  transitionsPrefixOf,
  unfinished,
} from '@holdfast/protocol';
import { type DeviceName, namedAmong } from './device-names.ts';
import { recordsOf } from './device-records.ts';

/** How often a device is looked up again, because it got a new ID between the list and its deletion. */
const ROUNDS_MAX = 5;

export class DeviceEnding {
  readonly #requester: Requester;
  readonly #user: string;
  readonly #options: RequestOptions;
  /** Includes the transition records. */
  #total = 0;

  constructor(requester: Requester, user: string, options: RequestOptions) {
    this.#requester = requester;
    this.#user = user;
    this.#options = options;
  }

  /** Resolves to the number of the row's records that still existed. */
  byName(name: DeviceName, selection: Selection): Promise<number> {
    return this.#reportingProgress(async () => {
      let deleted = 0;
      for (let round = 0; round < ROUNDS_MAX; round += 1) {
        const { ids, isSettled } = await this.#find(name, selection);
        const count = await this.#end(ids);
        deleted += count;
        if (isSettled && count >= ids.length) return deleted;
      }
      throw new RequestError(unfinished('the device kept changing its ID'));
    });
  }

  /** Resolves to 0 unless the session is among the selected ones. */
  byId(id: string, selection: Selection): Promise<number> {
    return this.#reportingProgress(async () => {
      for await (const item of selection.items(this.#options)) if (item.id === id) return this.#end([id]);
      return 0;
    });
  }

  /** `isSettled` is false if a candidate was renamed before its value was read, so that it could not be recognized. */
  async #find(name: DeviceName, selection: Selection): Promise<{ ids: string[]; isSettled: boolean }> {
    const candidates: ListItem[] = [];
    for await (const item of selection.items(this.#options)) {
      const hasState = name.state !== undefined && loginStateOf(item.id, item.metadata.tags) === name.state;
      if (hasState || name.createdAt.includes(item.metadata.createdAt)) candidates.push(item);
    }
    const records = await recordsOf(this.#requester, this.#user, candidates, this.#options);
    const ids = namedAmong(name, records).map(({ id }) => id);
    return { ids, isSettled: records.length === candidates.length };
  }

  async #end(ids: readonly string[]): Promise<number> {
    const keys = ids
      .flatMap((id) => loginKeyOf(id) ?? [])
      .filter(({ kind }) => kind !== 'transition' && kind !== 'token');
    // The transition record goes first, because the device could otherwise return under it.
    for (const prefix of new Set(keys.map(({ applicationPrefix }) => transitionsPrefixOf(applicationPrefix)))) {
      for (const id of await this.#idsAt(prefix)) if (loginKeyOf(id)?.kind === 'transition') await this.#delete(id);
    }
    let deleted = 0;
    for (const id of ids) deleted += await this.#delete(id);
    return deleted;
  }

  /** A deletion by user names the user in the audit log, and is no logout in the history. But it matches longer IDs too. */
  async #delete(id: string): Promise<number> {
    const hasLonger = (await this.#idsAt(id)).some((other) => other !== id);
    const deleted = await (hasLonger
      ? this.#requester.delete(id, this.#options)
      : this.#requester.deleteMatching({ user: this.#user, prefix: id }, this.#options));
    this.#total += deleted;
    return deleted;
  }

  async #idsAt(prefix: string): Promise<string[]> {
    const ids: string[] = [];
    for await (const { id } of this.#requester.listAll({ user: this.#user, prefix }, this.#options)) ids.push(id);
    return ids;
  }

  /** Once a record is deleted, no error may say that nothing was written. */
  async #reportingProgress(run: () => Promise<number>): Promise<number> {
    try {
      return await run();
    } catch (error) {
      if (this.#total === 0 || !isRequestError(error) || mayBeApplied(error.failure)) throw error;
      throw partialDeletion(error, this.#total);
    }
  }
}
