/** Scenarios that fail for a known reason. Each statement of a body is on a line of its own. */

interface KnownFailure {
  readonly manifests: string
  readonly body: readonly string[]
  /** What the explanation on the first screen must say. */
  readonly rootCause: RegExp
}

const createDeployment = (replicas: number, container = '', pod = ''): string => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: ${replicas}
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec: { ${pod} containers: [{ ${container} name: web, image: 'nginx:1.27' }] }
`

const BUDGET = `---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: web }
spec: { minAvailable: 2, selector: { matchLabels: { app: web } } }
`
const QUOTA = `---
apiVersion: v1
kind: ResourceQuota
metadata: { name: small }
spec: { hard: { pods: '2' } }
`

export const KNOWN_FAILURES = {
  'node-loss': {
    manifests: createDeployment(2),
    body: [
      'waitForReady({ stableFor: 0 })',
      "always('web stays available', (c) => c.deployment('web').available)",
      "faults.powerOff('node-2')",
      "run('2m')",
    ],
    rootCause: /node-2 lost power.*no heartbeat for 50s/,
  },
  'too-large': {
    manifests: createDeployment(2, "resources: { requests: { cpu: '64' } },"),
    body: ["waitForReady({ within: '30s' })"],
    rootCause: /Insufficient cpu/,
  },
  'missing-config': {
    manifests: createDeployment(2, 'envFrom: [{ configMapRef: { name: settings } }],'),
    body: ["run('30s')", "eventually('web is up', (c) => c.deployment('web').available, { within: '5s' })"],
    rootCause: /configmap "settings" not found/i,
  },
  'blocked-drain': {
    manifests: createDeployment(2) + BUDGET,
    body: ['waitForReady({ stableFor: 0 })', "kubectl.drain('node-1', { within: '20s' })"],
    rootCause: /disruption budget|PodDisruptionBudget/,
  },
  quota: {
    manifests: createDeployment(2) + QUOTA,
    body: [
      'waitForReady({ stableFor: 0 })',
      "kubectl.scale('deployment/web', 4)",
      "eventually('web has scaled', (c) => c.deployment('web').rolledOut, { within: '30s' })",
    ],
    rootCause: /exceeded quota: small/,
  },
} satisfies Record<string, KnownFailure>

/** The call of `apply` is on line 5, and the body follows it. */
export const createScenarioSource = (name: string, { manifests, body }: KnownFailure): string =>
  [
    "import assert from 'node:assert'",
    "import { scenario } from 'kube-orrery'",
    `const manifests: string = ${JSON.stringify(manifests)}`,
    `export default scenario('${name}', { nodes: 2 }, ({ cluster, apply, run, waitForReady, kubectl, faults, always, eventually }) => {`,
    ...['apply(manifests)', ...body].map((statement) => `  ${statement}`),
    '})',
  ].join('\n')
