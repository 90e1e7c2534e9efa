/** What Kubernetes makes of a StatefulSet: the pods, with their names, variables and mounts. */
import { parseAllDocuments } from 'yaml';

interface Variable {
  readonly name: string;
  readonly value?: string;
  readonly valueFrom?: { readonly fieldRef: { readonly fieldPath: string } };
}

interface Probe {
  readonly httpGet: { readonly path: string };
}

/** The parts that tests read. That all is well-formed, the schema says. */
export interface StatefulSet {
  readonly kind: 'StatefulSet';
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly replicas: number;
    readonly serviceName: string;
    readonly template: {
      readonly spec: {
        readonly affinity?: object;
        readonly securityContext: { readonly fsGroup: number };
        readonly containers: readonly [
          {
            readonly env: readonly Variable[];
            readonly lifecycle: { readonly preStop: { readonly exec: { readonly command: readonly string[] } } };
            readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
            readonly livenessProbe: Probe;
            readonly readinessProbe: Probe;
          },
        ];
      };
    };
  };
}

interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
}

export function readManifests(text: string): Manifest[] {
  return parseAllDocuments(text).map((document) => {
    const [error] = document.errors;
    if (error !== undefined) throw error;
    return document.toJS() as Manifest;
  });
}

export function isStatefulSet(manifest: Manifest): manifest is Manifest & StatefulSet {
  return manifest.kind === 'StatefulSet';
}

export interface PodIdentity {
  readonly name: string;
  /** As the headless service publishes it. */
  readonly host: string;
  readonly env: Readonly<Record<string, string>>;
}

export function podsOf({ metadata, spec }: StatefulSet, namespace: string): PodIdentity[] {
  const [{ env }] = spec.template.spec.containers;
  return Array.from({ length: spec.replicas }, (_, ordinal) => {
    const name = `${metadata.name}-${ordinal}`;
    const fields: Record<string, string> = { 'metadata.name': name, 'metadata.namespace': namespace };
    const variables: Record<string, string> = {};
    for (const { name, value = '', valueFrom } of env) {
      // Only what stands above is known, and the rest stays as it is written.
      const expanded = value.replaceAll(/\$\((\w+)\)/g, (whole, other: string) => variables[other] ?? whole);
      variables[name] = valueFrom === undefined ? expanded : (fields[valueFrom.fieldRef.fieldPath] ?? '');
    }
    return { name, host: `${name}.${spec.serviceName}.${namespace}.svc.cluster.local`, env: variables };
  });
}
