import { expect, test } from 'vitest'
import {
  validateEphemeralContainersUpdate,
  validatePodStatusUpdate,
  validatePodUpdate,
} from '#api/validation/core/pod/pod-update'
import { collectValidationErrors, FEATURES_1_32 } from '#test/unit/machines/shared/api/validation/collect-errors'

const container = { name: 'c', image: 'i', imagePullPolicy: 'Always', terminationMessagePolicy: 'File' }
const pod = (rest: object = {}, status: object = {}) =>
  ({
    metadata: { name: 'p' },
    spec: {
      containers: [container],
      restartPolicy: 'Never',
      dnsPolicy: 'ClusterFirst',
      terminationGracePeriodSeconds: 30,
      ...rest,
    },
    status,
  }) as never
const validateUpdate = (next: object, previous: object = {}) =>
  collectValidationErrors((errors) => validatePodUpdate(errors, pod(next), pod(previous), FEATURES_1_32))

test.each([
  ['an image may change', { containers: [{ ...container, image: 'j' }] }, {}, []],
  [
    'containers cannot be added',
    { containers: [container, { ...container, name: 'd' }] },
    {},
    ['spec.containers: Forbidden: pod updates may not add or remove containers'],
  ],
  ['activeDeadlineSeconds can be set', { activeDeadlineSeconds: 5 }, {}, []],
  ['activeDeadlineSeconds can decrease', { activeDeadlineSeconds: 5 }, { activeDeadlineSeconds: 6 }, []],
  [
    'activeDeadlineSeconds cannot increase',
    { activeDeadlineSeconds: 7 },
    { activeDeadlineSeconds: 6 },
    ['spec.activeDeadlineSeconds: Invalid value: 7: must be less than or equal to previous value'],
  ],
  [
    'activeDeadlineSeconds cannot be removed',
    {},
    { activeDeadlineSeconds: 6 },
    ['spec.activeDeadlineSeconds: Invalid value: "null": must not update from a positive integer to nil value'],
  ],
  ['tolerations can be added', { tolerations: [{ operator: 'Exists' }] }, {}, []],
  [
    'tolerations cannot be removed',
    {},
    { tolerations: [{ operator: 'Exists' }] },
    ['spec.tolerations: Forbidden: existing toleration can not be modified except its tolerationSeconds'],
  ],
  [
    'scheduling gates cannot be added',
    { schedulingGates: [{ name: 'a' }] },
    {},
    ["spec.schedulingGates[0].name: Forbidden: only deletion is allowed, but found new scheduling gate 'a'"],
  ],
  ['scheduling gates can be removed', {}, { schedulingGates: [{ name: 'a' }] }, []],
  [
    'the nodeSelector of a gated Pod can change',
    { nodeSelector: { a: 'b' }, schedulingGates: [{ name: 'a' }] },
    { schedulingGates: [{ name: 'a' }] },
    [],
  ],
])('%s', (_name, next, previous, expected) => {
  expect(validateUpdate(next, previous)).toEqual(expected)
})
test('other Pod spec fields are immutable', () => {
  const [message] = validateUpdate({ nodeName: 'n' })
  expect(message).toContain('spec: Forbidden: pod updates may not change fields other than `spec.containers[*].image`')
  expect(message).toContain('+ nodeName: "n"')
})
test('validates Pod status updates', () => {
  const status = (next: object, previous: object = {}) =>
    collectValidationErrors((errors) =>
      validatePodStatusUpdate(errors, pod({}, next), pod({}, previous), FEATURES_1_32),
    )
  expect(status({ phase: 'Running' })).toEqual([])
  expect(status({ qosClass: 'BestEffort' }, { qosClass: 'Burstable' })).toEqual([
    'status.qosClass: Invalid value: "BestEffort": field is immutable',
  ])
  expect(status({ nominatedNodeName: 'A', podIPs: [{ ip: 'x' }] })).toHaveLength(2)
  const terminated = { containerStatuses: [{ name: 'c', state: { terminated: { exitCode: 0 } } }] }
  expect(status({ containerStatuses: [{ name: 'c', state: { running: {} } }] }, terminated)).toEqual([
    'status.containerStatuses[0].state: Forbidden: may not be transitioned to non-terminated state',
  ])
})

test('ephemeral containers can be added but not changed or removed', () => {
  const podWithDebugContainers = (...images: readonly string[]) =>
    pod({ ephemeralContainers: images.map((image, i) => ({ ...container, name: `d${i}`, image })) })
  const validateEphemeralUpdate = (next: never, previous: never) =>
    collectValidationErrors((errors) => validateEphemeralContainersUpdate(errors, next, previous, FEATURES_1_32))
  expect(validateEphemeralUpdate(podWithDebugContainers('a', 'b'), podWithDebugContainers('a'))).toEqual([])
  expect(validateEphemeralUpdate(podWithDebugContainers('b'), podWithDebugContainers('a', 'b'))).toEqual([
    'spec.ephemeralContainers: Forbidden: existing ephemeral containers "d0" may not be changed\n',
    'spec.ephemeralContainers: Forbidden: existing ephemeral containers "d1" may not be removed\n',
  ])
  const mirror = { metadata: { name: 'p', annotations: { 'kubernetes.io/config.mirror': 'x' } }, spec: {} } as never
  expect(validateEphemeralUpdate(podWithDebugContainers('a'), mirror)).toEqual([
    ': Forbidden: static pods do not support ephemeral containers',
  ])
})
