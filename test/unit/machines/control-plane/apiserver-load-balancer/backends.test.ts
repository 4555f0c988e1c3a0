import { describe, expect, test } from 'vitest'
import {
  createBackendPool,
  dropClientConnection,
  isAnyBackendUp,
  recordBackendProbe,
  selectBackend,
} from '#machines/control-plane/apiserver-load-balancer/backends'

const pool = createBackendPool(['a/1', 'a/2', 'a/3'])
const probeRepeatedly = (times: number, ok: boolean, from = pool) => {
  let backends = from
  for (let i = 0; i < times; i++) backends = recordBackendProbe(backends, 'a/1', ok)
  return backends
}

describe('probes', () => {
  test('three consecutive failures mark a server down and two successes mark it up', () => {
    expect(probeRepeatedly(2, false).servers[0]?.up).toBe(true)
    const down = probeRepeatedly(3, false)
    expect(down.servers[0]?.up).toBe(false)
    expect(probeRepeatedly(1, true, down).servers[0]?.up).toBe(false)
    expect(probeRepeatedly(2, true, down).servers[0]?.up).toBe(true)
  })
  test('a success resets the failure count', () => {
    expect(probeRepeatedly(2, false, probeRepeatedly(1, true, probeRepeatedly(2, false))).servers[0]?.up).toBe(true)
  })
  test('an empty pool has no backend up, and a new pool has', () => {
    expect(isAnyBackendUp(createBackendPool([]))).toBe(false)
    expect(isAnyBackendUp(pool)).toBe(true)
  })
})

describe('backend selection', () => {
  test('is round-robin, and each client keeps its backend', () => {
    let backends = pool
    const assigned = ['x', 'y', 'x', 'z', 'w', 'y'].map((client) => {
      const [next, address] = selectBackend(backends, client)
      backends = next
      return address
    })
    expect(assigned).toEqual(['a/1', 'a/2', 'a/1', 'a/3', 'a/1', 'a/2'])
  })
  test('reports whether the connection is new', () => {
    const [connected, , isNew] = selectBackend(pool, 'x')
    expect([isNew, selectBackend(connected, 'x')[2]]).toEqual([true, false])
    const disconnected = dropClientConnection(connected, 'x')
    expect(selectBackend(disconnected, 'x').slice(1)).toEqual(['a/2', true])
    expect(dropClientConnection(disconnected, 'x')).toBe(disconnected)
  })
  test('skips backends that are down or excluded', () => {
    expect(selectBackend(probeRepeatedly(3, false), 'x')[1]).toBe('a/2')
    expect(selectBackend(selectBackend(pool, 'x')[0], 'x', 'a/1')[1]).toBe('a/2')
    expect(selectBackend(createBackendPool(['a/1']), 'x', 'a/1')[1]).toBeUndefined()
  })
})
