import { expect, test } from 'vitest'
import { senderFinderMachine } from '#machines/container/network/sender-finder'
import { expectFullCoverage, startMachine } from '#test/support/machine-harness'

const workload = { kind: 'StatefulSet', namespace: 'default', name: 'db', apiserver: 'kube-apiserver/cp-1' }
const start = (unreachablePod?: string) => startMachine(senderFinderMachine, { workload, unreachablePod })
const pod = (name: string, metadata = {}) => ({
  metadata: {
    name,
    namespace: 'default',
    ownerReferences: [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: name.split('-')[0], controller: true }],
    ...metadata,
  },
  spec: { nodeName: 'node-1' },
  status: { containerStatuses: [{ containerID: `containerd://${name}`, state: { running: {} } }] },
})
const listed = (...pods: object[]) => ({ type: 'api.response', code: 200, list: { objects: { values: () => pods } } })
const getCallee = (actor: ReturnType<typeof start>) => actor.effectsOfType('call')[0]?.to

test('asks the running pods of the workload in turn, and reports the first that responds', () => {
  const pods = listed(pod('web-0'), pod('db-0'), pod('db-1'))
  const first = start().on(pods)
  expect(getCallee(first)).toBe('container/node-1/db-0')
  const second = first.after('response timeout').after('poll interval').on(pods)
  expect(getCallee(second)).toBe('container/node-1/db-1')
  const found = second.on({
    type: 'network.inspected',
    network: { pod: 'default/db-1', sandbox: 'pod-sandbox/node-1/a' },
  })
  expect(found.effectsOfType('send')).toMatchObject([{ event: { sender: { pod: 'default/db-1' } } }])
  expect(found.done).toBe(true)
})
test('an unreachable pod stays the sender until it is deleted', () => {
  const select = (metadata: object) => getCallee(start('default/db-1').on(listed(pod('db-0'), pod('db-1', metadata))))
  expect([select({}), select({ deletionTimestamp: 'now' })]).toEqual(['container/node-1/db-1', 'container/node-1/db-0'])
})
test('tries again after any failure', () => {
  const asking = start().on(listed(pod('db-0')))
  for (const actor of [
    start().on(listed()),
    start().on({ type: 'call.lost' }),
    start().after('response timeout'),
    asking.on({ type: 'call.lost' }),
    asking.on({ type: 'network.inspected' }),
  ])
    expect(actor.state).toBe('waiting')
})
expectFullCoverage(senderFinderMachine)
