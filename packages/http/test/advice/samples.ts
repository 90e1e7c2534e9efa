/** Valid requests for each operation of the API. `@` stands for a prefix that is unique to the test case. */

export interface Sample {
  readonly query?: string;
  readonly body?: unknown;
  readonly headers?: Record<string, string>;
}

const increment = { type: 'increment', id: '@a', field: 'n' };
const limited = { user: '@bob', userLimit: { sessions: 1, whenFull: 'reject' } };
const grown = { text: 'x'.repeat(300) };

/** @param revision that of the session `@a`, which the path names. It belongs to the user `@ann`, as does `@b`. */
export function samplesAt(revision: number): Readonly<Record<string, readonly Sample[]>> {
  return {
    getSession: [{}],
    getMetadata: [{}],
    getMembers: [{ query: 'id=list' }],
    storeSession: [
      { query: 'user=@bob&userLimit=1', body: grown },
      { body: grown, headers: { 'if-match': '*' } },
    ],
    patchSession: [{ query: `ifRevision=${revision}`, body: { set: grown } }],
    deleteSession: [{}, { headers: { 'if-match': '*' } }],
    touchSession: [{ body: { ttlMs: 7_200_000, skipBelow: 0.01 } }],
    persistSession: [{}],
    saveSession: [{ body: { baseRevision: revision, set: grown, ...limited } }],
    incrementField: [{ body: { field: 'n' } }],
    regenerateSession: [{ body: { newId: '@new' } }],
    takeSession: [{}],
    listSessions: [{ query: 'user=@ann' }],
    countSessions: [{ query: 'user=@ann' }],
    deleteSessions: [{ query: 'user=@ann' }, { query: 'user=@ann&prefix=@' }, { query: 'user=@ann&sizeBytesMin=1' }],
    deleteById: [{ body: { ids: ['@a', '@b'] } }],
    // biome-ignore lint/suspicious/noThenProperty: the API's name for the branch
    runTransaction: [{ body: { then: [increment, { type: 'store', id: '@b', data: grown, ...limited }] } }],
    getHistory: [{ query: 'user=@ann' }, { query: 'since=1h' }],
    listDevices: [{ query: 'user=@ann' }],
    endDevices: [{ query: 'user=@ann&device=all' }, { query: 'user=@ann&sessionId=@a' }],
    getDeviceHistory: [{ query: 'user=@ann' }],
    getStats: [{}],
    cleanUp: [{}],
    watchSessions: [{ query: `prefix=@&fromRevision=${revision}` }],
    getSlowLog: [{}],
    getCluster: [{}],
    followCluster: [{}],
    getOpenApi: [{}],
  };
}
