/** Disruption budgets, quotas, limits and security contexts. */
import type { ScenarioContext } from '#runtime/testing/scenario/context'
import { deployment, disruptionBudget, pod, resourceQuota, rollingUpdate } from '../manifests.ts'
import { deploy, expectRollout, getFirstPodName, requireAvailable, SOON, updateImage } from '../steps.ts'
import type { VerdictCase } from '../types.ts'

const NEEDS_NODE_RIGHTS = { kind: 'rights', reason: 'A test may not cordon a real node.' } as const

function evictFirstPod(s: ScenarioContext): void {
  const name = getFirstPodName(s)
  const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } }
  s.kubectl.request({ verb: 'create', resource: 'pods', namespace: 'default', name, subresource: 'eviction', body })
}

function drainUnderBudget(s: ScenarioContext, minAvailable: number): void {
  deploy(s, deployment(), disruptionBudget({ minAvailable }))
  requireAvailable(s, 1)
  const { nodeName: node = '' } = s.pod(getFirstPodName(s))
  s.kubectl.drain(node, { ignoreDaemonsets: true, timeout: '40s' })
  expectRollout(s)
}

export const POLICY_CASES: readonly VerdictCase[] = [
  {
    name: 'budget-allows',
    body(s) {
      deploy(s, deployment(), disruptionBudget({ minAvailable: 1 }))
      requireAvailable(s, 1)
      evictFirstPod(s)
      expectRollout(s)
    },
  },
  {
    name: 'budget-blocks',
    body(s) {
      deploy(s, deployment(), disruptionBudget({ maxUnavailable: 0 }))
      evictFirstPod(s)
      expectRollout(s)
    },
  },
  {
    name: 'node-drain',
    knownDifference: { ...NEEDS_NODE_RIGHTS, simulated: 'passed' },
    body(s) {
      drainUnderBudget(s, 1)
    },
  },
  {
    name: 'node-drain-blocked',
    knownDifference: { ...NEEDS_NODE_RIGHTS, simulated: 'failed' },
    body(s) {
      drainUnderBudget(s, 2)
    },
  },
  {
    name: 'quota-caps',
    body(s) {
      deploy(s, resourceQuota({ pods: '3' }), deployment())
      s.kubectl.scale('deployment/web', 5)
      s.eventually('three replicas are available', (c) => c.deployment('web').availableReplicas === 3, SOON)
    },
  },
  {
    name: 'quota-blocks-surge',
    body(s) {
      deploy(s, resourceQuota({ pods: '2' }), deployment(rollingUpdate(1, 0)))
      updateImage(s)
      expectRollout(s)
    },
  },
  {
    name: 'quota-needs-requests',
    body(s) {
      deploy(s, resourceQuota({ 'requests.cpu': '1' }), deployment())
    },
  },
  {
    name: 'limit-range',
    body(s) {
      s.apply({
        apiVersion: 'v1',
        kind: 'LimitRange',
        metadata: { name: 'defaults' },
        spec: { limits: [{ type: 'Container', default: { memory: '256Mi' } }] },
      })
      deploy(s, deployment({ replicas: 1 }))
      s.assert.equal(s.pod(getFirstPodName(s)).object?.status?.qosClass, 'Burstable')
    },
  },
  {
    name: 'run-as-non-root',
    body(s) {
      deploy(s, pod({ securityContext: { runAsNonRoot: true } }))
    },
  },
]
