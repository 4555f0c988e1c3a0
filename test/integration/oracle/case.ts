/** A test of a cluster as JSON data, and the scenario file that a user would write for it. */
import type { Fault } from '#runtime/faults/kinds'
import type { FaultProfile } from '#runtime/faults/random'

export type Query =
  | { readonly type: 'exists'; readonly name: string }
  | { readonly type: 'data'; readonly name: string; readonly value: string }
  | { readonly type: 'nodeReady'; readonly name: string }
  | { readonly type: 'replicas'; readonly name: string; readonly atLeast: number }
  | { readonly type: 'pods'; readonly namespace: string; readonly atLeast: number }
  | { readonly type: 'power'; readonly host: string }
  | { readonly type: 'time'; readonly fromMs: number; readonly toMs: number }
  /** Whether the Deployment controller's actor for `web` is in a state. */
  | { readonly type: 'actor'; readonly state: string }
  /** Whether `web` is available, found out by a call that takes time. */
  | { readonly type: 'call'; readonly call: keyof typeof CALLS }
  /** Whether no request of the traffic has failed recently. */
  | { readonly type: 'recent'; readonly periodMs: number }

/** Each answers at once, except `blockingWait`, which a condition must not call. */
const CALLS = {
  rolloutStatus: "c.kubectl('rollout status deployment/web --watch=false').includes('successfully')",
  wait: "c.kubectl.attempt('wait --for=condition=Available deployment/web --timeout=0').exitCode === 0",
  blockingWait: "c.kubectl('wait --for=condition=Available deployment/web').includes('condition met')",
  get: "c.kubectl('get deployment web -o jsonpath={.status.availableReplicas}') === '1'",
  request: "c.request('http://web').status === 200",
  requestFromWeb: "c.request('http://web', { from: 'deployment/web' }).status === 200",
  misspelledRequest: "c.request('http://wbe').status === 200",
}

export const TRAFFIC = { url: 'http://web', options: { perSecond: 2 } }

export interface Condition {
  readonly query: Query
  readonly isNegated: boolean
  /** Whether the condition returns undefined while the object of its query does not exist. */
  readonly isOptional: boolean
  /** Makes the condition a block that asserts its value, with or without `passes`. */
  readonly block?: 'passes' | 'bare'
}

export type PropertyStep =
  | { readonly type: 'always' | 'sometimes'; readonly condition: Condition; readonly throwsIfFalse: boolean }
  | {
      readonly type: 'eventually'
      readonly condition: Condition
      readonly throwsIfFalse: boolean
      readonly within?: number | undefined
      readonly stableFor?: number | undefined
    }

/** `isCaught` wraps the step in `try` and an empty `catch`. */
export type Step =
  | PropertyStep
  /** Ends the latest `always`, if there is one. */
  | { readonly type: 'endAlways' }
  | { readonly type: 'assert'; readonly condition: Condition }
  | { readonly type: 'runUntil'; readonly condition: Condition; readonly within: number }
  | { readonly type: 'run'; readonly ms: number; readonly isCaught: boolean }
  | { readonly type: 'apply'; readonly manifest: Manifest; readonly isCaught: boolean }
  | { readonly type: 'scale'; readonly replicas: number; readonly isCaught: boolean }
  | { readonly type: 'delete'; readonly object: string; readonly isCaught: boolean }
  | { readonly type: 'powerOff' | 'powerOn'; readonly host: string }
  | { readonly type: 'inject'; readonly fault: Fault }
  | { readonly type: 'startTraffic' | 'stopTraffic' }
  /** Makes a view of `web`, lets time pass, and then asserts something of its `availableReplicas` that is always true. */
  | { readonly type: 'readOldView'; readonly ms: number }

type Manifest = ReturnType<typeof createConfigMap | typeof createDeployment | typeof createService>

/** Times are in milliseconds. */
export interface OracleCase {
  readonly seed: number
  readonly nodes: number
  readonly script: readonly Step[]
  /** The test's own default for the stability window. */
  readonly stableFor?: number | undefined
  /** The number of runs of a search. */
  readonly seeds: number
  /** The random faults of a search. */
  readonly profile?: (FaultProfile & { readonly every: number; readonly until: number }) | undefined
  /** The generated faults of `runScenario`. Unlike those of a profile, they may overlap. */
  readonly schedule: readonly Fault[]
}

export const createConfigMap = (name: string, value: string) =>
  ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { value } }) as const

export const createService = () =>
  ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'web' },
    spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
  }) as const

/** Both count from each start of the container. */
interface ProbeDelays {
  readonly readyAfterSeconds?: number
  readonly killedAfterSeconds?: number
}

