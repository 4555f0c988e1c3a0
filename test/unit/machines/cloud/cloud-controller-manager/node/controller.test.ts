import { describe, test } from 'vitest'
import { cloudNodeAddressControllerMachine } from '#machines/cloud/cloud-controller-manager/node/address-controller'
import { cloudNodeMachine } from '#machines/cloud/cloud-controller-manager/node/cloud-node'
import { PROVIDED_NODE_IP_ANNOTATION, UNINITIALIZED_TAINT } from '#protocol/cloud'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'
import { expectStep } from '../../helpers.ts'
import { changed, failCloudCall, failRequest, INPUT, instanceWith, makeObject, OK, sync } from '../fixtures.ts'

describe('node controller', () => {
  const node = makeObject(
    { taints: [UNINITIALIZED_TAINT] },
    { annotations: { [PROVIDED_NODE_IP_ANNOTATION]: '10.0.0.2' } },
  )
  const start = (object?: object) => startMachine(cloudNodeMachine, INPUT).on(sync('nodes', object))

  test("keeps only the kubelet's IP, and does not initialize a node whose instance lacks it", () => {
    expectStep(start(node).on(instanceWith('10.0.0.1')), 'idle', /"failed"/)
    const patching = start(node).on(instanceWith('10.0.0.1', '10.0.0.2')).on(OK)
    expectStep(patching, 'updatingAddresses', /\[{"type":"InternalIP","address":"10.0.0.2"}\]/)
    for (const next of failRequest(patching)) expectStep(next, 'synced', /Synced/)
    expectStep(start(makeObject(node.spec)).on(instanceWith()).on(OK), 'synced', /Synced/)
  })
  test('retries a conflict with the live node, and other failures with backoff', () => {
    const updating = start(node).on(instanceWith('10.0.0.2'))
    const rereading = updating.on({ ...OK, code: 409, status: { reason: 'Conflict' } })
    expectStep(
      rereading.on({ ...OK, object: makeObject({}, { resourceVersion: '9' }) }),
      'writing.initializing',
      /"9".*x:\/\/a/,
    )
    for (const next of [...failRequest(updating), ...failCloudCall(start(node))]) expectStep(next, 'idle', /"failed"/)
  })
  test('restores a stable label from its beta label', () => {
    const restoring = start(makeObject({}, { labels: { 'failure-domain.beta.kubernetes.io/zone': 'z' } }))
    expectStep(expectStep(restoring, 'writing.restoringLabels', /"topology.kubernetes.io\/zone":"z"/).on(OK), 'synced')
    expectStep(start(), 'synced')
  })
  test('refreshes addresses again in the next period after any outcome', () => {
    const nodes = changed('nodes', makeObject())
    const fetching = startMachine(cloudNodeAddressControllerMachine, INPUT).on(nodes).on(nodes)
    const patching = expectStep(fetching.on(instanceWith('10.0.0.9')), 'patching', /10.0.0.9/)
    for (const next of [fetching.on(instanceWith()), ...failCloudCall(fetching), ...failRequest(patching)])
      expectStep(next.after('node status update period'), 'fetchingMetadata', /InstanceMetadata/)
  })
})

expectFullCoverage(cloudNodeAddressControllerMachine)
expectFullCoverage(cloudNodeMachine)
