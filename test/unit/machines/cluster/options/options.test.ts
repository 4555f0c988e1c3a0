import { expect, test } from 'vitest'
import { InvalidOptionsError, resolveClusterOptions } from '#cluster/options/options'

test('applies defaults and derives the etcd size from the control plane count', () => {
  expect(resolveClusterOptions({})).toMatchObject({ nodes: 3, controlPlanes: 1, etcd: 1, seed: 42, strict: true })
  const etcds = [1, 2, 3, 4, 5, 7].map((controlPlanes) => resolveClusterOptions({ controlPlanes }).etcd)
  expect(etcds).toEqual([1, 1, 3, 3, 5, 5])
  expect(resolveClusterOptions({ controlPlanes: 5, etcd: 3 }).etcd).toBe(3)
})

test.each([
  [{ nodes: -1 }, 'nodes: -1 is not a whole number from 0 up'],
  [{ nodes: 1.5 }, 'nodes: 1.5 is not a whole number from 0 up'],
  [{ controlPlanes: 0 }, 'controlPlanes: 0 is not a whole number from 1 up'],
  [
    { controllerRate: 5_000 as never },
    'controllerRate: 5000 is not a valid rate limit; use for example { perSecond: 20, burst: 30 }, or undefined for no limit',
  ],
  [
    { schedulerRate: { perSecond: 0, burst: 1 } },
    'schedulerRate: {"perSecond":0,"burst":1} is not a valid rate limit; use for example { perSecond: 20, burst: 30 }, or undefined for no limit',
  ],
  [{ controlPlanes: 3, etcd: 2 }, 'etcd: 2 members are not supported; use 1, 3 or 5'],
  [{ controlPlanes: 1, etcd: 3 }, 'etcd: 3 members need as many control planes; there are 1'],
  [{ etcd: [] }, 'etcd: "" is not a valid etcd client URL; use for example http://127.0.0.1:2379'],
  [{ etcd: ['etcd:2379'] }, 'etcd: "etcd:2379" is not a valid etcd client URL; use for example http://127.0.0.1:2379'],
  [
    { etcd: ['http://a:2379'], objects: [{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a' } }] },
    'objects: cannot be used with an external etcd; apply the objects once the cluster is ready',
  ],
  [
    { etcd: ['http://a:2379'], bug: 'progress-ahead' as const },
    'bug: requires the simulated etcd and cannot be used with an external etcd',
  ],
])('rejects %o with an explanation', (options, message) => {
  expect(() => resolveClusterOptions(options)).toThrow(new InvalidOptionsError(message))
})

test('rejects an unknown option and lists the valid ones', () => {
  expect(() => resolveClusterOptions({ node: 3 } as never)).toThrow(/^unknown option "node"; choose from .*\bnodes, /)
})

test('an external etcd forces the ready option to false', () => {
  expect(resolveClusterOptions({ etcd: ['http://a:2379', 'http://b:2379/'] })).toMatchObject({ ready: false })
})
