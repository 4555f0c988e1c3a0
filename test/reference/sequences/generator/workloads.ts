/** The themes of Deployments, StatefulSets, DaemonSets and Jobs. */
import { create, label, patch, patchContainer, patchSpec, remove, SELECTOR } from '../operations.ts'
import {
  type Changes,
  generateClaimSpec,
  generateDeletion,
  generateImage,
  generatePod,
  generateResources,
  generateTolerations,
  type Theme,
  type ThemeContext,
} from './theme.ts'

const rolling = (maxSurge: number | string, maxUnavailable: number | string) => ({
  type: 'RollingUpdate',
  rollingUpdate: { maxSurge, maxUnavailable },
})

function listRolloutChanges(
  context: ThemeContext,
  kind: 'deploy' | 'sts' | 'ds',
  createSubject: Theme['createSubject'],
): Changes {
  const { between, oneOf } = context
  return [
    [5, () => patchContainer(kind, 'a', { image: generateImage(context) })],
    [1, () => patchContainer(kind, 'a', { resources: generateResources(context) })],
    [1, () => patchSpec(kind, 'a', { template: { metadata: { annotations: { restarted: `${between(1, 3)}` } } } })],
    [0.7, () => patchSpec(kind, 'a', { revisionHistoryLimit: between(0, 2) })],
    [0.7, () => patchSpec(kind, 'a', { minReadySeconds: oneOf(0, 0, 500) })],
    [1.3, () => [generateDeletion(context, kind, 'a'), createSubject()]],
    [
      0.7,
      () => patch(kind, 'a', { metadata: { annotations: { 'kubernetes.io/change-cause': oneOf('x', 'y', null) } } }),
    ],
    [0.6, () => ({ ...createSubject(), do: oneOf('apply', 'replace') })],
    [kind === 'ds' ? 0 : 4, () => ({ ...patchSpec(kind, 'a', { replicas: between(0, 5) }), sub: 'scale' })],
  ]
}

export function createDeploymentTheme(context: ThemeContext): Theme {
  const { anyIndex, between, chance, maybe, oneOf } = context
  const generateStrategy = () =>
    oneOf(
      { type: 'Recreate', rollingUpdate: null },
      rolling(1, 0),
      rolling(0, 1),
      rolling('25%', '25%'),
      rolling('50%', 2),
      rolling('100%', 0),
    )
  const createSubject = () =>
    create('deploy', 'a', {
      spec: {
        replicas: between(1, 4),
        selector: SELECTOR,
        strategy: maybe(0.7, generateStrategy()),
        template: generatePod(context),
      },
    })
  const changes: Changes = [
    ...listRolloutChanges(context, 'deploy', createSubject),
    [2, () => patchSpec('deploy', 'a', { paused: chance(0.45) })],
    [1, () => patchSpec('deploy', 'a', { strategy: generateStrategy() })],
    [0.4, () => patchSpec('deploy', 'a', { progressDeadlineSeconds: oneOf(20, 600) })],
    [0.7, () => generateDeletion(context, 'rs', anyIndex())],
    [0.4, () => patchSpec('rs', anyIndex(), { replicas: between(0, 3) })],
  ]
  return { createSubject, changes }
}

export function createStatefulSetTheme(context: ThemeContext): Theme {
  const { anyIndex, between, maybe, oneOf } = context
  const claim = { metadata: { name: 'data' }, spec: generateClaimSpec(context, oneOf('now', 'now', 'late')) }
  const immutableFields = {
    selector: SELECTOR,
    serviceName: 'a',
    podManagementPolicy: oneOf('OrderedReady', 'Parallel'),
    volumeClaimTemplates: maybe(0.75, [claim]),
  }
  const generateRetention = () => ({ whenDeleted: oneOf('Retain', 'Delete'), whenScaled: oneOf('Retain', 'Delete') })
  const setStrategy = (updateStrategy: object) => patchSpec('sts', 'a', { updateStrategy })
  const createSubject = () =>
    create('sts', 'a', {
      spec: {
        ...immutableFields,
        replicas: between(1, 3),
        persistentVolumeClaimRetentionPolicy: maybe(0.7, generateRetention()),
        template: generatePod(context),
      },
    })
  const changes: Changes = [
    ...listRolloutChanges(context, 'sts', createSubject),
    [0.6, () => setStrategy({ type: 'OnDelete', rollingUpdate: null })],
    [1.9, () => setStrategy({ type: 'RollingUpdate', rollingUpdate: maybe(0.85, { partition: between(0, 3) }) })],
    [1.5, () => patchSpec('sts', 'a', { persistentVolumeClaimRetentionPolicy: generateRetention() })],
    [0.7, () => patchSpec('sts', 'a', { ordinals: { start: between(0, 2) } })],
    [1, () => remove('pvc', anyIndex())],
  ]
  return { createSubject, changes }
}

