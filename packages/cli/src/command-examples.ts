/** The examples that end each command's `--help`. */
import type { Command } from 'commander';

/** The command lines after `holdfast`, by command or subcommand. */
export const commandExamples: Readonly<Record<string, readonly string[]>> = {
  start: [
    'start --data ./n1 --redis 127.0.0.1:6380',
    'start --data ./n2 --listen 127.0.0.1:7401 --join 127.0.0.1:7400',
  ],
  dev: ['dev', 'dev --nodes 5 --data ./cluster'],
  proxy: ['proxy --node 10.0.0.1:7400,10.0.0.2:7400,10.0.0.3:7400', 'proxy --redis /run/holdfast/redis.sock'],
  store: [`store s1 '{"cart":["book"]}' --ttl 30m --user ann`, 'store s1 @session.json --if-absent'],
  get: ['get s1', 'get s1 --stale --node 10.0.0.2:7400'],
  meta: ['meta s1'],
  collection: ['collection cart:42 --offset 50 --limit 50'],
  touch: ['touch s1', 'touch s1 --ttl 2h'],
  persist: ['persist s1'],
  'set-user': [
    'set-user sess:Zk3v9Qh1 ann',
    'set-user sess:Zk3v9Qh1 ann --user-limit 3 --drop-oldest',
    'set-user sess:Zk3v9Qh1 --clear',
  ],
  patch: [`patch s1 '{"theme":"dark"}' --unset coupon`],
  save: [`save s1 '{"cart":["book"]}' --base-revision 7`],
  increment: ['increment s1 visits', 'increment s1 credits --by -5'],
  regenerate: ['regenerate s1 s2'],
  take: ['take login-code:4711'],
  txn: ['txn --file transaction.json'],
  delete: ['delete s1 s2', 'delete --user ann', 'delete --db 5 --prefix sess: --created-before 2026-11-23T12:00:00Z'],
  list: ['list --user ann', 'list --prefix sess: --min-size 200k'],
  count: ['count', 'count --prefix sess: --idle-for 1h', 'count --db 5 --distinct-users'],
  history: ['history --user ann', 'history --user 42 --db 5 --prefix shop:', 'history --since 7d --not-by shop'],
  watch: ['watch', 'watch --user ann'],
  stats: ['stats --json'],
  cleanup: ['cleanup'],
  backup: ['backup create ./monday', 'backup verify ./monday'],
  'backup create': [
    'backup create ./monday',
    'backup create ./monday --incremental',
    'backup create /backups --series --keep 8',
  ],
  'backup verify': ['backup verify ./monday'],
  'backup inspect': ['backup inspect ./monday'],
  'backup report': ['backup report --copied 30s', 'backup report --forget'],
  restore: ['restore ./monday', 'restore ./monday --merge', 'restore ./monday --replace --at 2026-11-23T14:05:00Z'],
  recover: ['recover --data /var/lib/holdfast --dry-run'],
  downgrade: ['downgrade --data /var/lib/holdfast'],
  import: ['import redis://cache.internal:6379 --check', 'import redis://cache.internal:6379 --follow'],
  export: ['export redis://cache.internal:6379 --follow', 'export --json > sessions.jsonl'],
  doctor: ['doctor', 'doctor --node 10.0.0.1:7400 --token-file ./token'],
  status: ['status', 'status --check --timeout 10s'],
  top: ['top', 'top --json --count 1'],
  slowlog: ['slowlog', 'slowlog --token-name shop --limit 50'],
  clients: ['clients'],
  members: ['members'],
  promote: ['promote n4'],
  remove: ['remove n4'],
  replace: ['replace 10.0.0.3:7400 10.0.0.5:7400'],
  drain: ['drain n2 --dry-run', 'drain "$(hostname)" --wait && systemctl restart holdfast'],
  'step-down': ['step-down', 'step-down --to n2'],
  check: ['check'],
  token: ['token create shop --role app', 'token revoke shop'],
  'token create': [
    'token create shop --role app --prefix shop: > shop.token',
    'token create ops --role monitor --expires 90d',
  ],
  'token generate': ['token generate shop > shop.token'],
  'token list': ['token list'],
  'token revoke': ['token revoke shop'],
  quota: ['quota set --prefix shop: --max-sessions 500000', 'quota list'],
  'quota set': ['quota set --prefix shop: --max-sessions 500000', 'quota set --db 3 --max-bytes 500M'],
  'quota list': ['quota list'],
  'quota remove': ['quota remove --db 3'],
  policy: ["policy set 'sess:*'", 'policy list'],
  'policy list': ['policy list'],
  key: ['key create ./keys', 'key status'],
  'key create': ['key create ./keys'],
  'key add': ['key add ./keys'],
  'key rotate': ['key rotate'],
  'key status': ['key status'],
  completion: ['completion bash >> ~/.bashrc', 'completion fish > ~/.config/fish/completions/holdfast.fish'],
  version: ['version'],
};

/** Appends the examples to the help of a command and its subcommands. */
export function withExamples(command: Command, path: string = command.name()): Command {
  for (const subcommand of command.commands) withExamples(subcommand, `${path} ${subcommand.name()}`);
  const lines = commandExamples[path]?.map((example) => `  holdfast ${example}`);
  if (lines === undefined) return command;
  return command.addHelpText('after', ['', lines.length === 1 ? 'Example:' : 'Examples:', ...lines].join('\n'));
}
