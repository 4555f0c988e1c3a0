import { expect, test } from 'vitest'
import { describeCommandRead } from '#runtime/cluster/commands/command-read'
import type { ObjectReader } from '#runtime/cluster-state/queries/object-reader'
import { makePod } from '#test/support/make-pod'

const makePodWithSpec = (spec: object, namespace = 'default') => makePod('web', { metadata: { namespace }, spec })
const WITH_SECRET = { volumes: [{ secret: {} }] }
const withVariables = (...names: string[]) => [{ env: names.map((name) => ({ name })) }]

function isShown(title: string, pods: readonly object[], fields = {}): boolean {
  const list = (resource: string) => (resource === 'pods' ? pods : [])
  const reader = { list, ...fields } as unknown as ObjectReader
  const result = { exitCode: 0, stdout: 'out', stderr: '', warnings: [] }
  return describeCommandRead(reader, title, result) === `${title}: exitCode = 0, stdout = "out"`
}

test.each([
  ['kubectl exec a', [makePodWithSpec({ containers: withVariables('MODE') })], true],
  ['kubectl exec a', [makePodWithSpec(WITH_SECRET, 'kube-system')], true],
  ['kubectl exec a', [makePodWithSpec({}), makePodWithSpec(WITH_SECRET)], false],
  ['kubectl logs a', [makePodWithSpec(WITH_SECRET)], false],
  ['kubectl get pods', [makePodWithSpec(WITH_SECRET)], true],
  ['kubectl exec a', [makePodWithSpec({ containers: withVariables('MODE', 'PASSWORD') })], false],
  ['kubectl exec a', [makePodWithSpec({ initContainers: withVariables('PASSWORD') })], false],
  ['kubectl exec a -- cat /run/key -n', [], false],
  ['kubectl get pod a -o jsonpath={..args}', [], false],
])('whether the output of %s is shown with the pods %j: %s', (title, pods, expected) => {
  expect(isShown(title, pods)).toBe(expected)
})

test('no output is shown on a real cluster, whose pods are unknown', () => {
  expect(isShown('kubectl get pods', [], { mirror: {} })).toBe(false)
})
