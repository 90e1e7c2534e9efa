# Run this after each change of holdfast.yaml.
# Generated from deploy/helm/holdfast. See docs/reference/kubernetes.md.

apiVersion: v1
kind: ServiceAccount
metadata:
  name: holdfast-rollout
  labels:
    app.kubernetes.io/name: holdfast-rollout
    app.kubernetes.io/instance: "holdfast"
    app.kubernetes.io/part-of: holdfast
  annotations:
    helm.sh/hook: pre-install,post-install,pre-upgrade,post-upgrade,pre-rollback,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    argocd.argoproj.io/hook: PreSync,Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded
    helm.sh/hook-weight: "-1"
    argocd.argoproj.io/sync-wave: "-1"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: holdfast-rollout
  labels:
    app.kubernetes.io/name: holdfast-rollout
    app.kubernetes.io/instance: "holdfast"
    app.kubernetes.io/part-of: holdfast
  annotations:
    helm.sh/hook: pre-install,post-install,pre-upgrade,post-upgrade,pre-rollback,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    argocd.argoproj.io/hook: PreSync,Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded
    helm.sh/hook-weight: "-1"
    argocd.argoproj.io/sync-wave: "-1"
data:
  rollout.mjs: |
    // Changes the pods of a cluster without losing its quorum. It keeps no state, so it can be interrupted and run again.
    //   node rollout.mjs prepare NAME REPLICAS    before the StatefulSet changes: creates those of the Secrets in the variable
    //                                             GENERATED_SECRETS that are missing, and removes the members beyond REPLICAS
    //   node rollout.mjs rollout NAME REPLICAS    afterwards: replaces the outdated pods
    import { execFile } from 'node:child_process';
    import { randomBytes } from 'node:crypto';
    import { once } from 'node:events';
    import { readFileSync } from 'node:fs';
    import { request } from 'node:https';
    import { json } from 'node:stream/consumers';
    import { setTimeout as sleep } from 'node:timers/promises';
    import { promisify } from 'node:util';

    const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
    const REPLICAS_MAX = 7;
    /** A starved cluster may miss a few requests. Only after this long a silence do its unready pods count as down. */
    const SILENCE_MS = 30_000;
    const { NAMESPACE, KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env;
    const generatedSecrets = JSON.parse(process.env.GENERATED_SECRETS ?? '[]');
    const isForced = process.env.FORCE === 'true';
    const [step, name, count] = process.argv.slice(2);
    const replicas = Number(count);
    const names = Array.from({ length: REPLICAS_MAX }, (_, ordinal) => `${name}-${ordinal}`);
    const [wanted, surplus] = [names.slice(0, replicas), names.slice(replicas)];
    /** The commit index that the other nodes must have applied before the next eviction. */
    let mark;
    /** Since when every step has asked for the status in vain. */
    let silentSinceMs;
    /** The pods that were deleted only to have them scheduled again. */
    const rescheduled = new Set();

    function fail(problem) {
      console.error(`error: ${problem}`);
      process.exit(1);
    }

    /** Resolves to undefined if the object does not exist. */
    async function kubernetes(method, resource, body) {
      const path = `/${resource.startsWith('statefulsets') ? 'apis/apps' : 'api'}/v1/namespaces/${NAMESPACE}/${resource}`;
      const payload = JSON.stringify(body) ?? '';
      const headers = {
        authorization: `Bearer ${readFileSync(`${ACCOUNT}/token`)}`,
        'content-type': 'application/json',
        'content-length': payload.length,
      };
      const options = { host, port, method, path, headers, ca: readFileSync(`${ACCOUNT}/ca.crt`) };
      const call = request({ ...options, signal: AbortSignal.timeout(10_000) }).end(payload);
      const [response] = await once(call, 'response');
      const result = await json(response);
      if (response.statusCode === 404) return undefined;
      if (response.statusCode === 401) fail('the service account is gone, as after a timeout of Helm; repeat the command');
      if (response.statusCode >= 300) throw new Error(`${method} ${resource}: ${result.message}`, { cause: result.reason });
      return result;
    }

    async function holdfast(...words) {
      const { stdout } = await promisify(execFile)('holdfast', [...words, '--json']).catch((error) => {
        throw new Error(`holdfast ${words.join(' ')}: ${error.stderr?.trim() || error.message}`);
      });
      return JSON.parse(stdout);
    }

    async function readPod(name) {
      const { metadata, status } = (await kubernetes('GET', `pods/${name}`)) ?? {};
      if (metadata === undefined) return { name, isReady: false, isMissing: true };
      // A pod that outlasts its grace period is on a dead host, and says nothing about any revision.
      const { deletionTimestamp } = metadata;
      if (deletionTimestamp) return { name, isReady: false, isStranded: Date.parse(deletionTimestamp) < Date.now() };
      const isReady = status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') ?? false;
      const isCrashing = status.containerStatuses?.some(({ started, restartCount }) => !started && restartCount > 0);
      const revision = metadata.labels['controller-revision-hash'];
      const isStarted = status.containerStatuses?.every(({ started }) => started);
      const pending = whyPending(status);
      // After a change to `podAntiAffinity: preferred`, the rule of the outdated pods still keeps it off their hosts.
      const isKeptOff = pending?.includes('existing pods anti-affinity');
      return { name, isReady, isStarted, isCrashing, pending, isKeptOff, uid: metadata.uid, revision };
    }

    /** What the scheduler or the kubelet says about a pod that has not started. Undefined for any other pod. */
    function whyPending({ phase, conditions = [], containerStatuses = [] }) {
      if (phase !== 'Pending') return undefined;
      const unscheduled = conditions.find(({ type, status }) => type === 'PodScheduled' && status === 'False');
      const cause = unscheduled ?? containerStatuses.find(({ state }) => state?.waiting)?.state.waiting;
      return cause?.message ?? cause?.reason ?? 'no reason is known yet';
    }

    /** A ready pod may forward its requests while it catches up. */
    function requireVoters({ leader, nodes }, pods, index = 0) {
      if (leader === null) throw new Error('the cluster has no leader');
      for (const pod of pods) {
        const [node, twin] = nodes.filter(({ name }) => name === pod);
        const isVoter = ['leader', 'follower'].includes(node?.role) && node.state === 'up' && twin === undefined;
        if (!isVoter) throw new Error(`${pod} is not a running voter`);
        if (node.appliedIndex < index) throw new Error(`${pod} is catching up`);
      }
    }

    /** Only checks, because the pod must keep its clients until the Services have dropped it. Its preStop hook drains it. */
    async function requireSafeStop(pod) {
      await holdfast('drain', pod, '--dry-run').catch((error) => {
        throw new Error(`${error.message}; the value rollout.force overrides this check`);
      });
    }

    function requireReady(pods) {
      const unready = pods.filter(({ isReady }) => !isReady);
      const texts = unready.map((pod) => {
        if (pod.isMissing) return `${pod.name} (missing: see kubectl describe statefulset ${name})`;
        return pod.pending === undefined ? pod.name : `${pod.name} (Pending: ${pod.pending})`;
      });
      if (texts.length > 0) throw new Error(`not ready: ${texts.join(', ')}`);
    }

    /** Takes one step toward removing the surplus members, and only while all that stay are running. */
    async function shrink(status) {
      requireVoters(status, wanted);
      const member = (await holdfast('members')).items.findLast(({ name }) => surplus.includes(name));
      if (member === undefined) return undefined;
      if ((await readPod(member.name)).isReady) {
        await holdfast('drain', member.name, ...(isForced ? ['--force'] : []));
        return `draining ${member.name}`;
      }
      await holdfast('remove', `${member.nodeId}`);
      return `removed the member ${member.name}`;
    }

    /** Only creates, so an existing Secret is safe even from a tool that renders the chart without seeing the cluster. */
    async function generateSecret({ key, metadata }) {
      try {
        await kubernetes('POST', 'secrets', { metadata, stringData: { [key]: randomBytes(32).toString('hex') } });
        console.log(`generated the Secret ${metadata.name}`);
      } catch (error) {
        if (error.cause !== 'AlreadyExists') throw error;
      }
    }

    // Each step resolves to what it did, or to undefined when nothing is left to do. It throws what it has to wait for.

    async function prepare() {
      const set = await kubernetes('GET', `statefulsets/${name}`);
      // The chart of 0.11.0 opened Redis without asking. The variable is set until the values say whether plaintext stays.
      if (process.env.PLAINTEXT_REFUSAL && set !== undefined) {
        const variables = set.spec.template.spec.containers.flatMap(({ env = [] }) => env.map(({ name }) => name));
        const isUnasked = variables.includes('HOLDFAST_REDIS') && !variables.includes('HOLDFAST_REDIS_PLAINTEXT');
        if (isUnasked) fail(process.env.PLAINTEXT_REFUSAL);
      }
      for (const secret of generatedSecrets) {
        // A new key could not open the volumes, and would hide that the old one is lost.
        if (set === undefined || secret.key !== 'keys') await generateSecret(secret);
        else console.log(`${secret.metadata.name} is not generated for an existing cluster; if it is lost, use your copy`);
      }
      // Any other change must be possible without a quorum, because it may be the repair.
      return set?.spec.replicas > replicas ? shrink(await holdfast('status')) : undefined;
    }

    async function rollout() {
      const sinceMs = silentSinceMs ?? Date.now();
      silentSinceMs = undefined;
      const set = await kubernetes('GET', `statefulsets/${name}`);
      if (set === undefined) throw new Error(`the StatefulSet ${name} does not exist`);
      if (set.spec.replicas !== replicas) {
        fail(`the StatefulSet has ${set.spec.replicas} replicas, but this Job is for ${replicas}; make them equal`);
      }
      if (set.status.observedGeneration !== set.metadata.generation) throw new Error('the StatefulSet has just changed');
      const pods = await Promise.all(wanted.map(readPod));
      const outdated = pods.filter(({ uid, revision }) => uid !== undefined && revision !== set.status.updateRevision);

      // An outdated pod that is down may return by itself, but not with a revision that cannot start.
      const crashing = pods.find((pod) => pod.isCrashing && !outdated.includes(pod));
      if (crashing !== undefined) throw new Error(`not ready: ${crashing.name}, which fails to start; see its log`);
      // Nor with one that cannot be admitted, scheduled or pulled. Only a pod that is Pending itself has nothing to lose then.
      const isUnproven = pods.some((pod) => !outdated.includes(pod) && !pod.isStarted && !pod.isKeptOff && !pod.isStranded);

      // The scheduler can take five minutes to notice that the outdated pods have left.
      const keptOff = pods.find((pod) => pod.isKeptOff && !rescheduled.has(pod.name));
      if (keptOff !== undefined && pods.every(({ revision }) => revision === set.status.updateRevision)) {
        await kubernetes('DELETE', `pods/${keptOff.name}`, { preconditions: { uid: keptOff.uid } });
        rescheduled.add(keptOff.name);
        return `deleted ${keptOff.name}, to have it scheduled again`;
      }

      // A pod whose node is down adds nothing to the quorum, and the new revision may be what it needs.
      const unready = outdated.filter(({ isReady, pending }) => !isReady && (!isUnproven || pending !== undefined));
      if (unready.length > 0) {
        const { nodes } = await holdfast('status').catch((error) => {
          silentSinceMs = sinceMs;
          if (Date.now() - sinceMs < SILENCE_MS) throw error;
          return { nodes: [] };
        });
        const allDown = unready.filter((pod) => !nodes.some(({ name, state }) => name === pod.name && state === 'up'));
        // A Pending pod goes first, or it would take the host that another one frees.
        const down = allDown.find(({ pending }) => pending !== undefined) ?? allDown[0];
        if (down !== undefined) {
          await kubernetes('DELETE', `pods/${down.name}`, { preconditions: { uid: down.uid } });
          return `deleted ${down.name}, which was down`;
        }
      }

      const stable = pods.filter((pod) => pod !== unready[0]);
      requireReady(stable);
      if (outdated.length > 0 && (set.status.availableReplicas ?? 0) < stable.length) {
        throw new Error(`every pod must have been ready for ${set.spec.minReadySeconds} s`);
      }
      const status = await holdfast('status');
      if (status.nodes.some(({ name }) => surplus.includes(name))) return (await shrink(status)) ?? 'scaled down';
      if (outdated.length === 0) return finish(status);

      // The leader goes last, so that leadership moves only once.
      const next = unready[0] ?? outdated.findLast(({ name }) => name !== status.leader) ?? outdated[0];
      const others = wanted.filter((name) => name !== next.name);
      mark ??= status.commitIndex;
      requireVoters(status, others, mark);
      if (!isForced) await requireSafeStop(next.name);
      // Unlike a deletion, an eviction asks the disruption budget, which also counts a host that is being drained.
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: next.name } };
      const deleteOptions = { preconditions: { uid: next.uid } };
      await kubernetes('POST', `pods/${next.name}/eviction`, { ...eviction, deleteOptions });
      mark = undefined;
      return `evicted ${next.name}`;
    }

    /** A removed member can never start again from its volume, which would block the next scaling up. */
    async function finish(status) {
      requireVoters(status, wanted);
      for (const pod of surplus) {
        if (await kubernetes('DELETE', `persistentvolumeclaims/data-${pod}`)) console.log(`deleted the claim data-${pod}`);
      }
      return undefined;
    }

    process.on('SIGTERM', () => fail('stopped before the end'));
    for (let last; ; await sleep(1_000)) {
      const progress = await { prepare, rollout }[step]().catch((error) => `waiting: ${error.message}`);
      if (progress === undefined) break;
      if (progress !== last) console.log(progress);
      last = progress;
    }
    console.log('done');
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: holdfast-rollout
  labels:
    app.kubernetes.io/name: holdfast-rollout
    app.kubernetes.io/instance: "holdfast"
    app.kubernetes.io/part-of: holdfast
  annotations:
    helm.sh/hook: pre-install,post-install,pre-upgrade,post-upgrade,pre-rollback,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    argocd.argoproj.io/hook: PreSync,Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded
    helm.sh/hook-weight: "-1"
    argocd.argoproj.io/sync-wave: "-1"
