/** `token`: generates, creates, lists and revokes access tokens. */
import { randomBytes } from 'node:crypto';
import { formatTime } from '@holdfast/base';
import {
  type CreateTokenCommand,
  checkCommand,
  formatToken,
  isRequestError,
  isTokenExpired,
  TOKEN_SECRET_BYTES,
  type TokenInfo,
  tokenRoles,
  verifierOf,
} from '@holdfast/protocol';
import { type Command, Option } from 'commander';
import { type ClusterOptions, clusterCommand, newCommand, warningsOf, withClient } from '../command.ts';
import { ExitWith, exitCodes } from '../exit-codes.ts';
import type { Io, SessionClient } from '../io.ts';
import { type Output, text } from '../output.ts';
import { durationOption, integerOption, pathOption, usageError } from '../parse.ts';
import {
  changeQuota,
  hasQuotaOptions,
  listQuotas,
  type QuotaOptions,
  quotaCells,
  quotaColumns,
  quotaOf,
  scopeOf,
  withQuotaOptions,
} from '../quota-options.ts';
import { findSuppliedToken, isRevokedToken, readSuppliedToken } from '../supplied-token.ts';

interface CreateOptions extends ClusterOptions, QuotaOptions {
  readonly role: TokenInfo['role'];
  readonly prefix?: string;
  readonly db?: number;
  readonly expires?: number;
  readonly fromFile?: string;
}

const ROLES_HELP = `
Roles:
  monitor   health and dashboard, without ids or values
  helpdesk  also lists and ends a user's devices, without ids or values
  read      like monitor, and reads sessions and keys
  app       also writes them
  admin     also tokens, backups and cluster operations; cannot admit members`;

export function tokenCommand(io: Io): Command {
  const create = clusterCommand(io, 'create')
    .description('Creates a token and prints it. It cannot be shown again: the cluster stores only a verifier.')
    .argument('<name>', 'identifies the token in the audit log and in metrics')
    .addOption(new Option('--role <role>', 'role of the token (see below)').choices(tokenRoles).makeOptionMandatory())
    .option('--prefix <prefix>', 'restrict it to ids and keys with this prefix')
    .option('--db <n>', 'restrict it to this Redis database (default with --prefix: 0)', integerOption('--db', 0, 15))
    .option(
      '--expires <duration>',
      'expire after this long, such as 90d (default: never)',
      durationOption('--expires', 1),
    )
    .option(
      '--from-file <file>',
      'create the token that `token generate` wrote there; safe to repeat',
      pathOption('--from-file'),
    )
    .addHelpText('after', ROLES_HELP)
    .action((name: string, options: CreateOptions) =>
      options.fromFile === undefined
        ? createToken(io, name, options)
        : createFromFile(io, name, options.fromFile, options),
    );
  withQuotaOptions(create);
  const generate = newCommand(io, 'generate')
    .description('Prints a new token without a cluster. It becomes valid with `token create --from-file`.')
    .argument('<name>', 'the name under which it will be created')
    .action((name: string) => {
      const token = formatToken(name, randomBytes(TOKEN_SECRET_BYTES));
      checkCommand(commandOf(name, Buffer.from(token), { role: 'app' }));
      io.stdout.write(`${token}\n`);
    });
  const list = clusterCommand(io, 'list')
    .description('Lists the tokens and the quotas of their scopes, without secrets.')
    .action((options: ClusterOptions) => listTokens(io, options));
  const revoke = clusterCommand(io, 'revoke')
    .description('Revokes a token for good, and closes its connections. Its name can be used for a new token.')
    .argument('<name>', 'the name of the token')
    .action((name: string, options: ClusterOptions) => revokeToken(io, name, options));
  return newCommand(io, 'token')
    .description('Manages access tokens.')
    .addCommand(create)
    .addCommand(generate)
    .addCommand(list)
    .addCommand(revoke);
}

function commandOf(name: string, token: Uint8Array, options: Omit<CreateOptions, 'timeout'>): CreateTokenCommand {
  const { role, prefix = null, db = null, expires: validMs = null } = options;
  if (scopeOf({ prefix, db }) === undefined && hasQuotaOptions(options))
    throw usageError('a quota needs a scope', 'add --prefix or --db; --db 0 covers all native sessions');
  return { type: 'create-token', name, role, prefix, db, validMs, ...verifierOf(token) };
}

function createToken(io: Io, name: string, options: CreateOptions): Promise<void> {
  const token = formatToken(name, randomBytes(TOKEN_SECRET_BYTES));
  const command = commandOf(name, Buffer.from(token), options);
  const scope = scopeOf(command);
  return withClient(io, options, async (client, output) => {
    const info = await client.execute<'create-token'>(command);
    if (scope !== undefined && hasQuotaOptions(options)) {
      await changeQuota(client, scope, options).catch(async (error: unknown) => {
        // Setting the quota failed, so revoke the token to free its name. If that fails too, the leftover token is
        // harmless, because its secret was never printed.
        await client.execute<'revoke-token'>({ type: 'revoke-token', name }).catch(() => undefined);
        throw error;
      });
    }
    if (output.json) output.document({ ...documentOf(info, output), token });
    else output.line(token);
    if (!output.json) await warnOfOpenNodes(client, warningsOf(io, options));
  });
}

