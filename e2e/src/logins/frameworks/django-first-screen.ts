/** A project as `startproject` creates it, with only the first block of the manual's page. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { appendFile, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { App, PASSWORD } from '../app.ts';
import { Browser } from '../browser.ts';
import type { Instance } from '../framework.ts';
import type { Site } from '../site.ts';
import { installedIn } from './python.ts';

/** Django has no "remember me". Applications give such a session a longer life. */
const REMEMBERING_VIEW = `
from django.http import HttpResponse
urlpatterns.append(path("remember", lambda request: HttpResponse(request.session.set_expiry(30 * 86_400))))
`;

async function createProject({ workspace, directory, settings }: Instance, id: string): Promise<string[]> {
  const python = ['env', `PYTHONPATH=${installedIn(workspace)}`, 'python', '-B'];
  await workspace.run([...python, '-m', 'django', 'startproject', 'shop', '.'], directory);
  await appendFile(join(directory, 'shop/settings.py'), await readFile(join(directory, 'first-screen.py')));
  await appendFile(join(directory, 'shop/urls.py'), REMEMBERING_VIEW);
  const creation = `from django.core.management import call_command; call_command("migrate")
User.objects.create_superuser("ann", password="${PASSWORD}", pk=${id})`;
  await workspace.run([...python, 'manage.py', 'shell', '--command', creation], directory);
  return [...python, 'manage.py', 'runserver', '--noreload', `127.0.0.1:${settings.PORT}`];
}

export async function firstScreen(site: Site): Promise<void> {
  const { workspace, settings } = (await site.pair())[0].instance;
  // Other cases run meanwhile, and `list --user` finds an ID under every prefix.
  const id = `${randomInt(1e8, 1e9)}`;
  const files = { 'first-screen.py': ['django-logins'] };
  const framework = { ...site.framework, files, command: (instance: Instance) => createProject(instance, id) };
  await using app = await App.spawn(framework, workspace, settings);
  await app.listening();
  const browsers = [new Browser(), new Browser()] as const;
  for (const browser of browsers) {
    await app.call(browser, 'admin/login/');
    const csrfmiddlewaretoken = browser.cookies.get('csrftoken') ?? '';
    await browser.fetch(`${app.origin}/admin/login/`, { username: 'ann', password: PASSWORD, csrfmiddlewaretoken });
  }
  await app.call(browsers[1], 'remember');
  const reload = () => Promise.all(browsers.map(async (browser) => (await app.call(browser, 'admin/')).status));
  assert.deepEqual(await reload(), [200, 200], 'a login failed');
  const { cluster } = site.servers.store;
  assert.equal((await cluster.run('list', '--user', id)).match(/login:d/g)?.length, 2, 'the command must list both');
  await site.deleteByCommand(id);
  assert.deepEqual(await reload(), [302, 302], 'a login outlived its deletion');
}
