/** Auth.js without its declarations, which would add a browser's globals to the types of every test. */
export type AuthConfig = Readonly<Record<string, unknown>>;

const untyped = (name: string) => import(name);
const core = await untyped('@auth/core');

export const auth: (request: Request, config: AuthConfig) => Promise<Response> = core.Auth;
export const skipCSRFCheck: symbol = core.skipCSRFCheck;
export const adapterFor: (storage: object) => object = (await untyped('@auth/unstorage-adapter')).UnstorageAdapter;
