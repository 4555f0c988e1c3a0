/** Runs each controller's scenario without faults, and then with a crash at each of its API writes, and with downtime. */
import { type Cluster, scenario } from 'kube-orrery'
import { exploreFaults, formatDiagnostics } from 'kube-orrery/testing'
import { expect, test } from 'vitest'
import { diskAgent } from './disk-agent.ts'
import { type Database, databaseOperator, databaseResource } from './operator.ts'
import { spreadScheduler } from './scheduler.ts'

const listPodNodes = (cluster: Cluster) =>
  cluster.pods({ namespace: 'default' }).flatMap(({ nodeName }) => nodeName ?? [])

const scheduling = scenario('the scheduler spreads pods', { nodes: 2 }, ({ cluster, apply, eventually }) => {
  cluster.spawn(spreadScheduler)
  const spec = { schedulerName: 'spread', containers: [{ name: 'web', image: 'nginx' }] }
  for (const name of ['a', 'b']) apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec })
  eventually('each node has a pod', (c) => new Set(listPodNodes(c)).size === 2)
})

const draining = scenario(
  'the agent drains its node',
  { nodes: 1 },
  ({ cluster, kubectl, runUntil, waitForReady, eventually }) => {
    cluster.spawn(diskAgent, { host: 'node-1', input: { nodeName: 'node-1' } })
    kubectl('create deployment db --image=redis')
    waitForReady()
    kubectl('label node node-1 disk=bad')
    runUntil((c) => listPodNodes(c).length === 0)
    kubectl('label node node-1 disk-')
    eventually('db is back', (c) => c.deployment('db').available)
  },
)

const options = { nodes: 1, resources: [databaseResource] }
const provisioning = scenario(
  'the operator follows a Database',
  options,
  ({ cluster, apply, kubectl, runUntil, eventually }) => {
    cluster.spawn(databaseOperator)
    for (const size of ['small', 'large']) {
      apply({ apiVersion: 'example.com/v1', kind: 'Database', metadata: { name: 'db' }, spec: { size } })
      runUntil((c) => c.get<Database>('databases', 'db')?.status?.size === size)
      runUntil((c) => c.exists('secrets', 'db') && c.get('configmaps', 'db')?.data?.['size'] === size)
    }
    kubectl('delete secret db --wait=false')
    runUntil((c) => c.exists('secrets', 'db'))
    kubectl('delete database db')
    eventually('its objects are gone', (c) => !c.exists('secrets', 'db') && !c.exists('configmaps', 'db'))
  },
)

test.for([scheduling, draining, provisioning])('$name', (each) => {
  const verdict = exploreFaults(each, { faults: ['crash', 'downtime'], depth: 1 })
  expect(verdict, formatDiagnostics(verdict)).toMatchObject({ status: 'passed', warnings: [] })
})
