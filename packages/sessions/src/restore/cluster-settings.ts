import type { PolicySettings, QuotaLimits } from '@holdfast/protocol';

/** The policies and quotas of a cluster or a backup. */
export interface ClusterSettings {
  readonly policies: readonly PolicySettings[];
  readonly quotas: readonly QuotaLimits[];
}

export function settingsOf(state: {
  readonly policies: { readonly all: readonly { readonly settings: PolicySettings }[] };
  readonly quotas: { readonly all: readonly { readonly limits: QuotaLimits }[] };
}): ClusterSettings {
  return {
    policies: state.policies.all.map(({ settings }) => settings),
    quotas: state.quotas.all.map(({ limits }) => limits),
  };
}
