import { expect, test } from 'vitest'
import type { Cluster } from '#runtime/cluster/cluster'
import {
  listDescribedFields,
  listFaultKindHelp,
  runFaultCommand,
  stopFaults,
} from '#runtime/cluster/control/fault-commands'
import { LiveSession } from '#runtime/cluster/control/live-session'
import { forkCloudCluster, forkCluster } from '../../faults/clusters.ts'

function run(cluster: Cluster, line: string) {
  const [fault = '', ...args] = line.split(' ')
  return runFaultCommand(cluster, { fault, args })
}
const listStatuses = ({ faults }: Cluster) => faults.list().map(({ status }) => status)

test.each([
  ['power off node-1', { kind: 'power', host: 'node-1' }],
  ['power node-1 after=1s duration=500', { kind: 'power', host: 'node-1', start: { after: '1s' }, duration: 500 }],
  ['partition node-1 oneWay=true cp-1', { kind: 'partition', from: 'node-1', to: 'cp-1', oneWay: true }],
  ['skew node-1 -1500', { kind: 'skew', host: 'node-1', offset: -1_500 }],
  ['consume-memory node-1 100', { kind: 'consume-memory', host: 'node-1', quantity: '100' }],
  [
    'fail-request resource=deploy name=1 status=503 subresource=',
    { kind: 'fail-request', resource: 'deployments.apps', name: '1', status: 503, subresource: '' },
  ],
])('parses %s', (line, fault) => expect(run(forkCluster(), line)?.fault).toEqual(fault))

test.each([
  ['power off node-1', 'power on node-1'],
  ['stop kubelet/node-1', 'start kubelet/node-1'],
  ['pause kubelet/node-1', 'resume kubelet/node-1'],
  ['partition node-1', 'heal node-1'],
  ['slow-disk node-1 1s', 'restore-disk node-1'],
  ['zone-outage eu-west-1a', 'restore-zone eu-west-1a'],
  ['stop-instance node-1', 'start-instance node-1'],
  ['fail-launch default', 'restore-launches default'],
  ['fail-cloud-api', 'restore-cloud-api'],
  ['throttle-cloud-api 0.5', 'restore-cloud-api'],
])('%s is ended by %s', (fault, repair) => {
  const cluster = forkCloudCluster()
  run(cluster, fault)
  expect(listStatuses(cluster)).toEqual(['active'])
  run(cluster, repair)
  expect(listStatuses(cluster)).toEqual(['ended'])
})

test.each([
  ['crsh x', 'did you mean "crash"'],
  ['power off node-1 node-2', 'unexpected argument "node-2"; usage: power <host>'],
  ['crash off kubelet/node-1', 'unexpected argument "kubelet/node-1"; usage: crash <process|pods>'],
  ['power node-1 host=cp-1', 'host is given twice'],
  ['power node-1 kind=crash', 'kind is given twice'],
  ['power node-1 start=1h after=1s', 'either start or after'],
  ['power node-1 status=500', 'status: unknown field'],
  ['heal', 'usage: heal <from> [to]'],
  ['restore-disk a b', 'usage: restore-disk <host>'],
  ['start kubelet/node-1', 'already running'],
])('rejects %s', (line, message) => expect(() => run(forkCluster(), line)).toThrow(message))

test('required fields are positional, except those of request faults', () => {
  const named = listFaultKindHelp().filter(({ usage }) => usage.includes('='))
  expect(named.map(({ name }) => name)).toEqual(['delay-request', 'delay-response', 'concurrent-write'])
})

test('the fields that are flags have a description', () => {
  const fields = listDescribedFields()
  expect([...fields.keys()]).toEqual(expect.arrayContaining(['after', 'duration', 'verb', 'status', 'times']))
  expect(fields.has('host')).toBe(false)
  expect([...fields.values()]).not.toContain('')
})

test('a command that has no effect says so', () => {
  const cluster = forkCloudCluster()
  run(cluster, 'zone-outage eu-west-1a')
  expect(() => run(cluster, 'crash kubelet/node-1')).toThrow('had no effect')
  expect(() => run(cluster, 'power on node-1')).toThrow('cannot be powered on')
})

test('stopFaults ends one fault or all', () => {
  const cluster = forkCluster()
  for (const line of ['power node-1', 'hold-watch', 'power cp-1 after=1h']) run(cluster, line)
  stopFaults(cluster, 2)
  expect(listStatuses(cluster)).toEqual(['active', 'ended', 'pending'])
  expect(() => stopFaults(cluster, 4)).toThrow('there is no fault 4')
  stopFaults(cluster)
  expect(listStatuses(cluster)).toEqual(['ended', 'ended', 'ended'])
})

test('the inspector injects, lists and ends faults of any kind', () => {
  const session = new LiveSession(forkCluster(), () => undefined)
  session.execute({ type: 'fault', fault: 'fill-disk', args: ['node-1'] })
  expect(session.faultMenu).toEqual({
    kinds: listFaultKindHelp(),
    open: [{ id: 1, text: 'fill the disk of node-1 (active)' }],
  })
  expect(session.faultMenu.kinds).toContainEqual(
    expect.objectContaining({ name: 'delay-request', usage: 'delay=<delay>' }),
  )
  session.execute({ type: 'endFault', id: 1 })
  expect(session.faultMenu.open).toEqual([])
})