export function createDeployment(replicas: number, { readyAfterSeconds, killedAfterSeconds }: ProbeDelays = {}) {
  const labels = { app: 'web' }
  const createProbe = (action: object, initialDelaySeconds: number | undefined) =>
    initialDelaySeconds && { ...action, initialDelaySeconds, periodSeconds: 1, failureThreshold: 1 }
  const readinessProbe = createProbe({ httpGet: { port: 80 } }, readyAfterSeconds)
  const livenessProbe = createProbe({ exec: { command: ['false'] } }, killedAfterSeconds)
  const container = { name: 'web', image: 'nginx', readinessProbe, livenessProbe }
  const template = { metadata: { labels }, spec: { containers: [container] } }
  const spec = { replicas, selector: { matchLabels: labels }, template }
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec } as const
}

export const getPropertyName = ({ type }: Step, index: number): string => `${type} ${index}`

/** Returns the source of a JavaScript module that exports the case as a scenario. */
export function formatScenarioModule(name: string, { seed, nodes, script }: OracleCase): string {
  const lines = script.map((step, index) => {
    const statement = formatStep(step, getPropertyName(step, index))
    return 'isCaught' in step && step.isCaught ? `try { ${statement} } catch {}` : statement
  })
  return `import { ok } from 'node:assert'
import { passes } from 'kube-orrery'

const orThrow = (value) => { ok(value !== false); return value }

export default {
  name: '${name}',
  options: { seed: ${seed}, nodes: ${nodes} },
  body: ({ assert, cluster, kubectl, faults, run, runUntil, always, eventually, sometimes }) => {
    let handle, requests;
    ${lines.join(';\n    ')}
  },
}
`
}

function formatStep(step: Step, name: string): string {
  switch (step.type) {
    case 'always':
      return `handle = always('${name}', ${formatPredicate(step)})`
    case 'endAlways':
      return 'handle?.stop()'
    case 'sometimes':
      return `sometimes('${name}', ${formatPredicate(step)})`
    case 'eventually': {
      const options = JSON.stringify({ within: step.within, stableFor: step.stableFor })
      return `eventually('${name}', ${formatPredicate(step)}, ${options})`
    }
    case 'assert':
      return `{ const c = cluster; assert(${formatCondition(step.condition)}) }`
    case 'runUntil':
      return `runUntil(${formatPredicate(step)}, { within: ${step.within} })`
    case 'run':
      return `run(${step.ms})`
    case 'apply':
      return `cluster.apply(${JSON.stringify(step.manifest)})`
    case 'scale':
      return `kubectl.scale('deployment/web', ${step.replicas})`
    case 'delete':
      return `kubectl.delete('${step.object}', { wait: false })`
    case 'powerOff':
    case 'powerOn':
      return `faults.${step.type}('${step.host}')`
    case 'inject':
      return `faults.inject(${JSON.stringify(step.fault)})`
    case 'startTraffic':
      return `requests = cluster.traffic('${TRAFFIC.url}', ${JSON.stringify(TRAFFIC.options)})`
    case 'stopTraffic':
      return 'requests.stop()'
    case 'readOldView':
      return `{ const view = cluster.deployment('web'); run(${step.ms}); assert(view.availableReplicas >= 0) }`
  }
}

function formatPredicate(step: { readonly condition: Condition; readonly throwsIfFalse?: boolean }): string {
  const { condition, throwsIfFalse } = step
  const expression = formatCondition(condition)
  if (condition.block === undefined) return `(c) => ${throwsIfFalse ? 'orThrow' : ''}(${expression})`
  const block = `(c) => { ok(${expression}) }`
  return condition.block === 'passes' ? `passes(${block})` : block
}

function formatCondition({ query, isNegated, isOptional }: Condition): string {
  const { test, target } = formatQuery(query)
  const expression = isNegated ? `!(${test})` : test
  return isOptional && target !== undefined ? `${target} && (${expression})` : expression
}

function formatQuery(query: Query): { readonly test: string; readonly target?: string } {
  switch (query.type) {
    case 'exists':
      return { test: `c.exists('configmap', '${query.name}')` }
    case 'data': {
      const target = `c.get('configmap', '${query.name}')`
      return { test: `${target}?.data.value === '${query.value}'`, target }
    }
    case 'nodeReady':
      return { test: `c.node('${query.name}').ready`, target: `c.node('${query.name}').object` }
    case 'replicas': {
      const view = `c.deployment('${query.name}')`
      return { test: `${view}.availableReplicas >= ${query.atLeast}`, target: `${view}.object` }
    }
    case 'pods':
      return { test: `c.get('pods', { namespace: '${query.namespace}' }).length >= ${query.atLeast}` }
    case 'power':
      return { test: `c.system.isUp('${query.host}')` }
    case 'time':
      return { test: `c.now >= ${query.fromMs} && c.now < ${query.toMs}` }
    case 'actor':
      return { test: `c.deployment('web').actor.getSnapshot().matches('${query.state}')` }
    case 'call':
      return { test: CALLS[query.call] }
    case 'recent':
      return { test: `requests.last(${query.periodMs}).failed === 0` }
  }
}
