import { expect, test } from 'vitest'
import { getBetaLabelUpdates } from '#machines/control-plane/kube-controller-manager/controllers/node-lifecycle/labels'
import { makeNode } from '#test/support/fixtures/controllers'

const labelled = (labels: Record<string, string>) => makeNode('a', 'True', { metadata: { labels } })

test('copies the stable labels to the beta labels', () => {
  expect(getBetaLabelUpdates(labelled({ 'kubernetes.io/os': 'linux', 'beta.kubernetes.io/os': 'windows' }))).toEqual({
    'beta.kubernetes.io/os': 'linux',
  })
  expect(getBetaLabelUpdates(labelled({ 'kubernetes.io/arch': 'arm64' }))).toEqual({
    'beta.kubernetes.io/arch': 'arm64',
  })
  expect(
    getBetaLabelUpdates(labelled({ 'kubernetes.io/os': 'linux', 'beta.kubernetes.io/os': 'linux' })),
  ).toBeUndefined()
  expect(getBetaLabelUpdates(labelled({ 'beta.kubernetes.io/os': 'linux' }))).toBeUndefined()
})
