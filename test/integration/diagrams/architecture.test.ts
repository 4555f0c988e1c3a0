import { expect, test } from 'vitest'
import { defineController } from '#runtime/cluster/controller-runtime/define-controller'
import { createCluster } from '#runtime/cluster/create'
import { createArchitectureView } from '#runtime/inspection/pictures/architecture'
import { recordTrace } from '#runtime/inspection/recording/recorder'

test.each([
  ['kindnet', 'kindnetd'],
  ['flannel', 'flanneld'],
  ['calico', 'calico-node'],
] as const)('the architecture of a cluster with %s has %s', (cni, daemon) => {
  const { nodes } = createArchitectureView(recordTrace(createCluster({ nodes: 1, cni }), () => undefined))
  expect(nodes.map(({ title }) => title).filter((title) => /kindnet|flannel|calico/.test(title))).toEqual([daemon])
})

test("a user's controller has a box and its watch, even while it is idle", () => {
  const controller = defineController({ name: 'mirror', for: 'configmaps', reconcile() {} })
  const cluster = createCluster({ nodes: 1, controllers: [controller] })
  const { nodes, edges } = createArchitectureView(recordTrace(cluster, () => undefined))
  const box = nodes.find(({ title }) => title === 'mirror-controller')
  expect(edges.filter(({ source }) => source === box?.id)).toMatchObject([
    { target: 'Control plane/kube-apiserver', labels: ['watch'] },
  ])
})

test("kindnet's policy agent has its own name, although the router runs it", () => {
  const cluster = createCluster({ nodes: 1 })
  const trace = recordTrace(cluster, () => {
    cluster.kubectl('apply -f -', {
      stdin: {
        apiVersion: 'networking.k8s.io/v1',
        kind: 'NetworkPolicy',
        metadata: { name: 'deny' },
        spec: { podSelector: {} },
      },
    })
    cluster.run('1s')
  })
  const titles = createArchitectureView(trace).nodes.map(({ title }) => title)
  expect(titles.filter((title) => /router|policy/.test(title))).toEqual(['kindnet policy agent'])
})
