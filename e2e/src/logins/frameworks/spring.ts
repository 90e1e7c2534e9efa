import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { cp, mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { temporaryDirectory } from '../../../../test-kit/src/temporary-directory.ts';
import { cache, java } from '../../applications/install.ts';
import { recipe } from '../../applications/recipes.ts';
import { parsePolicy } from '../../logouts/stores.ts';
import { Program } from '../../program.ts';
import {
  casesOfLaterRules,
  casesOfSupport,
  type Framework,
  type Instance,
  type Settings,
  type Workspace,
} from '../framework.ts';
import { inClone } from '../workspace.ts';
import { springRemovals } from './spring-removals.ts';

const SOURCE = 'integrations/spring-boot';
const NAMESPACE = 'shop:session';
const NO_SPRING_SESSION = 'org.springframework.boot.session.data.redis.autoconfigure.SessionDataRedisAutoConfiguration';
const project = inClone('e2e/src/logins/programs/spring');
const springProgram = join(project, 'src/main/java/shop/Shop.java');

const pomHash = createHash('sha256').update(readFileSync(join(project, 'pom.xml')));
const libraries = join(cache, `spring-${pomHash.digest('hex').slice(0, 12)}`);
const archive = `${libraries}.jsa`;
const jvm = java.slice(0, -2);
const jvmFlags = jvm.slice(1).filter((flag) => flag.startsWith('-XX'));
const mvn = ['env', `MAVEN_OPTS=${jvmFlags.join(' ')}`, 'mvn', '--batch-mode', `-DargLine=${jvmFlags.join(' ')}`];

/** The libraries come first, because the JVM's archive of their classes needs the class path to begin as it did. */
const classPath = (folders: readonly string[]): string[] => ['-cp', [`${libraries}/*`, ...folders].join(':')];
const javac = (output: string): string[] => [
  ...['javac', ...jvmFlags.map((flag) => `-J${flag}`), '-parameters', '-proc:none', '-d', output],
  ...classPath([]),
];
const shopIn = (folder: string): string[] => [
  ...[...classPath([folder]), 'shop.Shop'],
  '--spring.data.redis.repositories.enabled=false',
];
/** Starts the test application from a folder of classes. */
export const springShop = (folder: string): string[] => [...jvm, `-XX:SharedArchiveFile=${archive}`, ...shopIn(folder)];

/** Downloads the application's libraries, and archives their classes for quicker starts. Resolves to a reason if it cannot. */
export async function installSpring(): Promise<string | undefined> {
  if (existsSync(archive)) return undefined;
  if (['javac', 'mvn'].some((program) => spawnSync(program, ['--version']).status !== 0))
    return 'there is no JDK or no Maven on this machine';
  await using directory = await temporaryDirectory();
  await cp(join(project, 'pom.xml'), join(directory.path, 'pom.xml'));
  for (const command of [
    [...mvn, 'dependency:copy-dependencies', '-DincludeScope=runtime', `-DoutputDirectory=${libraries}`],
    [...javac('classes'), springProgram],
    [...jvm, '-XX:DumpLoadedClassList=loaded', '-Dspring.context.exit=onRefresh', ...shopIn('classes')],
    [
      ...jvm,
      '-Xshare:dump',
      '-XX:SharedClassListFile=loaded',
      `-XX:SharedArchiveFile=${archive}.new`,
      ...classPath([]),
    ],
  ])
    await new Program(command, { cwd: directory.path }).succeeded();
  await rename(`${archive}.new`, archive);
  return undefined;
}

/** Compiles the application into `classes`, without the starter, for the tests of failovers and policies. */
export async function compileSpringShop(directory: string, moreSources: readonly string[] = []): Promise<void> {
  assert.equal(await installSpring(), undefined);
  const sources = [springProgram, join(dirname(springProgram), 'FailoverRoutes.java'), ...moreSources];
  await new Program([...javac('classes'), ...sources], { cwd: directory }).succeeded();
}

/** Runs Checkstyle, the compiler's warnings and the starter's own tests, on a copy. */
async function lint(): Promise<void> {
  await using directory = await temporaryDirectory();
  await cp(inClone(SOURCE), directory.path, {
    recursive: true,
    filter: (path) => path !== inClone(`${SOURCE}/target`),
  });
  await new Program([...mvn, '--activate-profiles', 'lint', 'test'], { cwd: directory.path }).succeeded();
}

/** Copies the application to `shop`, and adds what the manual tells a user to add. */
async function writeProject(shared: string): Promise<string> {
  const shop = join(shared, 'shop');
  await cp(project, shop, { recursive: true });
  const block = (name: string): string => recipe([name], 'proxy');
  const pom = await readFile(join(shop, 'pom.xml'), 'utf8');
  const files = {
    'pom.xml': pom.replace("<!-- The manual's dependency -->", block('spring-dependency')),
    'src/main/java/shop/DevicesController.java': `package shop;\n${block('spring-devices')}`,
    'src/main/resources/templates/devices.html': block('spring-devices-page'),
    'src/main/resources/application.properties': block('spring-logins'),
    'src/test/resources/config/application.properties': block('spring-tests'),
  };
  for (const [file, code] of Object.entries(files)) {
    await mkdir(dirname(join(shop, file)), { recursive: true });
    await writeFile(join(shop, file), code);
  }
  return shop;
}

/** From a path, it compiles the sources without Maven, which saves CI and each removal two builds. */
async function prepare({ shared, source, origin, gitUrl, run }: Workspace): Promise<void> {
  const shop = await writeProject(shared);
  if (origin === 'path') {
    const folders = [join(source, 'src/main/java/holdfast/logins'), join(shop, 'src/main/java/shop')];
    const files = await Promise.all(folders.map(async (one) => (await readdir(one)).map((name) => join(one, name))));
    await run([...javac('with'), ...files.flat()]);
    for (const folder of [source, shop])
      await cp(join(folder, 'src/main/resources'), join(shared, 'with'), { recursive: true });
    const isPlain = (path: string): boolean => !/\/(LoginRoutes|DevicesController)[^/]*$/.test(path);
    return cp(join(shared, 'with/shop'), join(shared, 'without/shop'), { recursive: true, filter: isPlain });
  }
  if (origin === 'git') {
    await run(['git', 'clone', '--depth', '1', gitUrl, 'holdfast']);
    await run([...mvn, '--file', `holdfast/${SOURCE}`, '-DskipTests', 'install']);
  } else {
    await run([...mvn, '-DskipTests', 'package'], source);
    await run(
      [...mvn, 'install:install-file', '-Dfile=target/holdfast-spring-boot-starter.jar', '-DpomFile=pom.xml'],
      source,
    );
  }
  // This also runs the application's own test, which has no server.
  await run([...mvn, 'package'], shop);
}

interface Variant {
  /** The manual's blocks for `application.properties`, after the one with the password. */
  readonly blocks?: readonly string[];
  /** The arguments that say where the sessions and the records are. */
  readonly connect: (settings: Settings) => readonly string[];
}

function commandOf({ connect }: Variant, { workspace, settings }: Instance, port: string): string[] {
  const { shared, origin } = workspace;
  const { LOGINS_URL, LIMIT, MAX_AGE_S, PRODUCTION } = settings;
  const program =
    origin === 'path'
      ? springShop(join(shared, LOGINS_URL === '' ? 'without' : 'with'))
      : [...jvm, '-jar', join(shared, 'shop/target/shop.jar')];
  return [
    ...program,
    ...['--server.address=127.0.0.1', `--server.port=${port}`, '--server.forward-headers-strategy=native'],
    ...['--server.servlet.session.timeout=1h', '--spring.data.redis.timeout=10s', '--spring.aop.auto=false'],
    ...connect(settings),
    ...(LIMIT ? [`--holdfast.logins.limit=${LIMIT}`] : []),
    ...(MAX_AGE_S ? [`--holdfast.logins.lifetime=${MAX_AGE_S}s`] : []),
    ...(PRODUCTION ? ['--spring.profiles.active=prod'] : []),
  ];
}

function redisAt(url: string): string[] {
  const { hostname, port, password } = new URL(url);
  return Object.entries({ host: hostname, port, password }).map(
    ([key, value]) => `--spring.data.redis.${key}=${value}`,
  );
}

const { pattern } = parsePolicy(recipe(['spring-policy'], 'proxy'));

function frameworkOf(variant: Variant): Framework {
  return {
    source: SOURCE,
    notYet: [...casesOfLaterRules, ...casesOfSupport],
    install: installSpring,
    lint,
    prepare,
    policy: [pattern],
    files: {
      'application.properties': ['spring', ...(variant.blocks ?? []), 'spring-logins'],
      // `prepare` has built these into the application.
      'built-in.txt': ['spring-dependency', 'spring-devices', 'spring-devices-page', 'spring-tests'],
    },
    replacements: ({ SESSIONS_URL }) => ({ '127.0.0.1:6379': new URL(SESSIONS_URL).host }),
    command: (instance) => commandOf(variant, instance, instance.settings.PORT),
    transition: (instance, users) => [
      ...['sh', '-c', 'printf "%s\\n" $0 > users.txt && exec "$@"', users.join(' ')],
      ...commandOf(variant, instance, '-1'),
      ...['--holdfast-transition=users.txt', '--holdfast-lifetime=30d'],
    ],
    cookies: { session: 'SESSION', login: 'remember-me-holdfast' },
    requests: {
      login: (browser, origin, username, { password = '', remember }) =>
        browser.fetch(`${origin}/login`, { username, password, ...(remember && { 'remember-me': 'on' }) }),
      impersonate: (browser, origin, username, query) =>
        browser.fetch(`${origin}/impersonate?${new URLSearchParams({ username, ...query })}`),
    },
  };
}

const ownUrl: Variant['connect'] = ({ SESSIONS_URL, LOGINS_URL }) => [
  ...redisAt(SESSIONS_URL),
  `--holdfast.logins.url=${LOGINS_URL}`,
];

/** The starter uses the connection of the sessions, as it does by default. */
const oneConnection: Variant['connect'] = ({ SESSIONS_URL, LOGINS_URL }) =>
  LOGINS_URL.startsWith('redis')
    ? redisAt(LOGINS_URL)
    : [...redisAt(SESSIONS_URL), `--holdfast.logins.url=${LOGINS_URL}`];

const SESSIONS_FIRST = 'Spring Session has the same connection, and reports its failure first';
const sharing = { 'wrong-url': SESSIONS_FIRST, 'wrong-token': SESSIONS_FIRST, 'old-server': SESSIONS_FIRST };

/** Tomcat's sessions belong to one process, so the second instance only relays its connections to the first. */
function withTomcatSessions(): Framework {
  const framework = frameworkOf({
    connect: (settings) => [...ownUrl(settings), `--spring.autoconfigure.exclude=${NO_SPRING_SESSION}`],
  });
  const ports = new WeakMap<Workspace, readonly string[]>();
  const UNSHARED = 'an instance without the starter has other sessions';
  return {
    ...framework,
    cookies: { ...framework.cookies, session: 'JSESSIONID' },
    command(instance) {
      const { workspace, settings } = instance;
      const earlier = ports.get(workspace) ?? [];
      ports.set(workspace, [...earlier, settings.PORT]);
      if (earlier.length !== 1) return framework.command(instance);
      const relay = `net.createServer((near) => stream.pipeline(near, net.connect(${earlier[0]}, '127.0.0.1'), near, () => {}))`;
      return [process.execPath, '--eval', `${relay}.listen(${settings.PORT}, '127.0.0.1')`];
    },
    notApplicable: { transition: UNSHARED, 'stand-in': UNSHARED },
  };
}

const onCluster = (...blocks: string[]): Framework => ({
  ...frameworkOf({ blocks, connect: oneConnection }),
  isCluster: true,
  notApplicable: sharing,
});

export const springVariants: Readonly<Record<string, Framework>> = {
  'Spring Session on Lettuce': { ...frameworkOf({ connect: ownUrl }), installations: ['file', 'git'], isInCi: true },
  'Spring Session indexed': frameworkOf({ blocks: ['indexed'], connect: ownUrl }),
  'Spring Session on Jedis, with a namespace': {
    ...frameworkOf({
      blocks: ['jedis'],
      connect: (settings) => [
        ...oneConnection(settings),
        ...['--spring.data.redis.database=1', `--spring.session.data.redis.namespace=${NAMESPACE}`],
      ],
    }),
    policy: [pattern.replace('spring:session', NAMESPACE), '--db', '1'],
    notApplicable: sharing,
  },
  // Each removal then starts one JVM instead of two.
  'Spring without Spring Session': {
    ...withTomcatSessions(),
    removals: springRemovals,
    keptByFramework: { 'rule-8': 'the starter sees only the session, where Spring stores no stateless authentication' },
  },
  'Spring on a cluster client of Lettuce': onCluster(),
  'Spring on a cluster client of Jedis': onCluster('jedis'),
};
