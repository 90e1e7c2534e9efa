import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { cp, mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { temporaryDirectory } from '../../../../test-kit/src/temporary-directory.ts';
import { cache } from '../../applications/install.ts';
import { recipe, replaced } from '../../applications/recipes.ts';
import { parsePolicy } from '../../logouts/stores.ts';
import { Program } from '../../program.ts';
import type { Variant as Described } from '../cases/index.ts';
import type { Framework, Instance, Settings, Workspace } from '../framework.ts';
import { type Driver, spawnDriver } from '../transcripts/driver.ts';
import { inClone } from '../workspace.ts';
import { type Boot, boots, jvm, jvmFlags, mvn, redisAt } from './spring-boots.ts';
import { springCases } from './spring-cases.ts';
import { plainCases, plainProgram } from './spring-plain-cases.ts';
import { springRemovals } from './spring-removals.ts';

const SOURCE = 'integrations/spring-boot';
const NAMESPACE = 'shop:session';
const NO_SPRING_SESSION = 'org.springframework.boot.session.data.redis.autoconfigure.SessionDataRedisAutoConfiguration';
const project = inClone('e2e/src/logins/programs/spring');
const springProgram = join(project, 'src/main/java/shop/Shop.java');

const CURRENT: Boot = '4.2';
const readFor = (boot: Boot, file: string): string => replaced(readFileSync(file, 'utf8'), boots[boot]);

function librariesOf(boot: Boot): string {
  const pomHash = createHash('sha256').update(readFor(boot, join(project, 'pom.xml')));
  return join(cache, `spring-${pomHash.digest('hex').slice(0, 12)}`);
}

/** The libraries come first, because the JVM's archive of their classes needs the class path to begin as it did. */
const classPath = (boot: Boot, ...folders: string[]): string[] => [
  '-cp',
  [`${librariesOf(boot)}/*`, ...folders].join(':'),
];
const javac = (output: string, boot: Boot = CURRENT): string[] => [
  ...['javac', ...jvmFlags.map((flag) => `-J${flag}`), '-parameters', '-proc:none', '-d', output],
  ...classPath(boot, output),
];
const shopIn = (folder: string, boot: Boot): string[] => [
  ...[...classPath(boot, folder), 'shop.Shop'],
  '--spring.data.redis.repositories.enabled=false',
];
/** Starts the test application from a folder of classes. */
export const springShop = (folder: string, boot: Boot = CURRENT): string[] => [
  ...[...jvm, `-XX:SharedArchiveFile=${librariesOf(boot)}.jsa`],
  ...shopIn(folder, boot),
];

/** Downloads the application's libraries, and archives their classes for quicker starts. Resolves to a reason if it cannot. */
async function install(boot: Boot): Promise<string | undefined> {
  const libraries = librariesOf(boot);
  const archive = `${libraries}.jsa`;
  if (existsSync(archive)) return undefined;
  if (['javac', 'mvn'].some((program) => spawnSync(program, ['--version']).status !== 0))
    return 'there is no JDK or no Maven on this machine';
  await using directory = await temporaryDirectory();
  await writeFile(join(directory.path, 'pom.xml'), readFor(boot, join(project, 'pom.xml')));
  await writeFile(join(directory.path, 'Shop.java'), readFor(boot, springProgram));
  for (const command of [
    [...mvn, 'dependency:copy-dependencies', '-DincludeScope=runtime', `-DoutputDirectory=${libraries}`],
    [...javac('classes', boot), 'Shop.java'],
    [...jvm, '-XX:DumpLoadedClassList=loaded', '-Dspring.context.exit=onRefresh', ...shopIn('classes', boot)],
    [
      ...jvm,
      '-Xshare:dump',
      '-XX:SharedClassListFile=loaded',
      `-XX:SharedArchiveFile=${archive}.new`,
      ...classPath(boot),
    ],
  ])
    await new Program(command, { cwd: directory.path }).succeeded();
  await rename(`${archive}.new`, archive);
  return undefined;
}

export const installSpring = (): Promise<string | undefined> => install(CURRENT);

/** Compiles the application into `classes`, without the starter, for the tests of failovers and policies. */
export async function compileSpringShop(directory: string): Promise<void> {
  assert.equal(await installSpring(), undefined);
  const sources = [springProgram, join(dirname(springProgram), 'FailoverRoutes.java')];
  await new Program([...javac('classes'), ...sources], { cwd: directory }).succeeded();
}

/** Compiles a program, with those of the starter's classes that it needs. */
async function compileWithStarter(name: string, output: string): Promise<void> {
  const program = inClone(`e2e/src/logins/programs/drivers/${name}.java`);
  await new Program([...javac(output), '-sourcepath', inClone(`${SOURCE}/src/main/java`), program]).succeeded();
}

export async function javaDriver(): Promise<Driver | string> {
  const reason = await installSpring();
  if (reason !== undefined) return reason;
  const directory = await temporaryDirectory();
  await compileWithStarter('Driver', directory.path);
  const archive = `-XX:SharedArchiveFile=${librariesOf(CURRENT)}.jsa`;
  const driver = spawnDriver([...jvm, archive, ...classPath(CURRENT, directory.path), 'holdfast.logins.Driver']);
  return {
    ...driver,
    async [Symbol.asyncDispose]() {
      await driver[Symbol.asyncDispose]();
      await directory[Symbol.asyncDispose]();
    },
  };
}

/** Runs a program from the drivers' folder, which can use the starter's internal classes. */
export async function runWithStarter(name: string, ...words: string[]): Promise<void> {
  await using directory = await temporaryDirectory();
  await compileWithStarter(name, directory.path);
  await new Program([...jvm, ...classPath(CURRENT, directory.path), `holdfast.logins.${name}`, ...words]).succeeded();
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
async function writeProject(shared: string, boot: Boot): Promise<string> {
  const shop = join(shared, 'shop');
  await cp(project, shop, { recursive: true });
  const block = (name: string): string => recipe([name], 'proxy');
  const pom = await readFile(join(shop, 'pom.xml'), 'utf8');
  const files = {
    'pom.xml': pom.replace("<!-- The manual's dependency -->", block('spring-dependency')),
    'src/main/java/shop/Shop.java': readFor(boot, springProgram),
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
async function prepare({ shared, source, origin, gitUrl, run }: Workspace, boot: Boot): Promise<void> {
  const shop = await writeProject(shared, boot);
  if (origin === 'path') {
    const filesIn = async (folder: string) => (await readdir(folder)).map((name) => join(folder, name));
    const starter = await filesIn(join(source, 'src/main/java/holdfast/logins'));
    const own = [...(await filesIn(join(shop, 'src/main/java/shop'))), plainProgram];
    // Users build the starter with the current Boot, whichever one they run it on.
    await run([...javac('with'), ...starter, ...(boot === CURRENT ? own : [])]);
    if (boot !== CURRENT) await run([...javac('with', boot), ...own]);
    for (const folder of [source, shop])
      await cp(join(folder, 'src/main/resources'), join(shared, 'with'), { recursive: true });
    const isPlain = (path: string): boolean => !/\/(LoginRoutes|DevicesController|TenantUsers)[^/]*$/.test(path);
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
  readonly boot?: Boot;
  /** The manual's blocks for `application.properties`, after the one with the password. */
  readonly blocks?: readonly string[];
  /** The arguments that say where the sessions and the records are. */
  readonly connect: (settings: Settings) => readonly string[];
}

function commandOf({ connect, boot }: Variant, { workspace, settings }: Instance, port: string): string[] {
  const { shared, origin } = workspace;
  const { LOGINS_URL, LIMIT, MAX_AGE_S, PRODUCTION, TENANT, ADDRESSES } = settings;
  const program =
    origin === 'path'
      ? springShop(join(shared, LOGINS_URL === '' ? 'without' : 'with'), boot)
      : [...jvm, '-jar', join(shared, 'shop/target/shop.jar')];
  return [
    ...program,
    ...['--server.address=127.0.0.1', `--server.port=${port}`],
    ...['--server.servlet.session.timeout=1h', '--spring.data.redis.timeout=10s', '--spring.aop.auto=false'],
    ...connect(settings),
    ...(TENANT ? [`--shop.tenant=${TENANT}`] : LIMIT ? [`--holdfast.logins.limit=${LIMIT}`] : []),
    ...(ADDRESSES === '0' ? ['--holdfast.logins.addresses=false'] : []),
    ...(MAX_AGE_S ? [`--holdfast.logins.lifetime=${MAX_AGE_S}s`] : []),
    ...(PRODUCTION ? ['--spring.profiles.active=prod'] : []),
  ];
}

const { pattern } = parsePolicy(recipe(['spring-policy'], 'proxy'));

function frameworkOf(variant: Variant): Framework {
  const { boot = CURRENT } = variant;
  return {
    source: SOURCE,
    install: async () => (await installSpring()) ?? install(boot),
    lint,
    prepare: (workspace) => prepare(workspace, boot),
    policy: [pattern],
    files: {
      'application.properties': ['spring', ...(variant.blocks ?? []), 'spring-logins', 'spring-proxy'],
      // `prepare` and the cases of add-ons build these into their applications.
      'built-in.txt': ['spring-dependency', 'spring-devices', 'spring-devices-page', 'spring-tests', 'spring-user-id'],
    },
    replacements: ({ SESSIONS_URL }) => ({ '127.0.0.1:6379': new URL(SESSIONS_URL).host }),
    command: (instance) => commandOf(variant, instance, instance.settings.PORT),
    transition(instance, users) {
      const { TENANT } = instance.settings;
      const ids = users.map((user) => (TENANT ? `${TENANT}:${user}` : user));
      return [
        ...['sh', '-c', 'printf "%s\\n" $0 > users.txt && exec "$@"', ids.join(' ')],
        ...commandOf(variant, instance, '-1'),
        ...['--holdfast-transition=users.txt', '--holdfast-lifetime=30d'],
        ...(TENANT ? [`--holdfast-tenant=${TENANT}`] : []),
      ];
    },
    cookies: { session: 'SESSION', login: 'remember-me-holdfast' },
    remembersAfterRefusal: true,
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
  const UNSHARED = 'each instance has sessions of its own';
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
    notApplicable: {
      ...Object.fromEntries(
        ['transition', 'stand-in', 'rule-15', 'page-details', 'previous-release'].map((name) => [name, UNSHARED]),
      ),
      'overlapped-return': "the return would wait on the held check's connection",
    },
  };
}

const onCluster = (...blocks: string[]): Framework => ({
  ...frameworkOf({ blocks, connect: oneConnection }),
  isCluster: true,
  notApplicable: sharing,
});

export const springVariants: Readonly<Record<string, Described>> = {
  'Spring Session on Lettuce': {
    ...frameworkOf({ connect: ownUrl }),
    installations: ['file', 'git'],
    isInCi: true,
    ownCases: { ...plainCases(librariesOf(CURRENT)), ...springCases },
    removals: springRemovals,
    keptByFramework: {
      'rule-8': 'the starter sees only the session, where Spring stores no stateless authentication',
      'rule-17': 'a servlet is synchronous, so the record exists when the call that saves the context returns',
    },
  },
  'Spring Boot 3.5': frameworkOf({ boot: '3.5', connect: ownUrl }),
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
  'Spring without Spring Session': withTomcatSessions(),
  'Spring on a cluster client of Lettuce': onCluster(),
  'Spring on a cluster client of Jedis': onCluster('jedis'),
};
