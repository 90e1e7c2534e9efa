/** Edits that each take a rule out of the gem. */
import type { Removal } from '../framework.ts';

const removal = (name: Removal['case'], what: string, file: string, from: string, to: string): Removal => ({
  case: name,
  what,
  edits: [[`lib/holdfast/logins/${file}.rb`, from, to]],
});

export const removals: readonly Removal[] = [
  removal('rule-1', 'the secret of a remembered login', 'devise_hooks', 'scope).resume(user)', 'scope)'),
  removal('rule-2', 'an empty session after a refusal', 'session_state', "slice('_csrf_token',", "slice('cart',"),
  removal('rule-3', 'a check on every request', 'checked_session', 'owner::Session.prepend(self)', ''),
  removal(
    'rule-4',
    "a refusal without Devise's logout",
    'session_state',
    'replace(session.to_hash',
    '@scope.model.find(@scope.user_in(session).id).forget_me!\nreplace(session.to_hash',
  ),
  removal(
    'rule-5',
    'a record for bypass_sign_in',
    'devise_hooks',
    'extend_methods(::Devise::Controllers::SignInOut, Bypass)',
    '',
  ),
  removal(
    'rule-5',
    'a new ID for a secret',
    'session_state',
    'if (login.secrets - Array(stored).flatten).any?',
    'if false',
  ),
  removal('rule-8', 'an exception for tokens', 'devise_hooks', ' && all[:store] != false', ''),
  removal('rule-9', 'an anonymous error page', 'guard', '@guards.failure = e', 'raise e'),
  removal('rule-12', 'dropping an empty session', 'guards', 'guards.find(&:refused?)&.drop_empty_session', ''),
  removal('rule-14', 'the proof by a password', 'devise_proof', 'verified.include?(user)', 'nil?'),
  removal('rule-14', "the password's owner", 'devise_proof', 'verified.include?(user)', 'verified.any?'),
  removal(
    'rule-16',
    'the end of a deleted account',
    'account_changes',
    "scope.records.end_all(id, 'account-deleted')",
    '',
  ),
  removal(
    'password',
    'the end of other records',
    'devise_hooks',
    'extend_methods(::Devise::Models, AccountChanges)',
    '',
  ),
  removal('scopes', "the other scope's records", 'guard', 'guard.exists?(required)', 'true'),
  removal('scopes', "devise_masquerade's logouts", 'devise_hooks', 'guard&.suspend', 'guard&.log_out'),
  removal('scopes', 'the record of a return', 'guard', '@suspended = required unless admitted', ''),
  removal(
    'scopes-with-passwords',
    "the proof by Warden's strategy or a password",
    'devise_hooks',
    'DeviseProof.authenticated?(env, guard, user)',
    'false',
  ),
  removal('abandoned-impersonation', 'an empty session', 'guard', '@state.drop_noted', 'nil'),
  removal('tenants-shards', 'the tenant in keys', 'records', 'if tenant}', 'if false}'),
  removal('tenants-shards', "the refusal of another tenant's session", 'guard', ' unless other_tenant?(id.tenant)', ''),
  removal('tenants-shards', "hiding another tenant's ID", 'guards', 'guard.hide?(key)', 'false'),
  removal('tenants-apartment', 'shared models', 'tenants', 'return if shared_by_apartment?(model)', ''),
];
