/** Model-based tests. The first is the one in the README. */
import { createMachine } from 'xstate'
import { deployment, IDLE, job, MISSING_IMAGE, resourceQuota } from '../manifests.ts'
import { SOON, updateImage } from '../steps.ts'
import type { VerdictCase } from '../types.ts'

export const MODEL_CASES: readonly VerdictCase[] = [
  {
    name: 'model-release',
    manifests: deployment({ replicas: 3 }),
    model: {
      machine: createMachine({
        id: 'release',
        initial: 'serving',
        states: {
          serving: { on: { deployBadImage: 'stalled', stop: 'stopped' } },
          stalled: { on: { rollBack: 'serving' } },
          stopped: { on: { start: 'serving' } },
        },
      }),
      events: {
        deployBadImage: (c) => updateImage(c, MISSING_IMAGE),
        rollBack: (c) => c.kubectl.rolloutUndo('deployment/web'),
        stop: (c) => c.kubectl.scale('deployment/web', 0),
        start: (c) => c.kubectl.scale('deployment/web', 3),
      },
      states: {
        serving: (c) => c.deployment('web').rolledOut && c.deployment('web').availableReplicas === 3,
        stalled: (c) => !c.deployment('web').rolledOut && c.deployment('web').availableReplicas === 3,
        stopped: (c) => c.deployment('web').pods.length === 0,
      },
    },
  },
  {
    name: 'model-suspend',
    manifests: job(IDLE, { completions: 5 }),
    model: {
      ...SOON,
      machine: createMachine({
        id: 'job',
        initial: 'running',
        states: { running: { on: { suspend: 'suspended' } }, suspended: { on: { resume: 'running' } } },
      }),
      events: {
        suspend: (c) => c.kubectl.patch('job/task', { spec: { suspend: true } }),
        resume: (c) => c.kubectl.patch('job/task', { spec: { suspend: false } }),
      },
      states: { running: (c) => c.job('task').active === 1, suspended: (c) => c.job('task').pods.length === 0 },
    },
  },
  {
    name: 'model-quota',
    manifests: [resourceQuota({ pods: '2' }), deployment({ replicas: 1 })],
    model: {
      ...SOON,
      machine: createMachine({
        id: 'size',
        initial: 'small',
        states: { small: { on: { grow: 'large' } }, large: { on: { restart: 'restarted' } }, restarted: {} },
      }),
      events: {
        grow: (c) => c.kubectl.scale('deployment/web', 2),
        restart: (c) => c.kubectl.rolloutRestart('deployment/web'),
      },
      states: {
        small: (c) => c.deployment('web').rolledOut,
        large: (c) => c.deployment('web').availableReplicas === 2,
        restarted: (c) => c.deployment('web').rolledOut,
      },
    },
  },
]
