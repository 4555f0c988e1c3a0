import { expect, test } from 'vitest'
import {
  addNominatedPod,
  deleteNominatedPod,
  getNominatedNodeName,
  getNominatedPodsForNode,
  NO_POD_NOMINATIONS,
  updateNominatedPod,
} from '#machines/control-plane/kube-scheduler/queue/nominations'
import { makePodWithRequests } from '#test/support/fixtures/scheduler'

const podNominatedTo = (nominatedNodeName: string) =>
  makePodWithRequests('web', { status: { nominatedNodeName } } as object)
const getNomination = (nominations: typeof NO_POD_NOMINATIONS) => nominations.nodes.get('default/web')

test('nominates a pod to the given node, or by default to its nominatedNodeName', () => {
  expect([getNominatedNodeName(makePodWithRequests('web')), getNominatedNodeName(podNominatedTo('a'))]).toEqual([
    '',
    'a',
  ])
  expect([
    getNomination(addNominatedPod(NO_POD_NOMINATIONS, makePodWithRequests('web'))),
    getNomination(addNominatedPod(NO_POD_NOMINATIONS, podNominatedTo('a'))),
  ]).toEqual([undefined, 'a'])
  const moved = addNominatedPod(addNominatedPod(NO_POD_NOMINATIONS, podNominatedTo('a')), podNominatedTo('a'), 'b')
  expect([
    getNomination(moved),
    getNominatedPodsForNode(moved, 'a').size,
    getNominatedPodsForNode(moved, 'b').keys(),
  ]).toEqual(['b', 0, ['default/web']])
  expect(addNominatedPod(moved, podNominatedTo('a'), '')).toEqual(NO_POD_NOMINATIONS)
})
test('an update without nominatedNodeName keeps the in-memory nomination', () => {
  const inMemory = addNominatedPod(NO_POD_NOMINATIONS, makePodWithRequests('web'), 'a')
  expect(getNomination(updateNominatedPod(inMemory, makePodWithRequests('web'), makePodWithRequests('web')))).toBe('a')
  expect(getNomination(updateNominatedPod(inMemory, makePodWithRequests('web'), podNominatedTo('b')))).toBe('b')
  expect(getNomination(updateNominatedPod(inMemory, podNominatedTo('a'), makePodWithRequests('web')))).toBeUndefined()
  expect(updateNominatedPod(NO_POD_NOMINATIONS, makePodWithRequests('web'), makePodWithRequests('web'))).toBe(
    NO_POD_NOMINATIONS,
  )
})
test('deleting a nomination keeps the other pods nominated to the node', () => {
  const two = addNominatedPod(
    addNominatedPod(NO_POD_NOMINATIONS, podNominatedTo('a')),
    makePodWithRequests('other'),
    'a',
  )
  expect(getNominatedPodsForNode(deleteNominatedPod(two, 'default/web'), 'a').keys()).toEqual(['default/other'])
  expect(deleteNominatedPod(two, 'default/missing')).toBe(two)
})