async function createFromFile(io: Io, name: string, path: string, options: CreateOptions): Promise<void> {
  const token = await readSuppliedToken(path, name, warningsOf(io, options));
  const command = commandOf(name, token, options);
  checkCommand(command);
  const scope = scopeOf(command);
  const create = async (client: SessionClient, output: Output): Promise<void> => {
    const find = () => findSuppliedToken(io, options, client, command, token);
    let listed = await find();
    // Set the quota first: applications may already hold the token, and could exceed the quota once the token is valid.
    if (scope !== undefined && hasQuotaOptions(options)) await changeQuota(client, scope, options);
    const info =
      listed ??
      (await client.execute<'create-token'>(command).catch(async (error: unknown) => {
        // Another host may have just created the same token, so look it up again.
        if (isRequestError(error) && error.code === 'VALIDATION' && !isRevokedToken(error)) listed = await find();
        if (listed === undefined) throw error;
        return listed;
      }));
    const created = listed === undefined;
    if (output.json) output.document({ ...documentOf(info, output), state: stateOf(info, output), created });
    else if (created) output.line(`created ${name}`);
    else output.line(`${stateOf(info, output) === 'expired' ? 'expired' : 'unchanged'} ${name}`);
    if (created && !output.json) await warnOfOpenNodes(client, warningsOf(io, options));
  };
  await withClient(io, options, (client, output) =>
    create(client, output).catch((error: unknown) => {
      if (!isRevokedToken(error)) throw error;
      if (output.json) output.document({ name, state: 'revoked', created: false });
      else output.line(`revoked ${name}`);
      const advice = `replace it with the output of: holdfast token generate ${name}`;
      warningsOf(io, options)(`the token in ${path} was revoked or has expired, and is not created again; ${advice}`);
      // An exit code of its own lets a deployment go on with its other tokens.
      throw new ExitWith(exitCodes.needsAttention);
    }),
  );
}

/**
 * Warns of nodes that accept clients without a token, which lets clients bypass a token's restrictions. Ignores errors,
 * because `token create` has already succeeded.
 */
async function warnOfOpenNodes(client: SessionClient, warn: (warning: string) => void): Promise<void> {
  const reply = await client.execute<'overview'>({ type: 'overview' }).catch(() => undefined);
  const findings = reply?.overview.checks?.flatMap((check) => check.findings);
  const open = findings?.find(({ code }) => code === 'auth-not-required');
  if (open !== undefined) warn(open.text);
}

function listTokens(io: Io, options: ClusterOptions): Promise<void> {
  return withClient(io, options, async (client, output) => {
    const { items } = await client.execute<'list-tokens'>({ type: 'list-tokens' });
    const quotas = await listQuotas(client);
    const quota = (token: TokenInfo) => quotaOf(quotas, scopeOf(token));
    if (output.json) {
      output.document({
        items: items.map((token) => ({
          ...documentOf(token, output),
          state: stateOf(token, output),
          quota: quota(token) ?? null,
        })),
      });
      return;
    }
    output.table(
      ['NAME', 'ROLE', 'PREFIX', 'DB', 'STATE', 'EXPIRES', ...quotaColumns],
      items.map((token) => [
        ...[token.name, token.role, token.prefix, scopeOf(token)?.db ?? null, stateOf(token, output)].map(text),
        output.logTime(token.expiresAt),
        ...quotaCells(quota(token)),
      ]),
    );
  });
}

function revokeToken(io: Io, name: string, options: ClusterOptions): Promise<void> {
  return withClient(io, options, async (client, output) => {
    const { revoked } = await client.execute<'revoke-token'>({ type: 'revoke-token', name });
    // Fail for an unknown name, so that a typo is not mistaken for a successful revocation.
    if (!revoked) throw usageError(`there is no token named ${name}`, 'see holdfast token list');
    if (output.json) output.document({ name, revoked });
    else output.line(`revoked ${name}`);
  });
}

function stateOf(token: TokenInfo, { nowMs, wallOffsetMs }: Output): string {
  return isTokenExpired(token, nowMs - wallOffsetMs) ? 'expired' : 'active';
}

function documentOf(token: TokenInfo, { wallOffsetMs }: Output): object {
  const { createdAt, expiresAt } = token;
  return {
    ...token,
    db: scopeOf(token)?.db ?? null,
    createdAt: formatTime(createdAt + wallOffsetMs),
    expiresAt: expiresAt === null ? null : formatTime(expiresAt + wallOffsetMs),
  };
}
