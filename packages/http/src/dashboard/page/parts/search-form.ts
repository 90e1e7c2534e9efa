import { type Child, vnode } from '../markup/vnode.ts';
import { type ConditionedPage, conditionsAddress } from '../pages/address.ts';

const labels = {
  user: 'User',
  prefix: 'ID prefix',
  tag: 'Tag',
  minSize: 'Minimum size',
  token: 'Token',
} as const;

/** A form that puts its filters into the URL, so that each search can be linked. */
export function searchForm(
  page: ConditionedPage,
  names: readonly (keyof typeof labels)[],
  conditions: URLSearchParams,
): Child {
  const search = (event: SubmitEvent) => {
    event.preventDefault();
    const given = [...new FormData(event.target as HTMLFormElement)].map(([name, value]) => [name, String(value)]);
    const address = conditionsAddress(page, Object.fromEntries(given.filter(([, value]) => value !== '')));
    // Repeating a search reloads its results.
    if (location.hash === address) dispatchEvent(new Event('hashchange'));
    else location.hash = address;
  };
  const inputs = names.map((name) =>
    vnode(
      'label',
      {},
      labels[name],
      vnode('input', {
        name,
        value: conditions.get(name) ?? '',
        placeholder: name === 'minSize' && '500k',
        autocomplete: 'off',
        spellcheck: 'false',
      }),
    ),
  );
  // Key the form by its filters, so that a change of filters recreates it and discards any typed text.
  const key = conditions.toString();
  return vnode(
    'form',
    { key, class: 'search', role: 'search', onsubmit: search },
    ...inputs,
    vnode('button', {}, 'Search'),
  );
}
