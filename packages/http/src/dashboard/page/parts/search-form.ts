import { hasScope, isHelpdesk } from '../feeds/rights.ts';
import { type Child, vnode } from '../markup/vnode.ts';
import { type ConditionedPage, go, searchTarget } from '../pages/address.ts';

const DATABASES = 16;

const fields = {
  user: { label: 'User' },
  prefix: { label: 'ID prefix' },
  tag: { label: 'Tag' },
  minSize: { label: 'Minimum size', placeholder: '500k' },
  createdBefore: { label: 'Created before', type: 'datetime-local', step: 1 },
  token: { label: 'Token' },
} as const;
type FieldName = keyof typeof fields;

const furtherFilters = ['prefix', 'tag', 'createdBefore', 'minSize'] as const;

/** A form that puts its filters into the address. */
export function searchForm(page: ConditionedPage, names: readonly FieldName[], conditions: URLSearchParams): Child {
  return form(page, conditions, ...names.map((name) => input(name, conditions)), vnode('button', {}, 'Search'));
}

/** The search for a user. The filters for other keys stay folded until they are used, and a helpdesk has none. */
export function sessionSearch(conditions: URLSearchParams): Child {
  const numbers = Array.from({ length: DATABASES }, (_, db) => `${db}`);
  const options = ['', ...numbers].map((value) =>
    vnode('option', { value, selected: value === conditions.get('db') }, value || 'All'),
  );
  return form(
    'sessions',
    conditions,
    input('user', conditions, 'wide', 'The exact name or account ID'),
    // A scope lies in one database.
    !hasScope && vnode('label', { class: 'narrow' }, 'Database', vnode('select', { name: 'db' }, ...options)),
    vnode('button', { class: 'primary' }, 'Search'),
    !isHelpdesk &&
      vnode(
        'details',
        { open: furtherFilters.some((name) => conditions.has(name)) },
        vnode('summary', {}, 'More filters'),
        vnode('div', { class: 'search' }, ...furtherFilters.map((name) => input(name, conditions))),
      ),
  );
}

function input(name: FieldName, conditions: URLSearchParams, width?: string, placeholder?: string): Child {
  const { label, ...attributes } = fields[name];
  const exact = { autocomplete: 'off', autocapitalize: 'off', spellcheck: 'false' };
  const value = conditions.get(name) ?? '';
  return vnode('label', { class: width }, label, vnode('input', { name, value, placeholder, ...exact, ...attributes }));
}

function form(page: ConditionedPage, conditions: URLSearchParams, ...children: readonly Child[]): Child {
  const onsubmit = (event: SubmitEvent) => {
    event.preventDefault();
    const given = [...new FormData(event.target as HTMLFormElement)].map(([name, value]) => [name, String(value)]);
    go(searchTarget(page, Object.fromEntries(given.filter(([, value]) => value !== ''))));
  };
  // Key the form by its filters, so that a change of filters recreates it and discards any typed text.
  return vnode('form', { key: conditions.toString(), class: 'search', role: 'search', onsubmit }, ...children);
}
