import { expect, test } from 'vitest'
import {
  createRootCaPublisherMachine,
  rootCaPublisherController,
  rootCaPublisherRegistration,
} from '#machines/control-plane/kube-controller-manager/controllers/root-ca-cert-publisher/index'
import type { ApiObject } from '#protocol/objects'
import { makeCaches, makeObject, objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { startMachine } from '#test/support/machine-harness'

const namespace = (phase: string) => makeObject('v1', 'Namespace', 'team', { status: { phase } })
const configMap = (data: unknown, annotations = {}) => ({
  ...makeObject('v1', 'ConfigMap', 'kube-root-ca.crt', { metadata: { namespace: 'team', annotations } }),
  data,
})
const described = { 'kubernetes.io/description': 'x' }
const syncWith = (namespaces: readonly ApiObject[], configmaps: readonly ApiObject[] = []) =>
  startMachine(createRootCaPublisherMachine('pem'), objectInput('team')).on(
    syncRequestedEvent(makeCaches({ namespaces, configmaps })),
  )

test('the certificate is published in every active namespace', () => {
  expect(syncWith([namespace('Active')]).effectsOfType('call')[0]?.event).toMatchObject({
    verb: 'create',
    body: { metadata: { name: 'kube-root-ca.crt' }, data: { 'ca.crt': 'pem' } },
  })
  expect(syncWith([namespace('Terminating')]).effectsOfType('call')).toEqual([])
  expect(syncWith([]).done).toBe(true)
})

test('restores a modified ConfigMap', () => {
  const repairing = syncWith([namespace('Active')], [configMap({ 'ca.crt': 'x', more: 'y' }, { mine: 'z' })])
  expect(repairing.effectsOfType('call')[0]?.event).toMatchObject({
    verb: 'update',
    body: { metadata: { resourceVersion: '1', annotations: { mine: 'z' } }, data: { 'ca.crt': 'pem' } },
  })
  expect(syncWith([namespace('Active')], [configMap({ 'ca.crt': 'pem' }, described)]).effectsOfType('call')).toEqual([])
})

test('enqueues active namespaces and changes to an existing ConfigMap', () => {
  const { mapToKeys } = rootCaPublisherController
  const view = makeCaches({ namespaces: [], configmaps: [] })
  expect(mapToKeys('namespaces', { key: 'team', previous: undefined, current: namespace('Active') }, view)).toEqual([
    'team',
  ])
  expect(
    mapToKeys('namespaces', { key: 'team', previous: undefined, current: namespace('Terminating') }, view),
  ).toEqual([])
  expect(mapToKeys('configmaps', { key: 'k', previous: configMap({}), current: undefined }, view)).toEqual(['team'])
  expect(mapToKeys('configmaps', { key: 'k', previous: undefined, current: configMap({}) }, view)).toEqual([])
  expect(rootCaPublisherRegistration.descriptor.name).toBe('root-ca-certificate-publisher')
})
