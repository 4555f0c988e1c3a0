import { expect, test } from 'vitest'
import { preparePodBinding } from '#machines/control-plane/kube-apiserver/registry/subresources/binding'
import type { Pod } from '#protocol/objects'
import {
  getRejectionMessage,
  makeApiObject,
  makeWriteAttempt,
} from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const pod = (fields = {}, metadata = {}) =>
  makeApiObject('Pod', { spec: { containers: [] }, ...fields }, metadata) as Pod
const bind = (binding: { readonly metadata?: object; readonly [part: string]: unknown }, targetPod: Pod = pod()) => {
  const body = { ...binding, metadata: { name: 'x', ...binding.metadata } }
  return preparePodBinding(
    makeWriteAttempt({ verb: 'create', resource: 'pods', subresource: 'binding', body }),
    targetPod,
  )
}
const target = { kind: 'Node', name: 'node-1' }

test('a binding sets nodeName and the PodScheduled condition', () => {
  const { object: boundPod } = bind({ target, metadata: { annotations: { a: 'b' } } }) as unknown as { object: Pod }
  expect(boundPod).toMatchObject({
    metadata: { annotations: { a: 'b' } },
    spec: { nodeName: 'node-1' },
    status: {
      conditions: [
        { type: 'PodScheduled', status: 'True', lastProbeTime: null, lastTransitionTime: '2026-01-01T00:00:00Z' },
      ],
    },
  })
})

test('a binding replaces an existing Unschedulable condition', () => {
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable' }]
  const { object: boundPod } = bind({ target }, pod({ status: { conditions } })) as unknown as { object: Pod }
  expect(boundPod.status?.conditions).toHaveLength(1)
})

test.each([
  [
    { target: { kind: 'Pod', name: 'x' } },
    pod(),
    'target.kind: Unsupported value: "Pod": supported values: "Node", "<empty>"',
  ],
  [{ target: { kind: 'Node', name: '' } }, pod(), 'target.name: Required value'],
  [
    { target },
    pod({ spec: { nodeName: 'z', containers: [] } }),
    'Operation cannot be fulfilled on pods/binding "x": pod x is already assigned to node "z"',
  ],
  [
    { target },
    pod({}, { deletionTimestamp: 'now' }),
    'Operation cannot be fulfilled on pods/binding "x": pod x is being deleted, cannot be assigned to a host',
  ],
  [
    { target },
    pod({ spec: { schedulingGates: [{ name: 'g' }], containers: [] } }),
    'Operation cannot be fulfilled on pods/binding "x": pod x has non-empty .spec.schedulingGates',
  ],
])('rejects the binding %o', (body, targetPod, message) => {
  expect(getRejectionMessage(bind(body, targetPod))).toBe(message)
})

test('rejects a binding with a different pod UID', () => {
  expect(getRejectionMessage(bind({ target, metadata: { uid: 'u-9' } }))).toMatch(
    /Key: \/registry\/pods\/default\/x, ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: UID in precondition: u-9, UID in object meta: u-1$/,
  )
})

test('rejects a body with the wrong name or kind', () => {
  expect(getRejectionMessage(bind({ target, metadata: { name: 'y' } }))).toBe(
    'name in URL does not match name in Binding object',
  )
  expect(getRejectionMessage(bind({ target, ...{ kind: 'Pod', apiVersion: 'v1' } }))).toBe(
    'Pod in version "v1" cannot be handled as a Binding: converting (v1.Pod) to (core.Binding): unknown conversion',
  )
})