rules:
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [holdfast]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [holdfast-0, holdfast-1, holdfast-2, holdfast-3, holdfast-4, holdfast-5, holdfast-6]
    verbs: [get, delete]
  - apiGroups: [""]
    resources: [pods/eviction]
    resourceNames: [holdfast-0, holdfast-1, holdfast-2, holdfast-3, holdfast-4, holdfast-5, holdfast-6]
    verbs: [create]
  # Only the claims that scaling down leaves behind.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    resourceNames: [data-holdfast-3, data-holdfast-4, data-holdfast-5, data-holdfast-6]
    verbs: [delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: holdfast-rollout
  labels:
    app.kubernetes.io/name: holdfast-rollout
    app.kubernetes.io/instance: "holdfast"
    app.kubernetes.io/part-of: holdfast
  annotations:
    helm.sh/hook: pre-install,post-install,pre-upgrade,post-upgrade,pre-rollback,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    argocd.argoproj.io/hook: PreSync,Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded
    helm.sh/hook-weight: "-1"
    argocd.argoproj.io/sync-wave: "-1"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: holdfast-rollout
subjects:
  - kind: ServiceAccount
    name: holdfast-rollout
---
# Replaces outdated pods without losing the quorum, and ends when every pod is an up-to-date voter.
apiVersion: batch/v1
kind: Job
metadata:
  name: holdfast-rollout
  labels:
    app.kubernetes.io/name: holdfast-rollout
    app.kubernetes.io/instance: "holdfast"
    app.kubernetes.io/part-of: holdfast
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    argocd.argoproj.io/hook: Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation,HookSucceeded
spec:
  backoffLimit: 2
  activeDeadlineSeconds: 3600
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        app.kubernetes.io/name: holdfast-rollout
        app.kubernetes.io/instance: "holdfast"
        app.kubernetes.io/part-of: holdfast
    spec:
      restartPolicy: Never
      # As process 1, Node.js would lose a signal that arrives while it starts.
      shareProcessNamespace: true
      serviceAccountName: holdfast-rollout
      # Service link variables would look like options.
      enableServiceLinks: false
      securityContext:
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 1000
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: rollout
          image: holdfast:0.12.0
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          command: [node, /etc/holdfast-rollout/rollout.mjs, rollout, holdfast, "3"]
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: HOLDFAST_NODE
              value: >-
                holdfast-0.holdfast-nodes.$(NAMESPACE).svc.cluster.local:7400,
                holdfast-1.holdfast-nodes.$(NAMESPACE).svc.cluster.local:7400,
                holdfast-2.holdfast-nodes.$(NAMESPACE).svc.cluster.local:7400
            - name: HOLDFAST_TOKEN_FILE
              value: /etc/holdfast/token
          resources:
            limits:
              memory: 256Mi
            requests:
              cpu: 100m
              memory: 256Mi
          volumeMounts:
            - name: script
              mountPath: /etc/holdfast-rollout
              readOnly: true
            - name: token
              mountPath: /etc/holdfast
              readOnly: true
      volumes:
        - name: script
          configMap:
            name: holdfast-rollout
        - name: token
          secret:
            secretName: holdfast
            defaultMode: 256 # 0400; fsGroup adds group read
