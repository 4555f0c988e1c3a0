/** Plants errors in true sequence diagrams, to show that the picture oracle finds them. */
import { expect, test } from 'vitest'
import { createCluster } from '#runtime/cluster/create'
import type { SequenceMessage } from '#runtime/diagrams/sequence'
import { selectSequence } from '#runtime/inspection/pictures/sequence'
import { recordTrace } from '#runtime/inspection/recording/recorder'
import { findWrongRows } from '#test/support/picture-oracle/sequence-rows'

const cluster = createCluster({ nodes: 1 })
const creation = recordTrace(cluster, () => {
  cluster.kubectl('create deployment web --image=nginx --replicas=2')
  cluster.kubectl('expose deployment web --port=80')
  cluster.run('10s')
})
const outage = recordTrace(cluster, () => {
  cluster.faults.inject({ kind: 'fail-request', verb: 'update', resource: 'leases', status: 500, times: 1 })
  cluster.kubectl(`patch deployment web -p '{"spec":{"progressDeadlineSeconds":20}}'`)
  cluster.kubectl('set image deployment/web nginx=registry.invalid/web')
  cluster.run('30s')
  cluster.kubectl('scale deployment/web --replicas=0')
  cluster.run('5s')
})

type Edit = (rows: readonly SequenceMessage[]) => SequenceMessage[]

function replace(text: string, edit: (row: SequenceMessage) => SequenceMessage[]): Edit {
  return (rows) => rows.flatMap((row) => (`${row.label} ${row.sublabel}`.includes(text) ? edit(row) : row))
}
const change = (text: string, fields: Partial<SequenceMessage>) => replace(text, (row) => [{ ...row, ...fields }])
const drop = (text: string) => replace(text, () => [])
const fold = (text: string, fields?: Partial<SequenceMessage>) =>
  replace(text, (row) => [{ ...row, kind: 'fold', folded: [{ ...row, ...fields }] }])
const reverse: Edit = (rows) => rows.toReversed()

test('the oracle accepts the diagrams as they are drawn', () => {
  expect([creation, outage].flatMap((trace) => findWrongRows(trace, selectSequence(trace, {})))).toEqual([])
})

test.each([
  ['a wrong sender', creation, change('bind', { from: 'kubelet' }), /has the ends kubelet →/],
  ['a wrong receiver', creation, change('bind', { to: 'kubelet' }), /has the ends \S+ → kubelet/],
  ['a wrong sender in a fold', creation, fold('bind', { from: 'kubelet' }), /has the ends kubelet →/],
  ['a wrong time', creation, change('bind', { atMs: 0 }), /has the wrong time/],
  ['a wrong order', creation, reverse, /is below a later row/],
  ['an effect above its cause', creation, reverse, /bound .* is drawn above/],
  ['a watch to a wrong lane', creation, change('watch: Deployment', { to: 'kubelet' }), /is no recorded delivery/],
  ['a watch of a wrong object', creation, change('watch:', { label: 'watch: Pod db' }), /is no recorded delivery/],
  ['a watch without its write', creation, drop('create ReplicaSet'), /follows no drawn write/],
  ['a missing failed heartbeat', outage, drop('request rejected'), /of leases.* has no row/],
  ['a missing failed pull', outage, drop('pull failed'), /pull failed.* has no row/],
  ['a missing stalled rollout', outage, drop('ProgressDeadlineExceeded'), /ProgressDeadlineExceeded.* has no row/],
  ['a missing loss of all endpoints', outage, drop('0 ready endpoints'), /no ready endpoint.* has no row/],
  ['a failure that only a fold has', outage, fold('ProgressDeadlineExceeded'), /is folded before/],
])('the oracle finds %s', (_name, trace, edit, problem) => {
  const diagram = selectSequence(trace, {})
  expect(findWrongRows(trace, { ...diagram, messages: edit(diagram.messages) }).join('\n')).toMatch(problem)
})
