/** One story for each component in docs/guides/pictures/architecture.svg, and for the cloud controller manager. */
import { type Cluster, createCluster } from 'kube-orrery'
import { expect, test } from 'vitest'

const serving = createCluster({ nodes: 2 })
serving.kubectl('create deployment web --image=nginx:1.26 --port=80 --replicas=2')
serving.kubectl('expose deployment web')
serving.kubectl(`run client --image=busybox --overrides='{"spec":{"nodeName":"node-1"}}' -- sleep 86400`)
serving.waitForReady()

const canFetch = (cluster: Cluster, host: string | undefined): boolean =>
  cluster.exec('client', `wget -q -T 2 -O - http://${host}`).exitCode === 0

const getServiceIp = (cluster: Cluster, name: string) => cluster.get('services', name)?.spec?.clusterIP

const getWebPod = (cluster: Cluster, node: string) =>
  cluster.deployment('web').pods.find(({ nodeName }) => nodeName === node) ?? expect.fail(`${node} has no pod of web`)

test('kubectl rolls out an image, and undoes that', () => {
  const { kubectl } = serving.fork()
  const getImage = () => kubectl('get deployment web -o jsonpath={.spec.template.spec.containers[0].image}')
  kubectl('set image deployment/web nginx=nginx:1.27')
  expect(kubectl('rollout status deployment/web')).toContain('successfully rolled out')
  expect(getImage()).toBe('nginx:1.27')
  kubectl('rollout undo deployment/web')
  expect(getImage()).toBe('nginx:1.26')
})

test('kube-apiserver validates writes, and pods serve without it', () => {
  const cluster = serving.fork()
  expect(() => cluster.kubectl('create configmap Not_Valid')).toThrow('Invalid value')
  cluster.faults.stop('kube-apiserver/cp-1')
  cluster.run('1s')
  expect(cluster.kubectl.attempt('get pods').stderr).toContain('refused')
  expect(cluster.request('http://web').status).toBe(200)
})

test('etcd keeps a write through a loss of power', () => {
  const cluster = serving.fork()
  cluster.kubectl('create configmap settings --from-literal=mode=fast')
  cluster.faults.powerOff('cp-1')
  cluster.run('5s')
  cluster.faults.powerOn('cp-1')
  cluster.run('30s')
  expect(cluster.kubectl('get configmap settings -o jsonpath={.data.mode}')).toBe('fast')
})

test('kube-scheduler leaves a pod pending until a node can take it', () => {
  const cluster = serving.fork()
  cluster.kubectl(`run db --image=nginx --overrides='{"spec":{"nodeSelector":{"disk":"ssd"}}}'`)
  cluster.run('5s')
  expect(cluster.events('pod/db').map(({ reason }) => reason)).toEqual(['FailedScheduling'])
  cluster.kubectl('label node node-2 disk=ssd')
  cluster.run('15s')
  expect(cluster.get('pods', 'db')?.spec.nodeName).toBe('node-2')
})

test('kube-controller-manager replaces a deleted pod, but only while it runs', () => {
  const cluster = serving.fork()
  cluster.faults.stop('kube-controller-manager/cp-1')
  cluster.kubectl(`delete pod ${getWebPod(cluster, 'node-1').name}`)
  cluster.run('10s')
  expect(cluster.deployment('web').pods).toHaveLength(1)
  cluster.faults.start('kube-controller-manager/cp-1')
  cluster.run('30s')
  expect(cluster.deployment('web').pods).toHaveLength(2)
})

test('the kubelet restarts a container that has crashed', () => {
  const cluster = serving.fork()
  cluster.faults.crash('pod/client')
  cluster.run('20s')
  expect(cluster.get('pods', 'client')?.status?.containerStatuses).toMatchObject([{ restartCount: 1, ready: true }])
})

test('containerd runs a command, and reports its output and exit code', () => {
  const cluster = serving.fork()
  cluster.kubectl(`run once --image=busybox --restart=Never -- sh -c 'echo hello; exit 3'`)
  cluster.run('20s')
  expect(cluster.logs('once')).toBe('hello\n')
  expect(cluster.get('pods', 'once')?.status?.containerStatuses?.[0]?.state?.terminated?.exitCode).toBe(3)
})

test('kube-proxy makes a new Service reachable, but only while it runs', () => {
  const cluster = serving.fork()
  cluster.faults.stop('kube-proxy/node-1')
  cluster.kubectl('expose deployment web --name=shop')
  cluster.run('5s')
  expect(canFetch(cluster, getServiceIp(cluster, 'shop'))).toBe(false)
  cluster.faults.start('kube-proxy/node-1')
  cluster.run('5s')
  expect(canFetch(cluster, getServiceIp(cluster, 'shop'))).toBe(true)
})

test("netfilter spreads connections over a Service's pods", () => {
  const cluster = serving.fork()
  const responders = Array.from({ length: 20 }, () => cluster.request('http://web').pod)
  expect(new Set(responders)).toEqual(new Set(cluster.deployment('web').pods.map(({ name }) => name)))
})

test('the pod network connects pods on different nodes, unless those are partitioned', () => {
  const cluster = serving.fork()
  const address = getWebPod(cluster, 'node-2').ip
  expect(canFetch(cluster, address)).toBe(true)
  cluster.faults.partition('node-1', 'node-2')
  expect(canFetch(cluster, address)).toBe(false)
})

test('CoreDNS resolves the name of a Service, and no misspelled one', () => {
  const cluster = serving.fork()
  const lookUp = (name: string) => cluster.exec('client', `nslookup ${name}.default.svc.cluster.local`).stdout
  expect(lookUp('web')).toContain(getServiceIp(cluster, 'web'))
  expect(lookUp('wbe')).toContain('NXDOMAIN')
})

test('cloud-controller-manager gives a Service a load balancer', () => {
  const cluster = createCluster({ nodes: 1, cloud: 'aws' })
  cluster.kubectl('create service loadbalancer web --tcp=80')
  const getHostname = () => cluster.get('services', 'web')?.status?.loadBalancer?.ingress?.[0]?.hostname
  cluster.runUntil(() => getHostname() !== undefined)
  expect(getHostname()).toMatch(/\.amazonaws\.com$/)
})
