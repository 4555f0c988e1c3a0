/** Compares the table of components with the actors of running clusters. */
import { beforeAll, expect, test } from 'vitest'
import { machineCatalog } from '#machines/catalogue'
import { COMPONENTS, type Component, findComponentOfActor, isPlumbing } from '#machines/components'
import type { ActorSystem } from '#runtime/actor-system/actor-system'
import { createCluster } from '#runtime/cluster/create'
import { BUILT_IN_SAMPLE_RUNS } from '#runtime/testing/graph/runs/index'

/** The addresses at which each machine ran, by component, and then by machine and process. */
const observed = new Map(COMPONENTS.map(({ name }) => [name, new Map<string, Map<string, Set<string>>>()]))
const parents = new Map<string, string | undefined>()
const roots = new Map<string, string>()

function observe(system: ActorSystem): void {
  system.observers.trace.subscribe(({ to, from, machine, before }, { process = to }) => {
    if (before !== undefined) return
    // Containers and sandboxes are processes of their own, and belong to the component that starts them.
    const owner = process === to && !findComponentOfActor(to) ? (system.incarnation(from)?.process ?? '') : process
    // The host starts netfilter, which the table lists with the component that programs it.
    const name = machine === 'netfilter' ? 'kube-proxy' : (findComponentOfActor(owner)?.name ?? '')
    const machines = observed.get(name)
    // A component also runs machines of others: a user's scheduler plugin, or the workloads' client for a webhook.
    const entry = machineCatalog.find(({ machine: { id } }) => id === machine)
    if (machines === undefined || isPlumbing(machine) || entry === undefined || entry.component === 'workload') return
    if (owner === to) roots.set(name, machine)
    parents.set(machine, system.machineId(from))
    const byProcess = machines.get(machine) ?? new Map<string, Set<string>>()
    machines.set(machine, byProcess.set(owner, new Set(byProcess.get(owner)).add(to)))
  })
}

function listMachines({ main, parts }: Component) {
  const all = [main ?? [], parts].flat()
  return [...all, ...all.flatMap(({ worker }) => worker ?? [])]
}

beforeAll(() => {
  for (const { options, run } of BUILT_IN_SAMPLE_RUNS) run(createCluster(options, undefined, observe))
}, 300_000)

test.each(COMPONENTS)('$name runs the machines that the table lists, and no others', (component) => {
  const listed = listMachines(component).map(({ machine }) => machine)
  expect([...(observed.get(component.name)?.keys() ?? [])].sort()).toEqual(listed.sort())
  expect(roots.get(component.name)).toBe(component.process)
  for (const { machine, worker } of component.parts) if (worker) expect(parents.get(worker.machine)).toBe(machine)
})

test.each(COMPONENTS)('$name has one actor of a machine exactly where the table says so', (component) => {
  const miscounted = listMachines(component).filter(({ machine, count }) => {
    const processes = [...(observed.get(component.name)?.get(machine)?.values() ?? [])]
    // An address that ends with the host or the component has no key by which a second actor could differ.
    const hasKey = (address: string) => ![undefined, component.name].includes(address.split('/')[2])
    const isSingle = processes.every((addresses) => addresses.size === 1 && ![...addresses].some(hasKey))
    return isSingle !== (count === 'one')
  })
  expect(miscounted).toEqual([])
})

test.each(['containerd', 'cri-o', 'docker'] as const)(
  'the numbers follow the objects of a cluster with %s',
  (runtime) => {
    const cluster = createCluster({ nodes: 2, runtime })
    const containers = [
      {
        name: 'web',
        image: 'nginx',
        readinessProbe: { tcpSocket: { port: 80 } },
        livenessProbe: { tcpSocket: { port: 80 } },
      },
      { name: 'cache', image: 'redis', readinessProbe: { tcpSocket: { port: 6379 } } },
    ]
    const labels = { app: 'web' }
    const spec = {
      replicas: 3,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers } },
    }
    cluster.apply({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec })
    cluster.waitForReady()
    const { system } = cluster
    const objects = { pod: 3, container: 6, probe: 9, Deployment: 1, ReplicaSet: 1, node: 2, namespace: 4, Service: 1 }
    const machines = COMPONENTS.flatMap(listMachines)
    for (const [unit, expected] of Object.entries(objects)) {
      const counted = machines.filter(({ count }) => count === `one for each ${unit}`)
      expect(counted, unit).not.toEqual([])
      for (const { machine } of counted)
        expect
          .soft(
            system.addresses.filter((address) => system.machineId(address) === machine),
            machine,
          )
          .toHaveLength(expected)
    }
  },
)
