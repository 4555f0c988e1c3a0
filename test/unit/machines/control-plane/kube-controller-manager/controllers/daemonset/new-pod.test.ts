import { expect, test } from 'vitest'
import { buildDaemonPod } from '#machines/control-plane/kube-controller-manager/controllers/daemonset/new-pod'
import { LABELS, makeDaemonSet } from './fixtures.ts'

const preferred = [{ weight: 1, preference: {} }]
const template = {
  metadata: { labels: LABELS, annotations: { note: 'a' }, finalizers: ['x/y'] },
  spec: {
    containers: [],
    affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: preferred }, podAffinity: {} },
    tolerations: [
      { key: 'node.kubernetes.io/not-ready', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 5 },
    ],
  },
}
const withGeneration = { annotations: { 'deprecated.daemonset.template.generation': '3' } }
type BuiltPod = {
  readonly metadata: object
  readonly spec: { readonly affinity: object; readonly tolerations: object[] }
}

test('pins the pod to one node and labels it with the template version', () => {
  const { metadata, spec } = buildDaemonPod(
    makeDaemonSet({ template }, undefined, withGeneration),
    'h',
    'a',
  ) as BuiltPod
  expect(metadata).toMatchObject({
    generateName: 'log-',
    labels: { ...LABELS, 'controller-revision-hash': 'h', 'pod-template-generation': '3' },
    annotations: { note: 'a' },
    finalizers: ['x/y'],
    ownerReferences: [{ kind: 'DaemonSet', uid: 'set' }],
  })
  const nodeSelectorTerms = [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: ['a'] }] }]
  expect(spec.affinity).toEqual({
    podAffinity: {},
    nodeAffinity: {
      preferredDuringSchedulingIgnoredDuringExecution: preferred,
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms },
    },
  })
})

test('default tolerations override tolerationSeconds in the template', () => {
  const { spec } = buildDaemonPod(makeDaemonSet({ template }), 'h', 'a') as BuiltPod
  expect(spec.tolerations[0]).toEqual({ key: 'node.kubernetes.io/not-ready', operator: 'Exists', effect: 'NoExecute' })
  expect(spec.tolerations).toHaveLength(6)
})

test('an empty template with an invalid generation yields only the hash label', () => {
  const invalidGeneration = { annotations: { 'deprecated.daemonset.template.generation': 'x' } }
  const { metadata } = buildDaemonPod(
    makeDaemonSet({ template: {} }, undefined, invalidGeneration),
    'h',
    'a',
  ) as BuiltPod
  expect(Object.keys(metadata)).toEqual(['generateName', 'labels', 'ownerReferences'])
  expect(metadata).toMatchObject({ labels: { 'controller-revision-hash': 'h' } })
})
