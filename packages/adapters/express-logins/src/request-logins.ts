import type { EndOptions, TokenOptions } from './core/api.ts';
import type { Device } from './core/devices.ts';

/** `req.logins`. Each method that needs a user throws a `LoginsError` with the status 401 without one. */
export interface RequestLogins {
  /** Whether the user has authenticated in the last ten minutes, which `end`, `endOthers` and `createToken` require. */
  readonly isConfirmed: boolean;
  /**
   * Records the login of the session's user now, and saves the session. Otherwise that happens before the response begins.
   * @param options `isAuthenticated` says that the request has presented this user's credentials. A login from another user's
   * session is then no impersonation, and a repeated one counts as a confirmation.
   */
  start(options?: { readonly isAuthenticated?: boolean }): Promise<void>;
  /**
   * Call it before a login by a program that keeps its cookies, such as a headless browser that renders reports. The limit neither
   * counts nor evicts that login.
   */
  markAsMachine(): void;
  /**
   * For a "remember me" token of your own: call it after a login with a password that issues one. It keeps the record for
   * `seconds` without a request, and sets the cookie that `resume` needs.
   */
  remember(seconds: number): Promise<void>;
  /**
   * Call it right after a login from such a token. If the login that issued the token has ended, it logs the request out again, and
   * resolves to false.
   */
  resume(): Promise<boolean>;
  /** Call it when the user has entered the password again. */
  confirm(): void;
  /** The user's devices, oldest first. */
  devices(): Promise<Device[]>;
  /** Ends one of the user's devices, with all logins that it stands for, and resolves to whether there was one with this ID. */
  end(id: string): Promise<boolean>;
  /** Ends the user's other devices and tokens, and any copy of this one's cookie. Resolves to their number. */
  endOthers(options?: EndOptions): Promise<number>;
  /** Creates an API token of the user, unless this request's login has ended. Resolves to its secret, for `logins.api.check`. */
  createToken(name: string, options?: TokenOptions): Promise<string>;
}

declare global {
  namespace Express {
    interface Request {
      logins: RequestLogins;
    }
  }
}
