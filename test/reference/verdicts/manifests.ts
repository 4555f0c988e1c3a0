/** Small manifests. They need only the images of nginx and BusyBox, and fit on any number of nodes. */
import type * as apps from 'kubernetes-types/apps/v1.js'
import type * as batch from 'kubernetes-types/batch/v1.js'
import type * as core from 'kubernetes-types/core/v1.js'
import type * as policy from 'kubernetes-types/policy/v1.js'

export type ContainerFields = Partial<core.Container>
type PodFields = Partial<core.PodSpec>

export const OLD_IMAGE = 'nginx:1.26'
export const NEW_IMAGE = 'nginx:1.27'
export const SHELL_IMAGE = 'busybox:1.36'
export const MISSING_IMAGE = 'registry.invalid/web:2'

/** Returns a script that waits for SIGTERM, and then runs `handler`. */
export const onSigterm = (handler: string): string => `trap '${handler}' TERM; sleep 1000000 & wait`
export const IDLE = onSigterm('exit 0')

export const shell = (script: string, fields: ContainerFields = {}): core.Container => ({
  name: 'main',
  image: SHELL_IMAGE,
  command: ['sh', '-c', script],
  ...fields,
})

export const sidecar = (name: string, script: string, fields: ContainerFields = {}): core.Container =>
  shell(script, { name, restartPolicy: 'Always', ...fields })

export const execAction = (script: string) => ({ exec: { command: ['sh', '-c', script] } })

export const httpProbe = (path = '/', port = 80): core.Probe => ({
  httpGet: { path, port },
  periodSeconds: 5,
  timeoutSeconds: 3,
})

/** Returns a probe that succeeds while `/tmp/ok` exists. */
export const fileProbe = (fields: core.Probe = {}): core.Probe => ({
  exec: { command: ['cat', '/tmp/ok'] },
  periodSeconds: 5,
  timeoutSeconds: 4,
  ...fields,
})

/** A volume at `/shared`, which outlasts the containers that mount it. */
export const SHARED_MOUNT = { volumeMounts: [{ name: 'shared', mountPath: '/shared' }] }
export const SHARED_VOLUME = { volumes: [{ name: 'shared', emptyDir: {} }] }

export const rollingUpdate = (maxSurge: number, maxUnavailable: number) => ({
  strategy: { rollingUpdate: { maxSurge, maxUnavailable } },
})

const podSpec = (container: ContainerFields = {}, fields: PodFields = {}): core.PodSpec => ({
  containers: [{ name: 'main', image: OLD_IMAGE, ...container }],
  ...fields,
})

const workloadSpec = (app: string, spec = podSpec()) => ({
  selector: { matchLabels: { app } },
  template: { metadata: { labels: { app } }, spec },
})

/** Returns the Pod `app`. */
export const pod = (container?: ContainerFields, fields?: PodFields): core.Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'app' },
  spec: podSpec(container, fields),
})

/** Returns the Deployment `web`, by default with two replicas of nginx. */
export const deployment = (
  spec: Partial<apps.DeploymentSpec> = {},
  container?: ContainerFields,
  fields?: PodFields,
): apps.Deployment => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: { replicas: 2, ...workloadSpec('web', podSpec(container, fields)), ...spec },
})

/** Returns the StatefulSet `db`, with two replicas. */
export const statefulSet = (spec: Partial<apps.StatefulSetSpec> = {}): apps.StatefulSet => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db' },
  spec: { replicas: 2, serviceName: 'db', ...workloadSpec('db'), ...spec },
})

/** Returns the DaemonSet `agent`. */
export const daemonSet = (): apps.DaemonSet => ({
  apiVersion: 'apps/v1',
  kind: 'DaemonSet',
  metadata: { name: 'agent' },
  spec: workloadSpec('agent'),
})

const jobSpec = (script: string, fields?: PodFields): batch.JobSpec => ({
  template: { spec: podSpec(shell(script), { restartPolicy: 'Never', ...fields }) },
})

/** Returns the Job `task`. */
export const job = (script: string, spec: Partial<batch.JobSpec> = {}, fields?: PodFields): batch.Job => ({
  apiVersion: 'batch/v1',
  kind: 'Job',
  metadata: { name: 'task' },
  spec: { ...jobSpec(script, fields), ...spec },
})

/** Returns the CronJob `tick`, which is due every minute. */
export const cronJob = (script: string, concurrencyPolicy: 'Allow' | 'Forbid'): batch.CronJob => ({
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  metadata: { name: 'tick' },
  spec: { schedule: '* * * * *', concurrencyPolicy, jobTemplate: { spec: jobSpec(script) } },
})

/** Returns the Service `web`. */
export const service = ({ app = 'web', targetPort = 80 } = {}): core.Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'web' },
  spec: { selector: { app }, ports: [{ port: 80, targetPort }] },
})

/** Returns the ConfigMap `settings`. */
export const configMap = (data: Record<string, string>): core.ConfigMap => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'settings' },
  data,
})

export const resourceQuota = (hard: Record<string, string>): core.ResourceQuota => ({
  apiVersion: 'v1',
  kind: 'ResourceQuota',
  metadata: { name: 'quota' },
  spec: { hard },
})

/** Returns a budget for the Deployment `web`. */
export const disruptionBudget = (spec: policy.PodDisruptionBudgetSpec): policy.PodDisruptionBudget => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name: 'web' },
  spec: { selector: { matchLabels: { app: 'web' } }, ...spec },
})
