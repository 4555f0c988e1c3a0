import { expect, test } from 'vitest'
import { csiAttachmentMachine } from '#machines/addons/csi/attacher'
import { csiClaimMachine } from '#machines/addons/csi/provisioner'
import { cloudProviders } from '#machines/cloud/provider/providers'
import type { CloudRequest } from '#protocol/cloud'
import type { ApiObject } from '#protocol/objects'
import { makeCaches, makeNode, objectInput, syncRequestedEvent } from '#test/support/fixtures/controllers'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import {
  CSI_VOLUME,
  makeAttachment,
  makeClaim,
  makeStorageClass,
} from '#test/unit/machines/control-plane/kube-controller-manager/controllers/volume-fixtures'
import { callLostEvent, errorResponse, okResponse } from '#test/unit/machines/shared/client/response-fixtures'

const sync = (attachment: ApiObject, nodes = [makeNode('node-1')]) =>
  startMachine(csiAttachmentMachine, objectInput('va')).on(
    syncRequestedEvent(
      makeCaches({ 'volumeattachments.storage.k8s.io': [attachment], persistentvolumes: [CSI_VOLUME], nodes }),
    ),
  )
const request = (actor: ReturnType<typeof sync>) => actor.effectsOfType('call')[0]?.event
const SUCCESS = { type: 'cloud.response' }
const finalizers = ['external-attacher/a-io']

test('the attacher calls the driver only once its finalizer is stored', () => {
  const writing = sync(makeAttachment())
  expect(request(writing)).toMatchObject({ body: { metadata: { finalizers } } })
  for (const failed of [
    writing.on(errorResponse(409, 'Conflict')),
    writing.on(callLostEvent()),
    writing.after('request timeout'),
  ])
    expect(failed.state).toBe('idle')
  const attached = writing.on(okResponse()).on(SUCCESS)
  expect(request(attached)).toMatchObject({ body: { status: { attached: true } } })
  expect([attached.on(okResponse()).done, sync(makeAttachment({ attached: true })).done]).toEqual([true, true])
})

test('the attacher keeps its finalizer until the detach succeeds', () => {
  const detaching = sync(makeAttachment({ attached: true }, { finalizers, deletionTimestamp: 'now' }))
  expect(request(detaching.on(SUCCESS))).toMatchObject({ body: { metadata: { finalizers: [] } } })
  for (const failed of [
    detaching.on({ type: 'cloud.error', error: 'busy' }),
    detaching.on(callLostEvent()),
    detaching.after('driver timeout'),
  ]) {
    expect(request(failed)).toHaveProperty(
      'body.status.detachError.message',
      expect.stringMatching(/desc = (busy|connection reset|context deadline)/),
    )
    expect(failed.on(okResponse()).effectsOfType('send')).toMatchObject([{ event: { outcome: 'failed' } }])
  }
})

test('the attacher refuses a missing node', () => {
  expect(request(sync(makeAttachment({}, { finalizers }), []))).toHaveProperty(
    'body.status.attachError.message',
    expect.stringContaining('not found'),
  )
})

function provision(name: string, classFields = {}, annotations = {}) {
  const driver = 'ebs.csi.aws.com'
  const view = makeCaches({
    persistentvolumeclaims: [
      makeClaim(
        name,
        { storageClassName: 'c' },
        { annotations: { 'volume.kubernetes.io/storage-provisioner': driver, ...annotations } },
      ),
    ],
    'storageclasses.storage.k8s.io': [makeStorageClass('c', driver, classFields)],
    nodes: ['a', 'b'].map((zone) =>
      makeNode(zone, 'True', { metadata: { labels: { 'topology.kubernetes.io/zone': zone } } }),
    ),
  })
  const input = { ...objectInput(`default/${name}`), config: cloudProviders.aws.disks }
  return request(startMachine(csiClaimMachine, input).on(syncRequestedEvent(view))) as CloudRequest
}

test('immediate binding spreads the claims of a StatefulSet over the allowed zones', () => {
  const allowedTopologies = [{ matchLabelExpressions: [{ key: 'topology.kubernetes.io/zone', values: ['b'] }] }]
  const names = ['data-db-0', 'data-db-1']
  expect(names.map((name) => provision(name).zone).sort()).toEqual(['a', 'b'])
  expect(names.map((name) => provision(name, { allowedTopologies }).zone)).toEqual(['b', 'b'])
})

test('a claim whose selected node is gone returns to the scheduler', () => {
  const key = 'volume.kubernetes.io/selected-node'
  expect(provision('data', {}, { [key]: 'gone' })).toHaveProperty('body.metadata.annotations', { [key]: null })
})

expectFullCoverage(csiAttachmentMachine)
