/** The supported versions of Spring Boot. The test applications are written for the current one. */
import { java } from '../../applications/install.ts';
import type { Replacements } from '../../applications/recipes.ts';

const CURRENT = '<version>4.2.1</version>';
const session = (store: string): Replacements => ({
  [`boot</groupId>\n      <artifactId>spring-boot-starter-session-${store}`]: `session</groupId>\n      <artifactId>spring-session-${store}`,
});

/** For each version, the replacements in an application's sources and arguments. */
export const boots = {
  '4.2': {},
  '4.0': { [CURRENT]: '<version>4.0.6</version>' },
  '3.5': {
    [CURRENT]: '<version>3.5.16</version>',
    ...session('data-redis'),
    ...session('jdbc'),
    // Spring Session does not bring Lettuce here. The starter does, but the tests compile that without Maven.
    '<groupId>redis.clients':
      '<groupId>io.lettuce</groupId><artifactId>lettuce-core</artifactId></dependency><dependency><groupId>redis.clients',
    'starter-webmvc-test': 'starter-test',
    'boot</groupId>\n      <artifactId>spring-boot-starter-security-test':
      'security</groupId>\n      <artifactId>spring-security-test',
    'starter-webmvc': 'starter-web',
    'starter-aspectj': 'starter-aop',
    'starter-security-oauth2-client': 'starter-oauth2-client',
    'boot.webmvc.error': 'boot.web.servlet.error',
    'session.jdbc.autoconfigure.JdbcSessionAutoConfiguration': 'autoconfigure.session.SessionAutoConfiguration',
  },
} satisfies Record<string, Replacements>;

export type Boot = keyof typeof boots;

export const jvm = java.slice(0, -2);
export const jvmFlags = jvm.slice(1).filter((flag) => flag.startsWith('-XX'));
const flags = jvmFlags.join(' ');
export const mvn = ['env', `MAVEN_OPTS=${flags}`, 'mvn', '--batch-mode', `-DargLine=${flags}`];

export function redisAt(url: string): string[] {
  const { hostname, port, password } = new URL(url);
  return Object.entries({ host: hostname, port, password }).map(
    ([key, value]) => `--spring.data.redis.${key}=${value}`,
  );
}
