import { expect, test } from 'vitest'
import { defineController } from '#runtime/cluster/controller-runtime/define-controller'
import { createCluster } from '#runtime/cluster/create'
import { createArchitectureView } from '#runtime/inspection/pictures/architecture'
import { drawArchitecture, drawSequence } from '#runtime/inspection/pictures/draw'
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

const listApiClients = ({ nodes, edges }: ReturnType<typeof createArchitectureView>) =>
  edges
    .filter(({ target }) => target.endsWith('/kube-apiserver'))
    .map(({ source }) => nodes.find(({ id }) => id === source)?.title)

test("the calls of add-ons are their own, and not those of the user's pods or the controller manager", () => {
  const cluster = createCluster({ nodes: 1, ingress: true })
  const trace = recordTrace(cluster, () => {
    cluster.apply(`{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: data },
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }`)
    cluster.apply(`{ apiVersion: v1, kind: Pod, metadata: { name: web }, spec: { containers: [{ name: web, image: nginx }],
      volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }] } }`)
    cluster.run('30s')
  })
  const view = createArchitectureView(trace)
  expect(listApiClients(view)).toEqual(expect.arrayContaining(['ingress-controller', 'local-path-provisioner']))
  expect(listApiClients(view)).not.toContain('Pods')
  expect(view.nodes.filter(({ title }) => title === 'Pods')).toMatchObject([{ body: ['web'] }])
})

test('system pods belong to the boxes of their programs', () => {
  const cluster = createCluster({ nodes: 1, systemPods: true })
  const { nodes, edges } = createArchitectureView(recordTrace(cluster, () => cluster.run('15s')))
  expect(nodes.map(({ title }) => title)).not.toContain('Pods')
  expect(edges).toContainEqual(expect.objectContaining({ target: 'node:node-1/kube-proxy', labels: ['runs'] }))
})

test('the nodes are in order from left to right', async () => {
  const cluster = createCluster({ nodes: 2, systemPods: true })
  cluster.kubectl('create deployment web --image=nginx --replicas=3')
  cluster.run('20s')
  const svg = await drawArchitecture(cluster)
  const titles = [...svg.matchAll(/ x="([\d.]+)"[^>]*>Node: (.*?)</g)].sort((a, b) => Number(a[1]) - Number(b[1]))
  expect(titles.map(([, , node]) => node)).toEqual(['node-1', 'node-2'])
})

test('Mermaid has the frames in order, and the arrows', async () => {
  const text = await drawArchitecture(createCluster({ nodes: 2 }), { format: 'mermaid' })
  expect(text.match(/(?<=subgraph \w+\[").*(?="\])/g)).toEqual([
    'Control plane#58; cp-1',
    'Node#58; node-1',
    'Node#58; node-2',
  ])
  const findAlias = (title: string) => new RegExp(`(\\w+)\\("${title}"`).exec(text)?.[1]
  expect(text).toMatch(new RegExp(`${findAlias('kube-apiserver')} -->\\|".*watch.*"\\| ${findAlias('etcd')}\n`))
})

test("a request passes through the cloud's load balancer, and not through its API", () => {
  const cluster = createCluster({ nodes: 1, cloud: 'gcp' })
  cluster.kubectl('run web --image=nginx')
  cluster.kubectl('expose pod web --port=80 --type=LoadBalancer')
  cluster.run('4m')
  const ip = cluster.get('service', 'web')?.status?.loadBalancer?.ingress?.[0]?.ip
  const trace = recordTrace(cluster, () => cluster.request(`http://${ip}/`, { from: 'outside' }))
  for (const messages of [false, true])
    expect(drawSequence(trace, { messages, format: 'mermaid' }).match(/cloud-[\w-]+/g)).toEqual(['cloud-load-balancer'])
})
