import { expect, test } from 'vitest'
import { call } from '#actor-model/contract'
import type { EvictionPdbCheckContext } from '#machines/control-plane/kube-apiserver/handlers/disruption-claim'
import { evictionInvariants } from '#machines/control-plane/kube-apiserver/invariants'
import type { WriteRequestContext } from '#machines/control-plane/kube-apiserver/request/context'
import type { Invariant } from '#protocol/invariants'

const findViolations = <C>(machine: string, after: object, event: object): readonly string[] =>
  (evictionInvariants as unknown as readonly Invariant<C>[])
    .filter((invariant) => invariant.machine === machine)
    .flatMap(({ findViolation }) => {
      const delivery = { self: 'x/cp-1', at: 0, from: '', event: { type: 'api.response' }, before: undefined }
      const effects = [call('kube-apiserver/cp-1', event as { type: string })]
      return (
        findViolation({ ...delivery, after: after as C, previousState: 'idle', state: 'updatingBudget', effects }) ?? []
      )
    })

test('disruptionsAllowed must decrease by exactly one and never go below zero', () => {
  const checkDecrement = (allowedBefore: number, allowedAfter: number, verb = 'update') =>
    findViolations<EvictionPdbCheckContext>(
      'disruption-claim',
      { budgets: [{ metadata: { name: 'b' }, status: { disruptionsAllowed: allowedBefore } }] },
      { type: 'api.request', verb, body: { status: { disruptionsAllowed: allowedAfter } } },
    )
  expect([checkDecrement(2, 1), checkDecrement(1, 0), checkDecrement(0, -1, 'get')]).toEqual([[], [], []])
  expect(checkDecrement(0, -1)).toEqual(['disruptionsAllowed of b went from 0 to -1'])
  expect(checkDecrement(2, 2)).toEqual(['disruptionsAllowed of b went from 2 to 2'])
})
test('an eviction may modify a pod only if it was allowed or needs no budget check', () => {
  const checkWrite = (granted: object | undefined, phase = 'Running', subresource = 'eviction', type = 'etcd.Txn') =>
    findViolations<WriteRequestContext>(
      'api-request',
      {
        request: { subresource, name: 'p' },
        current: { metadata: { name: 'p' }, status: { phase } },
        budgetDecision: granted,
      },
      { type },
    )
  const allowed = { type: 'disruption.response' }
  expect([checkWrite(allowed), checkWrite(undefined, 'Pending')]).toEqual([[], []])
  expect([
    checkWrite(undefined, 'Running', 'status'),
    checkWrite(undefined, 'Running', 'eviction', 'etcd.Range'),
  ]).toEqual([[], []])
  expect(checkWrite(undefined)).toEqual(['pod p was modified before its eviction was allowed'])
  expect(checkWrite({ ...allowed, rejection: { code: 429 } })).toHaveLength(1)
})
