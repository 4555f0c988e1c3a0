/**
 * Recordings hold the names of machines and the fields of their inputs. A data directory holds what machines write to
 * their disks. A rename in the source would compile, and would break the files that users have stored.
 */
import { readFileSync } from 'node:fs'
import { beforeAll, expect, test } from 'vitest'
import { SortedMap } from '#actor-model/base/sorted-map'
import { FORMAT_VERSION } from '#cli/serve/data-directory/files'
import { decodeValue, diffDisks } from '#cli/serve/data-directory/records'
import { builtInMachines } from '#machines/catalogue'
import { RECORDING_VERSION } from '#runtime/actor-system/replay/record'
import type { Cluster } from '#runtime/cluster/cluster'
import { createCluster } from '#runtime/public-api/index'
import { readText } from '#test/support/repository-files'

const ADVICE =
  'If a name is gone, keep it, or raise the format number and migrate the older files. If a name is new, make sure that files without it still open, and add its line to the list.'

/** The keys below these fields are the user's data. Objects of the Kubernetes API are left out too. */
const OPAQUE_FIELDS = new Set(['labels', 'annotations', 'env', 'capacity', 'options', 'body'])

/** Lists the paths of all fields, such as `input.command.objects[].resource`. */
function listFields(value: unknown, path: string): string[] {
  if (Array.isArray(value)) return [path, ...value.flatMap((item) => listFields(item, `${path}[]`))]
  if (value instanceof SortedMap) return [path, ...value.entries().flatMap(([, item]) => listFields(item, `${path}.*`))]
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value) || 'apiVersion' in value) return [path]
  const fields = Object.entries(value).filter(([, item]) => item !== undefined)
  return fields.flatMap(([key, item]) => {
    const field = `${path}.${/^[a-z][a-zA-Z]*\d?$/.test(key) ? key : '*'}`
    if (key === 'machine') return [`${field} = ${item}`]
    return OPAQUE_FIELDS.has(key) ? [field] : listFields(item, field)
  })
}

function expectListed(names: readonly string[], list: string): void {
  const listed = readFileSync(new URL(`names/${list}.txt`, import.meta.url), 'utf8')
  expect([...new Set(names)].sort(), ADVICE).toEqual(listed.trimEnd().split('\n'))
}

const getRole = (address: string): string => address.split('/')[0] ?? ''

/** Each cluster goes through the calls that start a machine from outside, or make one write to its disk. */
function useCluster(): Cluster {
  const cluster = createCluster({ nodes: 1, systemPods: true, logging: true })
  cluster.apply(readText('test/releases/project/database.yaml'))
  cluster.kubectl('create deployment web --image=nginx --port=80')
  cluster.kubectl('expose deployment web --port=80')
  cluster.kubectl.rolloutStatus('statefulset/db')
  cluster.exec('db-0', 'echo row | tee /data/rows > /proc/1/fd/1')
  cluster.traffic('http://web').stop()
  const node = cluster.addNode()
  cluster.run('10s')
  cluster.kubectl(`drain ${node} --ignore-daemonsets`)
  return cluster
}

function useCloudCluster(): Cluster {
  const cluster = createCluster({ nodes: 1, cloud: 'aws' })
  cluster.apply(readText('test/releases/project/database.yaml'))
  cluster.kubectl('create service loadbalancer db --tcp=80')
  cluster.kubectl.rolloutStatus('statefulset/db')
  cluster.exec('db-0', 'touch /data/rows')
  cluster.addNode()
  return cluster
}

let clusters: Cluster[] = []
beforeAll(() => {
  clusters = [useCluster(), useCloudCluster()]
})

test('operations have the names of their format', () => {
  const operations = clusters.flatMap(({ recording }) => recording.operations.map(({ operation }) => operation))
  const names = operations.flatMap((operation) => {
    const actor = operation.op === 'addHost' ? operation.boot : operation.op === 'spawn' ? operation : undefined
    if (actor === undefined) return []
    return listFields(actor.input, `${operation.op} ${getRole(actor.address)} as ${actor.machine}: input`)
  })
  expectListed(names, `recording-${RECORDING_VERSION}`)
})

test('the machines that operations start only in rare cases keep their names', () => {
  const names = ['kubectl-wait', 'kubectl-drain', 'addon-installer', 'node-pool']
  expect(
    builtInMachines.map(({ id }) => id),
    ADVICE,
  ).toEqual(expect.arrayContaining(names))
})

test('the disks in a data directory have the names of their format', () => {
  const names = clusters.flatMap(({ system }) => {
    const records = new Map<string, string | undefined>()
    diffDisks(system.internals.disks, new Map(), records)
    return [...records.values()].flatMap((json) => {
      const [process, key, value] = JSON.parse(json ?? '') as [string, string, string]
      return listFields(decodeValue(value), `${getRole(process)}: ${key.replace(/\/.*|\d.*/, '/*')}`)
    })
  })
  expectListed(names, `data-directory-${FORMAT_VERSION}`)
})
