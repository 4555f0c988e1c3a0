/**
 * Describes the cluster that a command has built. Each command prints something else, and some print too little to show
 * every option, so a config file watches the library and writes the same description for all.
 */
import type { ResourceTypes } from '#runtime/cluster-state/queries/resource-types'
import type { Invocation } from './workspace.ts'

const RESOURCES = ['nodes', 'pods', 'services', 'configmaps', 'secrets'] as const

export type ObservedCluster = { readonly [R in (typeof RESOURCES)[number]]: readonly ResourceTypes[R][] } & {
  readonly seed: number
  readonly maxObjects: number
  readonly engine: string
  readonly skipIdle: boolean
  /** The names of the programs in the option `images`. */
  readonly programs: readonly string[]
  /** Of all actors. */
  readonly addresses: readonly string[]
  /** The kube-proxy rules of `node-1`. */
  readonly rules: string
}

/** Returns the source of a config file with these options. */
export const createProbeConfig = (options: object): string => `import { writeFileSync } from 'node:fs'
import { createCluster } from 'kube-orrery'
const sample = createCluster({ apiOnly: true })
const clustersByClock = new WeakMap()
let latest
function afterCall(instance, name, listener) {
  const prototype = Object.getPrototypeOf(instance)
  const method = prototype[name]
  prototype[name] = function (...args) {
    const result = method.apply(this, args)
    listener(this, result)
    return result
  }
}
// The cluster of interest is the last one that has booted or installed manifests.
afterCall(sample.history, 'start', ({ cluster }) => clustersByClock.set(cluster.clock, (latest = cluster)))
afterCall(sample.history, 'branch', (_, copy) => clustersByClock.set(copy.clock, copy))
afterCall(sample.assumedWrites, 'expect', ({ cluster }) => (latest = clustersByClock.get(cluster.clock) ?? latest))
process.on('SIGTERM', () => process.exit())
process.on('exit', () => {
  const cluster = latest.fork()
  cluster.run('2s')
  const { seed, addresses } = cluster.system
  const { maxObjects, engine } = cluster.options
  const programs = cluster.options.images.flatMap(({ program }) => program?.name ?? [])
  const { skipIdle } = cluster.system.internals.options
  const rules = addresses.includes('kube-proxy/node-1') ? cluster.proxyRules('node-1') : ''
  const objects = Object.fromEntries(${JSON.stringify(RESOURCES)}.map((name) => [name, cluster.get(name)]))
  writeFileSync('cluster.json', JSON.stringify({ ...objects, seed, maxObjects, engine, skipIdle, programs, addresses, rules }))
})
export default ${JSON.stringify(options)}`

/** Ends the command if it is still running. */
export async function observeCluster(invocation: Invocation): Promise<ObservedCluster> {
  await invocation.stop()
  return JSON.parse(invocation.workspace.read('cluster.json'))
}
