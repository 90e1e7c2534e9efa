const escapeHtml = (text) => String(text).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);

const page = (body) => `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>A first login</title>
<body style="font: 1.1rem/1.5 system-ui; max-width: 36rem; margin: 3rem auto; padding: 0 1rem">
${body}`;

const button = (action, label) => `<form method="post" action="${action}"><button>${label}</button></form>`;

export const loginPage = () => page(`<h1>You are logged out</h1>${button('/login', 'Log in as Ann')}`);

export function devicesPage(user, devices) {
  const items = devices.map(
    ({ label, isCurrent }) => `<li>${escapeHtml(label || 'Unknown browser')}${isCurrent ? ' (this device)' : ''}</li>`,
  );
  return page(`<h1>You are logged in as ${escapeHtml(user)}</h1>
<p>Your devices:</p>
<ul>${items.join('')}</ul>
${button('/logout', 'Log out')}`);
}

export const errorPage = () => page('<h1>Holdfast is unavailable</h1><p>Reload this page when it is back.</p>');
