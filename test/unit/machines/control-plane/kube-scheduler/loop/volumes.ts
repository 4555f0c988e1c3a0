/** Tests volume binding in the scheduler machine. */
import { describe, expect, test } from 'vitest'
import { makeNode, makePodWithRequests } from '#test/support/fixtures/scheduler'
import { getBindingCycleInput, getEventMessages, startSyncedScheduler } from './fixtures.ts'

export default (): void => {
  describe('volumes', () => {
    const claim = (name: string, overrides: object = {}) => ({
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name, namespace: 'default', uid: name, resourceVersion: '5' },
      spec: { storageClassName: 'late', resources: { requests: { storage: '1Gi' } } },
      ...overrides,
    })
    const delayedClass = {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'late' },
      provisioner: 'csi.example.com',
      volumeBindingMode: 'WaitForFirstConsumer',
    }
    const podWithClaim = makePodWithRequests('web', {
      spec: { volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] },
    } as object)
    const storage = { persistentvolumeclaims: [claim('data')], 'storageclasses.storage.k8s.io': [delayedClass] }

    test('get the selected node and stay assumed until the binding fails', () => {
      const actor = startSyncedScheduler([makeNode('node-1')], [podWithClaim], {}, storage).after(
        'scheduling algorithm duration',
      )
      expect(getBindingCycleInput(actor)).toMatchObject({
        bindTimeoutMs: 600_000,
        writes: {
          volumes: [],
          claims: [{ metadata: { annotations: { 'volume.kubernetes.io/selected-node': 'node-1' } } }],
        },
      })
      expect(actor.context.cache.storage.assumed.claims.keys()).toEqual(['default/data'])
      const afterFailure = actor.on({ type: 'binding.finished', key: 'default/web', uid: 'uid-web', bound: false })
      expect(afterFailure.context.cache.storage.assumed.claims.size).toBe(0)
    })
    test('are looked up when the binding cycle polls them', () => {
      const actor = startSyncedScheduler([makeNode('node-1')], [podWithClaim], {}, storage)
      const request = {
        type: 'volumes.request',
        key: 'default/web',
        node: 'node-1',
        volumes: [],
        claims: ['default/data'],
      }
      const getResponse = (event: object) =>
        actor.on(event as never, { from: 'binding-cycle/cp/default/web', call: 7 }).effectsOfType('respond')[0]
      expect(getResponse(request)).toMatchObject({
        to: 'binding-cycle/cp/default/web',
        call: 7,
        event: {
          type: 'volumes.response',
          claims: [{ metadata: { name: 'data' } }],
          podExists: true,
          node: { name: 'node-1' },
        },
      })
      expect(getResponse({ ...request, node: 'x', key: 'default/x' })?.event).toMatchObject({
        podExists: false,
        node: undefined,
      })
    })
    test('with an invalid StorageClass fail the attempt', () => {
      const { volumeBindingMode: _, ...invalidClass } = delayedClass
      const objects = { ...storage, 'storageclasses.storage.k8s.io': [invalidClass] }
      expect(
        getEventMessages(
          startSyncedScheduler([makeNode('node-1')], [podWithClaim], {}, objects).after(
            'scheduling algorithm duration',
          ),
        ),
      ).toEqual(['running PreFilter plugin "VolumeBinding": VolumeBindingMode not set for StorageClass "late"'])
    })
    test('fail the attempt if another pod does not own its ephemeral PVC', () => {
      const volumes = [{ name: 'x', ephemeral: {} }]
      const other = makePodWithRequests('other', { spec: { nodeName: 'node-1', volumes } } as object)
      const objects = {
        ...storage,
        persistentvolumeclaims: [claim('data'), claim('other-x')],
        'csinodes.storage.k8s.io': [
          { metadata: { name: 'node-1' }, spec: { drivers: [{ name: 'csi.example.com', allocatable: { count: 1 } }] } },
        ],
      }
      const actor = startSyncedScheduler([makeNode('node-1')], [other, podWithClaim], {}, objects).after(
        'scheduling algorithm duration',
      )
      expect(getEventMessages(actor)).toEqual([
        'running "NodeVolumeLimits" filter plugin: PVC default/other-x was not created for pod default/other (pod is not owner)',
      ])
      expect(actor.context.queue.pods.get('default/web')?.subQueue).toBe('backingOff')
    })
  })
}
