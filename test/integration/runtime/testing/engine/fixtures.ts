import { roundToMicroseconds } from '#runtime/actor-system/state/network'
import { createCluster } from '#runtime/cluster/create'
import {
  executeScenario,
  type RunScenarioOptions,
  type ScenarioBody,
  scenario,
} from '#runtime/testing/scenario/scenario'

export const configMap = (name: string, data: Record<string, string> = {}) =>
  ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data }) as const

export const webDeployment = (container = '') => `{apiVersion: apps/v1, kind: Deployment, metadata: {name: web},
  spec: {replicas: 1, selector: {matchLabels: {app: web}},
    template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: nginx, ${container}}]}}}}`

/** One node that runs the Deployment `web`. */
export const deployed = createCluster({ nodes: 1 })
deployed.apply(webDeployment())
deployed.runUntil((c) => c.deployment('web').available)
export const START_MS = deployed.now

/** Tests of the engine steer a condition with a variable or a constant, which is meant. */
const DEFAULTS = { warnings: { 'constant-condition': 'warn' } } as const

export const runBody = (body: ScenarioBody, options: RunScenarioOptions = {}) =>
  executeScenario(scenario('test', {}, body, DEFAULTS), { cluster: deployed.fork(), ...options })

/** Simulated seconds since the start of the body. */
export const getSeconds = ({ now }: { readonly now: number }): number => roundToMicroseconds(now - START_MS) / 1_000