export function createDaemonSetTheme(context: ThemeContext): Theme {
  const { between, oneOf } = context
  const generateStrategy = () =>
    oneOf({ type: 'OnDelete' }, rolling(0, 1), rolling(1, 0), rolling(0, '100%'), rolling('100%', 0), rolling(0, 3))
  const createSubject = () =>
    create('ds', 'a', {
      spec: {
        selector: SELECTOR,
        updateStrategy: generateStrategy(),
        template: generatePod(context, { nodeSelector: { pool: '$NS' } }),
      },
    })
  const changes: Changes = [
    ...listRolloutChanges(context, 'ds', createSubject),
    [1.5, () => patchSpec('ds', 'a', { updateStrategy: generateStrategy() })],
    [1, () => patchSpec('ds', 'a', { template: { spec: { tolerations: generateTolerations(context) } } })],
    [2, () => label('node', `$NS-n${between(1, 3)}`, { pool: oneOf('$NS', null) })],
  ]
  return { createSubject, changes }
}

export function createJobTheme(context: ThemeContext): Theme {
  const { anyIndex, between, chance, oneOf } = context
  const createSubject = () => create('job', 'a', { spec: generateJobSpec(context) })
  const resize = (count: number) => patchSpec('job', 'a', { parallelism: count, completions: count })
  const changes: Changes = [
    [8, () => ({ do: 'exit', name: anyIndex(), code: oneOf(0, 0, 0, 1, 42) })],
    [3, () => patchSpec('job', 'a', { suspend: chance(0.45) })],
    [2, () => patchSpec('job', 'a', { parallelism: between(0, 4) })],
    [1, () => resize(between(1, 5))],
    [2, () => [generateDeletion(context, 'job', 'a'), createSubject()]],
    [0.4, () => patchSpec('job', 'a', { activeDeadlineSeconds: oneOf(1, 9_000) })],
    [0.4, () => patchSpec('job', 'a', { backoffLimit: between(0, 3) })],
    [0.4, () => patchSpec('job', 'a', { template: { spec: { tolerations: generateTolerations(context) } } })],
  ]
  return { createSubject, changes }
}

function generateJobSpec(context: ThemeContext): object {
  const { between, chance, maybe, oneOf } = context
  const isIndexed = chance(0.55)
  const hasLimitPerIndex = isIndexed && chance(0.5)
  const podFailurePolicy = maybe(0.5, {
    rules: [
      { action: oneOf('Ignore', 'Ignore', 'Count'), onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] },
      {
        action: oneOf('FailJob', 'Ignore', hasLimitPerIndex ? 'FailIndex' : 'Count'),
        onExitCodes: { operator: oneOf('In', 'In', 'NotIn'), values: [42] },
      },
    ],
  })
  const mayRestart = podFailurePolicy === undefined && !hasLimitPerIndex
  const spec = {
    parallelism: between(1, 4),
    suspend: maybe(0.15, true),
    backoffLimit: maybe(0.6, between(0, 4)),
    ttlSecondsAfterFinished: maybe(0.1, 0),
    podReplacementPolicy: maybe(0.3, 'Failed'),
    podFailurePolicy,
    template: generatePod(context, { restartPolicy: mayRestart ? oneOf('Never', 'OnFailure') : 'Never' }),
  }
  if (!isIndexed) return { ...spec, completions: maybe(0.8, between(2, 6)) }
  const rule = oneOf({ succeededCount: 2 }, { succeededIndexes: '0' }, { succeededIndexes: '1-2', succeededCount: 1 })
  const indexed = {
    ...spec,
    completionMode: 'Indexed',
    completions: between(3, 6),
    successPolicy: maybe(0.3, { rules: [rule] }),
  }
  if (!hasLimitPerIndex) return indexed
  return { ...indexed, backoffLimitPerIndex: between(0, 1), maxFailedIndexes: maybe(0.5, between(0, 2)) }
}
