import { expect, test } from 'vitest'
import {
  namespaceStrategy,
  prepareNamespaceFinalize,
} from '#machines/control-plane/kube-apiserver/registry/resources/namespaces'
import {
  getRejectionMessage,
  makeApiObject,
  makeWriteAttempt,
} from '#test/unit/machines/control-plane/kube-apiserver/fixtures'

const namespace = makeApiObject('Namespace', { spec: { finalizers: ['kubernetes'] } }, { namespace: undefined })
const finalize = (finalizers: string[] | undefined) =>
  prepareNamespaceFinalize(
    makeWriteAttempt({
      verb: 'update',
      resource: 'namespaces',
      subresource: 'finalize',
    }),
    makeApiObject('Namespace', { spec: finalizers === undefined ? {} : { finalizers } }),
    namespace,
  )

test('a new namespace is Active and has the kubernetes finalizer and the name label', () => {
  expect(namespaceStrategy.prepareForCreate?.(makeApiObject('Namespace'))).toMatchObject({
    metadata: { labels: { 'kubernetes.io/metadata.name': 'x' } },
    spec: { finalizers: ['kubernetes'] },
    status: { phase: 'Active' },
  })
})

test('only the finalize subresource can change spec.finalizers', () => {
  const next = makeApiObject(
    'Namespace',
    { spec: { finalizers: [] } },
    { labels: { 'kubernetes.io/metadata.name': 'other' } },
  )
  expect(namespaceStrategy.prepareForUpdate?.(next, namespace)).toMatchObject({
    metadata: { labels: { 'kubernetes.io/metadata.name': 'x' } },
    spec: { finalizers: ['kubernetes'] },
  })
  expect(finalize(['kubernetes', 'e.x/y'])).toMatchObject({
    object: { spec: { finalizers: ['kubernetes', 'e.x/y'] } },
  })
  expect(finalize(undefined)).toMatchObject({ object: { spec: {} } })
  expect(getRejectionMessage(finalize(['bad']))).toMatch(
    /name is neither a standard finalizer name nor is it fully qualified$/,
  )
})
