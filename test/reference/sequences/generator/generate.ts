/** Generates a sequence from one main theme, some side themes, and changes to pods and nodes. */
import { addFinalizer, evict, label, patchSpec, RESUME_KUBELET, remove, WAIT } from '../operations.ts'
import type { Operation, Sequence } from '../types.ts'
import { createChoices } from './choices.ts'
import {
  createBarePodTheme,
  createBudgetTheme,
  createOwnerTheme,
  createQuotaTheme,
  createServiceTheme,
  createVolumeTheme,
} from './objects.ts'
import type { Changes, ThemeContext } from './theme.ts'
import { createDaemonSetTheme, createDeploymentTheme, createJobTheme, createStatefulSetTheme } from './workloads.ts'

const RANDOM_OPERATION_COUNT = 19

export function generateSequence(seed: number): Sequence {
  const choices = createChoices(seed)
  const { chance, weighted } = choices
  const optionalNodes = chance(0.25) ? 2 : 0
  const { createTheme, nodes } = weighted([
    [2, () => ({ createTheme: createDeploymentTheme, nodes: optionalNodes })],
    [2, () => ({ createTheme: createStatefulSetTheme, nodes: optionalNodes })],
    [2, () => ({ createTheme: createJobTheme, nodes: optionalNodes })],
    [1, () => ({ createTheme: createVolumeTheme, nodes: optionalNodes })],
    [1, () => ({ createTheme: createDaemonSetTheme, nodes: 3 })],
    [1, () => ({ createTheme: createBarePodTheme, nodes: 2 })],
    [1, () => ({ createTheme: createOwnerTheme, nodes: 0 })],
  ])
  const context = { ...choices, hasNodes: nodes > 0 }
  const themes = [createTheme(context)]
  if (chance(0.5)) themes.push(createServiceTheme(context))
  if (chance(0.45)) themes.push(createBudgetTheme(context))
  if (chance(0.3)) themes.push(createQuotaTheme(context))
  const changes = [
    ...themes.flatMap((theme) => theme.changes),
    ...listPodChanges(context),
    ...listNodeChanges(context, nodes),
  ]

  let operations: readonly Operation[] = themes.map(({ createSubject }) => createSubject())
  while (operations.length < RANDOM_OPERATION_COUNT) operations = operations.concat(weighted(changes))
  // The ending releases whatever is held, so that the final state is settled.
  const ending: Operation[] = [chance(0.15) ? remove('ns', '$NS') : WAIT, RESUME_KUBELET, { do: 'unfinalize' }]
  return { id: `s${seed}`, nodes, ops: [...operations.slice(0, RANDOM_OPERATION_COUNT), ...ending] }
}

function listPodChanges({ anyIndex, chance, maybe, oneOf }: ThemeContext): Changes {
  return [
    [1.5, () => ({ ...remove('pod', anyIndex()), grace: maybe(0.25, 0) })],
    [1.2, () => ({ do: 'ready', name: anyIndex(), ready: chance(0.3) })],
    [0.6, () => ({ do: 'fail', name: anyIndex() })],
    [0.6, () => evict(anyIndex())],
    [0.5, () => label('pod', anyIndex(), { app: oneOf('a', 'b', 'b') })],
    [1.8, () => ({ do: 'kubelet', starts: chance(0.65), stops: chance(0.5) })],
    [0.4, () => addFinalizer('pod', anyIndex())],
    [0.3, () => ({ do: 'unfinalize' })],
  ]
}

function listNodeChanges({ between, chance, maybe, oneOf }: ThemeContext, nodes: number): Changes {
  if (nodes === 0) return []
  // Most pods are pinned to the first node.
  const anyNode = () => `$NS-n${oneOf(1, between(1, nodes))}`
  return [
    [
      2,
      () => ({
        do: 'taint',
        name: anyNode(),
        effect: maybe(0.6, oneOf('NoSchedule', 'NoExecute', 'PreferNoSchedule')),
      }),
    ],
    [1, () => patchSpec('node', anyNode(), { unschedulable: chance(0.5) })],
    [0.3, () => label('node', anyNode(), { 'topology.kubernetes.io/zone': oneOf('z1', 'z2') })],
  ]
}
