import { expect, test } from 'vitest'
import type { Fault } from '#runtime/faults/kinds'
import { createRunResult } from '#runtime/testing/engine/verdict'
import { formatPointCoverage, warnOfUntriedPoints } from '#runtime/testing/search/budget'
import { countPoints, orderPoints } from '#runtime/testing/search/point-plan'

const createSite = (key: string, fields = {}) => ({
  key,
  isRead: false,
  isAuxiliary: false,
  faults: (['crash', 'pause'] as const).map((kind) => ({ kind, process: key }) as Fault),
  ...fields,
})
const SITES = [
  createSite('PING', { isAuxiliary: true }),
  createSite('GET', { isRead: true }),
  createSite('SET'),
  createSite('SET'),
]
const order = (kinds?: string[]) => orderPoints(SITES, kinds).map((fault) => Object.values(fault).join(' '))

test('sites take turns, with writes first and handshakes last', () => {
  expect(order()).toEqual(['crash SET', 'pause GET', 'pause SET', 'crash GET', 'crash PING', 'pause PING'])
})

test('named kinds restrict the points', () => {
  expect(order(['pause', 'skew'])).toEqual(['pause SET', 'pause GET', 'pause PING'])
  expect(order(['pods'])).toEqual([])
  expect(order(['all'])).toHaveLength(6)
})

test('the default selects every fault, and `pods` selects the faults of pods', () => {
  const faults = [{ kind: 'delay-response' }, { kind: 'crash', pods: 'pod/a' }]
  const select = (selection?: string) => orderPoints([createSite('a', { faults })], selection).map(({ kind }) => kind)
  expect([undefined, 'pods', 'delay-response'].map(select)).toEqual([
    ['delay-response', 'crash'],
    ['crash'],
    ['delay-response'],
  ])
})

test('a single point is counted in the singular', () => {
  const points = countPoints([createRunResult({})], 1)
  expect(formatPointCoverage(points)).toBe('0 of 1 fault point')
})

test('a point whose fault did not fire is not tried, and a larger budget would not help it', () => {
  const results = [createRunResult({}), createRunResult({ faults: [{ kind: 'crash', process: 'a' }] })]
  expect(countPoints(results, 2)).toEqual({ tried: 1, unfired: 1, total: 2 })
  expect(warnOfUntriedPoints(countPoints(results, 2))).toEqual([])
  expect(warnOfUntriedPoints(countPoints(results, 3))).toMatchObject([
    { kind: 'coverage', property: 'fault points', message: expect.stringContaining('1 of 3 possible faults') },
  ])
})
