/** Rollouts, and what a script sees right after a command. */
import { podLifecycleMachine } from 'kube-orrery/machines'
import { deployment, httpProbe, MISSING_IMAGE, NEW_IMAGE, rollingUpdate } from '../manifests.ts'
import { deploy, expectRollout, getFirstPodName, requireAvailable, SOON, updateImage } from '../steps.ts'
import type { VerdictCase } from '../types.ts'

export const DEPLOYMENT_CASES: readonly VerdictCase[] = [
  {
    name: 'rolling-update',
    body(s) {
      deploy(s, deployment({ replicas: 3 }))
      requireAvailable(s, 2)
      updateImage(s)
      s.run('1m')
      expectRollout(s)
    },
  },
  {
    name: 'recreate',
    body(s) {
      deploy(s, deployment({ replicas: 3, strategy: { type: 'Recreate' } }))
      requireAvailable(s, 2)
      updateImage(s)
      expectRollout(s)
    },
  },
  {
    name: 'surge-keeps-all',
    body(s) {
      deploy(s, deployment(rollingUpdate(1, 0), { readinessProbe: httpProbe() }))
      requireAvailable(s, 2)
      updateImage(s)
      expectRollout(s)
    },
  },
  {
    name: 'no-surge-keeps-all',
    body(s) {
      deploy(s, deployment(rollingUpdate(0, 1)))
      requireAvailable(s, 2)
      updateImage(s)
      expectRollout(s)
    },
  },
  {
    name: 'surge-counts-terminating',
    body(s) {
      deploy(s, deployment(rollingUpdate(1, 0)))
      s.always('at most three pods exist', (c) => c.deployment('web').pods.length <= 3)
      updateImage(s)
      expectRollout(s)
    },
  },
  {
    name: 'bad-image',
    body(s) {
      deploy(s, deployment())
      updateImage(s, MISSING_IMAGE)
      expectRollout(s)
    },
  },
  {
    name: 'misspelled-tag',
    knownDifference: {
      kind: 'design',
      simulated: 'passed',
      reason: 'The simulator asks no registry which tags exist.',
    },
    body(s) {
      deploy(s, deployment({ replicas: 1 }, { image: 'nginx:1.266' }))
    },
  },
  {
    name: 'progress-deadline',
    body(s) {
      deploy(s, deployment({ progressDeadlineSeconds: 30 }))
      updateImage(s, MISSING_IMAGE)
      s.eventually(
        'the deadline is exceeded',
        (c) =>
          c.deployment('web').object?.status?.conditions?.some(({ reason }) => reason === 'ProgressDeadlineExceeded'),
        SOON,
      )
    },
  },
  {
    name: 'pod-replaced',
    body(s) {
      s.conformsTo('pods', podLifecycleMachine)
      deploy(s, deployment())
      requireAvailable(s, 1)
      s.kubectl.delete(`pod/${getFirstPodName(s)}`)
      expectRollout(s)
    },
  },
  {
    name: 'paused',
    body(s) {
      deploy(s, deployment())
      s.kubectl('rollout pause deployment/web')
      updateImage(s)
      expectRollout(s)
    },
  },
  {
    name: 'unschedulable',
    body(s) {
      deploy(s, deployment({}, {}, { nodeSelector: { 'example.com/missing': 'true' } }))
    },
  },
  {
    name: 'anti-affinity-rollout',
    body(s) {
      // All nodes are in one domain, so the new pod fits nowhere, however many nodes there are.
      const term = { topologyKey: 'kubernetes.io/os', labelSelector: { matchLabels: { app: 'web' } } }
      const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } }
      deploy(s, deployment({ replicas: 1 }, {}, { affinity }))
      updateImage(s)
      expectRollout(s)
    },
  },
  {
    name: 'ready-in-5s',
    knownDifference: {
      kind: 'race',
      simulated: 'failed',
      reason: 'A real node may have the image already. A simulated one pulls it.',
    },
    body(s) {
      s.apply(deployment())
      s.run('5s')
      s.assert.equal(s.deployment('web').readyReplicas, 2)
    },
  },
  {
    name: 'pods-right-after-scale',
    knownDifference: {
      kind: 'race',
      simulated: 'failed',
      reason: 'The controllers may create the pod before kubectl has exited.',
    },
    body(s) {
      deploy(s, deployment({ replicas: 1 }))
      s.kubectl.scale('deployment/web', 2)
      s.assert.equal(s.deployment('web').pods.length, 2)
    },
  },
  {
    name: 'pods-after-rollout-status',
    knownDifference: {
      kind: 'race',
      simulated: 'failed',
      reason: 'The last old pod may be gone before kubectl has exited.',
    },
    body(s) {
      deploy(s, deployment())
      updateImage(s)
      s.kubectl.rolloutStatus('deployment/web')
      s.assert(s.deployment('web').pods.length === 2, 'an old pod still exists')
    },
  },
  {
    name: 'wait-right-after-apply',
    knownDifference: {
      kind: 'race',
      simulated: 'failed',
      reason: 'The controllers may create the pods before kubectl lists them.',
    },
    body(s) {
      s.apply(deployment())
      s.kubectl('wait pod -l app=web --for=condition=Ready --timeout=60s')
    },
  },
  {
    name: 'two-updates-then-undo',
    knownDifference: {
      kind: 'race',
      simulated: 'passed',
      reason: 'The controller may not have recorded a revision before the next command.',
    },
    body(s) {
      deploy(s, deployment({ replicas: 1 }))
      updateImage(s)
      updateImage(s, 'nginx:1.28')
      s.kubectl.rolloutUndo('deployment/web')
      s.assert.equal(s.deployment('web').image, NEW_IMAGE)
    },
  },
]
