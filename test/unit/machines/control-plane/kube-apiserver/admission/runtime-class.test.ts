import { expect, test } from 'vitest'
import { runtimeClassPlugin } from '#machines/control-plane/kube-apiserver/admission/runtime-class'
import type { Pod } from '#protocol/objects'
import { getRejectionMessage, makeApiObject, makeWatchCache, makeWriteAttempt } from '../fixtures.ts'

const toleration = { key: 'sandboxed', operator: 'Exists', effect: 'NoSchedule' }
const classes = {
  'runtimeclasses/costly': makeApiObject(
    'RuntimeClass',
    { overhead: { podFixed: { cpu: '100m' } }, scheduling: { nodeSelector: { a: 'b' }, tolerations: [toleration] } },
    { name: 'costly' },
  ),
  'runtimeclasses/plain': makeApiObject('RuntimeClass', {}, { name: 'plain' }),
}
const admitPod = (spec: object) =>
  runtimeClassPlugin(
    makeWriteAttempt({ verb: 'create', resource: 'pods' }, { cache: makeWatchCache(classes) }),
    makeApiObject('Pod', { spec: { containers: [], ...spec } }),
    undefined,
  )

test('a Pod gets the overhead, nodeSelector and tolerations of its RuntimeClass', () => {
  const { spec } = admitPod({ runtimeClassName: 'costly', nodeSelector: { c: 'd' } }) as Pod
  expect(spec).toMatchObject({ overhead: { cpu: '100m' }, nodeSelector: { a: 'b', c: 'd' }, tolerations: [toleration] })
})
test('a RuntimeClass toleration is dropped if the Pod has a broader one', () => {
  const anyEffect = { key: 'sandboxed', operator: 'Exists' }
  expect((admitPod({ runtimeClassName: 'costly', tolerations: [anyEffect] }) as Pod).spec.tolerations).toEqual([
    anyEffect,
  ])
})
test.each([
  [{ runtimeClassName: 'no' }, 'pod rejected: RuntimeClass "no" not found'],
  [
    { runtimeClassName: 'costly', overhead: { cpu: '1' } },
    "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead",
  ],
  [
    { runtimeClassName: 'plain', overhead: { cpu: '1' } },
    'pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead',
  ],
  [
    { runtimeClassName: 'costly', nodeSelector: { a: 'z' } },
    'conflict: runtimeClass.scheduling.nodeSelector[a] = b; pod.spec.nodeSelector[a] = z',
  ],
])('%o is rejected', (spec, reason) => {
  expect(getRejectionMessage(admitPod(spec) as { actionType: string })).toBe(`pods "x" is forbidden: ${reason}`)
})
